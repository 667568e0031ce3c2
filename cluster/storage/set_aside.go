package storage

import (
	"errors"
	"fmt"
	"io/fs"
	"runtime"
)

// SetAside moves an unused store to another path on the same file system, which must not
// exist. The move is durable when it returns. With nil it uses the real file system.
func SetAside(fsys FS, from, to string) error {
	if fsys == nil {
		fsys = systemFS()
	}
	if _, err := fsys.Stat(to); !errors.Is(err, fs.ErrNotExist) {
		return &Error{Kind: NotOurs, Dir: to, What: "the path already exists", Next: "move it away", Err: err}
	}
	lock, err := lockDirectory(fsys, from)
	if err != nil {
		return err
	}
	if runtime.GOOS == "windows" {
		// Windows moves no directory with an open file. So the move also fails if another process takes the lock first.
		err = errors.Join(lock.Close(), fsys.Rename(from, to))
	} else {
		err = errors.Join(fsys.Rename(from, to), lock.Close())
	}
	if err != nil {
		return explain(fsys, from, "set the store aside", err)
	}
	if err := syncDir(fsys, fsys.PathDir(to)); err != nil {
		return explain(fsys, to, fmt.Sprintf("make the move of %s durable", from), err)
	}
	return nil
}
