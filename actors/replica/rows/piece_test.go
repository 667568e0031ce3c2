package rows_test

import (
	"slices"
	"testing"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/actors/replica/rows/memstore"
)

// Nearly a full piece and the largest row together would exceed a message between nodes.
func TestLargestRowHasAPieceOfItsOwn(t *testing.T) {
	store := memstore.New()
	for key, size := range map[string]int{"a": 1<<20 - 100, "b": actors.TurnBytesMax, "c": 1, "d": 1} {
		store.Edit(rows.Op{Kind: rows.Put, Key: rows.ActorKey(space, actors.ActorID{Kind: "till", Key: key}), Value: make([]byte, size)})
	}
	var counts []int
	for from, to := rows.SpaceSpan(space); from != nil; {
		piece, _, next, err := rows.ReadPiece(store.Snapshot(), from, to, 1<<20)
		if err != nil {
			t.Fatal(err)
		}
		counts = append(counts, len(piece))
		from = next
	}
	if !slices.Equal(counts, []int{1, 1, 2}) {
		t.Errorf("the pieces have %v rows", counts)
	}
}
