package storage

import (
	"os"
	"syscall"
	"testing"
	"testing/synctest"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"
)

// lockedFor returns a file system on which another process holds the lock during the given number of attempts.
func lockedFor(attempts int, fsys FS) FS {
	return errorfs.Wrap(fsys, errorfs.InjectorFunc(func(op errorfs.Op) error {
		if op.Kind != errorfs.OpLock || attempts == 0 {
			return nil
		}
		attempts--
		return &os.PathError{Op: "lock", Path: op.Path, Err: syscall.EAGAIN}
	}))
}

func TestStoreOfAProcessThatIsExiting(t *testing.T) {
	disk := vfs.NewMem()
	if err := open(t, Config{FS: lockedFor(2, disk), Dir: "store"}).Close(); err != nil {
		t.Fatal(err)
	}
	r, err := OpenReader(quiet(Config{FS: lockedFor(2, disk), Dir: "store"}))
	if err != nil {
		t.Fatal(err)
	}
	if err := r.Close(); err != nil {
		t.Fatal(err)
	}
	if err := SetAside(lockedFor(2, disk), "store", "retired"); err != nil {
		t.Fatal(err)
	}
}

func TestStoreOfAProcessThatKeepsRunning(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		if _, err := claim(lockedFor(-1, vfs.NewMem()), "store"); kindOf(err) != InUse {
			t.Errorf("got %v, want InUse", err)
		}
	})
}
