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
	// inUseWait is how long [Rename] waits for the readers of a file.
	inUseWait = 5 * time.Second
	// inUsePause is the time between two attempts on a file that is in use.
	inUsePause = 10 * time.Millisecond
)

// Rename is [os.Rename]. Windows refuses that while either file is open, so there it waits for
// brief readers, such as a node that reloads the file, or a virus scanner.
func Rename(from, to string) error {
	for began := time.Now(); ; pause() {
		err := os.Rename(from, to)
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
