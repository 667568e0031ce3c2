package storage

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"io/fs"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/sstable"

	"github.com/ringmaster/ringmaster/cluster/storage/internal/parity"
)

// fillerTables are added to the manifest at a time.
const fillerTables = 16

// replaceManifest writes a new manifest from memory. It removes the earlier manifests, which list the first and last
// keys of deleted tables. It calls pause between its steps.
//
// Pebble has no call for that. It starts a new manifest once the old one has reached manifestBytes, and records more
// changes than the store has tables. So replaceManifest adds and removes tables without rows until both are true.
func (e *Engine) replaceManifest(ctx context.Context, pause func() error) error {
	old, size, err := e.manifest()
	current := old
	for err == nil && current == old {
		// The manifest records two keys for each table.
		err = cmp.Or(e.fillManifest(ctx, max(manifestBytes-size, 0)/(2*fillerTables)), pause())
		if err == nil {
			current, size, err = e.manifest()
		}
	}
	// The file that names the new manifest must be durable before the old one is deleted.
	err = cmp.Or(err, e.syncDirectory())
	if err != nil {
		return err
	}
	names, err := e.failure.fs.List(e.cfg.Dir)
	for _, name := range names {
		if number, ok := manifestNumber(name); ok && number < current && err == nil {
			err = e.opts.FS.Remove(e.opts.FS.PathJoin(e.cfg.Dir, name))
			if errors.Is(err, fs.ErrNotExist) {
				err = nil
			}
		}
	}
	return err
}

// manifest returns the number and the size of the current manifest.
func (e *Engine) manifest() (number uint64, size int, err error) {
	if err := e.files.restoreMarkers(); err != nil {
		return 0, 0, err
	}
	fsys := e.failure.fs
	found, err := pebble.Peek(e.cfg.Dir, fsys)
	if err != nil {
		return 0, 0, err
	}
	number, ok := manifestNumber(fsys.PathBase(found.ManifestFilename))
	if !ok {
		return 0, 0, errors.New("the store names no manifest")
	}
	synced, _ := e.marks.current() // the file may be damaged
	return number, int(synced.length), nil
}

// fillManifest adds tables with one tombstone each, beyond all rows, and removes them again. A crash may
// leave them, which changes no row.
func (e *Engine) fillManifest(ctx context.Context, keyBytes int) error {
	var paths []string
	defer func() {
		for _, path := range paths {
			_ = e.opts.FS.Remove(path) // Pebble has done so unless it failed
		}
	}()
	for i := range byte(fillerTables) {
		path := e.temporaryPath()
		f, err := e.opts.FS.Create(path, parity.Ingested)
		if err != nil {
			return err
		}
		paths = append(paths, path)
		table := sstable.NewWriter(&tableFile{file: f}, e.opts.MakeWriterOptions(len(e.opts.Levels)-1, e.db.TableFormat()))
		key := append([]byte{prefixUnused, i}, bytes.Repeat([]byte{0}, keyBytes)...)
		if err := cmp.Or(errors.Join(table.Delete(key), table.Close()), e.Err()); err != nil {
			return err
		}
	}
	if err := cmp.Or(e.db.Ingest(ctx, paths), e.Err()); err != nil {
		return err
	}
	return e.db.Excise(ctx, pebble.KeyRange{Start: []byte{prefixUnused}, End: []byte{prefixUnused + 1}})
}
