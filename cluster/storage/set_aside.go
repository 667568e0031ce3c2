package storage

import (
	"errors"
	"fmt"
	"io/fs"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"
)

// SetAside moves an unused store to another path on the same file system, which must not
// exist. The move is durable when it returns. With nil it uses the real file system.
func SetAside(fsys FS, from, to string) error {
	if fsys == nil {
		fsys = vfs.Default
	}
	if _, err := fsys.Stat(to); !errors.Is(err, fs.ErrNotExist) {
		return &Error{Kind: NotOurs, Dir: to, What: "the path already exists", Next: "move it away", Err: err}
	}
	lock, err := pebble.LockDirectory(from, fsys)
	if err != nil {
		return explainLock(fsys, from, err)
	}
	err = fsys.Rename(from, to)
	err = errors.Join(err, lock.Close())
	if err != nil {
		return explain(fsys, from, "set the store aside", err)
	}
	if err := syncDir(fsys, fsys.PathDir(to)); err != nil {
		return explain(fsys, to, fmt.Sprintf("make the move of %s durable", from), err)
	}
	return nil
}
