package actorstest_test

import (
	"bytes"
	"fmt"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"
	"pgregory.net/rapid"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/actorstest"
	pb "github.com/ringmaster/ringmaster/examples/counter/counterpb"
	"github.com/ringmaster/ringmaster/messages"
)

// The hoard is a kind whose replies contain all data of an actor: its state, its bucket and the
// time.
var (
	stash = actors.NewCommand[*pb.AddRequest, *messages.Table]("hoard", "Stash")
	pick  = actors.NewCommand[*pb.AddRequest, *messages.Table]("hoard", "Pick")
	sum   = actors.NewQuery[*pb.AddRequest, *messages.Table]("hoard", "Sum")
	heap  = actors.NewBucket[*pb.Count]("heap")
)

type hoardTx = *actors.Tx[*pb.Counter]

func hoard() *actors.Behavior {
	tell := func(from actors.Reader, s *pb.Counter, now time.Time) *messages.Table {
		table := &messages.Table{Epoch: uint64(s.GetValue()), ClusterId: now.String()}
		for k, v := range heap.All(from) {
			table.Members = append(table.Members, &messages.Member{Name: k, Boot: uint64(v.GetValue())})
		}
		return table
	}
	return actors.Define("hoard",
		actors.On(stash, func(tx hoardTx, m *pb.AddRequest) (*messages.Table, error) {
			key := fmt.Sprint(m.GetDelta() % 7)
			old, _ := heap.Get(tx, key)
			heap.Put(tx, key, &pb.Count{Value: old.GetValue() + m.GetDelta()})
			tx.State.Value += m.GetDelta()
			if m.GetDelta()%5 == 0 {
				return nil, actors.Reject("fifth", "%d", m.GetDelta())
			}
			return tell(tx, tx.State, tx.Now()), nil
		}),
		actors.On(pick, func(tx hoardTx, m *pb.AddRequest) (*messages.Table, error) {
			for k := range heap.All(tx) {
				heap.Delete(tx, k)
				if tx.Rand().IntN(2) == 0 {
					break
				}
			}
			tx.State.Value -= m.GetDelta()
			return tell(tx, tx.State, tx.Now()), nil
		}),
		actors.Read(sum, func(v actors.View[*pb.Counter], _ *pb.AddRequest) (*messages.Table, error) {
			return tell(v, v.State, v.Now()), nil
		}),
	)
}

// reference runs the same actors as plain activations, which are never passivated and keep
// their writes to buckets in memory.
type reference struct {
	behavior *actors.Behavior
	live     map[string]*actors.Activation
}

func (r *reference) run(t *rapid.T, key string, in actors.Input) (actors.Effects, error) {
	if r.live[key] == nil {
		a, err := r.behavior.Activate(actors.ActorID{Kind: "hoard", Key: key}, actors.Stored{}, nil)
		if err != nil {
			t.Fatal(err)
		}
		r.live[key] = a
	}
	if in.Method.Query {
		return r.live[key].Query(in)
	}
	return r.live[key].Command(in)
}

// Random calls have the same results in a World, which passivates actors in between, as on
// plain activations.
func TestLikeActivations(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		w := actorstest.New(t, hoard())
		r := &reference{behavior: hoard(), live: map[string]*actors.Activation{}}
		seeds := seedsOf(1)
		for range rapid.IntRange(1, 60).Draw(rt, "steps") {
			key := rapid.SampledFrom([]string{"a", "b"}).Draw(rt, "key")
			switch rapid.IntRange(0, 5).Draw(rt, "what") {
			case 0:
				w.Passivate(actors.ActorID{Kind: "hoard", Key: key})
			case 1:
				w.Advance(time.Duration(rapid.IntRange(0, 5000).Draw(rt, "ms")) * time.Millisecond)
			case 2:
				w.Restart()
			default:
				name := rapid.SampledFrom([]string{"Stash", "Pick", "Sum"}).Draw(rt, "method")
				delta := rapid.Int64Range(1, 40).Draw(rt, "delta")
				compare(rt, w, r, key, name, delta, seeds())
			}
		}
	})
}

// compare runs a call on both.
func compare(t *rapid.T, w *actorstest.World, r *reference, key, name string, delta int64, seed uint64) {
	m, _ := r.behavior.Method(name)
	payload, err := proto.Marshal(one(delta))
	if err != nil {
		t.Fatal(err)
	}
	got, gotErr := w.Invoke(t.Context(), actors.Invocation{Actor: actors.ActorID{Kind: "hoard", Key: key}, Method: name, Payload: payload})
	want, wantErr := r.run(t, key, actors.Input{Method: m, Payload: payload, Now: w.Now(), Seed: seed})
	if want.Rejection != nil {
		wantErr = &actors.Error{Code: messages.Code_CODE_REJECTED, Rejection: want.Rejection}
	}
	if fmt.Sprint(gotErr) != fmt.Sprint(wantErr) || actors.CodeOf(gotErr) != actors.CodeOf(wantErr) {
		t.Fatalf("%s %d of %s: got error %v, want %v", name, delta, key, gotErr, wantErr)
	}
	if !bytes.Equal(got, want.Reply) {
		t.Fatalf("%s %d of %s: got\n%x, want\n%x", name, delta, key, got, want.Reply)
	}
}
