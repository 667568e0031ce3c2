package storage

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"slices"
	"syscall"

	"github.com/ringmaster/ringmaster/internal/machine"
)

// checkLogs replaces damaged files that only the next start reads, while their content is still in memory or, for a deleted
// value file, in an open file. It calls pause between long steps.
func (c *check) checkLogs(ctx context.Context, pause func() error) error {
	e := c.engine
	e.files.restoreLock()
	if err := cmp.Or(e.files.restoreMarkers(), c.restoreMarks()); err != nil {
		return err
	}
	manifest, logs := e.marks.current()
	for _, log := range logs {
		name := fmt.Sprintf("%06d.log", log.number)
		if !c.hasLostRecords(name, uint32(log.number), log.length) {
			continue
		}
		// A log that was flushed meanwhile may have been deleted or reused.
		if _, now := e.marks.current(); slices.ContainsFunc(now, func(m mark) bool { return m.number == log.number }) {
			if err := e.flush(ctx); err != nil {
				return err
			}
			e.damage.noteRepair(name, "memory")
		}
	}
	if name := fmt.Sprintf("MANIFEST-%06d", manifest.number); c.hasLostRecords(name, 0, manifest.length) {
		if now, _ := e.marks.current(); now.number == manifest.number {
			if err := e.replaceManifest(ctx, pause); err != nil {
				return err
			}
			e.damage.noteRepair(name, "memory")
		}
	}
	e.files.removeDamagedOptions(e.opts)
	return e.tables.around(func() error {
		emptied, err := e.values.collector.Evacuate(ctx)
		for _, name := range emptied {
			e.damage.noteRepair(name, "its values that were readable or rewritten")
		}
		return err
	})
}

// restoreMarks recreates the file of the sync marks if it was deleted.
func (c *check) restoreMarks() error {
	e := c.engine
	if !e.files.isMissing(marksFile) {
		return nil
	}
	if err := cmp.Or(e.marks.close(false), e.marks.open(e.failure.fs, e.cfg.Dir), e.syncDirectory()); err != nil {
		return err
	}
	e.damage.noteRepair(marksFile, "memory")
	return nil
}

// hasLostRecords reports whether the synced part of a log, or of a manifest with the number 0, is damaged.
func (c *check) hasLostRecords(name string, log uint32, synced uint64) bool {
	e := c.engine
	f, err := e.failure.fs.Open(e.failure.fs.PathJoin(e.cfg.Dir, name))
	if err != nil {
		return errors.Is(err, fs.ErrNotExist) || machine.Is(err, syscall.EIO)
	}
	defer f.Close()
	scan, err := scanRecords(io.NewSectionReader(f, 0, int64(synced)), log)
	c.bytes.Add(scan.intact)
	return err != nil || scan.intact < synced
}
