package storage

import (
	"bytes"
	"slices"
	"sort"

	"github.com/cockroachdb/pebble/v2"
)

const (
	// sectionBytes of the bottom level are compacted at a time, so that a compaction fits into the
	// reserve and delays Pebble's own ones only briefly.
	sectionBytes = 256 << 20
	// A section is compacted once one part in deletedShare is deleted, or one in upperShare is above
	// the bottom level. So a byte that is deleted or written causes a bounded number of rewrites.
	deletedShare = 10
	upperShare   = 5
)

// section is a range of keys that is compacted as a whole.
type section struct {
	from, to []byte
	// bottom and upper are the sizes of the section's tables in and above the bottom level. Upper tables
	// may replace as much as their own size, and Pebble has no estimate of what tables of level 0
	// delete from each other.
	bottom, upper uint64
	// deleted is Pebble's estimate of what the tombstones in the upper tables delete.
	deleted uint64
}

// garbage is what a compaction may free; 0 if that is too little for its cost.
func (s section) garbage() uint64 {
	if size := s.bottom + s.upper; s.deleted < size/deletedShare && s.upper < size/upperShare {
		return 0
	}
	return s.deleted + s.upper
}

// excess is the garbage without the share that upper tables may have.
func (s section) excess() uint64 {
	return s.deleted + s.upper - min(s.upper, s.bottom/(upperShare-1))
}

// wholeStore returns the sizes of all sections together.
func wholeStore(m *pebble.Metrics) section {
	bottom := min(m.Table.Local.LiveSize, uint64(m.Levels[len(m.Levels)-1].TablesSize))
	return section{
		bottom: bottom, upper: m.Table.Local.LiveSize - bottom,
		deleted: m.Table.Garbage.PointDeletionsBytesEstimate + m.Table.Garbage.RangeDeletionsBytesEstimate,
	}
}

// sections divides all keys at the tables of the bottom level, into sections of at least size bytes
// but for the last one. An upper table counts in equal parts for the sections that it overlaps.
func sections(levels [][]pebble.SSTableInfo, size uint64) []section {
	all := []section{{from: []byte{0}, to: []byte{prefixEnd}}}
	for _, table := range levels[len(levels)-1] {
		if last, key := &all[len(all)-1], table.Smallest.UserKey; last.bottom >= size && bytes.Compare(key, last.to) < 0 {
			next := section{from: key, to: last.to}
			last.to = key
			all = append(all, next)
		}
		all[len(all)-1].bottom += table.Size
	}
	find := func(key []byte) int {
		return sort.Search(len(all)-1, func(i int) bool { return bytes.Compare(key, all[i].to) < 0 })
	}
	for _, table := range slices.Concat(levels[:len(levels)-1]...) {
		overlapped := all[find(table.Smallest.UserKey) : find(table.Largest.UserKey)+1]
		deleted := table.TableStats.PointDeletionsBytesEstimate + table.TableStats.RangeDeletionsBytesEstimate
		for i := range overlapped {
			overlapped[i].upper += table.Size / uint64(len(overlapped))
			overlapped[i].deleted += deleted / uint64(len(overlapped))
		}
	}
	return all
}

// mostGarbage returns the section with the most garbage, and the garbage of all.
func mostGarbage(all []section) (most section, total uint64) {
	for _, s := range all {
		total += s.garbage()
		if s.garbage() > most.garbage() {
			most = s
		}
	}
	return most, total
}

// largestRows returns the average size of a row in the table where it is largest.
func largestRows(levels [][]pebble.SSTableInfo) (size uint64) {
	for _, table := range slices.Concat(levels...) {
		if stats := table.TableStats; stats.NumEntries > stats.NumDeletions {
			size = max(size, (stats.RawKeySize+stats.RawValueSize)/(stats.NumEntries-stats.NumDeletions))
		}
	}
	return size
}
