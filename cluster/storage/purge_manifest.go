package storage

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"io/fs"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/sstable"
	"github.com/cockroachdb/pebble/v2/vfs"
)

// fillerTables are added to the manifest at a time.
const fillerTables = 16

// replaceManifest removes the manifests that name earlier tables, whose first and last keys they have.
//
// Pebble has no call for that. It starts a new manifest once the old one has manifestBytes, and more
// changes than the store has tables. So a purge adds and removes tables without rows until that happens.
func (p *purge) replaceManifest(ctx context.Context) error {
	e := p.engine
	old, size, err := p.manifest()
	current := old
	for err == nil && current == old {
		// The manifest has two keys of each table.
		if err = cmp.Or(p.fillManifest(ctx, max(manifestBytes-size, 0)/(2*fillerTables)), p.rest(ctx)); err == nil {
			current, size, err = p.manifest()
		}
	}
	// The file that names the new manifest must be durable before the old one is deleted.
	if err = cmp.Or(err, p.syncDirectory()); err != nil {
		return err
	}
	names, err := e.failure.fs.List(e.cfg.Dir)
	for _, name := range names {
		if number, ok := manifestNumber(name); ok && number < current && err == nil {
			if err = e.opts.FS.Remove(e.opts.FS.PathJoin(e.cfg.Dir, name)); errors.Is(err, fs.ErrNotExist) {
				err = nil
			}
		}
	}
	return err
}

// manifest returns the number and the size of the current manifest.
func (p *purge) manifest() (number uint64, size int, err error) {
	fsys := p.engine.failure.fs
	found, err := pebble.Peek(p.engine.cfg.Dir, fsys)
	if err != nil {
		return 0, 0, err
	}
	number, ok := manifestNumber(fsys.PathBase(found.ManifestFilename))
	if !ok {
		return 0, 0, errors.New("the store names no manifest")
	}
	info, err := fsys.Stat(found.ManifestFilename)
	if err != nil {
		return 0, 0, err
	}
	return number, int(info.Size()), nil
}

// fillManifest adds tables with one tombstone each, beyond all rows, and removes them again. A crash may
// leave them, which changes no row.
func (p *purge) fillManifest(ctx context.Context, keyBytes int) error {
	e := p.engine
	var paths []string
	defer func() {
		for _, path := range paths {
			_ = e.opts.FS.Remove(path) // Pebble has done so unless it failed
		}
	}()
	for i := range byte(fillerTables) {
		path := e.temporaryPath()
		f, err := e.opts.FS.Create(path, vfs.WriteCategoryUnspecified)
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
