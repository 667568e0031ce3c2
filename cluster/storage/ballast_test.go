package storage

import (
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/ringmaster/ringmaster/internal/dev/testkit"
)

// largeDisk is a file system in memory that records the space allocated for ballastFile.
type largeDisk struct {
	FS
	ballast atomic.Int64
	// others is the space that other programs use.
	others atomic.Uint64
}

func (d *largeDisk) GetDiskUsage(string) (vfs.DiskUsage, error) {
	return vfs.DiskUsage{AvailBytes: 100<<30 - d.others.Load(), TotalBytes: 100 << 30}, nil
}

func (d *largeDisk) OpenReadWrite(name string, category vfs.DiskWriteCategory, opts ...vfs.OpenOption) (vfs.File, error) {
	f, err := d.FS.OpenReadWrite(name, category, opts...)
	if err == nil && strings.HasSuffix(name, ballastFile) {
		f = allocatedFile{f, &d.ballast}
	}
	return f, err
}

func (d *largeDisk) Remove(name string) error {
	if strings.HasSuffix(name, ballastFile) {
		d.ballast.Store(0)
	}
	return d.FS.Remove(name)
}

type allocatedFile struct {
	vfs.File
	size *atomic.Int64
}

func (f allocatedFile) Preallocate(offset, length int64) error {
	f.size.Store(max(f.size.Load(), offset+length))
	return nil
}

func TestFullDiskKeepsTheRoomForAStart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		disk := &largeDisk{FS: Memory()}
		s := open(t, Config{FS: disk})
		disk.others.Store(100<<30 - 1<<20)
		pass(t, time.Minute)
		if got := disk.ballast.Load(); !s.Space().Full || got < ballastMin {
			t.Errorf("%+v, with %d bytes in the reserve file", s.Space(), got)
		}
		must(t, s.Close())
		open(t, Config{FS: disk})
		if got := disk.ballast.Load(); got != 0 {
			t.Errorf("a start on the full disk left %d bytes in the reserve file", got)
		}
	})
}

// thinDisk is a real file system that accepts Preallocate, but allocates nothing.
type thinDisk struct{ FS }

func (d thinDisk) OpenReadWrite(name string, category vfs.DiskWriteCategory, opts ...vfs.OpenOption) (vfs.File, error) {
	f, err := d.FS.OpenReadWrite(name, category, opts...)
	return allocatedFile{f, new(atomic.Int64)}, err
}

func TestBallastCountsOnlyAllocatedSpace(t *testing.T) {
	s := open(t, Config{FS: thinDisk{vfs.Default}, Dir: t.TempDir()})
	must(t, s.Close())
	if s.space.ballast == 0 || s.space.held != 0 {
		t.Errorf("of %d bytes that were never allocated, %d count as reserved", s.space.ballast, s.space.held)
	}
}

func TestBallastFollowsTheLog(t *testing.T) {
	testkit.Slow(t)
	synctest.Test(t, func(t *testing.T) {
		disk := &largeDisk{FS: Memory()}
		s := open(t, Config{FS: disk, MemTableBytes: 64 << 20})
		empty := disk.ballast.Load()
		if empty < ballastMin || empty > ballastMin+ballastStep {
			t.Errorf("an empty store reserves %d bytes", empty)
		}
		fill(t, s) // no time passes
		got := disk.ballast.Load()
		if log := int64(s.engine.db.Metrics().WAL.Size); got < log+ballastMin-ballastStep {
			t.Errorf("%d bytes are reserved for a log of %d", got, log)
		}
		pass(t, time.Minute)
		if got := disk.ballast.Load(); got != ballastMin+ballastStep {
			t.Errorf("%d bytes are reserved after the flush", got)
		}
	})
}
