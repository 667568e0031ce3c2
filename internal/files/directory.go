package files

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"runtime"
	"syscall"
	"time"

	"github.com/ringmaster/ringmaster/internal/machine"
	"github.com/ringmaster/ringmaster/internal/sched"
)

const (
	// inUseWait is how long a change waits for the readers of a file.
	inUseWait = 5 * time.Second
	// inUsePause is the time between two attempts on a file that is in use.
	inUsePause = 10 * time.Millisecond
)

// Rename is [os.Rename], but waits for brief readers.
func Rename(from, to string) error { return whenUnused(func() error { return os.Rename(from, to) }) }

// Remove is [os.Remove], but waits for brief readers.
func Remove(name string) error { return whenUnused(func() error { return os.Remove(name) }) }

// RemoveAll is [os.RemoveAll], but waits for brief readers.
func RemoveAll(name string) error { return whenUnused(func() error { return os.RemoveAll(name) }) }

// whenUnused repeats a change that Windows refuses while a file or directory is open, for example in a node that
// reloads or lists it, or in a virus scanner.
func whenUnused(change func() error) error {
	for began := time.Now(); ; pause() {
		err := change()
		inUse := runtime.GOOS == "windows" && (errors.Is(err, fs.ErrPermission) || machine.Is(err, syscall.EAGAIN))
		if !inUse || time.Since(began) > inUseWait {
			return err
		}
	}
}

func pause() { _ = sched.Sleep(context.Background(), inUsePause) } // only a context makes it fail

// SyncDir makes the creation, renaming and deletion of a directory's files survive a power failure.
// Windows has no such call for directories.
func SyncDir(dir string) error {
	if runtime.GOOS == "windows" {
		return nil
	}
	d, err := os.Open(dir)
	if err != nil {
		return err
	}
	return errors.Join(d.Sync(), d.Close())
}
