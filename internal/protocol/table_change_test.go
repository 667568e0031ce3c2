package protocol

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/messages"
)

// randomTable returns a table of some of 20 nodes. Two such tables have about half of their entries in common.
func randomTable(rng *rand.Rand, epoch uint64) *messages.Table {
	table := &messages.Table{Epoch: epoch, PartitionCount: 8}
	for i := range 20 {
		id := fmt.Sprintf("id-%02d", i)
		if rng.IntN(4) > 0 {
			table.Members = append(table.Members, &messages.Member{NodeId: id, Boot: rng.Uint64N(2)})
		}
		if rng.IntN(4) == 0 {
			table.Standings = append(table.Standings, &messages.Standing{NodeId: id, Reason: fmt.Sprint(rng.IntN(2))})
		}
	}
	for p := range uint64(9) {
		replicas := []*messages.ReplicaAddress{{ReplicaId: rng.Uint64N(2)}}
		table.Assignments = append(table.Assignments, &messages.Assignment{Partition: p, Replicas: replicas})
	}
	return table
}

func TestPatchReversesDiff(t *testing.T) {
	for seed := range uint64(200) {
		rng := rand.New(rand.NewPCG(seed, 1))
		base := randomTable(rng, 7)
		next := randomTable(rng, 8)
		next.ProtoReflect().SetUnknown([]byte{0xf8, 0x7f, 1}) // a field of a later release
		before := proto.CloneOf(base)
		if got := PatchTable(base, DiffTables(base, next)); !proto.Equal(got, next) {
			t.Fatalf("seed %d: got %v, want %v", seed, got, next)
		}
		if !proto.Equal(base, before) {
			t.Fatalf("seed %d: the base has changed", seed)
		}
	}
}

func TestChangeHasOnlyTheDifference(t *testing.T) {
	base := randomTable(rand.New(rand.NewPCG(1, 1)), 7)
	next := proto.CloneOf(base)
	next.Epoch++
	next.Assignments[3].Reason = "moved"
	got := DiffTables(base, next).GetTable()
	if want := (&messages.Table{Epoch: 8, PartitionCount: 8, Assignments: next.GetAssignments()[3:4]}); !proto.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

// After a forced recovery, two tables may have the same epoch.
func TestChangeAppliesOnlyToItsBase(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 1))
	base := randomTable(rng, 7)
	change := DiffTables(base, randomTable(rng, 8))
	for name, other := range map[string]*messages.Table{"no": nil, "an older": randomTable(rng, 6), "another": randomTable(rng, 7)} {
		if got := PatchTable(other, change); got != nil {
			t.Errorf("the change applies to %s table", name)
		}
	}
}
