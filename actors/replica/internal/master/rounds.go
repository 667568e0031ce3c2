package master

import (
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
)

// A round is the moment at which the masters of a node propose their open batches.
//
// Most of what a round of replication costs (an fsync on each node, a frame to each peer and back) depends
// neither on the number of its turns nor on the number of groups that take part. So on a loaded node all
// masters propose together, and the turns of the next round collect meanwhile. A node that is not loaded never
// waits, and neither does a lone caller.
//
// Rounds affect only speed. They are one of three places that batch a write: the node's loop handles more
// messages in a pass under load, rounds make the entries large, and storage shares one fsync among the writes
// that wait.

// roundScheduler starts the rounds of a node.
type roundScheduler struct {
	node    *shared.Node
	plan    plan
	waiting []waiter
	// checking is set while a check is on its way. timer is the next timer, or nil.
	checking bool
	timer    *timer
}

// roundTicket is the place of one batch in the next round.
type roundTicket struct {
	// Collected counts the batch's turns in that round. released is set once the round has started.
	Collected int
	released  bool
}

type waiter struct {
	replica *shared.Env
	ticket  *roundTicket
}

// A check makes the scheduler start the next round if it is due; a timer does so at a time.
type (
	check struct{}
	timer struct{ at int64 }
)

// newRoundScheduler returns the scheduler of a node.
func newRoundScheduler(node *shared.Node) *roundScheduler {
	return &roundScheduler{node: node, plan: plan{limits: &node.Cfg.Limits}}
}

// Join reports whether a batch with that number of turns may be proposed now. If not, the scheduler wakes the
// replica when the round starts. urgent is set if a query or the turn of a fast handler waits for the batch.
func (s *roundScheduler) Join(replica *shared.Env, t *roundTicket, turns int, urgent bool) bool {
	cfg := &s.node.Cfg
	if t.released || cfg.After == nil || cfg.Limits.GatherAbove < 0 {
		return true
	}
	if t.Collected == 0 {
		s.waiting = append(s.waiting, waiter{replica, t})
		s.plan.batches++
	}
	s.plan.collect(turns-t.Collected, urgent, cfg.Steady())
	t.Collected = turns
	s.checkSoon()
	return false
}

// Proposed counts the turns of an entry as in flight.
func (s *roundScheduler) Proposed(turns int) { s.plan.inFlight += turns }

// Dropped stops counting the turns of an entry that its master no longer waits for.
func (s *roundScheduler) Dropped(turns int) { s.plan.inFlight -= turns }

// Committed stops counting the turns of a committed entry. took is its time to commit, in
// nanoseconds, without the round trip: distance is no load.
func (s *roundScheduler) Committed(turns int, took int64) {
	s.plan.committed(turns, took)
	s.checkSoon()
}

// addAsking counts turns that start or stop waiting for answers.
func (s *roundScheduler) addAsking(turns int) { s.plan.asking = max(s.plan.asking+turns, 0) }

// holdAnswer counts an answer to an ask that waits for the next round.
func (s *roundScheduler) holdAnswer() {
	s.plan.heldAnswers++
	s.checkSoon()
}

// Idle reports whether no batch waits.
func (s *roundScheduler) Idle() bool { return len(s.waiting) == 0 }

// Receive handles a message to the node's inbox, if it concerns the scheduler.
func (s *roundScheduler) Receive(message any) {
	switch m := message.(type) {
	case *actor.Started:
		s.checking, s.timer = false, nil
		s.checkSoon() // an earlier inbox may have lost the message
	case *check:
		s.checking = false
		s.startIfDue()
	case *timer:
		if s.timer == m {
			s.timer = nil
			s.startIfDue()
		}
	}
}

// checkSoon schedules a check behind the replicas that have work now, so that their turns join
// the round.
func (s *roundScheduler) checkSoon() {
	if !s.checking && len(s.waiting) > 0 {
		s.checking = true
		s.node.Cfg.System.Root.Send(s.node.Inbox, &check{})
	}
}

// startIfDue releases the waiting batches if their round is due, and otherwise sets a timer.
func (s *roundScheduler) startIfDue() {
	if len(s.waiting) == 0 {
		return
	}
	cfg, backlog := &s.node.Cfg, 0
	if cfg.Workers != nil {
		backlog = cfg.Workers.Backlog()
	}
	at := s.plan.startsAt(backlog)
	if now := cfg.Steady(); at > now {
		if s.timer == nil || at < s.timer.at {
			root, inbox, t := cfg.System.Root, s.node.Inbox, &timer{at}
			s.timer = t
			cfg.After(max(time.Duration(at-now), time.Microsecond), func() { root.Send(inbox, t) })
		}
		return
	}
	s.plan.start()
	for _, w := range s.waiting {
		w.ticket.released = true
		w.replica.Wake()
	}
	clear(s.waiting)
	s.waiting = s.waiting[:0]
}
