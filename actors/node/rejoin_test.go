package node

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/ringmaster/ringmaster/actors/replica"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/actors/ringowner"
	"github.com/ringmaster/ringmaster/examples/counter/counterpb"
	"github.com/ringmaster/ringmaster/messages"
)

// putBack lets a cluster continue after N1's disk was copied, and then restores the copy
// while N1 is down. Fatal errors of nodes are recorded.
func putBack(t *testing.T) *world { return putBackAt(t, func(w *world) { w.fill(10, 5) }) }

// putBackAt is putBack with more happening between the copy and its return.
func putBackAt(t *testing.T, meanwhile func(w *world)) *world {
	w := newWorld(t, 3, replica.Limits{FlushTicks: 2})
	w.until("a formed cluster with a master for each partition", w.mastered)
	w.down("N1")
	copied := w.nodes["N1"].disk.clone()
	w.start("N1", 3)
	w.up("N1")
	w.until("masterships on every node", w.spread)
	w.ticks(40)
	meanwhile(w)
	w.down("N1")
	w.nodes["N1"].disk = copied
	w.fatal = map[string]error{}
	return w
}

// spread reports whether every node is a master, so that all of them exchange frames.
func (w *world) spread() bool {
	masters := w.nodes["N2"].node.Route().GetMasters()
	return w.mastered() && !slices.ContainsFunc(w.order, func(id string) bool { return !slices.Contains(masters, id) })
}

// runs reports whether a node has a running replica.
func (w *world) runs(id string) bool {
	for p := range w.parts + 1 {
		if _, ok := w.nodes[id].system.ProcessRegistry.GetLocal(replica.Name(uint64(p))); ok {
			return true
		}
	}
	return false
}

func TestOutdatedDiskIsDetectedAtStart(t *testing.T) {
	w := putBack(t)
	w.start("N1", 3)
	w.up("N1")
	for range 40 {
		w.ticks(1)
		if w.runs("N1") {
			t.Fatal("a replica runs on the outdated copy")
		}
	}
	old, ok := errors.AsType[*OldCopyError](w.fatal["N1"])
	if !ok || old.KnownSynced <= old.Synced || old.Former != "" || old.Witness == "" {
		t.Fatalf("N1 ended with %v, want an outdated copy", w.fatal["N1"])
	}
	if len(w.fatal) != 1 {
		t.Errorf("ended: %v", w.fatal)
	}
}

// The copy is detected later if no other node was reachable at the start.
func TestOutdatedDiskIsDetectedLater(t *testing.T) {
	w := putBack(t)
	w.lose = func(to string, _ any) bool { return to == "N1" }
	w.start("N1", 3)
	for _, other := range []string{"N2", "N3"} {
		w.nodes["N1"].node.PeerEvent(other, false)
	}
	w.until("N1 to run", func() bool { return w.runs("N1") })
	if len(w.fatal) != 0 {
		t.Fatalf("ended: %v", w.fatal)
	}
	w.lose = nil
	w.up("N1")
	w.until("the outdated copy to be detected", func() bool { return w.fatal["N1"] != nil })
	if _, ok := errors.AsType[*OldCopyError](w.fatal["N1"]); !ok {
		t.Errorf("N1 ended with %v", w.fatal["N1"])
	}
	// The process starts again, without a node that could report it again.
	told := w.fatal["N1"].Error()
	w.down("N1")
	w.fatal = map[string]error{}
	w.start("N1", 3)
	for range 40 {
		w.ticks(1)
		if w.runs("N1") {
			t.Fatal("a replica runs on a copy that was found to be outdated")
		}
	}
	if old, ok := errors.AsType[*OldCopyError](w.fatal["N1"]); !ok || old.Error() != told {
		t.Errorf("after a restart, N1 ended with %v; want %s", w.fatal["N1"], told)
	}
}

// isolate isolates a node.
func (w *world) isolate(id string) {
	for _, other := range w.order {
		if other != id {
			w.nodes[id].node.PeerEvent(other, false)
			w.nodes[other].node.PeerEvent(id, false)
		}
	}
}

// link links two nodes.
func (w *world) link(a, b string) {
	w.nodes[a].node.PeerEvent(b, true)
	w.nodes[b].node.PeerEvent(a, true)
}

// N1 and N2 acknowledged writes that N3 never received. With N1's disk reset, N2 down,
// and N3 restarted without its peer records, the two reachable nodes are a majority
// without these writes.
func TestOutdatedDiskDoesNotFormAMajority(t *testing.T) {
	w := putBackAt(t, func(w *world) {
		w.isolate("N3")
		w.lose = func(to string, _ any) bool { return to == "N3" }
		w.until("a count of 9 without N3", func() bool {
			// N3 still receives frames for a while; the others elect a master when it
			// gives up.
			r := w.call("N2", "k0", "Add", &counterpb.AddRequest{Delta: 1}, nil)
			return r.GetCode() == messages.Code_CODE_OK && w.value(r) >= 9
		})
	})
	w.down("N2")
	w.down("N3")
	w.lose = nil
	w.start("N3", 3)
	w.start("N1", 3)
	w.link("N1", "N3")
	for range 200 {
		w.ticks(1)
		if w.runs("N1") {
			t.Fatal("a replica on the outdated copy forms a majority without acknowledged writes")
		}
	}
	if _, ok := errors.AsType[*OldCopyError](w.fatal["N1"]); !ok || len(w.fatal) != 1 {
		t.Errorf("ended: %v, want N1 to have an outdated copy", w.fatal)
	}
}

// N1's disk is reset to a moment after its last start, so its boot number is current. N2
// is down, and N3 was restarted, gracefully or not.
func TestRestartedNodeDetectsOutdatedDisk(t *testing.T) {
	for _, orderly := range []bool{false, true} {
		t.Run(fmt.Sprintf("orderly=%t", orderly), func(t *testing.T) {
			w := newWorld(t, 3, replica.Limits{FlushTicks: 2})
			w.until("a formed cluster with a master for each partition", w.mastered)
			w.down("N1")
			w.start("N1", 3) // the table needs its newest boot
			w.up("N1")
			w.until("masterships on every node", w.spread)
			w.ticks(60)
			copied := w.nodes["N1"].disk.clone()
			if orderly {
				w.value(w.call("N1", "k0", "Add", &counterpb.AddRequest{Delta: 1}, nil))
				w.ticks(3) // N1's next heartbeat has its newest synced write
				w.nodes["N3"].node.Stop(func() {})
				w.settle()
			} else {
				w.fill(10, 5)
				w.ticks(20)
			}
			for _, id := range w.order {
				w.down(id)
			}
			w.nodes["N1"].disk = copied
			w.fatal = map[string]error{}
			w.start("N3", 3)
			w.start("N1", 3)
			w.link("N1", "N3")
			for range 40 {
				w.ticks(1)
				if w.runs("N1") {
					t.Fatal("a replica runs on the outdated copy")
				}
			}
			old, ok := errors.AsType[*OldCopyError](w.fatal["N1"])
			if !ok || old.KnownSynced <= old.Synced || len(w.fatal) != 1 {
				t.Errorf("ended: %v, want N1 to have an outdated copy", w.fatal)
			}
		})
	}
}

// Peer records are written only when they change.
func TestIdleNodesWriteNoPeerRecords(t *testing.T) {
	w := newWorld(t, 3, replica.Limits{FlushTicks: 2})
	w.until("a formed cluster with a master for each partition", w.mastered)
	w.fill(10, 5)
	w.ticks(200)
	for _, id := range w.order {
		disk := w.nodes[id].disk
		if _, found, _ := disk.Get(peerRecordsKey()); !found {
			t.Fatalf("%s has not written its peer records", id)
		}
		disk.Edit(rows.Op{Kind: rows.Delete, Key: peerRecordsKey()})
	}
	w.ticks(200)
	for _, id := range w.order {
		if _, found, _ := w.nodes[id].disk.Get(peerRecordsKey()); found {
			t.Errorf("%s was idle for ten seconds and wrote its peer records", id)
		}
	}
}

// The first node that answers has just restarted; the one with a record becomes reachable
// a little later.
func TestOutdatedDiskWaitsForAllMembers(t *testing.T) {
	w := newWorld(t, 3, replica.Limits{FlushTicks: 2})
	w.until("a formed cluster with a master for each partition", w.mastered)
	w.until("masterships on every node", w.spread)
	w.ticks(40)
	copied := w.nodes["N1"].disk.clone()
	w.fill(10, 5)
	w.down("N1")
	w.nodes["N1"].disk = copied
	w.fatal = map[string]error{}
	w.down("N3")
	w.start("N3", 3)
	w.link("N3", "N2")
	w.until("masters everywhere", w.mastered)
	w.start("N1", 3)
	w.link("N1", "N3")
	for i := range 40 {
		if i == 10 {
			w.link("N1", "N2")
		}
		w.ticks(1)
		if w.runs("N1") {
			t.Fatalf("a replica runs on the outdated copy after %d ticks", i+1)
		}
	}
	if _, ok := errors.AsType[*OldCopyError](w.fatal["N1"]); !ok {
		t.Errorf("N1 ended with %v, want an outdated copy", w.fatal["N1"])
	}
}

// No question or answer arrives, but a master counts on entries that the copy lacks. The
// copy ends before it confirms more.
func TestMasterDetectsOutdatedDisk(t *testing.T) {
	w := putBack(t)
	failed := map[string]bool{}
	w.failed = func(who string) { failed[who] = true }
	w.lose = func(_ string, m any) bool {
		switch actor.UnwrapEnvelopeMessage(m).(type) {
		case *messages.MemoryAsk, *messages.MemoryAnswer:
			return true
		}
		return false
	}
	w.start("N1", 3)
	w.up("N1")
	w.until("the outdated copy to be detected", func() bool { return w.fatal["N1"] != nil })
	if old, ok := errors.AsType[*OldCopyError](w.fatal["N1"]); !ok || old.Witness == "" || old.Reason == "" {
		t.Errorf("N1 ended with %v, want an outdated copy", w.fatal["N1"])
	}
	if len(failed) > 0 || len(w.fatal) != 1 {
		t.Errorf("failed: %v; ended: %v", failed, w.fatal)
	}
}

// A restarting node waits for an unreachable member, but not for a dead one whose
// replicas were rebuilt elsewhere.
func TestStartDoesNotWaitForDeadMember(t *testing.T) {
	w := newWorld(t, 3, replica.Limits{})
	w.until("a formed cluster with a master for each partition", w.mastered)
	w.down("N3")
	waited := func() (ticks int) {
		w.down("N1")
		w.start("N1", 3)
		w.link("N1", "N2")
		for ; !w.runs("N1"); ticks++ {
			w.ticks(1)
		}
		w.until("masters everywhere", w.mastered)
		return ticks
	}
	if got := waited(); got != 20 {
		t.Errorf("N1 ran after %d ticks with an unreachable member, want 20 (one second)", got)
	}
	w.decree(func(table *messages.Table) {
		table.Standings = append(table.Standings, &messages.Standing{NodeId: "N3", State: messages.StandingState_STANDING_STATE_DEAD})
	})
	if got := waited(); got > 1 {
		t.Errorf("N1 ran after %d ticks with a dead member, want immediately", got)
	}
}

// A node with a record of another one drops the frames of its outdated copy, even if that
// copy could not ask.
func TestFramesOfOutdatedDiskAreDropped(t *testing.T) {
	w := newWorld(t, 3, replica.Limits{})
	w.until("a formed cluster with a master for each partition", w.mastered)
	n := w.nodes["N2"].node
	r := newRoot(n.cfg, n.gateway, nil, rand.New(rand.NewPCG(1, 1)))
	r.table = n.Table()
	for i, frame := range []struct {
		about                   string
		boot, processID, synced uint64
		drop                    bool
	}{
		{"the first frame", 2, 20, 100, false},
		{"the next frame", 2, 20, 110, false},
		{"out of order, from the same process", 2, 20, 105, false},
		{"an outdated copy with the same boot", 2, 21, 50, true},
		{"a copy with the same boot", 2, 22, 200, true},
		{"an older boot", 1, 10, 90, true},
		{"an outdated copy that was restarted", 3, 30, 90, true},
		{"the node itself, restarted", 3, 31, 110, false},
		{"a delayed frame of its last process", 2, 20, 110, true},
		{"the next frame", 3, 31, 111, false},
	} {
		m := &messages.RaftBatch{Boot: frame.boot, Life: frame.processID, Synced: frame.synced}
		if got := r.records.onFrame("N1", m); got != frame.drop {
			t.Errorf("frame %d, %s: dropped %t", i, frame.about, got)
		}
	}
	if r.records.onFrame("N9", &messages.RaftBatch{Boot: 1, Life: 1, Synced: 1}) || len(r.records.byNode) != 1 {
		t.Errorf("there is a record of a node that is not a member: %v", r.records.byNode)
	}
	if r.records.onFrame("N1", &messages.RaftBatch{}) {
		t.Error("the frame of a program that does not number its writes was dropped")
	}
}

// TestUncheckedOutdatedDisk disables the check: the outdated copy rejoins.
func TestUncheckedOutdatedDisk(t *testing.T) {
	w := putBack(t)
	w.defect = "rejoin-unchecked"
	w.start("N1", 3)
	w.up("N1")
	w.until("N1 to run", func() bool { return w.runs("N1") })
	w.ticks(60)
	if len(w.fatal) != 0 {
		t.Errorf("without the check N1 ended with %v", w.fatal["N1"])
	}
}

// TestCurrentDiskIsAccepted restarts nodes repeatedly, together and one by one, under
// load and with unreachable nodes. None is considered outdated, and nodes that restart
// together do not wait longer than their links need.
func TestCurrentDiskIsAccepted(t *testing.T) {
	w := newWorld(t, 3, replica.Limits{FlushTicks: 2})
	w.until("a formed cluster with a master for each partition", w.mastered)
	for round := range 12 {
		w.fill(5, 1)
		switch round % 4 {
		case 0:
			for _, id := range w.order {
				w.nodes[id].down = true
				w.nodes[id].disk.Crash(0)
			}
			for _, id := range w.order {
				w.start(id, 3)
			}
			for _, id := range w.order {
				w.up(id)
			}
			w.ticks(2)
			for _, id := range w.order {
				if !w.runs(id) {
					t.Errorf("round %d: %s waits although all members are reachable", round, id)
				}
			}
		default:
			id := w.order[round%3]
			w.down(id)
			w.call(w.order[(round+1)%3], "k0", "Add", &counterpb.AddRequest{}, nil)
			w.start(id, 3)
			if round%4 == 3 {
				w.ticks(30) // too late for the check
			}
			w.up(id)
		}
		w.until("masters everywhere", w.mastered)
		w.ticks(20)
	}
}

// An answer to the previous start names another process, and is not evidence of a second
// copy. An answer about this boot is.
func TestDelayedAnswerToEarlierStart(t *testing.T) {
	w := newWorld(t, 3, replica.Limits{})
	w.until("a formed cluster with a master for each partition", w.mastered)
	lives := map[uint64]uint64{}
	for range 2 {
		w.down("N1")
		w.start("N1", 3)
		w.up("N1")
		w.until("the table to have the boot", func() bool {
			m := ring.MemberByID(w.nodes["N2"].node.Table(), "N1")
			lives[m.GetBoot()] = m.GetLife()
			return m.GetBoot() == w.nodes["N1"].disk.identity.GetBoot()
		})
	}
	if lives[2] == 0 || lives[3] == 0 || lives[2] == lives[3] {
		t.Fatalf("the table had the processes %v", lives)
	}
	answer := func(boot uint64) {
		w.nodes["N1"].system.Root.RequestWithCustomSender(actor.NewPID("N1", ringowner.NodeName),
			&messages.MemoryAnswer{Boot: 3, RegisteredBoot: boot, RegisteredLife: lives[2]}, actor.NewPID("N2", ringowner.NodeName))
		w.ticks(4)
	}
	answer(2) // fails the test if it ends N1
	w.fatal = map[string]error{}
	answer(3)
	if _, ok := errors.AsType[*OldCopyError](w.fatal["N1"]); !ok {
		t.Errorf("N1 ended with %v, want a second process with its boot", w.fatal["N1"])
	}
}

// The table reports that the node was removed.
func TestRemovedNodeIsRejected(t *testing.T) {
	w := newWorld(t, 3, replica.Limits{})
	w.until("a formed cluster with a master for each partition", w.mastered)
	w.down("N3")
	w.decree(func(table *messages.Table) {
		table.Members = table.Members[:2]
		table.Former = append(table.Former, &messages.FormerMember{NodeId: "N3", Name: "n3", Reason: "decommissioned"})
		for _, a := range table.Assignments {
			var left []*messages.ReplicaAddress
			for _, r := range a.GetReplicas() {
				if r.GetNodeId() != "N3" {
					left = append(left, r)
				}
			}
			a.Replicas = left
		}
	})
	w.fatal = map[string]error{}
	w.start("N3", 3)
	w.up("N3")
	w.until("N3 to detect it", func() bool { return w.fatal["N3"] != nil })
	old, ok := errors.AsType[*OldCopyError](w.fatal["N3"])
	if !ok || old.Former != "decommissioned" || w.runs("N3") {
		t.Errorf("N3 ended with %v", w.fatal["N3"])
	}
	if fmt.Sprint(old) == "" {
		t.Error("it does not say why")
	}
}
