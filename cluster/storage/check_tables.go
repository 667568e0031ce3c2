package storage

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"syscall"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/sstable"
	"github.com/cockroachdb/pebble/v2/sstable/block"

	"github.com/ringmaster/ringmaster/cluster/storage/internal/parity"
	"github.com/ringmaster/ringmaster/internal/machine"
)

// parityHost implements parity.Host.
type parityHost struct{ engine *Engine }

// WantsParity implements parity.Host. An older program would leave the parity of erased rows on the disk.
func (h parityHost) WantsParity() bool { return h.engine.identity.format() >= repairFormat }

// Writable implements parity.Host.
func (h parityHost) Writable() bool { return !h.engine.readOnly && h.engine.Err() == nil }

// Repaired implements parity.Host.
func (h parityHost) Repaired(path string) {
	h.engine.damage.noteRepair(h.engine.failure.fs.PathBase(path), "its parity file")
}

// tableRepair handles damaged tables: it repairs them from their parity files, or else cuts the damage out of the store.
//
//  1. It cuts out only rows that other nodes can replace, and only in a format whose programs know lost ranges.
//  2. It holds the lock of the values' writer from the record of a range to its removal, so no write comes in between.
//  3. Damage that it can neither repair nor cut out ends the store if an operation needs those rows. Otherwise it is recorded.
//  4. For a Reader, it changes no file.
type tableRepair struct {
	failure  *failure
	db       *pebble.DB
	opts     *pebble.Options
	parity   *parity.FS
	values   *values
	identity *identity
	damage   *damageRecords
	readOnly bool
}

// tablesPerRead is how many damaged tables one read may meet.
const tablesPerRead = 16

// around repeats an operation after each damaged table that it meets has been repaired or cut out. The caller
// must not hold the lock of the values' writer.
func (t *tableRepair) around(operation func() error) error {
	for attempt := 0; ; attempt++ {
		err := operation()
		if err == nil {
			return nil
		}
		info := pebble.ExtractDataCorruptionInfo(err)
		if info == nil || attempt == tablesPerRead {
			return err
		}
		if err := t.check(t.failure.fs.PathBase(info.Path), true, unpaced); err != nil {
			return err
		}
	}
}

// check reads a table, repairs it if it can, and otherwise cuts the damage out of the store. Where that is impossible
// too, the store fails if an operation has needed the damaged rows, and else only records the table.
func (t *tableRepair) check(name string, needed bool, pace func(bytes int) error) error {
	path := t.failure.fs.PathJoin(t.failure.dir, name)
	var damage error
	err := t.parity.Check(path, func() error {
		damage = t.read(path, (*sstable.Reader).ValidateBlockChecksums)
		return damage
	}, pace)
	switch {
	case err == nil:
		return t.damage.recordTable(name, false)
	case !errors.Is(err, damage):
		return err
	case !pebble.IsCorruptionError(err) && !torn(err) && !machine.Is(err, syscall.EIO) && !errors.Is(err, fs.ErrNotExist):
		// Such as too many open files, which says nothing about the table.
		t.failure.log.Warn("cannot check a file", "file", path, "error", err)
		return nil
	}
	remains, err := t.cutOut(name)
	if err == nil && remains && needed {
		err = fmt.Errorf("%w: %w", damage, pebble.ErrCorruption)
	}
	if err != nil {
		return t.failure.fail("read "+path, err)
	}
	return t.damage.recordTable(name, remains)
}

// read opens a table without the block cache, and without repairs.
func (t *tableRepair) read(path string, read func(*sstable.Reader) error) error {
	f, err := t.parity.OpenVerified(path)
	if err != nil {
		return err
	}
	readable, err := sstable.NewSimpleReadable(f)
	if err != nil {
		return errors.Join(err, f.Close())
	}
	reader, err := sstable.NewReader(context.Background(), readable, t.opts.MakeReaderOptions())
	if err != nil {
		return errors.Join(err, f.Close())
	}
	return errors.Join(read(reader), reader.Close())
}

// cutOut removes the keys of a file's damaged blocks from all tables, and records them as lost. Otherwise every compaction
// of these keys would fail, and writes would stall in the end. It reports whether damage remains in use.
func (t *tableRepair) cutOut(name string) (remains bool, err error) {
	// No write may end a range between its record and its removal.
	t.values.writer.Lock()
	defer t.values.writer.Unlock()
	levels, err := t.db.SSTables()
	if err != nil {
		return false, err
	}
	// After an earlier removal, several tables may share the file.
	for _, table := range slices.Concat(levels...) {
		if tableName(table) != name {
			continue
		}
		r := lostRange{Cause: name + " is damaged"}
		r.From, r.To = t.damagedKeys(table)
		if r.From == nil {
			continue
		}
		if t.readOnly || t.identity.format() < repairFormat || !replicated(r.From) {
			remains = true
			continue
		}
		if err := t.excise(r); err != nil {
			return false, err
		}
		t.damage.found(name, r.Cause)
	}
	return remains, nil
}

// replicated reports whether other nodes can replace all rows from a key on. The lower ones have the node's identity and
// the votes of its replicas.
func replicated(from []byte) bool { return bytes.Compare(from, []byte{prefixLogs}) >= 0 }

// excise records a range as lost, and then removes it. Pebble reads the rows next to the range in each table. If that
// fails, the range grows to cover the failing table.
func (t *tableRepair) excise(r lostRange) error {
	for {
		next := t.damage.tables.get()
		next.add(r)
		if err := t.damage.save(&next); err != nil {
			return err
		}
		err := t.db.Excise(context.Background(), pebble.KeyRange{Start: r.From, End: r.To})
		info := pebble.ExtractDataCorruptionInfo(err)
		if info == nil {
			return cmp.Or(err, t.failure.err())
		}
		from := minKey(r.From, info.Bounds.Start)
		to := maxKey(r.To, successor(info.Bounds.End.Key))
		if (bytes.Equal(from, r.From) && bytes.Equal(to, r.To)) || !replicated(from) {
			return err
		}
		r.From = bytes.Clone(from)
		r.To = to
	}
}

// successor returns the lowest key after a key.
func successor(key []byte) []byte { return slices.Concat(key, []byte{0}) }

// damagedKeys returns a range that covers a table's damage; nil if the file's damage is outside the table. The range includes
// the intact rows next to damaged blocks, so that no seek from outside ends in such a block.
func (t *tableRepair) damagedKeys(table pebble.SSTableInfo) (from, to []byte) {
	lower := bytes.Clone(table.Smallest.UserKey)
	upper := bytes.Clone(table.Largest.UserKey)
	if !table.Largest.IsExclusiveSentinel() {
		upper = successor(upper)
	}
	from, to = lower, upper
	path := t.failure.fs.PathJoin(t.failure.dir, tableName(table))
	// An error leaves the whole table.
	_ = t.read(path, func(r *sstable.Reader) error {
		if err := t.verifyMetadata(path, r); err != nil {
			return err
		}
		before, failed := lastReadable(r, lower, upper, false)
		after, failedBack := lastReadable(r, lower, upper, true)
		switch {
		case !failed && !failedBack:
			from, to = nil, nil
		case failed && failedBack:
			if before != nil {
				from = before
			}
			if after != nil {
				to = successor(after)
			}
		}
		return nil
	})
	return from, to
}

// lastReadable reads a range of a table up to its first error, and returns the last key before that.
func lastReadable(r *sstable.Reader, lower, upper []byte, back bool) (key []byte, failed bool) {
	it, err := r.NewIter(sstable.NoTransforms, lower, upper, sstable.AssertNoBlobHandles)
	if err != nil {
		return nil, true
	}
	if back {
		for row := it.SeekLT(upper, 0); row != nil; row = it.Prev() {
			key = append(key[:0], row.K.UserKey...)
		}
	} else {
		for row := it.SeekGE(lower, 0); row != nil; row = it.Next() {
			key = append(key[:0], row.K.UserKey...)
		}
	}
	return key, errors.Join(it.Error(), it.Close()) != nil
}

// verifyMetadata returns an error if a block is damaged that concerns all rows of a table.
func (t *tableRepair) verifyMetadata(path string, r *sstable.Reader) error {
	layout, err := r.Layout() // it reads the indexes
	if err != nil {
		return err
	}
	f, err := t.parity.OpenVerified(path)
	if err != nil {
		return err
	}
	defer f.Close()
	blocks := []block.Handle{layout.RangeDel, layout.Properties}
	for _, filter := range layout.Filter {
		blocks = append(blocks, filter.Handle)
	}
	for _, h := range blocks {
		if _, err := f.ReadAt(make([]byte, h.Length+block.TrailerLen), int64(h.Offset)); h.Length > 0 && err != nil {
			return err
		}
	}
	return nil
}
