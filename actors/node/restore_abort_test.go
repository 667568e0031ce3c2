package node

import (
	"fmt"
	"testing"

	"github.com/ringmaster/ringmaster/actors/replica"
	"github.com/ringmaster/ringmaster/examples/counter/counterpb"
	"github.com/ringmaster/ringmaster/messages"
)

// After an abort, partitions with all, a part or nothing of the backup are empty on every
// replica, and accept another backup.
func TestAbortedRestore(t *testing.T) {
	from := newWorld(t, 3, replica.Limits{SnapshotChunkBytes: 120})
	from.settled()
	for i := range 40 {
		from.call("N1", fmt.Sprintf("k%d", i), "Add", &counterpb.AddRequest{Delta: 5}, nil)
	}
	backup := from.save()
	if len(backup[1]) < 2 || len(backup[2]) < 2 {
		t.Fatal("the backup has too few chunks")
	}

	to := newWorld(t, 3, replica.Limits{})
	to.until("masters", to.mastered)
	to.until("the newest level", to.newest)
	begun := to.restoring("N2", &messages.RestoreRequest{Backup: "b1"})
	for _, c := range backup[1] {
		to.step(stepOf(c, begun))
	}
	to.step(stepOf(backup[2][0], begun))
	to.down("N3") // it receives the deletion with the log

	aborted := to.restoring("N2", &messages.RestoreRequest{Backup: "b1", Abort: true})
	if s := to.step(stepOf(backup[2][1], begun)); s.GetRefused() == "" {
		t.Errorf("a chunk after the abort: %v, want a refusal", s)
	}
	for p := uint64(1); p <= uint64(to.parts); p++ {
		for range 2 { // the command may be repeated
			s := to.step(&messages.RestoreStep{Backup: "b1", Epoch: aborted, Partition: p, Discard: true})
			if s.GetRefused() != "" || s.GetProgress() != nil {
				t.Fatalf("partition %d after the deletion: %v", p, s)
			}
		}
	}
	to.start("N3", 3)
	to.up("N3")
	to.restoring("N2", &messages.RestoreRequest{Backup: "b1", Abort: true, Done: true})
	for i := range 40 {
		key := fmt.Sprintf("k%d", i)
		to.until("an answer", func() bool {
			return to.call("N1", key, "Get", &counterpb.GetRequest{}, nil).GetCode() == messages.Code_CODE_OK
		})
		if got := to.count("N2", key); got != 0 {
			t.Errorf("after the abort %s is %d, want 0", key, got)
		}
	}

	to.down("N1")
	to.until("masters", to.mastered)
	again := to.restoring("N2", &messages.RestoreRequest{Backup: "b1"})
	late := &messages.RestoreStep{Backup: "b1", Epoch: aborted, Partition: 1, Discard: true}
	for p := uint64(1); p <= uint64(to.parts); p++ {
		for _, c := range backup[p] {
			if s := to.step(stepOf(c, again)); s.GetRefused() != "" {
				t.Fatalf("the second restore: %v", s)
			}
		}
	}
	to.restoring("N2", &messages.RestoreRequest{Backup: "b1", Done: true})
	if s := to.step(late); s.GetRefused() == "" {
		t.Errorf("a delayed deletion of the first restore: %v, want a refusal", s)
	}
	for i := range 40 {
		key := fmt.Sprintf("k%d", i)
		to.until("an answer", func() bool {
			return to.call("N2", key, "Get", &counterpb.GetRequest{}, nil).GetCode() == messages.Code_CODE_OK
		})
		if got := to.count("N2", key); got != 5 {
			t.Errorf("after the second restore %s is %d, want 5", key, got)
		}
	}
}

// The ring owner publishes a table only once it learns of the change. Its own check comes after 30 s.
func TestChangeOfTheTableSurvivesALostNotice(t *testing.T) {
	w := newWorld(t, 3, replica.Limits{})
	w.settled()
	lost := 0
	w.lose = func(_ string, message any) bool {
		if _, notice := message.(*messages.TableRequest); notice && lost == 0 {
			lost++
			return true
		}
		return false
	}
	for _, id := range w.order { // the owner's own node sends no message that could be lost
		w.restoring(id, &messages.RestoreRequest{Backup: id})
		w.restoring(id, &messages.RestoreRequest{Backup: id, Abort: true, Done: true})
	}
	if lost == 0 {
		t.Error("no notice was lost")
	}
}
