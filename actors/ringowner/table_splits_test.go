package ringowner

import (
	"testing"

	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/messages"
)

func TestSplitsAndMovesExcludeEachOther(t *testing.T) {
	m := newMemory(t, ring.NewSharedTable("cluster", nodes("a", "b", "c"), 12, 2))
	move := func(p uint64) *messages.MoveRequest {
		table := m.table()
		a, id := table.Assignments[p], table.NextReplicaId
		return &messages.MoveRequest{Epoch: table.Epoch, NextReplicaId: id + 1, Assignments: []*messages.Assignment{
			{Partition: p, Replicas: a.Replicas, Target: a.Replicas[:1]},
		}}
	}
	m.refuse("Move", move(2), RejectInvalid)
	m.refuse("Split", &messages.SplitRequest{Epoch: 7, Starts: []uint64{3}}, RejectStaleEpoch)
	for _, p := range []uint64{0, 1, 5, 13} {
		m.refuse("Split", &messages.SplitRequest{Epoch: 1, Starts: []uint64{p}}, RejectInvalid)
	}

	epoch := m.change("Split", &messages.SplitRequest{Epoch: 1, Starts: []uint64{3}})
	m.refuse("Move", move(1), RejectInvalid)
	m.refuse("Move", move(3), RejectInvalid)
	m.refuse("Split", &messages.SplitRequest{Epoch: epoch, Starts: []uint64{2}}, RejectInvalid)

	m.change("Split", &messages.SplitRequest{Epoch: epoch, Complete: []uint64{1, 3}})
	epoch = m.change("Move", move(3))
	m.refuse("Split", &messages.SplitRequest{Epoch: epoch, Starts: []uint64{4}}, RejectInvalid)
	for p, a := range m.table().Assignments {
		if moves := len(a.Target) > 0; moves != (p == 3 || p == 4) {
			t.Errorf("after a move of the partitions 3-4: %v", a)
		}
	}
}
