package rehearsal

import (
	"slices"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/messages"
)

// Check looks at the data of a backup. Each function may be nil. All but Finish are called
// concurrently, and none sees the actors and sends of the cluster's own kinds.
type Check struct {
	// Actor is called for each actor, for one check after the other.
	Actor func(*Actor)
	// Send is called for each undelivered send.
	Send func(*messages.Send)
	// Event is called for each event, once for each subscription that has yet to deliver it.
	Event func(*messages.EventRow)
	// Finish is called after the whole backup was read.
	Finish func(*Report)
}

// showSend passes a send to the checks that want it.
func (r *Rehearsal) showSend(s *messages.Send) {
	for _, c := range r.checks {
		if c.Send != nil {
			c.Send(s)
		}
	}
}

// showEvent passes an event to the checks that want it.
func (r *Rehearsal) showEvent(e *messages.EventRow) {
	for _, c := range r.checks {
		if c.Event != nil {
			c.Event(e)
		}
	}
}

// Actor is all that a backup has of one actor. Checks must neither modify its data nor keep it.
type Actor struct {
	ID actors.ActorID
	// Row holds the stored state and its version. It is nil if the actor has only buckets, timers, tasks or a prepared turn.
	Row *messages.ActorRow
	// Timers includes the timers of declared schedules and of the expiry; see package protocol.
	Timers  []*messages.TimerChange
	Tasks   []*messages.Work
	Buckets Buckets
	// Prepared is set if a transaction has locked the actor. The other fields lack its effects.
	Prepared *messages.PreparedTurn
	// Indexes lists the indexes that the partition has for the kind.
	Indexes []*messages.IndexRow

	// Behavior is nil if the program lacks the kind.
	Behavior *actors.Behavior
	// Activation is nil if the program cannot activate the actor, which is then reported already, or if
	// the actor has nothing but declared schedules.
	// Checks may run turns on it, within [Actor.Limit]. Later checks see their results.
	Activation *actors.Activation
	// Upgraded is the state after the program's upgrades, if there is an Activation.
	Upgraded []byte

	worker *worker
	// reported are the findings that count the actor.
	reported []*finding
}

// Stored returns the actor as [actors.Behavior.Activate] takes it.
func (a *Actor) Stored() actors.Stored {
	return actors.Stored{State: a.Row.GetState(), Version: a.Row.GetBehaviorVersion(), Timers: a.Timers}
}

// Report records that the actor has a problem. detail is what is particular to this actor, such as an
// error. The problem's Kind is set to the actor's. An actor counts once for each problem.
func (a *Actor) Report(p Problem, detail string) {
	p.Kind = a.ID.Kind
	all := &a.worker.scan.rehearsal.findings
	all.mu.Lock()
	defer all.mu.Unlock()
	if f := all.of(p); !slices.Contains(a.reported, f) {
		a.reported = append(a.reported, f)
		f.add(Example{Key: a.ID.Key, Detail: detail})
	}
}
