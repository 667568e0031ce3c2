package rundebug

import (
	"bytes"
	"cmp"
	"errors"
	"slices"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages/runpb"
)

// Buckets returns the run's buckets. parts has their names, by the parts of [Export].
func (f *File) Buckets(parts []string) actors.Buckets {
	return &buckets{file: f, parts: parts, recent: make([]recentPage, len(parts))}
}

// buckets reads entries from a file. A replay reads each part mostly in order, so one page of each stays in memory.
type buckets struct {
	file   *File
	parts  []string
	recent []recentPage
}

type recentPage struct {
	offset  int64
	entries []*runpb.JournalEntry
}

func compareEntries(a, b *runpb.JournalEntry) int {
	return cmp.Or(cmp.Compare(a.GetPart(), b.GetPart()), bytes.Compare(a.GetKey(), b.GetKey()))
}

// Get implements actors.Buckets.
func (b *buckets) Get(bucket string, key []byte) (value []byte, found bool, err error) {
	return protocol.GetByScan(b.Scan, bucket, key)
}

// Scan implements actors.Buckets.
func (b *buckets) Scan(bucket string, from, to []byte, reverse bool, visit func(key, value []byte) bool) error {
	part := slices.Index(b.parts, bucket)
	switch {
	case part < 0:
		return nil
	case reverse:
		return errors.New("a saved run cannot be read backward")
	}
	start, recent := &runpb.JournalEntry{Part: uint32(part), Key: from}, &b.recent[part]
	first, _ := slices.BinarySearchFunc(b.file.pages, start, func(p pageRef, e *runpb.JournalEntry) int {
		return compareEntries(p.last, e)
	})
	for _, ref := range b.file.pages[first:] {
		if recent.offset != ref.offset {
			page, _, err := b.file.readPage(ref.offset)
			if err != nil {
				return err
			}
			*recent = recentPage{ref.offset, page.GetEntries()}
		}
		skipped, _ := slices.BinarySearchFunc(recent.entries, start, compareEntries)
		for _, e := range recent.entries[skipped:] {
			if e.GetPart() != start.GetPart() || (len(to) > 0 && bytes.Compare(e.GetKey(), to) >= 0) || !visit(e.GetKey(), e.GetValue()) {
				return nil
			}
		}
	}
	return nil
}
