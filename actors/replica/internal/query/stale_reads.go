package query

import (
	"slices"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/replica/turns"
	"github.com/ringmaster/ringmaster/messages"
)

// staleReads queues the stale reads that wait until the state is fresh enough, and answers them.
//
// A read runs when the state shows everything that was answered max_lag before the read arrived, and has the
// entry min_index. If necessary it waits for a check of the age, which needs a master. Without a master, a
// read runs only if the state is already fresh enough.
type staleReads struct {
	env     *shared.Env
	log     Log
	age     stateAge
	waiting []*staleRead
}

// staleRead is one request.
type staleRead struct {
	req    *call.Request
	method *actors.Method // nil for a question
	// since is when the request arrived.
	since AgeTime
	// until is its deadline, by the steady clock.
	until int64
	// limit ends its wait for a busy reader.
	limit turns.WaitLimit
	// slept is ageClock.slept as of since.
	slept int64
	// tries counts how often the query ran on a state that changed in the meantime.
	tries int
	// needsBytes is set if it waits for memory for its reply; see turns.ResultMemory.
	needsBytes int
}

// staleTimeout is how long a request without a timeout waits, in nanoseconds.
const staleTimeout = int64(5 * time.Second)

// takesStale reports whether a call may be answered from an older state.
func takesStale(c *messages.Call) bool {
	q := c.GetQuestion()
	return c.GetMaxLagMs() > 0 && q.GetFailing() == nil && (c.GetQuery() || (q != nil && q.GetOutcome() == nil))
}

// freshFor reports whether the state shows what a request must see.
func (s *staleReads) freshFor(rd *staleRead) bool {
	return s.age.fresh != 0 && s.age.fresh >= rd.since-AgeTime(rd.req.Call.GetMaxLagMs())*1e6
}

// ticked rejects the requests that have waited too long.
func (s *staleReads) ticked() {
	if len(s.waiting) == 0 {
		return
	}
	if slices.ContainsFunc(s.waiting, func(rd *staleRead) bool { return rd.needsBytes > 0 }) {
		s.env.Wake() // other replicas may have freed memory
	}
	now := s.env.Cfg.Steady()
	s.waiting = slices.DeleteFunc(s.waiting, func(rd *staleRead) bool {
		if now < rd.until && !rd.req.Answered() {
			return false
		}
		s.env.Reached("a replica did not learn the age of its state in time")
		s.answer(rd, &messages.Reply{Code: messages.Code_CODE_UNAVAILABLE, Message: s.timeoutReason(rd)}, 0, 0)
		return true
	})
}

func (s *staleReads) timeoutReason(rd *staleRead) string {
	switch {
	case rd.needsBytes > 0:
		return "large replies fill the memory that this node has for them (--memory); retry later"
	case s.freshFor(rd):
		return "this replica has not reached min_index yet; retry"
	case !s.log.HasMaster():
		return "this replica has no master to confirm the age of its state; retry, or allow a larger max_lag_ms"
	default:
		return "this replica could not confirm the age of its state in time; retry, or allow a larger max_lag_ms"
	}
}

// answer sends a reply that shows the state at an index, as confirmed by a check that started at
// fresh. index is 0 for an error.
func (s *staleReads) answer(rd *staleRead, reply *messages.Reply, index uint64, fresh AgeTime) {
	reply.Partition = s.env.PartitionOf(rd.req)
	reply.Term = s.env.Term
	if index != 0 {
		now := s.age.now()
		if leap := s.age.clock.slept - rd.slept; leap > 0 && rd.req.Call.GetMaxLagMs() > 0 {
			// The state has aged while the request waited, maybe beyond its limit.
			rd.since += AgeTime(leap)
			rd.slept = s.age.clock.slept
			s.retry(rd)
			return
		}
		reply.Index = index
		reply.LagMs = uint32(min(max((now-fresh)/1e6, 0), 1<<31))
	}
	if lead := s.log.MasterNode(); lead != s.env.Cfg.NodeID || index != 0 {
		reply.MasterNode = lead // the master's own view of itself may be outdated
	}
	shared.EndTrace(rd.req, reply)
	rd.req.Answer(reply)
}

// notMaster redirects a request to the master.
func (s *staleReads) notMaster(rd *staleRead) {
	s.answer(rd, &messages.Reply{Code: messages.Code_CODE_NOT_MASTER}, 0, 0)
}

// retry retries a query, or leaves it to the master.
func (s *staleReads) retry(rd *staleRead) {
	rd.tries++
	if rd.tries > readTries || s.env.Stopped {
		s.notMaster(rd)
		return
	}
	s.waiting = append(s.waiting, rd)
	s.env.Wake()
}

// takeStale accepts a request if this replica may answer it. It returns false if only a master may.
func (r *Reader) takeStale(req *call.Request) bool {
	s, c := &r.stale, req.Call
	if !takesStale(c) || r.env.Stopped {
		return false
	}
	rd := &staleRead{req: req}
	if c.GetQuestion() != nil {
		if err := Check(c.GetQuestion()); err != nil {
			s.answer(rd, actors.ToReply(err), 0, 0)
			return true
		}
	} else {
		_, method, problem := r.env.Method(c)
		if problem != nil || method == nil || !method.Query {
			return false // left to the master
		}
		rd.method = method
	}
	if len(s.waiting)+r.readers.queued >= r.state.ForAll(r.env.Cfg.Limits.QueuedRequests) {
		s.answer(rd, &messages.Reply{
			Code: messages.Code_CODE_OVERLOADED, RetryAfterMs: shared.QueueRetryMs,
			Message: "too many reads are pending on this replica; retry later",
		}, 0, 0)
		return true
	}
	if req.Span == nil { // else the master has started one
		r.env.Trace(req)
	}
	rd.since = s.age.now()
	rd.slept = s.age.clock.slept
	timeout := staleTimeout
	if ms := c.GetTimeoutMs(); ms > 0 {
		timeout = int64(ms) * 1e6
	}
	// Shortly before the caller's own timeout, because this error is more specific.
	rd.until = r.env.Cfg.Steady() + timeout - min(timeout/2, 2*int64(r.env.Cfg.Limits.Tick))
	rd.limit = r.waitLimit(req)
	s.waiting = append(s.waiting, rd)
	r.env.Wake()
	return true
}

// Work runs the requests that are ready and starts a check for the requests that need a fresher state.
func (r *Reader) Work() {
	s := &r.stale
	s.age.settle()
	if len(s.waiting) == 0 || !r.log.RowsLoaded() {
		return
	}
	waiting := s.waiting
	s.waiting = nil
	ask := false
	room := r.readers.results.Room()
	for _, rd := range waiting {
		switch {
		case r.state.PartitionOf(rd.req) == nil || r.state.WaitsForRestore() != "": // the replica may have lagged behind a restore
			s.notMaster(rd)
		case !s.freshFor(rd):
			ask = true
			s.waiting = append(s.waiting, rd)
		case r.state.Applied < rd.req.Call.GetMinIndex():
			// The entry arrives with the log, so a check would not help.
			s.waiting = append(s.waiting, rd)
		case IsScan(rd.req.Call.GetQuestion()) && !r.env.MayScan():
			s.waiting = append(s.waiting, rd)
		case rd.needsBytes > 0 && room <= 0:
			s.waiting = append(s.waiting, rd)
		default:
			room, rd.needsBytes = room-rd.needsBytes, 0
			r.runStale(rd)
		}
	}
	if ask && s.age.asked == 0 && r.log.HasMaster() {
		s.age.startCheck()
	}
}

// runStale runs a request on the state as it is now.
func (r *Reader) runStale(rd *staleRead) {
	if rd.method != nil {
		r.readers.run(rd)
		return
	}
	if _, dues := r.OverdueExpiry(rd.req); dues != nil {
		// Only the master can log the deletion of an expired actor.
		r.stale.notMaster(rd)
		return
	}
	if reply := r.answer(rd.req, true); reply != nil {
		r.stale.answer(rd, reply, r.state.Applied, r.stale.age.fresh)
	}
}

// Query answers a query from the committed state, for a master whose actor is busy. A majority is
// asked after the query arrived, so the answer is linearizable.
func (r *Reader) Query(req *call.Request, method *actors.Method) {
	s := &r.stale
	now := s.age.now()
	s.waiting = append(s.waiting, &staleRead{
		req: req, method: method, since: now, slept: s.age.clock.slept, until: r.env.Cfg.Steady() + staleTimeout,
		limit: r.waitLimit(req),
	})
	r.env.Wake()
}

func (r *Reader) waitLimit(req *call.Request) turns.WaitLimit {
	return turns.WaitLimitOf(r.env.Cfg.Steady(), r.env.DeadlineOf(req), r.env.Cfg.Limits.Tick)
}
