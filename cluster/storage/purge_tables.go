package storage

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/cockroachdb/pebble/v2"
)

// purgeTables moves the scope's rows into the bottom level, where a compaction drops old versions and
// tombstones. again reports that it had to write a tombstone, which the next call removes.
func (p *purge) purgeTables(ctx context.Context) (again bool, err error) {
	e := p.engine
	if err := e.flush(ctx); err != nil {
		return false, err
	}
	levels, err := e.db.SSTables()
	if err != nil {
		return false, err
	}
	var newest pebble.SeqNum
	for _, table := range slices.Concat(levels...) {
		newest, p.everywhere = max(newest, table.LargestSeqNum), p.everywhere || table.Virtual
	}
	// Compactions keep what a snapshot can read. Later snapshots see the deletions.
	older := e.views.list()
	err = p.await(ctx, func() (bool, error) {
		return !slices.ContainsFunc(e.views.list(), func(v *view) bool { return slices.Contains(older, v) }), nil
	})
	if err != nil {
		return false, err
	}
	for _, s := range sections(levels, sectionBytes) {
		if !p.overlaps(s.from, s.to) {
			continue
		}
		deleted, err := p.purgeSection(ctx, s, newest)
		err = cmp.Or(err, p.pause(ctx))
		if err != nil {
			return false, err
		}
		again = again || deleted
	}
	return again, nil
}

func (p *purge) overlaps(from, to []byte) bool { return p.everywhere || p.scope.Overlaps(from, to) }

// purgeSection purges the writes up to newest.
//
// A table of the bottom level is clean if Pebble has zeroed its sequence numbers, which leaves one
// version of each key and no tombstone. Any other table may have been moved there unchanged or written
// while a snapshot was open, or may be what remains of a damaged file. Pebble rewrites such a table only to
// merge a newer write into it, which touch provides.
func (p *purge) purgeSection(ctx context.Context, s section, newest pebble.SeqNum) (deleted bool, err error) {
	bottom, err := p.compactDown(ctx, s, newest)
	if err != nil {
		return false, err
	}
	bottom = slices.DeleteFunc(bottom, func(t pebble.SSTableInfo) bool { return t.LargestSeqNum == 0 && !t.Virtual })
	for len(bottom) > 0 {
		for _, table := range bottom {
			tombstone, err := p.touch(table)
			if err != nil {
				return false, err
			}
			deleted = deleted || tombstone
			s.from = minKey(s.from, table.Smallest.UserKey)
			s.to = maxKey(s.to, table.Largest.UserKey)
		}
		if err := cmp.Or(p.engine.db.Compact(ctx, s.from, s.to, false), p.engine.Err()); err != nil {
			return false, err
		}
		levels, err := p.engine.db.SSTables()
		if err != nil {
			return false, err
		}
		bottom = slices.DeleteFunc(bottom, func(old pebble.SSTableInfo) bool {
			return !slices.ContainsFunc(levels[len(levels)-1], func(t pebble.SSTableInfo) bool { return t.FileNum == old.FileNum })
		})
	}
	return deleted, nil
}

func minKey(a, b []byte) []byte { return slices.MinFunc([][]byte{a, b}, bytes.Compare) }
func maxKey(a, b []byte) []byte { return slices.MaxFunc([][]byte{a, b}, bytes.Compare) }

// compactDown compacts a section until only tables of the bottom level may have the scope's writes up to
// newest, and returns these tables.
func (p *purge) compactDown(ctx context.Context, s section, newest pebble.SeqNum) ([]pebble.SSTableInfo, error) {
	unaffected := func(t pebble.SSTableInfo) bool {
		from := maxKey(s.from, t.Smallest.UserKey)
		to := minKey(s.to, t.Largest.UserKey)
		return t.SmallestSeqNum > newest || bytes.Compare(from, to) > 0 || !p.overlaps(from, to)
	}
	for {
		// This also waits for running compactions, which may have begun while an older snapshot was open.
		if err := cmp.Or(p.engine.db.Compact(ctx, s.from, s.to, false), p.engine.Err()); err != nil {
			return nil, err
		}
		levels, err := p.engine.db.SSTables()
		if err != nil {
			return nil, err
		}
		last := len(levels) - 1
		if len(slices.DeleteFunc(slices.Concat(levels[:last]...), unaffected)) == 0 {
			return slices.DeleteFunc(levels[last], unaffected), nil
		}
	}
}

// touch writes a key within a table's bounds without changing any row: it repeats the first row there.
// If the bounds contain no row, touch deletes a key that does not exist, and reports the new tombstone.
func (p *purge) touch(table pebble.SSTableInfo) (deleted bool, err error) {
	e := p.engine
	// No row may change between the read and the write.
	e.values.collector.Lock()
	defer e.values.collector.Unlock()
	e.values.writer.Lock()
	defer e.values.writer.Unlock()
	from, to := table.Smallest.UserKey, table.Largest.UserKey
	if !table.Largest.IsExclusiveSentinel() {
		to = append(slices.Clip(to), 0)
	}
	it, err := e.db.NewIter(&pebble.IterOptions{LowerBound: from, UpperBound: to})
	if err != nil {
		return false, err
	}
	var key, value []byte
	if it.First() {
		value, err = it.ValueAndErr()
		key = bytes.Clone(it.Key())
		value = bytes.Clone(value)
	}
	err = cmp.Or(errors.Join(err, it.Close()), e.Err())
	if err != nil {
		return false, err
	}
	if key == nil {
		return true, e.db.Delete(from, pebble.NoSync)
	}
	return false, e.db.Set(key, value, pebble.NoSync)
}
