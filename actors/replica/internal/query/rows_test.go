package query

import (
	"bytes"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/messages"
)

// TestRowsFollowFromTheLog has two replicas apply the same entries and write their
// rows at different moments. In the end both must have the same rows: the log alone decides what
// expires.
func TestRowsFollowFromTheLog(t *testing.T) {
	limits := shared.Limits{EventsKept: 40, EventTTL: int64(300e9), SessionTTL: int64(900e9), StoredReplyBytes: 30}
	for seed := range uint64(60) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			a := newFixture(t, limits)
			b := newFixture(t, limits)
			m := &model{f: a, rng: rand.New(rand.NewPCG(seed, 0)), actors: map[string]*trueActor{}}
			sequences := map[string]uint64{}
			for range 200 {
				pause := int64(m.rng.IntN(40)) * 1e9
				if m.rng.IntN(20) == 0 {
					pause = int64(m.rng.IntN(3000)) * 1e9
				}
				if m.rng.IntN(20) == 0 { // the clock jumps; measured time goes back by up to a second
					jump := int64(m.rng.IntN(3000)) * 1e9
					pause += jump
					a.leap = jump + m.rng.Int64N(1e9)
					b.leap = a.leap
				}
				a.now += pause
				b.now = a.now
				turns := m.entry()
				for _, turn := range turns {
					client := fmt.Sprintf("client%d", m.rng.IntN(5))
					sequences[client]++
					n := sequences[client]
					turn.Request = &messages.RequestID{
						Client: []byte(client), Sequence: n, LowWater: n - min(n-1, uint64(m.rng.IntN(5))),
					}
					turn.Reply = bytes.Repeat([]byte("r"), m.rng.IntN(50))
				}
				a.commit(turns...)
				b.commit(turns...)
				for _, f := range []*fixture{a, b} {
					if m.rng.IntN(8) == 0 {
						f.flush()
					}
				}
			}
			a.flush()
			b.flush()
			if !proto.Equal(a.state.Base, b.state.Base) {
				t.Errorf("the applied rows differ:\n%v\n%v", a.state.Base, b.state.Base)
			}
			keys := map[string]bool{}
			for _, f := range []*fixture{a, b} {
				for key := range f.store.All() {
					keys[key] = true
				}
			}
			for _, key := range slices.Sorted(maps.Keys(keys)) {
				x, there, _ := a.store.Get([]byte(key))
				y, too, _ := b.store.Get([]byte(key))
				if there != too || !bytes.Equal(x, y) {
					t.Fatalf("the row %q is %q (exists: %v) on one and %q (exists: %v) on the other", key, x, there, y, too)
				}
			}
		})
	}
}
