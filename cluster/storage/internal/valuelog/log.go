package valuelog

import (
	"crypto/rand"
	"encoding/binary"
	"errors"
	"io"
	"io/fs"
	"slices"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"
)

// Log is the value files of a store. Its methods may be called from any goroutine.
type Log struct {
	db    *pebble.DB
	mark  mark
	files files
	// orphans are the files that no row knew when the store opened.
	orphans []uint64
}

// Open opens the value files of db, which are in dir. It changes nothing.
func Open(db *pebble.DB, fsys vfs.FS, dir string) (*Log, error) {
	l := &Log{db: db, files: files{fs: fsys, dir: dir, byNumber: map[uint64]*file{}, readers: map[Pin]int{}}}
	_, _ = rand.Read(l.mark[:]) // it never fails; the row of any file replaces it
	names, err := fsys.List(dir)
	if err == nil {
		err = scan(db, []byte{prefixNode, rowFile}, []byte{prefixNode, rowFile + 1}, l.load)
	}
	if err != nil {
		return nil, errors.Join(err, l.Close())
	}
	for _, name := range names {
		if number, ok := fileNumber(name); ok && l.files.byNumber[number] == nil {
			l.orphans = append(l.orphans, number)
			l.files.newest = max(l.files.newest, number)
		}
	}
	return l, nil
}

// fileRow returns the value of a file's row.
func (l *Log) fileRow(length uint64) []byte {
	return append(binary.BigEndian.AppendUint64(nil, length), l.mark[:]...)
}

// load opens the file that a row describes.
func (l *Log) load(key, row []byte) error {
	if len(key) != len(rowKey(rowFile, 0)) || len(row) != len(l.fileRow(0)) {
		return errors.Join(errMalformed, pebble.ErrCorruption)
	}
	number := binary.BigEndian.Uint64(key[2:])
	length := binary.BigEndian.Uint64(row)
	l.mark = mark(row[8:])
	f, err := l.files.add(number)
	if errors.Is(err, fs.ErrNotExist) {
		f = l.files.addMissing(number)
		err = nil
	}
	if err == nil && f.size.Load() < length {
		f.incomplete.Store(true)
	}
	return err
}

// RemoveOrphans deletes what a crash has left. The rows that Open saw must be durable.
func (l *Log) RemoveOrphans() {
	for _, number := range l.orphans {
		_ = l.files.fs.Remove(l.files.path(number)) // the next start tries again
	}
}

// IsPointer reports whether the stored form of a row needs Read.
func (l *Log) IsPointer(stored []byte) bool { return l.mark.starts(stored) }

// Read returns the value for a pointer, in buffer if it fits. The caller must hold a Pin.
// The error for a damaged value is a *DamageError.
func (l *Log) Read(stored, buffer []byte) ([]byte, error) {
	p, err := decodePointer(stored)
	if err != nil {
		return nil, errors.Join(err, pebble.ErrCorruption)
	}
	f := l.files.get(p.file)
	switch {
	case p.lost():
		return nil, damaged(stored, p.file, "marks the value as lost")
	case f == nil || f.reader == nil:
		return nil, damaged(stored, p.file, "is missing")
	case p.length > f.size.Load():
		return nil, damaged(stored, p.file, "is cut off before byte %d", p.offset+p.length)
	}
	end := len(p.head) + int(p.length)
	value := append(slices.Grow(buffer[:0], end+len(p.tail)), p.head...)[:end]
	n, err := f.reader.ReadAt(value[len(p.head):], int64(p.offset))
	switch {
	case err != nil && !errors.Is(err, io.EOF):
		f.damaged.Store(true)
		return nil, damaged(stored, p.file, "cannot be read between bytes %d and %d: %v", p.offset, p.offset+p.length, err)
	case uint64(n) < p.length:
		f.incomplete.Store(true)
		return nil, damaged(stored, p.file, "is cut off before byte %d", p.offset+p.length)
	case checksum(value[len(p.head):]) != p.sum:
		f.damaged.Store(true)
		return nil, damaged(stored, p.file, "is damaged between bytes %d and %d", p.offset, p.offset+p.length)
	}
	return append(value, p.tail...), nil
}

// Bytes returns the size of all files.
func (l *Log) Bytes() uint64 { return l.files.bytes() }

// Close closes the files for reading.
func (l *Log) Close() error { return l.files.close() }
