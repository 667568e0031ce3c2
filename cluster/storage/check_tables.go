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
)

// parityHost implements parity.Host.
type parityHost struct{ engine *Engine }

// WantsParity implements parity.Host. An older program would leave the parity of erased rows on the disk.
func (h parityHost) WantsParity() bool { return h.engine.identity.format() >= repairFormat }

// Writable implements parity.Host.
func (h parityHost) Writable() bool { return !h.engine.readOnly && h.engine.Err() == nil }

// Repaired implements parity.Host.
func (h parityHost) Repaired(path string) {
	h.engine.repaired(h.engine.failure.fs.PathBase(path), "its parity file")
}

// tablesPerRead is how many damaged tables one read may meet.
const tablesPerRead = 16

// aroundDamage repeats an operation after each damaged table that it meets has been repaired or cut out. The caller
// must not hold the lock of the values' writer.
func (e *Engine) aroundDamage(operation func() error) error {
	for attempt := 0; ; attempt++ {
		err := operation()
		if err == nil {
			return nil
		}
		info := pebble.ExtractDataCorruptionInfo(err)
		if info == nil || attempt == tablesPerRead {
			return err
		}
		if err := e.checkTable(e.failure.fs.PathBase(info.Path), true, unpaced); err != nil {
			return err
		}
	}
}

// checkTable reads a table, repairs it if it can, and otherwise cuts the damage out of the store. Where that is impossible
// too, the store fails if an operation has needed the damaged rows, and else only records the table.
func (e *Engine) checkTable(name string, needed bool, pace func(bytes int) error) error {
	path := e.failure.fs.PathJoin(e.cfg.Dir, name)
	var damage error
	err := e.parity.Check(path, func() error {
		damage = e.readTable(path, (*sstable.Reader).ValidateBlockChecksums)
		return damage
	}, pace)
	switch {
	case err == nil:
		return e.recordTable(name, false)
	case !errors.Is(err, damage):
		return err
	case !pebble.IsCorruptionError(err) && !torn(err) && !errors.Is(err, syscall.EIO) && !errors.Is(err, fs.ErrNotExist):
		// Such as too many open files, which says nothing about the table.
		e.cfg.Logger.Warn("cannot check a file", "file", path, "error", err)
		return nil
	}
	remains, err := e.cutOut(name)
	if err == nil && remains && needed {
		err = fmt.Errorf("%w: %w", damage, pebble.ErrCorruption)
	}
	if err != nil {
		return e.failure.fail("read "+path, err)
	}
	return e.recordTable(name, remains)
}

// recordTable records whether a table has damage that cannot be cut out.
func (e *Engine) recordTable(name string, damaged bool) error {
	if e.readOnly || slices.Contains(e.damage.tables.get().Tables, name) == damaged {
		return nil
	}
	e.values.writer.Lock()
	defer e.values.writer.Unlock()
	next := e.damage.tables.get()
	next.Tables = slices.DeleteFunc(slices.Clone(next.Tables), func(n string) bool { return n == name })
	if damaged {
		next.Tables = append(next.Tables, name)
		e.damage.found(name, name+" is damaged beyond repair", e)
	}
	return e.saveDamage(&next)
}

// readTable opens a table without the block cache, and without repairs.
func (e *Engine) readTable(path string, read func(*sstable.Reader) error) error {
	f, err := e.parity.OpenVerified(path)
	if err != nil {
		return err
	}
	readable, err := sstable.NewSimpleReadable(f)
	if err != nil {
		return errors.Join(err, f.Close())
	}
	r, err := sstable.NewReader(context.Background(), readable, e.opts.MakeReaderOptions())
	if err != nil {
		return errors.Join(err, f.Close())
	}
	return errors.Join(read(r), r.Close())
}

// cutOut removes the keys of a file's damaged blocks from all tables, and records them as lost. Otherwise every compaction
// of these keys would fail, and writes would stall in the end. It reports whether damage remains in use.
func (e *Engine) cutOut(name string) (remains bool, err error) {
	// No write may end a range between its record and its removal.
	e.values.writer.Lock()
	defer e.values.writer.Unlock()
	levels, err := e.db.SSTables()
	if err != nil {
		return false, err
	}
	// After an earlier removal, several tables may share the file.
	for _, table := range slices.Concat(levels...) {
		if tableName(table) != name {
			continue
		}
		r := lostRange{Cause: name + " is damaged"}
		r.From, r.To = e.damagedKeys(table)
		if r.From == nil {
			continue
		}
		if e.readOnly || e.identity.format() < repairFormat || !replicated(r.From) {
			remains = true
			continue
		}
		if err := e.excise(r); err != nil {
			return false, err
		}
		e.damage.found(name, r.Cause, e)
	}
	return remains, nil
}

// replicated reports whether other nodes can replace all rows from a key on. The lower ones have the node's identity and
// the votes of its replicas.
func replicated(from []byte) bool { return bytes.Compare(from, []byte{prefixLogs}) >= 0 }

// excise records a range as lost, and then removes it. Pebble reads the rows next to the range in each table. If that
// fails, the range grows to cover the failing table.
func (e *Engine) excise(r lostRange) error {
	for {
		next := e.damage.tables.get()
		next.add(r)
		if err := e.saveDamage(&next); err != nil {
			return err
		}
		err := e.db.Excise(context.Background(), pebble.KeyRange{Start: r.From, End: r.To})
		info := pebble.ExtractDataCorruptionInfo(err)
		if info == nil {
			return cmp.Or(err, e.Err())
		}
		from, to := minKey(r.From, info.Bounds.Start), maxKey(r.To, successor(info.Bounds.End.Key))
		if bytes.Equal(from, r.From) && bytes.Equal(to, r.To) || !replicated(from) {
			return err
		}
		r.From, r.To = bytes.Clone(from), to
	}
}

// successor returns the lowest key after a key.
func successor(key []byte) []byte { return slices.Concat(key, []byte{0}) }

// damagedKeys returns a range that covers a table's damage; nil if the file's damage is outside the table. The range includes
// the intact rows next to damaged blocks, so that no seek from outside ends in such a block.
func (e *Engine) damagedKeys(table pebble.SSTableInfo) (from, to []byte) {
	lower, upper := bytes.Clone(table.Smallest.UserKey), bytes.Clone(table.Largest.UserKey)
	if !table.Largest.IsExclusiveSentinel() {
		upper = successor(upper)
	}
	from, to = lower, upper
	path := e.failure.fs.PathJoin(e.cfg.Dir, tableName(table))
	// An error leaves the whole table.
	_ = e.readTable(path, func(r *sstable.Reader) error {
		if err := e.verifyMetadata(path, r); err != nil {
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
func (e *Engine) verifyMetadata(path string, r *sstable.Reader) error {
	layout, err := r.Layout() // it reads the indexes
	if err != nil {
		return err
	}
	f, err := e.parity.OpenVerified(path)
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
