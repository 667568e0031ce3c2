package storage

import (
	"log/slog"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"
)

func TestStoreWaitsForDescriptors(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		freed := time.Now().Add(descriptorWait * 3 / 2)
		disk := errorfs.Wrap(vfs.NewMem(), errorfs.InjectorFunc(func(errorfs.Op) error {
			if time.Now().Before(freed) {
				return syscall.EMFILE
			}
			return nil
		}))
		e := newEngine(Config{FS: disk, Logger: slog.New(slog.DiscardHandler)}, false)
		e.failure.serving.Store(true)
		_, err := e.failure.fs.Create("a", vfs.WriteCategoryUnspecified)
		if err == nil || !strings.Contains(explain(disk, "", "create a", err).Next, "ulimit -n") {
			t.Errorf("after a long shortage: got %v", err)
		}
		if _, err := e.failure.fs.Create("a", vfs.WriteCategoryUnspecified); err != nil {
			t.Errorf("after a short one: got %v", err)
		}
	})
}
