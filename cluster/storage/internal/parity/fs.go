package parity

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/ringmaster/ringmaster/internal/machine"
)

// Suffix is appended to the name of a table to name its parity file.
const Suffix = ".parity"

// Ingested is the category of a table that is written under a temporary name.
const Ingested vfs.DiskWriteCategory = "ingested-table"

func isTable(path string) bool { return strings.HasSuffix(path, ".sst") }

// Host is the store as an FS sees it.
type Host interface {
	// WantsParity reports whether the store's format has parity files.
	WantsParity() bool
	// Writable reports whether files may change.
	Writable() bool
	// Repaired is called after the repair of a file.
	Repaired(path string)
}

// FS is a file system that gives tables parity files, and repairs a table when Pebble reads a damaged block.
type FS struct {
	vfs.FS
	host Host
	// found is set if the directory had parity files before the store's format was known.
	found atomic.Bool
	// repairs counts the changes of tables, bytes the size of all parity files.
	repairs, bytes atomic.Int64

	// mu is held while a table is repaired, and while a parity file changes.
	mu sync.Mutex
	// sizes maps the path of a table to the size of its parity file. bytes is the sum of these sizes.
	sizes map[string]int64
	// readers are the open tables. They can still read a file that another process has deleted.
	readers map[*reader]struct{}
}

// New wraps a file system.
func New(inner vfs.FS, host Host) *FS {
	return &FS{FS: inner, host: host, sizes: map[string]int64{}, readers: map[*reader]struct{}{}}
}

// Unwrap implements vfs.FS.
func (p *FS) Unwrap() vfs.FS { return p.FS }

// Bytes returns the size of all parity files.
func (p *FS) Bytes() uint64 { return uint64(p.bytes.Load()) }

func (p *FS) enabled() bool { return p.host.Writable() && (p.found.Load() || p.host.WantsParity()) }

// Create implements vfs.FS.
func (p *FS) Create(path string, category vfs.DiskWriteCategory) (vfs.File, error) {
	f, err := p.FS.Create(path, category)
	if err != nil || (!isTable(path) && category != Ingested) || !p.enabled() {
		return f, err
	}
	return &writer{File: f, fs: p, path: path}, nil
}

// Link implements vfs.FS. The parity file moves to the new name, because Pebble removes the old one next.
func (p *FS) Link(from, to string) error {
	if err := p.FS.Link(from, to); err != nil {
		return err
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if size, ok := p.sizes[from]; ok && p.Rename(from+Suffix, to+Suffix) == nil {
		delete(p.sizes, from)
		p.sizes[to] = size
	}
	return nil
}

// Remove implements vfs.FS.
func (p *FS) Remove(path string) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	if err := p.removeParity(path); err != nil {
		return err
	}
	return p.FS.Remove(path)
}

func (p *FS) removeParity(table string) error {
	size, ok := p.sizes[table]
	if !ok {
		return nil
	}
	if err := p.FS.Remove(table + Suffix); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	delete(p.sizes, table)
	p.bytes.Add(-size)
	return nil
}

// writeParity replaces the parity file of a table, unless the table is gone. After a failure, the next check tries again.
func (p *FS) writeParity(table string, content []byte) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if _, err := p.Stat(table); err != nil || !p.enabled() {
		return
	}
	f, err := p.FS.Create(table+Suffix, vfs.WriteCategoryUnspecified)
	if err != nil {
		return
	}
	p.setSize(table, int64(len(content)))
	if _, err := f.Write(content); errors.Join(err, f.Close()) != nil {
		_ = p.removeParity(table)
	}
}

func (p *FS) setSize(table string, size int64) {
	p.bytes.Add(size - p.sizes[table])
	p.sizes[table] = size
}

// writer is a table that is being written.
type writer struct {
	vfs.File
	fs      *FS
	path    string
	encoder encoder
	// synced is set if no write has followed the last sync. Pebble deletes any other table.
	synced bool
}

// Write implements vfs.File, whose callers allow it to change b.
func (w *writer) Write(b []byte) (int, error) {
	_, _ = w.encoder.Write(b)
	w.synced = false
	return w.File.Write(b)
}

// Sync implements vfs.File.
func (w *writer) Sync() error { return w.after(w.File.Sync()) }

// SyncData implements vfs.File.
func (w *writer) SyncData() error { return w.after(w.File.SyncData()) }

func (w *writer) after(syncErr error) error {
	w.synced = syncErr == nil
	return syncErr
}

// Close implements vfs.File.
func (w *writer) Close() error {
	err := w.File.Close()
	if err == nil && w.synced {
		w.fs.writeParity(w.path, w.encoder.finish())
	}
	return err
}

// Open implements vfs.FS.
func (p *FS) Open(path string, opts ...vfs.OpenOption) (vfs.File, error) {
	if !isTable(path) && !p.hasParity(path) {
		return p.FS.Open(path, opts...)
	}
	if !p.endsIntact(path) {
		p.repair(path)
	}
	f, err := p.OpenVerified(path, opts...)
	if err != nil {
		return nil, err
	}
	r := &reader{File: f, fs: p, path: path}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.readers[r] = struct{}{}
	return r, nil
}

// hasParity also recognizes a table under its temporary name.
func (p *FS) hasParity(path string) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	_, ok := p.sizes[path]
	return ok
}

// size returns the size of a file; 0 if it is missing.
func (p *FS) size(path string) int64 {
	info, err := p.Stat(path)
	if err != nil {
		return 0
	}
	return info.Size()
}

// endsIntact reports whether a table exists and ends with its footer.
func (p *FS) endsIntact(path string) bool {
	f, err := p.FS.Open(path)
	if err != nil {
		return false
	}
	defer f.Close()
	footer := make([]byte, footerBytes)
	at := p.size(path) - footerBytes
	if at < 0 {
		return false
	}
	n, _ := f.ReadAt(footer, at)
	return n == footerBytes && footerIntact(footer)
}

// OpenVerified opens a table for reads that fail for a damaged block, and repair nothing.
func (p *FS) OpenVerified(path string, opts ...vfs.OpenOption) (vfs.File, error) {
	f, err := p.FS.Open(path, opts...)
	if err != nil {
		return nil, err
	}
	info, err := f.Stat()
	if err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return verified{f, info.Size()}, nil
}

type verified struct {
	vfs.File
	size int64
}

// ReadAt implements vfs.File. Pebble reads either the footer or one block with its trailer. It would find the damage
// itself, but then spend a fraction of a second on its error message.
func (f verified) ReadAt(b []byte, offset int64) (int, error) {
	n, err := f.File.ReadAt(b, offset)
	if errors.Is(err, io.EOF) || (err == nil && offset+int64(n) != f.size && !blockIntact(b)) {
		return n, fmt.Errorf("the block at byte %d is damaged or cut off: %w", offset, pebble.ErrCorruption)
	}
	return n, err
}

// reader is a table that Pebble has opened.
type reader struct {
	vfs.File
	fs   *FS
	path string
}

// ReadAt implements vfs.File. Pebble's compactions cannot be retried from outside, so the repair must come before
// Pebble sees the damage.
func (r *reader) ReadAt(b []byte, offset int64) (int, error) {
	repairs := r.fs.repairs.Load()
	n, err := r.File.ReadAt(b, offset)
	if err == nil {
		return n, nil
	}
	r.fs.repair(r.path)
	if r.fs.repairs.Load() != repairs { // perhaps by another reader
		n, err = r.File.ReadAt(b, offset)
	}
	if machine.Is(err, syscall.EIO) && r.fs.enabled() {
		err = fmt.Errorf("%w: %w", err, pebble.ErrCorruption)
	}
	return n, err
}

// Close implements vfs.File.
func (r *reader) Close() error {
	r.fs.mu.Lock()
	delete(r.fs.readers, r)
	r.fs.mu.Unlock()
	return r.File.Close()
}
