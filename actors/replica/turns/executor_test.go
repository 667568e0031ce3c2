package turns

import (
	"testing"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/loop"
	"github.com/ringmaster/ringmaster/examples/counter/counterpb"
)

// fullWorkers rejects every batch once they are full.
type fullWorkers struct{ full bool }

func (w *fullWorkers) Wants(bool) bool { return w.full }

func (*fullWorkers) Backlog() int      { return 0 }
func (w *fullWorkers) Start(*Job) bool { return false }

// An actor whose batch was rejected by the workers is still passivated.
func TestRejectedBatchLeavesTheActorActive(t *testing.T) {
	passivated := 0
	add := actors.NewCommand[*counterpb.AddRequest, *counterpb.Count]("counter", "Add")
	b := actors.Define("counter",
		actors.On(add, func(*actors.Tx[*counterpb.Counter], *counterpb.AddRequest) (*counterpb.Count, error) {
			return &counterpb.Count{}, nil
		}),
		actors.OnPassivate(func(actors.View[*counterpb.Counter]) { passivated++ }))
	l := loop.New()
	system := actor.NewActorSystem()
	w := &fullWorkers{}
	behaviors := map[string]*actors.Behavior{"counter": b}
	c := &Config{System: system, Loop: l, Behaviors: behaviors, Costs: NewCosts(behaviors, func() int64 { return 0 }), Workers: w}
	replica := system.Root.Spawn(actor.PropsFromFunc(func(actor.Context) {}, actor.WithDispatcher(l)))
	a := &Activation{ID: actors.ActorID{Kind: "counter", Key: "a"}, Behavior: b}
	method, _ := b.Method("Add")
	send := func(start *Start) *Batch {
		batch := &Batch{Start: start}
		batch.Make(1)
		batch.Turns[0].Method = method
		c.Run(a, batch, replica)
		l.Drain(nil)
		return batch
	}
	if first := send(&Start{}); first.Turns[0].Err != nil {
		t.Fatal(first.Turns[0].Err)
	}
	w.full = true
	if got := actors.CodeOf(send(nil).Turns[0].Err); got != actors.CodeOverloaded {
		t.Errorf("a rejected turn has the code %v", got)
	}
	c.Passivate(a)
	l.Drain(nil)
	if passivated != 1 {
		t.Errorf("OnPassivate was called %d times, want 1", passivated)
	}
}
