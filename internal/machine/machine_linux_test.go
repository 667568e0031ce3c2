package machine

import (
	"errors"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"testing"
)

func TestMachine(t *testing.T) {
	dir := t.TempDir()
	if s, err := FileSystemOf(dir); err != nil || s.Type == "" || s.Size == 0 || s.Free > s.Size {
		t.Errorf("file system: %+v, %v", s, err)
	}
	if n, err := OpenFilesMax(); err != nil || n == 0 {
		t.Errorf("open files: %d, %v", n, err)
	}
	if n, _, err := MemoryLimits(); err != nil || n < 1<<20 {
		t.Errorf("memory: %d, %v", n, err)
	}
	if median, err := SyncTime(dir, 3); err != nil || median <= 0 {
		t.Errorf("sync time: %v, %v", median, err)
	}
	if left, err := os.ReadDir(dir); err != nil || len(left) > 0 {
		t.Errorf("SyncTime left %v, %v", left, err)
	}
	if found, err := Existing(filepath.Join(dir, "a", "b")); err != nil || found != dir {
		t.Errorf("existing parent: %q, %v, want %q", found, err, dir)
	}
}

func TestListener(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	port := l.Addr().(*net.TCPAddr).Port
	if p, err := Listener(port); err != nil || p.ID != os.Getpid() || p.Name == "" {
		t.Errorf("got %+v, %v, want this process", p, err)
	}
	l.Close()
	if p, err := Listener(port); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("got %+v, %v after Close, want fs.ErrNotExist", p, err)
	}
}

// A process does not see its own locks.
func TestLockHolderWithoutLock(t *testing.T) {
	file := filepath.Join(t.TempDir(), "LOCK")
	if err := os.WriteFile(file, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if p, err := LockHolder(file); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("got %+v, %v, want fs.ErrNotExist", p, err)
	}
}
