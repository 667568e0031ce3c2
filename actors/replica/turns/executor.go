package turns

import (
	"sync/atomic"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/internal/library"
	"github.com/ringmaster/ringmaster/actors/loop"
	"github.com/ringmaster/ringmaster/internal/crashes"
	"github.com/ringmaster/ringmaster/internal/turnwatch"
)

// Config is what the activations of one node share.
type Config struct {
	System *actor.ActorSystem
	Loop   *loop.Loop
	// Behaviors, Elsewhere, Replies and TaskOptions are passed to each Runner.
	Behaviors   map[string]*actors.Behavior
	Elsewhere   func(kind string) bool
	Replies     func() *actors.Error
	TaskOptions func() *actors.Error
	Costs       *Costs
	// Results is for the senders of batches.
	Results *ResultMemory
	// Watch counts and samples the turns; it may be nil.
	Watch *turnwatch.Node
	// Workers runs slow batches; nil: the loop runs all of them.
	Workers Workers
	// Crashes refuses the handlers that crash nodes; it may be nil.
	Crashes *crashes.Guard
	// Host is copied for each activation.
	Host library.Host

	// free are the executors without a batch, the most recently used last.
	free []*actor.PID
}

// freeMax limits the executors that are kept after a burst. It equals the most mailboxes that one
// pass of the loop runs.
const freeMax = 2048

// instance is an actor from its activation until it is stopped.
type instance struct {
	runner Runner
	// working is set while a batch runs or waits for a worker, and for good once the loop has continued
	// without waiting for a handler. stopped is set when results are no longer needed.
	working, stopped atomic.Bool
}

// passivation asks an executor to run an instance's OnPassivate.
type passivation struct{ *instance }

// Run runs a batch of an actor and sends it back to replica. An actor must have only one batch
// at a time. It is called on the loop.
func (c *Config) Run(a *Activation, m Message, replica *actor.PID) {
	if a.instance == nil {
		a.instance = &instance{runner: Runner{
			Behavior: a.Behavior, ID: a.ID, Behaviors: c.Behaviors, Elsewhere: c.Elsewhere,
			Replies: c.Replies, TaskOptions: c.TaskOptions, Costs: c.Costs,
			crashes: c.Crashes, host: c.Host, watch: c.Watch,
		}}
	}
	b := m.batch()
	b.instance, b.replica = a.instance, replica
	c.System.Root.Send(c.executor(), m)
}

// Passivate is Activation.Stop, followed by the behavior's OnPassivate unless a handler still runs.
// It is called on the loop.
func (c *Config) Passivate(a *Activation) {
	in := a.instance
	a.Stop()
	if in != nil && a.Behavior.HasOnPassivate() {
		c.System.Root.Send(c.executor(), passivation{in})
	}
}

// Stop discards the actor's state in memory. A batch that has not begun never runs.
func (a *Activation) Stop() {
	if a.instance != nil {
		a.instance.stopped.Store(true)
		a.instance = nil
	}
}

// executor reserves an executor for one message.
func (c *Config) executor() *actor.PID {
	if last := len(c.free) - 1; last >= 0 {
		pid := c.free[last]
		c.free = c.free[:last]
		return pid
	}
	e := &executor{config: c}
	e.guest = loop.Guest{Name: e.name, Blocks: e.blocks}
	return c.System.Root.Spawn(actor.PropsFromProducer(func() actor.Actor { return e }, call.OnLoop(c.Loop.User())))
}

// executor is a Proto.Actor actor that runs user code on the loop, or passes it to a worker. Each batch has
// its own executor, so a blocking handler delays no other handler. Activations share executors because
// starting and stopping an executor costs more than a typical turn.
type executor struct {
	config *Config
	// current is the batch that runs, which guest describes to the loop's watchdog.
	current atomic.Pointer[Batch]
	guest   loop.Guest
}

// name describes the running handler. Any goroutine may call it.
func (e *executor) name() string {
	b := e.current.Load()
	if b == nil {
		return "a handler that has just returned"
	}
	return b.Turns[b.Current()].Name() + " of " + b.instance.runner.ID.String()
}

// blocks notes that the running handler blocks the loop: the next turn of this method runs on a worker. Any
// goroutine may call it.
func (e *executor) blocks() {
	if b := e.current.Load(); b != nil {
		if cost := e.config.Costs.methods[b.Turns[b.Current()].Method]; cost != nil {
			cost.block()
		}
	}
}

// Receive implements actor.Actor.
func (e *executor) Receive(ctx actor.Context) {
	onLoop := true
	switch m := ctx.Message().(type) {
	case Message:
		onLoop = e.run(m)
	case passivation:
		if !m.working.Load() {
			m.runner.Passivate()
		}
	default:
		return
	}
	if c := e.config; onLoop && len(c.free) < freeMax {
		c.free = append(c.free, ctx.Self())
	} else {
		ctx.Stop(ctx.Self())
	}
}

// run runs a batch or passes it on. False means that the loop continued without a handler, so
// this goroutine must not touch the loop's data any more.
func (e *executor) run(m Message) (onLoop bool) {
	c := e.config
	b := m.batch()
	in := b.instance
	if in.stopped.Load() {
		return true
	}
	in.working.Store(true)
	switch w := c.Workers; {
	case w == nil || !w.Wants(in.runner.yielded || c.Costs.slow(in.runner.ID.Kind, b)):
		e.current.Store(b)
		stay := c.Loop.EnterUserAs(&e.guest)
		in.runner.Run(b)
		b.Detached = !c.Loop.LeaveUser(stay)
		e.current.Store(nil)
	case w.Start(c.job(m)):
		return true
	default:
		b.reject(in.runner.ID)
	}
	onLoop = !b.Detached
	in.working.Store(b.Detached)
	c.System.Root.Send(b.replica, m)
	return onLoop
}

// job returns a batch as a job for a worker.
func (c *Config) job(m Message) *Job {
	b := m.batch()
	// The sender may reuse a batch that it has withdrawn, so the job must not touch it before it has the claim.
	claimed := new(atomic.Bool)
	withdrawn := false
	b.OnWorker, b.claimed = true, claimed
	lane := Lane{Kind: b.instance.runner.ID.Kind}
	if first := b.Turns[0].Method; first != nil {
		lane.Method = first.Name
	}
	return &Job{
		Lane: lane,
		Run: func() {
			withdrawn = claimed.Swap(true)
			if withdrawn {
				return
			}
			if !b.instance.stopped.Load() {
				b.instance.runner.Run(b)
			}
			b.instance.working.Store(false)
		},
		Done: func() {
			if !withdrawn {
				c.System.Root.Send(b.replica, m)
			}
		},
	}
}

// Withdraw takes back a batch that still waits for a worker, and reports whether it has. The sender then owns it again, and no turn
// has run. It is called on the loop.
func (b *Batch) Withdraw() bool {
	if !b.OnWorker || b.claimed.Swap(true) {
		return false
	}
	b.NotActivated = b.Start != nil
	b.instance.working.Store(false)
	return true
}

// Workers runs batches outside the node's loop. The loop runs short handlers itself, because
// switching goroutines takes longer than they do.
type Workers interface {
	// Wants reports whether a batch should run on a worker. slow is the result of the node's
	// measurements. It is called on the loop.
	Wants(slow bool) bool
	// Start runs a job on another goroutine, at once or when a worker is free. It returns
	// false if too many handlers wait. It is called on the loop.
	Start(j *Job) bool
	// Backlog returns the number of jobs that wait for a worker. It is called on the loop.
	Backlog() int
}

// Job is a batch for a worker. Run executes its handlers, Done returns the results. Both
// are called once, one after the other, on any goroutine.
type Job struct {
	Lane      Lane
	Run, Done func()
}

// Lane names the jobs that wait for each other: those whose first turns have the same method.
type Lane struct{ Kind, Method string }
