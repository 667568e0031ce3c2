package actorstest_test

import (
	"strconv"
	"testing"

	"github.com/ringmaster/ringmaster/actors"
	pb "github.com/ringmaster/ringmaster/examples/counter/counterpb"
)

func TestDerivedValueFollowsItsInput(t *testing.T) {
	calls := 0
	same := actors.NewDerived(func(s *pb.Counter) (*pb.Counter, error) {
		calls++
		return s, nil
	})
	b := newBench(t)
	check := func(key string, want int64, wantCalls int) {
		t.Helper()
		b.in(key, func(tx toyTx) {
			if got, _ := same.Get(tx, tx.State); got == tx.State || got.GetValue() != want || calls != wantCalls {
				t.Errorf("got %v after %d calls, want a copy with %d after %d", got, calls, want, wantCalls)
			}
		})
	}
	b.set("a", 1)
	check("a", 1, 1)
	check("other", 0, 2)
	check("a", 1, 2)
	b.set("a", 2)
	check("a", 2, 3)
	b.Passivate(id("a"))
	check("a", 2, 4)
	b.failsIn("a", "boom", func(tx toyTx) {
		_, _ = same.Get(tx, tx.State)
		panic("boom")
	})
	check("a", 2, 6)
}

type claimedSize int

func (n claimedSize) MemoryBytes() int { return int(n) }

type ringNode struct {
	next *ringNode
	data map[string]any
}

func TestLimitsOfDerivedValues(t *testing.T) {
	b := newBench(t)
	b.failsIn("a", "more than 16 derived values", func(tx toyTx) {
		for range actors.DerivedMax + 1 {
			_, _ = actors.NewDerived(strconv.Atoi).Get(tx, "1")
		}
	})

	claimed := actors.NewDerived(func(string) (claimedSize, error) { return actors.DerivedBytesMax + 1, nil })
	b.failsIn("b", "would take more than", func(tx toyTx) { _, _ = claimed.Get(tx, "") })

	// The estimate follows cycles, maps and interfaces, and counts shared memory once.
	ring := actors.NewDerived(func(size *pb.AddRequest) (*ringNode, error) {
		shared := make([]byte, size.GetDelta())
		first := &ringNode{}
		first.next = &ringNode{first, map[string]any{"a": shared, "b": shared}}
		return first, nil
	})
	b.in("c", func(tx toyTx) { _, _ = ring.Get(tx, one(actors.DerivedBytesMax*3/4)) })
	b.failsIn("c", "would take more than", func(tx toyTx) { _, _ = ring.Get(tx, one(actors.DerivedBytesMax)) })
}
