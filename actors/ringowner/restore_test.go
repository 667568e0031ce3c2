package ringowner

import (
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/messages"
)

func TestRestore(t *testing.T) {
	m := newMemory(t, &messages.Table{ClusterId: "c", Epoch: 7, PartitionCount: 1})
	begin := &messages.RestoreRequest{Backup: "b1"}
	if got := m.change("Restore", begin); got != 8 {
		t.Errorf("starting gives epoch %d, want 8", got)
	}
	if table := m.table(); table.GetRestoring() == 0 || table.GetRestoredBackup() != "b1" {
		t.Errorf("the table has restoring=%d backup=%q, want a time and b1", table.GetRestoring(), table.GetRestoredBackup())
	}
	if got := m.change("Restore", begin); got != 8 {
		t.Errorf("starting again gives epoch %d, want 8", got)
	}
	refused := func(what string, request *messages.RestoreRequest) {
		t.Helper()
		if reply := m.call("Restore", encode(t, request)); reply.GetCode() != messages.Code_CODE_REJECTED {
			t.Errorf("%s: %v, want a rejection", what, reply)
		}
	}
	refused("another backup during a restore", &messages.RestoreRequest{Backup: "b2"})
	refused("completing another one", &messages.RestoreRequest{Backup: "b2", Done: true})
	refused("no backup", &messages.RestoreRequest{})
	done := &messages.RestoreRequest{Backup: "b1", Done: true}
	for range 2 {
		if got := m.change("Restore", done); got != 9 {
			t.Errorf("completing gives epoch %d, want 9", got)
		}
	}
	if m.table().GetRestoring() != 0 {
		t.Error("the table still has a restore in progress")
	}
	refused("a restore into a restored cluster", begin)
	refused("another one", &messages.RestoreRequest{Backup: "b2"})
}

// An aborted restore cannot be completed, and afterwards the cluster accepts any backup.
func TestRestoreAborted(t *testing.T) {
	m := newMemory(t, &messages.Table{ClusterId: "c", Epoch: 7, PartitionCount: 1, Level: 1})
	begin, done := &messages.RestoreRequest{Backup: "b1"}, &messages.RestoreRequest{Backup: "b1", Done: true}
	abort, aborted := &messages.RestoreRequest{Backup: "b1", Abort: true}, &messages.RestoreRequest{Backup: "b1", Abort: true, Done: true}
	refused := func(what string, request *messages.RestoreRequest, code string) {
		t.Helper()
		if got := m.call("Restore", encode(t, request)).GetRejection().GetCode(); got != code {
			t.Errorf("%s: rejected with %q, want %q", what, got, code)
		}
	}
	m.change("Restore", begin)
	refused("an abort before partitions can delete data", abort, RejectLevel)
	if got := m.change("Restore", aborted); got != 9 {
		t.Errorf("aborting an empty restore gives epoch %d, want 9", got)
	}
	if got := m.change("Restore", aborted); got != 9 {
		t.Errorf("aborting again gives epoch %d, want 9", got)
	}
	m.change("RaiseLevel", &messages.RaiseLevelRequest{Level: 2})
	m.change("Restore", begin)
	for range 2 {
		if got := m.change("Restore", abort); got != 12 {
			t.Errorf("aborting gives epoch %d, want 12", got)
		}
	}
	refused("continuing an aborted restore", begin, RejectRestored)
	refused("completing an aborted restore", done, RejectRestored)
	if m.table().GetRestoring() == 0 {
		t.Error("the cluster serves clients while partitions contain a part of a backup")
	}
	m.change("Restore", aborted)
	if table := m.table(); table.GetRestoring() != 0 || table.GetRestoredBackup() != "" || table.GetRestoreAborted() {
		t.Errorf("after the abort the table has %v", table)
	}
	m.change("Restore", &messages.RestoreRequest{Backup: "b2"})
	refused("aborting another restore", abort, RejectRestored)
}

func TestPauseWork(t *testing.T) {
	old := newMemory(t, &messages.Table{ClusterId: "c", Epoch: 7, PartitionCount: 1, Level: 2, Upgrade: &messages.Upgrade{Finalized: 3}})
	tasks, begin := &messages.PauseWorkRequest{Classes: []string{"tasks"}}, &messages.RestoreRequest{Backup: "b", Paused: true}
	for method, request := range map[string]proto.Message{"PauseWork": tasks, "Restore": begin} {
		if got := old.call(method, encode(t, request)).GetRejection().GetCode(); got != RejectLevel {
			t.Errorf("%s before every store is marked for level 3: %q", method, got)
		}
	}
	m := newMemory(t, &messages.Table{ClusterId: "c", Epoch: 7, PartitionCount: 1, Level: 3})
	const all = "timers tasks subscriptions"
	for i, step := range []struct {
		method  string
		request proto.Message
		want    string
	}{
		{"Restore", begin, all},
		{"Restore", &messages.RestoreRequest{Backup: "b", Abort: true, Done: true}, ""},
		{"PauseWork", tasks, "tasks"},
		{"Restore", &messages.RestoreRequest{Backup: "b"}, "tasks"},
		{"Restore", begin, all},
		{"Restore", &messages.RestoreRequest{Backup: "b"}, all},
		{"Restore", &messages.RestoreRequest{Backup: "b", Abort: true, Done: true}, all}, // an operator began this pause
		{"PauseWork", &messages.PauseWorkRequest{Classes: []string{"tasks"}, Resume: true}, "timers subscriptions"},
		{"PauseWork", &messages.PauseWorkRequest{Classes: strings.Fields(all), Resume: true}, ""},
	} {
		before := proto.CloneOf(m.table())
		epoch := m.change(step.method, step.request)
		got := strings.Join(m.table().GetPausedWork().GetClasses(), " ")
		if got != step.want || (epoch > before.GetEpoch()) == proto.Equal(before, m.table()) {
			t.Errorf("step %d: %q is paused at epoch %d, want %q", i, got, epoch, step.want)
		}
	}
}
