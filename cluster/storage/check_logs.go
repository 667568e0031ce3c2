package storage

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"slices"
	"strings"
	"syscall"
)

// checkLogs replaces damaged files that only the next start reads, while their content is still in memory or, for a deleted
// value file, in an open file. It calls pause between long steps.
func (e *Engine) checkLogs(ctx context.Context, pause func() error) error {
	e.restoreLock()
	if err := cmp.Or(e.restoreMarkers(), e.restoreMarks()); err != nil {
		return err
	}
	manifest, logs := e.marks.current()
	for _, log := range logs {
		name := fmt.Sprintf("%06d.log", log.number)
		if !e.hasLostRecords(name, uint32(log.number), log.length) {
			continue
		}
		// A log that was flushed meanwhile may have been deleted or reused.
		if _, now := e.marks.current(); slices.ContainsFunc(now, func(m mark) bool { return m.number == log.number }) {
			if err := e.flush(ctx); err != nil {
				return err
			}
			e.repaired(name, "memory")
		}
	}
	if name := fmt.Sprintf("MANIFEST-%06d", manifest.number); e.hasLostRecords(name, 0, manifest.length) {
		if now, _ := e.marks.current(); now.number == manifest.number {
			if err := e.replaceManifest(ctx, pause); err != nil {
				return err
			}
			e.repaired(name, "memory")
		}
	}
	e.removeDamagedOptions()
	return e.aroundDamage(func() error {
		emptied, err := e.values.collector.Evacuate(ctx)
		for _, name := range emptied {
			e.repaired(name, "its values that were readable or rewritten")
		}
		return err
	})
}

// restoreMarks recreates the file of the sync marks if it was deleted.
func (e *Engine) restoreMarks() error {
	if !e.isMissing(marksFile) {
		return nil
	}
	if err := cmp.Or(e.marks.close(false), e.marks.open(e.failure.fs, e.cfg.Dir), e.syncDirectory()); err != nil {
		return err
	}
	e.repaired(marksFile, "memory")
	return nil
}

// hasLostRecords reports whether the synced part of a log, or of a manifest with the number 0, is damaged.
func (e *Engine) hasLostRecords(name string, log uint32, synced uint64) bool {
	f, err := e.failure.fs.Open(e.failure.fs.PathJoin(e.cfg.Dir, name))
	if err != nil {
		return errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.EIO)
	}
	defer f.Close()
	scan, err := scanRecords(io.NewSectionReader(f, 0, int64(synced)), log)
	e.check.bytes.Add(scan.intact)
	return err != nil || scan.intact < synced
}

// removeDamagedOptions deletes the files of Pebble's options that would prevent a start. Pebble only compares them with
// its current options, and writes a new file at each start.
func (e *Engine) removeDamagedOptions() {
	fsys := e.failure.fs
	names, _ := fsys.List(e.cfg.Dir)
	if !slices.Contains(names, marksFile) {
		return // the store may belong to another program
	}
	for _, name := range names {
		if !strings.HasPrefix(name, "OPTIONS-") {
			continue
		}
		path := fsys.PathJoin(e.cfg.Dir, name)
		text, err := readFile(fsys, path)
		damaged := errors.Is(err, syscall.EIO) || err == nil && e.opts.CheckCompatibility(e.cfg.Dir, string(text)) != nil
		if damaged && fsys.Remove(path) == nil {
			_ = e.syncDirectory() // the breaker records a failure
			e.repaired(name, "the program")
		}
	}
}

func readFile(fsys FS, path string) ([]byte, error) {
	f, err := fsys.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	return io.ReadAll(f)
}
