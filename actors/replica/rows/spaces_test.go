package rows

import (
	"testing"

	"github.com/ringmaster/ringmaster/actors"
)

// TestSpaces counts through all generations: two that follow each other never
// share a space, and none leaves its partition.
func TestSpaces(t *testing.T) {
	const partition = 1<<PartitionBits - 1
	generation := uint32(0)
	for range 1 << 16 {
		next := NextGeneration(generation)
		if Space(generation, partition) == Space(next, partition) || Space(next, partition)&partition != partition {
			t.Fatalf("generation %d has the space %x, and %d has %x",
				generation, Space(generation, partition), next, Space(next, partition))
		}
		from, to := SpaceSpan(Space(generation, 7))
		key := ActorKey(Space(generation, 7), actors.ActorID{Kind: "k", Key: "x"})
		if string(key) < string(from) || string(key) >= string(to) {
			t.Fatalf("key %x is not between %x and %x", key, from, to)
		}
		generation = next
	}
	if generation != 0 {
		t.Errorf("after all generations comes %d, want 0", generation)
	}
}
