package storage

import (
	"errors"
	"io/fs"

	"github.com/cockroachdb/pebble/v2"

	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/cluster/storage/internal/parity"
	"github.com/ringmaster/ringmaster/messages"
)

// Reader reads the store of a node that is not running. It writes nothing: it reads the
// entries in Pebble's log that the next start would apply.
type Reader struct {
	engine *Engine
	id     *messages.Identity
}

// OpenReader opens the store in cfg.Dir for reading, and prevents a node from starting
// there in the meantime. Every error is an *Error.
func OpenReader(cfg Config) (*Reader, error) {
	e := newEngine(cfg.withDefaults(), true)
	r := &Reader{engine: e}
	if err := r.open(); err != nil {
		if e.lock == nil {
			return nil, errors.Join(err, e.unwatch())
		}
		return nil, errors.Join(err, e.Close())
	}
	return r, nil
}

// OpenRows returns the result of [OpenReader] as an interface, with the function that closes it.
//
// Deprecated: use OpenReader.
func OpenRows(cfg Config) (store rows.Store, closeStore func() error, err error) {
	r, err := OpenReader(cfg)
	if err != nil {
		return nil, nil, err
	}
	return r, r.Close, nil
}

func (r *Reader) open() (err error) {
	e := r.engine
	defer e.failure.guard(&err)
	dir := e.cfg.Dir
	derived, _ := derivedMarkers(e.failure.fs, dir) // the checks below report a directory or marks that cannot be read
	fsys := listedMarkersFS{e.failure.fs, dir, derived}
	e.failure.fs = fsys
	e.parity = parity.New(fsys, parityHost{e})
	found, err := pebble.Peek(dir, fsys)
	if errors.Is(err, fs.ErrNotExist) || (err == nil && !found.Exists) {
		return &Error{Kind: NotOurs, Dir: dir, What: "there is no store", Next: "use the data directory of a node"}
	}
	if err != nil {
		return explain(fsys, dir, "recognize the store", err)
	}
	e.lock, err = lockDirectory(fsys, dir)
	if err != nil {
		return err
	}
	if _, err := e.files.verify(); err != nil {
		return explain(fsys, dir, "verify the store", err)
	}
	e.opts = e.options()
	e.opts.ReadOnly = true
	e.db, err = pebble.Open(dir, e.opts)
	if err != nil {
		return explain(fsys, dir, "open the store", err)
	}
	if err := e.openValues(); err != nil {
		return err
	}
	row, known, err := e.Get(versionKey())
	switch {
	case err != nil:
		return err
	case !known:
		return &Error{
			Kind: NotOurs, Dir: dir, What: "the directory has the store of another program", Next: "use the data directory of a node",
		}
	}
	r.id, err = e.known(row)
	if err != nil {
		return err
	}
	return e.loadDamagedValues()
}

// Identity returns the node's identity.
func (r *Reader) Identity() *messages.Identity { return r.id }

// Get implements rows.Store.
func (r *Reader) Get(key []byte) (value []byte, found bool, err error) { return r.engine.Get(key) }

// Scan implements rows.Store.
func (r *Reader) Scan(from, to []byte, visit func(key, value []byte) error) error {
	return r.engine.Scan(from, to, visit)
}

// ScanBack implements rows.Store.
func (r *Reader) ScanBack(from, to []byte, visit func(key, value []byte) error) error {
	return r.engine.ScanBack(from, to, visit)
}

// Snapshot implements rows.Store.
func (r *Reader) Snapshot() rows.Snapshot { return r.engine.Snapshot() }

// Submit implements rows.Store. It returns an error.
func (r *Reader) Submit(w *rows.Write) {
	if w.Done != nil {
		w.Done(errReadOnly)
	}
}

var errReadOnly = errors.New("the store is read-only")

// Close releases the directory.
func (r *Reader) Close() error { return r.engine.Close() }
