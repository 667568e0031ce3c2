package machine

import (
	"errors"
	"testing"

	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/cluster/sim/internal/virtual"
)

// idle is a node that is always up.
type idle struct{}

func (idle) Accept(virtual.Event) bool { return true }
func (idle) WakeUp()                   {}
func (idle) StalledUntil() int64       { return 0 }
func (idle) Wrote(*rows.Write)         {}
func (idle) Damaged(uint64)            {}

func newTestDisk() (*Disk, *virtual.Scheduler) {
	streams := virtual.NewStreams(1, 0)
	scheduler := virtual.NewScheduler(streams.Schedule, nil)
	scheduler.Add(idle{})
	return NewDisk(DiskConfig{Scheduler: scheduler, Random: &streams, Open: InMemory}, idle{}), scheduler
}

func open(t *testing.T, d *Disk, boot uint64) rows.Store {
	t.Helper()
	s, err := d.Open(boot)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func crash(t *testing.T, d *Disk) {
	t.Helper()
	if err := d.Crash(); err != nil {
		t.Fatal(err)
	}
}

// contents returns all rows of a disk.
func contents(t *testing.T, d *Disk) map[string]string {
	t.Helper()
	rows := map[string]string{}
	err := d.engine.Scan([]byte("k"), []byte("l"), func(key, value []byte) error {
		rows[string(key)] = string(value)
		return nil
	})
	if err != nil {
		t.Error(err)
	}
	return rows
}

func TestDiskOfAnEarlierLifeIsFrozen(t *testing.T) {
	d, scheduler := newTestDisk()
	old := open(t, d, 1)
	crash(t, d)
	open(t, d, 2)
	old.Submit(&rows.Write{Ops: []rows.Op{{Kind: rows.Put, Key: []byte("k"), Value: []byte("v")}}, Sync: true})
	scheduler.Run(func() bool { return scheduler.Now() > 1e9 }, 1e10)
	if rows := contents(t, d); len(rows) > 0 {
		t.Errorf("a crashed node wrote %v", rows)
	}
}

func TestBrokenDiskTellsEveryone(t *testing.T) {
	d, scheduler := newTestDisk()
	s := open(t, d, 1)
	d.Broken = true
	failures := 0
	for range 3 {
		s.Submit(&rows.Write{Sync: true, Done: func(err error) {
			if errors.Is(err, errDiskBroken) {
				failures++
			}
		}})
	}
	scheduler.Run(func() bool { return failures == 3 }, 1e10)
	if failures != 3 {
		t.Errorf("%d of 3 writes failed", failures)
	}
	// What is submitted after a failure must not be there, or the disk has a hole.
	s.Submit(&rows.Write{Ops: []rows.Op{{Kind: rows.Put, Key: []byte("k"), Value: []byte("v")}}})
	crash(t, d)
	if rows := contents(t, d); len(rows) > 0 {
		t.Errorf("after a failure the disk took %v", rows)
	}
}
