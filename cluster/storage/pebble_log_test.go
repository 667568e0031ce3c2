package storage

import (
	"errors"
	"strings"
	"syscall"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs/errorfs"
)

func TestPebbleFatalErrorEndsTheStore(t *testing.T) {
	fatal := newFatals()
	s := open(t, Config{FS: Memory(), OnFatal: fatal.call})
	if err := write(t, s, true, put("k", "v")); err != nil {
		t.Fatal(err)
	}
	s.engine.opts.Logger.Fatalf("impossible state: %v", syscall.EIO)
	_, _, getErr := s.Get([]byte("k"))
	for what, err := range map[string]error{
		"OnFatal": await(t, fatal.told),
		"write":   write(t, s, true, put("k", "w")),
		"Get":     getErr,
		"Scan":    s.Scan(nil, nil, func(_, _ []byte) error { return errors.New("visited") }),
		"Close":   s.Close(),
	} {
		if !errors.Is(err, syscall.EIO) {
			t.Errorf("%s: %v; want Pebble's error", what, err)
		}
	}
	if err := s.engine.db.Close(); err != nil { // a real failure would leave this to the end of the process
		t.Error(err)
	}
}

// Pebble flushes the log that it has replayed before it opens, and retries that forever.
func TestFullDiskEndsRecovery(t *testing.T) {
	for _, file := range []string{".sst", "MANIFEST", "marker", ".log", "temporary", marksFile} {
		t.Run(file, func(t *testing.T) {
			disk := NewDisk()
			syncEach(t, open(t, Config{FS: disk.FS()}), 0, 10)
			disk = disk.Crash(0, nil)
			fault := &injector{err: syscall.ENOSPC, match: func(op errorfs.Op) bool {
				writes := op.Kind == errorfs.OpCreate || op.Kind == errorfs.OpFileWrite || op.Kind == errorfs.OpFileWriteAt
				return writes && strings.Contains(op.Path, file)
			}}
			fault.on.Store(true)
			opened := make(chan error, 1)
			go func() {
				_, err := Open(quiet(Config{FS: errorfs.Wrap(disk.FS(), fault)}))
				opened <- err
			}()
			err := await(t, opened)
			if e, ok := errors.AsType[*Error](err); !ok || e.Kind != DiskFull {
				t.Fatalf("Open: %v; want an error about a full disk", err)
			}
			if _, err := checkPrefix(open(t, Config{FS: disk.FS()}), 10, 10); err != nil {
				t.Errorf("with space again: %v", err)
			}
		})
	}
}
