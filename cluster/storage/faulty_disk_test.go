package storage

import (
	"errors"
	"log/slog"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/ringmaster/ringmaster/actors/replica/rows"
)

// The disk becomes full, or fails to sync. No write is acknowledged from then on, the
// store reports the cause, and earlier acknowledged writes are there after it is opened
// again on the repaired disk.
func TestFaultyDiskEndsTheStore(t *testing.T) {
	for _, test := range []struct {
		name   string
		faults DiskFaults
		cause  error
	}{
		{"full", DiskFaults{Full: true}, syscall.ENOSPC},
		{"failing", DiskFaults{Failing: true}, syscall.EIO},
	} {
		t.Run(test.name, func(t *testing.T) {
			disk := NewFaultyDisk()
			fatal := make(chan error, 1)
			cfg := Config{
				Dir: filepath.Join(t.TempDir(), "store"), FS: disk, Logger: slog.New(slog.DiscardHandler),
				OnFatal: func(err error) { fatal <- err },
			}
			store, err := Open(cfg)
			if err != nil {
				t.Fatal(err)
			}
			write := func(key string) error {
				done := make(chan error, 1)
				store.Submit(&rows.Write{
					Sync: true, Ops: []rows.Op{{Key: []byte(key), Value: []byte("v")}}, Done: func(err error) { done <- err },
				})
				return <-done
			}
			if err := write("\x04before"); err != nil {
				t.Fatal(err)
			}
			disk.Set(test.faults)
			if err := write("\x04after"); !errors.Is(err, test.cause) {
				t.Errorf("a write to the faulty disk: %v; want %v", err, test.cause)
			}
			if err := <-fatal; !errors.Is(err, test.cause) {
				t.Errorf("the store ended with %v; want %v", err, test.cause)
			}
			_ = store.Close() // it returns the failure again
			disk.Set(DiskFaults{})
			store, err = Open(cfg)
			if err != nil {
				t.Fatal(err)
			}
			defer store.Close()
			if _, found, err := store.Get([]byte("\x04before")); err != nil || !found {
				t.Errorf("the acknowledged write: found %v, error %v", found, err)
			}
		})
	}
}
