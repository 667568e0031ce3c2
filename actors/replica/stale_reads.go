package replica

import (
	"encoding/binary"
	"slices"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/replica/internal/apply"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/messages"
)

// staleReads answers queries and questions that accept an older state (Call.max_lag_ms).
// Every replica has one; a ready master answers as the master instead.
//
// A replica learns the age of its state from raft's ReadIndex: the master returns, once a
// majority confirmed it, what was committed. When that index is applied here, the state
// shows every command that was answered before the check started. So the age counts from
// that start, by this node's steady clock, and no clocks are compared. One check serves
// every request that accepts its age, and at most one is in flight.
//
// A request runs when the state shows everything that was answered max_lag before the
// request arrived, and has the entry min_index. If necessary it waits for a check, which
// needs a master; without one, only a state that is fresh enough helps.
type staleReads struct {
	r *Replica
	// nonce and context name the newest check. The name is never reused, not even after a
	// restart: a late answer to an old check would make an old state look fresh.
	nonce, context uint64
	// asked is when the check in flight started, 0 if there is none; askedAt is its tick.
	// Once it is confirmed, index is what must be applied.
	asked       int64
	askedAt     uint64
	isConfirmed bool
	index       uint64
	// fresh is when the newest check started whose index is applied; 0: none.
	fresh int64
	// ages is the clock of ages, seen its newest reading.
	ages ageClock
	seen int64

	waiting []*staleRead
	readers staleReaders
	// loadedAt is the number of the write that brings the rows of a snapshot; before
	// it is done the store does not have them.
	loadedAt uint64
}

// staleRead is one request.
type staleRead struct {
	req    *call.Request
	method *actors.Method // nil for a question
	// since is when it arrived, by the clock of ages; until is its deadline, by the steady
	// clock.
	since, until int64
	// slept is ageClock.slept as of since.
	slept int64
	// tries counts how often it ran on a state that changed in the meantime.
	tries int
}

// staleTimeout is how long a request without a timeout waits, in nanoseconds.
const staleTimeout = int64(5 * time.Second)

// ageClock never runs slower than real time. A steady clock may: it stops while the machine
// sleeps, and then the wall clock is further ahead of it than before.
type ageClock struct {
	// lead is the wall clock minus the steady one, slept the sum by which it grew.
	lead, slept int64
	read        bool
}

func (a *ageClock) now(clock, steady int64) (now int64, leapt bool) {
	lead := clock - steady
	leapt = a.read && lead-a.lead > apply.LeapMin
	if leapt {
		a.slept += lead - a.lead
	}
	if leapt || !a.read || a.lead-lead > apply.LeapMin {
		a.lead, a.read = lead, true
	}
	return steady + a.slept, leapt
}

func (s *staleReads) now() int64 {
	now, leapt := s.ages.now(s.r.env.Cfg.Clock(), s.r.env.Cfg.Steady())
	if leapt {
		s.r.env.Reached("a clock leapt ahead under a copy that counts ages")
	}
	s.seen = now
	return now
}

func (s *staleReads) forgetQuestion() { s.asked, s.isConfirmed, s.index = 0, false, 0 }

// takesStale reports whether a call may be answered from an older state.
func takesStale(c *messages.Call) bool {
	q := c.GetQuestion()
	return c.GetMaxLagMs() > 0 && q.GetFailing() == nil && (c.GetQuery() || q != nil && q.GetOutcome() == nil)
}

// take accepts a request if this replica may answer it. False: only a master may.
func (s *staleReads) take(req *call.Request) bool {
	c := req.Call
	if !takesStale(c) || s.r.env.Stopped {
		return false
	}
	rd := &staleRead{req: req}
	if c.GetQuestion() != nil {
		if err := checkQuestion(c.GetQuestion()); err != nil {
			s.answer(rd, actors.ToReply(err), 0, 0)
			return true
		}
	} else {
		_, method, problem := s.r.env.Method(c)
		if problem != nil || method == nil || !method.Query {
			return false // left to the master
		}
		rd.method = method
	}
	if len(s.waiting)+s.readers.queued >= s.r.rows.ForAll(s.r.env.Cfg.Limits.QueuedRequests) {
		s.answer(rd, &messages.Reply{Code: messages.Code_CODE_OVERLOADED, RetryAfterMs: 50, Message: "too many reads are pending on this replica; retry later"}, 0, 0)
		return true
	}
	if req.Span == nil { // else the master has started one
		s.r.env.Trace(req)
	}
	rd.since = s.now()
	rd.slept = s.ages.slept
	timeout := staleTimeout
	if ms := c.GetTimeoutMs(); ms > 0 {
		timeout = int64(ms) * 1e6
	}
	// Shortly before the caller's own timeout, because this error is more specific.
	rd.until = s.r.env.Cfg.Steady() + timeout - min(timeout/2, 2*int64(s.r.env.Cfg.Limits.Tick))
	s.waiting = append(s.waiting, rd)
	s.r.env.Wake()
	return true
}

// work runs the requests that are ready and starts a check for the others.
func (s *staleReads) work() {
	s.settle()
	if len(s.waiting) == 0 || !s.loaded() {
		return
	}
	waiting := s.waiting
	s.waiting = nil
	ask := false
	for _, rd := range waiting {
		switch {
		case s.r.rows.PartitionOf(rd.req) == nil:
			s.notMaster(rd)
		case !s.freshFor(rd):
			ask = true
			s.waiting = append(s.waiting, rd)
		case s.r.rows.Applied < rd.req.Call.GetMinIndex():
			s.waiting = append(s.waiting, rd)
		default:
			s.run(rd)
		}
	}
	if ask && s.asked == 0 && s.r.lead != 0 {
		s.ask()
	}
}

// settle records that the state has reached the confirmed index.
func (s *staleReads) settle() {
	guessed := s.asked != 0 && s.r.env.Planted("slave-unconfirmed")
	if (s.isConfirmed || guessed) && s.r.rows.Applied >= s.index {
		s.fresh = max(s.fresh, s.asked)
		s.forgetQuestion()
	}
}

// freshFor reports whether the state shows what a request must see.
func (s *staleReads) freshFor(rd *staleRead) bool {
	return s.fresh != 0 && s.fresh >= rd.since-int64(rd.req.Call.GetMaxLagMs())*1e6
}

// loaded reports whether the store has the rows of the newest snapshot.
func (s *staleReads) loaded() bool { return s.r.host.acked >= s.loadedAt }

func (s *staleReads) ask() {
	if s.nonce == 0 {
		s.nonce = s.r.env.Cfg.Rand.Uint64() | 1
	}
	s.context++
	s.asked, s.askedAt, s.isConfirmed = s.now(), s.r.env.Tick, false
	if !s.r.env.Fails("replica.loseSlaveQuestion") {
		name := s.name()
		s.r.onceSettled(func() { s.r.rn.ReadIndex(name) })
	}
	s.r.ready()
}

// name is longer than that of a master's check, so the two cannot be confused.
func (s *staleReads) name() []byte {
	b := binary.BigEndian.AppendUint64(nil, s.r.env.ID)
	b = binary.BigEndian.AppendUint64(b, s.nonce)
	return binary.BigEndian.AppendUint64(b, s.context)
}

// confirmed takes raft's answer to a check. It reports whether the check was one of these.
func (s *staleReads) confirmed(context string, index uint64) bool {
	if len(context) != 24 {
		return false
	}
	if s.asked != 0 && context == string(s.name()) {
		s.isConfirmed, s.index = true, index
		s.r.env.Wake()
	}
	return true
}

// learned takes the result of a check that this replica made as the master. So a master
// that just lost its majority still knows the age of its state.
func (s *staleReads) learned(asked int64, index uint64) {
	if s.asked == 0 && asked <= s.seen {
		s.asked, s.askedAt, s.isConfirmed, s.index = asked, s.r.env.Tick, true, index
		s.settle()
	}
}

// applied handles newly applied entries.
func (s *staleReads) applied() {
	s.readers.applied()
	if len(s.waiting) > 0 {
		s.r.env.Wake()
	}
}

// replaced handles a snapshot that replaced all rows. The store has them when the write of
// this pass is done.
func (s *staleReads) replaced() {
	s.loadedAt = s.r.host.submitted + 1
	s.readers.dropAll()
	s.r.events.applied()
}

// ticked rejects requests that waited too long, and repeats a check whose answer is late:
// messages get lost.
func (s *staleReads) ticked() {
	s.readers.ticked()
	if s.asked != 0 && !s.isConfirmed && s.r.env.Tick-s.askedAt > 10 {
		s.forgetQuestion()
	}
	// After the majority is lost, it is too late to ask. Each partition has its own tick
	// for this.
	if s.r.env.Every(s.r.env.Cfg.Limits.AgeTicks) && s.asked == 0 && s.r.lead != 0 {
		s.ask()
	}
	if len(s.waiting) == 0 {
		return
	}
	now := s.r.env.Cfg.Steady()
	s.waiting = slices.DeleteFunc(s.waiting, func(rd *staleRead) bool {
		if now < rd.until && !rd.req.Answered() {
			return false
		}
		s.r.env.Reached("a copy did not learn in time how old its state is")
		s.answer(rd, &messages.Reply{Code: messages.Code_CODE_UNAVAILABLE, Message: s.why(rd)}, 0, 0)
		return true
	})
}

func (s *staleReads) why(rd *staleRead) string {
	switch {
	case s.freshFor(rd):
		return "this replica has not reached min_index yet; retry"
	case s.r.lead == 0:
		return "this replica has no master to confirm the age of its state; retry, or allow a larger max_lag_ms"
	default:
		return "this replica could not confirm the age of its state in time; retry, or allow a larger max_lag_ms"
	}
}

// run runs a request on the state as it is now.
func (s *staleReads) run(rd *staleRead) {
	if rd.method != nil {
		s.readers.run(rd)
		return
	}
	if reply := s.r.answerTo(rd.req, true); reply != nil {
		s.answer(rd, reply, s.r.rows.Applied, s.fresh)
	}
}

// answer replies with what a state showed: that of an index, confirmed by a check that
// started at fresh.
func (s *staleReads) answer(rd *staleRead, reply *messages.Reply, index uint64, fresh int64) {
	reply.Partition, reply.Term = s.r.env.PartitionOf(rd.req), s.r.env.Term
	if index != 0 {
		now := s.now()
		if leap := s.ages.slept - rd.slept; leap > 0 && rd.req.Call.GetMaxLagMs() > 0 {
			// The state has aged while the request waited, maybe beyond its limit.
			rd.since, rd.slept = rd.since+leap, s.ages.slept
			s.readers.again(rd)
			return
		}
		reply.Index = index
		reply.LagMs = uint32(min(max((now-fresh)/1e6, 0), 1<<31))
	}
	if lead := s.r.leader(); lead != s.r.env.Cfg.NodeID || index != 0 {
		reply.MasterNode = lead // the master's own view of itself may be outdated
	}
	shared.EndTrace(rd.req, reply)
	rd.req.Answer(reply)
}

// notMaster redirects a request to the master.
func (s *staleReads) notMaster(rd *staleRead) {
	s.answer(rd, &messages.Reply{Code: messages.Code_CODE_NOT_MASTER}, 0, 0)
}

// stop redirects all waiting requests.
func (s *staleReads) stop() {
	s.readers.dropAll()
	for _, rd := range s.waiting {
		s.notMaster(rd)
	}
	s.waiting = nil
	s.r.events.drop(true)
}
