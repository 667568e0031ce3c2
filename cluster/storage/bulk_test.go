package storage

import (
	"errors"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs/errorfs"
	"github.com/google/go-cmp/cmp"

	"github.com/ringmaster/ringmaster/actors/replica/rows"
)

func addTo(t *testing.T, b rows.Bulk, puts ...rows.Op) {
	t.Helper()
	done := make(chan error, 1)
	b.Add(puts, func(err error) { done <- err })
	if err := await(t, done); err != nil {
		t.Fatal(err)
	}
}

// aroundBulk submits a write, a bulk and another write. It returns the rows after each of them.
// With overlap, the first write touches the keys of the bulk, which Pebble ingests differently.
func aroundBulk(t *testing.T, s *Store, overlap bool) (states []string, err error) {
	t.Helper()
	first := []rows.Op{put("k1", "a")}
	if overlap {
		first = append(first, rows.Op{Kind: rows.DeleteRange, Key: []byte("k2"), Value: []byte("k9")})
	}
	b := s.NewBulk()
	b.Add([]rows.Op{put("k2", "b")}, func(error) {})
	b.Add([]rows.Op{put("k3", "b")}, func(error) {})
	s.Submit(&rows.Write{Ops: first})
	b.Submit()
	return []string{"", "k1=a", "k1=a k2=b k3=b", "k1=a k2=b k3=c"}, write(t, s, true, put("k3", "c"))
}

func wantNoTemporaryFiles(t *testing.T, s *Store) {
	t.Helper()
	names, err := s.engine.failure.fs.List(s.engine.cfg.Dir)
	if err != nil || slices.ContainsFunc(names, func(name string) bool { return strings.HasSuffix(name, ".dbtmp") }) {
		t.Errorf("the store has the files %q, error %v; want no temporary ones", names, err)
	}
}

func wantOneOf(t *testing.T, disk *Disk, states []string) {
	t.Helper()
	s := open(t, Config{FS: disk.FS()})
	if got := strings.Join(readRows(t, s), " "); !slices.Contains(states, got) {
		t.Errorf("the store has %q, want one of %q", got, states)
	}
	if err := s.Close(); err != nil {
		t.Error(err)
	}
	wantNoTemporaryFiles(t, s)
}

func TestBulkKeepsWriteOrderAtEveryPowerLoss(t *testing.T) {
	for _, overlap := range []bool{false, true} {
		disk := NewDisk()
		var mu sync.Mutex
		var crashes []*Disk
		watch := &injector{match: func(errorfs.Op) bool {
			mu.Lock()
			defer mu.Unlock()
			crashes = append(crashes, disk.Crash(0, nil))
			return false
		}}
		s := open(t, Config{FS: errorfs.Wrap(disk.FS(), watch)})
		watch.on.Store(true)
		states, err := aroundBulk(t, s, overlap)
		wantOneOf(t, disk.Crash(0, nil), states[3:])
		if err := errors.Join(err, s.Close()); err != nil {
			t.Fatal(err)
		}
		for _, after := range crashes {
			wantOneOf(t, after, states)
		}
	}
}

// A write after a bulk is acknowledged only if the bulk is on disk, whichever operation fails.
func TestBulkWithEveryDiskFailure(t *testing.T) {
	for _, overlap := range []bool{false, true} {
		for n, hit := int64(1), true; hit; n++ {
			var count atomic.Int64
			disk := NewDisk()
			fault := &injector{err: syscall.EIO, match: func(op errorfs.Op) bool {
				return op.Kind.ReadOrWrite() == errorfs.OpIsWrite && count.Add(1) == n
			}}
			s := open(t, Config{FS: errorfs.Wrap(disk.FS(), fault)})
			fault.on.Store(true)
			states, err := aroundBulk(t, s, overlap)
			fault.on.Store(false)
			if err == nil {
				states = states[3:]
			} else if !errors.Is(err, syscall.EIO) {
				t.Errorf("operation %d failed: got %v, want the disk's error", n, err)
			}
			_ = s.Close() // it may return the failure again
			wantOneOf(t, disk.Crash(0, nil), states)
			hit = fault.hits.Load() > 0
		}
	}
}

func TestBulkNeedsNoHardLinks(t *testing.T) {
	disk := NewDisk()
	fault := &injector{err: syscall.EPERM, match: func(op errorfs.Op) bool { return op.Kind == errorfs.OpLink }}
	fault.on.Store(true)
	states, err := aroundBulk(t, open(t, Config{FS: errorfs.Wrap(disk.FS(), fault)}), false)
	if err != nil || fault.hits.Load() == 0 {
		t.Fatalf("error %v after %d refused links, want success after some", err, fault.hits.Load())
	}
	wantOneOf(t, disk.Crash(0, nil), states[3:])
}

func TestUnsubmittedBulksLeaveNothing(t *testing.T) {
	s := open(t, Config{Dir: t.TempDir()})
	discarded := s.NewBulk()
	forgotten := s.NewBulk()
	empty := s.NewBulk()
	addTo(t, discarded, put("k1", ""))
	discarded.Discard()
	await(t, discarded.(*bulk).idle)
	wantNoTemporaryFiles(t, s)
	addTo(t, forgotten, put("k2", ""))
	addTo(t, empty)
	empty.Submit()
	if err := write(t, s, true, put("k3", "")); err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff([]string{"k3="}, readRows(t, s)); diff != "" {
		t.Errorf("rows (-want +got):\n%s", diff)
	}
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	wantNoTemporaryFiles(t, s)
}
