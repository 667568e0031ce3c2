package storage

import (
	"errors"
	"math/rand/v2"
	"sync"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs/errorfs"

	"github.com/ringmaster/ringmaster/internal/dev/testkit"
)

// syncEach makes the writes of the history from one number up to another, each with its own sync.
func syncEach(t *testing.T, s *Store, from, to int) {
	t.Helper()
	for n := from; n < to; n++ {
		if err := write(t, s, true, historyWrite(n)...); err != nil {
			t.Fatal(err)
		}
	}
}

func TestSmallSyncsDoNotExtendTheLog(t *testing.T) {
	s := open(t, Config{FS: Memory()})
	syncEach(t, s, 0, 20)
	_, before := fileBytes(t, s, ".log")
	syncEach(t, s, 20, 100)
	if _, after := fileBytes(t, s, ".log"); after != before || after < paddingBytes {
		t.Errorf("the log grew from %d to %d bytes", before, after)
	}
}

// Only the newest log may end without a trailer. The power fails at each step of a recovery
// from a padded log, of further writes, and of the change to the next log.
func TestPaddedLogSurvivesPowerLosses(t *testing.T) {
	testkit.Slow(t)
	const first, last = 20, 40
	disk := NewDisk()
	syncEach(t, open(t, Config{FS: disk.FS()}), 0, first)
	disk = disk.Crash(0, nil)

	type crash struct {
		disk  *Disk
		acked int
	}
	var mu sync.Mutex
	var crashes []crash
	acked := first
	rng := rand.New(rand.NewPCG(1, 1))
	s := open(t, Config{FS: errorfs.Wrap(disk.FS(), errorfs.InjectorFunc(func(op errorfs.Op) error {
		mu.Lock()
		defer mu.Unlock()
		if op.Kind.ReadOrWrite() == errorfs.OpIsWrite {
			crashes = append(crashes, crash{disk.Crash(0, nil), acked}, crash{disk.Crash(100, rng), acked})
		}
		return nil
	}))})
	for n := first; n < last; n++ {
		syncEach(t, s, n, n+1)
		mu.Lock()
		acked++
		mu.Unlock()
	}
	if err := errors.Join(s.engine.db.Flush(), s.Close()); err != nil {
		t.Fatal(err)
	}
	for step, c := range crashes {
		again := open(t, Config{FS: c.disk.FS()})
		_, err := checkPrefix(again, c.acked, last)
		if err := errors.Join(err, again.Close()); err != nil {
			t.Fatalf("power loss %d of %d: %v", step, len(crashes), err)
		}
	}
}
