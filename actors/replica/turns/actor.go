package turns

import (
	"sync/atomic"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/loop"
)

// Config is what the activations of one node share.
type Config struct {
	System *actor.ActorSystem
	Loop   *loop.Loop
	// Behaviors, Elsewhere and Replies are those of Runner.
	Behaviors map[string]*actors.Behavior
	Elsewhere func(kind string) bool
	Replies   func() *actors.Error
	Costs     *Costs
	// Workers runs slow batches; nil: the loop runs all of them.
	Workers Workers
}

// Spawn starts the actor that runs the batches of id and sends them back to replica.
// readOnly is for queries on committed state; the behavior's OnPassivate is not called then.
func (c *Config) Spawn(b *actors.Behavior, id actors.ActorID, replica *actor.PID, readOnly bool) *actor.PID {
	a := &runnerActor{
		runner: Runner{Behavior: b, ID: id, Behaviors: c.Behaviors, Elsewhere: c.Elsewhere, Replies: c.Replies, Costs: c.Costs},
		config: c, replica: replica, readOnly: readOnly,
	}
	a.guest = loop.Guest{Name: a.name, Blocks: a.blocks}
	props := actor.PropsFromProducer(func() actor.Actor { return a }, call.OnLoop(c.Loop.User()))
	return c.System.Root.Spawn(props)
}

// runnerActor runs batches, on the node's loop or on a worker.
type runnerActor struct {
	runner   Runner
	config   *Config
	replica  *actor.PID
	readOnly bool
	// detached is set when the loop continued without a handler. The goroutine that runs
	// this actor may not touch the loop's data from then on.
	detached bool
	// current is the batch that runs, which guest describes to the loop's watchdog.
	current atomic.Pointer[Batch]
	guest   loop.Guest
	// working is set while a worker has a batch, stopped when its results are not needed.
	working, stopped atomic.Bool
}

// name describes the running handler. Any goroutine may call it.
func (a *runnerActor) name() string {
	b := a.current.Load()
	if b == nil { // it has just ended
		return a.runner.ID.String()
	}
	return b.Turns[b.Current()].Name() + " of " + a.runner.ID.String()
}

// blocks notes that the running handler blocks the loop: the next one of this method runs
// on a worker. Any goroutine may call it.
func (a *runnerActor) blocks() {
	if b := a.current.Load(); b != nil {
		if cost := a.config.Costs.methods[b.Turns[b.Current()].Method]; cost != nil {
			cost.block()
		}
	}
}

// Receive implements actor.Actor.
func (a *runnerActor) Receive(ctx actor.Context) {
	if a.detached {
		return
	}
	switch m := ctx.Message().(type) {
	case Message:
		b := m.batch()
		if w := a.config.Workers; w != nil && w.Wants(a.config.Costs.slow(a.runner.ID.Kind, b)) {
			if !w.Start(a.job(m)) {
				a.working.Store(false)
				b.reject(a.runner.ID)
				ctx.Send(a.replica, m)
			}
			return
		}
		a.current.Store(b)
		stay := a.config.Loop.EnterUserAs(&a.guest)
		a.runner.Run(b)
		owned := a.config.Loop.LeaveUser(stay)
		a.current.Store(nil) // an idle actor must not keep its last requests in memory
		if !owned {
			b.Detached, a.detached = true, true
		}
		ctx.Send(a.replica, m)
	case *actor.Stopping:
		a.stopped.Store(true)
		if !a.readOnly && !a.working.Load() {
			a.runner.Passivate()
		}
	}
}

// job returns a batch as a job for a worker.
func (a *runnerActor) job(m Message) *Job {
	a.working.Store(true)
	m.batch().OnWorker = true
	return &Job{
		Kind: a.runner.ID.Kind,
		Run: func() {
			if !a.stopped.Load() {
				a.runner.Run(m.batch())
			}
			a.working.Store(false)
		},
		Done: func() { a.config.System.Root.Send(a.replica, m) },
	}
}
