package storage

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/cockroachdb/pebble/v2"

	"github.com/ringmaster/ringmaster/cluster/storage/internal/valuelog"
	"github.com/ringmaster/ringmaster/internal/machine"
	"github.com/ringmaster/ringmaster/internal/sched"
)

// directoryMode: a node's data is for its own user only.
const directoryMode os.FileMode = 0o700

// lockFile is the empty file that Pebble locks.
const lockFile = "LOCK"

// claim creates the directory if necessary, and locks it. The caller closes the lock.
func claim(fsys FS, dir string) (*pebble.Lock, error) {
	if err := prepare(fsys, dir); err != nil {
		return nil, err
	}
	return lockDirectory(fsys, dir)
}

// prepare creates the directory if necessary.
func prepare(fsys FS, dir string) error {
	info, err := fsys.Stat(dir)
	if errors.Is(err, fs.ErrNotExist) {
		err := create(fsys, dir)
		if errors.Is(err, fs.ErrNotExist) { // such as below /proc
			return &Error{Kind: Unreadable, Dir: dir, What: "cannot create the directory", Next: nextAccess, Err: err}
		}
		if err != nil {
			return explain(fsys, dir, "create the directory", err)
		}
		return nil
	}
	if machine.Is(err, syscall.ENOTDIR) || (err == nil && !info.IsDir()) {
		return &Error{Kind: NotOurs, Dir: dir, What: "the path is not a directory", Next: nextEmpty}
	}
	if err != nil {
		return explain(fsys, dir, "read the directory", err)
	}
	return nil
}

// create creates the directory and its missing parents. It syncs the entries, so that a
// power loss cannot remove the directory with the store in it.
func create(fsys FS, dir string) error {
	var missing []string
	for d := dir; ; d = fsys.PathDir(d) {
		if _, err := fsys.Stat(d); !errors.Is(err, fs.ErrNotExist) {
			break
		}
		missing = append(missing, d)
		if fsys.PathDir(d) == d {
			break
		}
	}
	if err := fsys.MkdirAll(dir, directoryMode); err != nil {
		return err
	}
	for _, d := range missing {
		if err := syncDir(fsys, fsys.PathDir(d)); err != nil {
			return err
		}
	}
	return nil
}

// lockDirectory locks the directory. It waits briefly for another process, because 'kill -9' returns before that process has
// released its locks.
func lockDirectory(fsys FS, dir string) (*pebble.Lock, error) {
	const patience, interval = 2 * time.Second, 20 * time.Millisecond
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	for {
		lock, err := pebble.LockDirectory(dir, fsys)
		if err == nil {
			return lock, nil
		}
		if !machine.Is(err, syscall.EAGAIN) || sched.Sleep(ctx, interval) != nil {
			return nil, explainLock(fsys, dir, err)
		}
	}
}

func explainLock(fsys FS, dir string, err error) error {
	inUse := machine.Is(err, syscall.EAGAIN) || strings.Contains(err.Error(), "lock held")
	if inUse {
		return &Error{
			Kind: InUse, Dir: dir, What: "another process uses it", Err: err,
			Next: "stop that process, or use another directory for this node",
		}
	}
	return explain(fsys, dir, "lock the directory", err)
}

// recognize refuses a non-empty directory without a store, and a store without its
// manifest, which Pebble would overwrite with a new one.
func recognize(fsys FS, dir string) error {
	names, err := fsys.List(dir)
	if err != nil {
		return explain(fsys, dir, "list the directory", err)
	}
	found, err := pebble.Peek(dir, fsys)
	if err != nil {
		return explain(fsys, dir, "recognize the store", err)
	}
	if found.Exists {
		return nil
	}
	slices.Sort(names)
	for _, name := range names {
		switch {
		case strings.HasSuffix(name, ".sst") || strings.HasSuffix(name, ".log") ||
			strings.HasSuffix(name, valuelog.Suffix) || name == marksFile:
			return &Error{Kind: Corrupt, Dir: dir, What: "the store is corrupt: it has " + name + " but no manifest", Next: nextReplace}
		case !fromBeginning(name):
			return &Error{Kind: NotOurs, Dir: dir, What: "the directory is not empty and has no store: it has " + name, Next: nextEmpty}
		}
	}
	return nil
}

// fromBeginning reports whether a file may exist before a store does: the lock, files of
// an interrupted first start, and files that file systems create in their root.
func fromBeginning(name string) bool {
	if name == lockFile || name == ballastFile || name == "lost+found" {
		return true
	}
	for _, prefix := range []string{"MANIFEST-", "OPTIONS-", "marker.", "temporary."} {
		if strings.HasPrefix(name, prefix) {
			return true
		}
	}
	return false
}

// syncDir makes the creation, renaming and deletion of a directory's files durable.
func syncDir(fsys FS, name string) error {
	dir, err := fsys.OpenDir(name)
	if err != nil {
		return err
	}
	return errors.Join(dir.Sync(), dir.Close())
}
