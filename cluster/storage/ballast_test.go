package storage

import (
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/ringmaster/ringmaster/internal/slow"
)

// largeDisk is a file system in memory that records the space allocated for ballastFile.
type largeDisk struct {
	FS
	ballast atomic.Int64
}

func (*largeDisk) GetDiskUsage(string) (vfs.DiskUsage, error) {
	return vfs.DiskUsage{AvailBytes: 100 << 30, TotalBytes: 100 << 30}, nil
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

func TestBallastFollowsTheLog(t *testing.T) {
	slow.Test(t)
	synctest.Test(t, func(t *testing.T) {
		disk := &largeDisk{FS: Memory()}
		s := open(t, Config{FS: disk, MemTableBytes: 64 << 20})
		empty := disk.ballast.Load()
		if empty < ballastMin || empty > ballastMin+ballastStep {
			t.Errorf("an empty store reserves %d bytes", empty)
		}
		fill(t, s) // no time passes
		if got, log := disk.ballast.Load(), int64(s.engine.db.Metrics().WAL.Size); got < log+ballastMin-ballastStep {
			t.Errorf("%d bytes are reserved for a log of %d", got, log)
		}
		pass(t, time.Minute)
		if got := disk.ballast.Load(); got != ballastMin+ballastStep {
			t.Errorf("%d bytes are reserved after the flush", got)
		}
	})
}
