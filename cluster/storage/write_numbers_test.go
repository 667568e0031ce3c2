package storage

import (
	"fmt"
	"sync"
	"testing"

	"github.com/ringmaster/ringmaster/actors/replica/rows"
)

// When a write is reported as durable, Synced is at least its number, before and after a
// power loss.
func TestNumbersOfSyncedWrites(t *testing.T) {
	disk := NewDisk()
	var newest uint64
	for life := range 3 {
		s, err := Open(Config{Dir: "store", FS: disk.FS()})
		if err != nil {
			t.Fatal(err)
		}
		if got := s.SyncedAtStart(); got < newest || (life == 0 && got != 0) {
			t.Fatalf("start %d begins at number %d; %d was durable", life, got, newest)
		}
		if s.Synced() <= s.SyncedAtStart() {
			t.Errorf("start %d: the start itself is not numbered: %d after %d", life, s.Synced(), s.SyncedAtStart())
		}
		var acked sync.WaitGroup
		var at []uint64 // what an acknowledgement would have reported, in order
		for i := range 50 {
			acked.Add(1)
			s.Submit(&rows.Write{
				Ops: []rows.Op{{Key: []byte(fmt.Sprintf("x%d", i)), Value: []byte("v")}}, Sync: i%3 > 0,
				Done: func(err error) {
					if err != nil {
						t.Error(err)
					}
					at = append(at, s.Synced())
					acked.Done()
				},
			})
		}
		acked.Wait()
		for i := 1; i < len(at); i++ {
			if at[i] < at[i-1] {
				t.Errorf("number %d after %d", at[i], at[i-1])
			}
		}
		newest = at[len(at)-1]
		survivor := disk.Crash(0, nil)
		_ = s.Kill() // a power loss
		disk = survivor
	}
}

// An older copy of a disk has a lower number than the current one.
func TestOutdatedCopyHasALowerNumber(t *testing.T) {
	disk := NewDisk()
	s, err := Open(Config{Dir: "store", FS: disk.FS()})
	if err != nil {
		t.Fatal(err)
	}
	commit := func() {
		done := make(chan error, 1)
		s.Submit(&rows.Write{Ops: []rows.Op{{Key: []byte("x"), Value: []byte("v")}}, Sync: true, Done: func(err error) { done <- err }})
		if err := <-done; err != nil {
			t.Fatal(err)
		}
	}
	commit()
	old := disk.Crash(0, nil)
	commit()
	went := s.Synced()
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	again, err := Open(Config{Dir: "store", FS: old.FS()})
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = again.Close() }()
	if got := again.SyncedAtStart(); got >= went {
		t.Errorf("the old copy has number %d, the store reached %d", got, went)
	}
}
