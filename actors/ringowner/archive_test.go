package ringowner

import (
	"testing"

	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/messages"
)

func TestRestoreEndsTheArchivesChain(t *testing.T) {
	on := &messages.ArchiveRequest{On: true}
	old := newMemory(t, &messages.Table{ClusterId: "c", Epoch: 7, PartitionCount: 1, Level: ring.Level3})
	if got := old.call("SetArchive", encode(t, on)).GetRejection().GetCode(); got != RejectLevel {
		t.Errorf("before level 4: rejected with %q", got)
	}

	m := newMemory(t, &messages.Table{ClusterId: "c", Epoch: 7, PartitionCount: 1, Level: ring.Level4})
	want := func(when string, chain uint64) {
		t.Helper()
		if got := m.table().GetArchive(); got != chain {
			t.Errorf("%s, the chain is %d, want %d", when, got, chain)
		}
	}
	for range 2 {
		m.change("SetArchive", on)
		want("after the start", 8)
	}
	m.change("Restore", &messages.RestoreRequest{Backup: "b1"})
	m.call("SetArchive", encode(t, on))
	want("during a restore", 0)
	m.change("Restore", &messages.RestoreRequest{Backup: "b1", Done: true})
	m.change("SetArchive", on)
	want("after a restore", 11)
	m.change("SetArchive", &messages.ArchiveRequest{})
	want("after the end", 0)
}
