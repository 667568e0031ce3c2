package api

import (
	"runtime"
	"time"

	"github.com/ringmaster/ringmaster/cluster/client/directory"
	"github.com/ringmaster/ringmaster/cluster/internal/gate"
	"github.com/ringmaster/ringmaster/messages"
)

// pacing keeps watches and lists from delaying other calls, however many there are.
type pacing struct {
	// Reads run on the engine's loop, so these gates limit the work of one pass. Small reads have
	// their own gate: watches that have caught up must not wait behind those that have not.
	smallReads, largeReads, lists *gate.Gate
	// encoders has an element for each stream that encodes an event. The Go scheduler shares time
	// equally, so each further busy stream would delay the loop by another time slice.
	encoders chan struct{}
}

func newPacing() pacing {
	return pacing{
		smallReads: gate.New(32), largeReads: gate.New(8), lists: gate.New(64),
		encoders: make(chan struct{}, max(runtime.GOMAXPROCS(0)/2, 1)),
	}
}

// gateOf returns the gate of a question; nil if it needs none.
func (p *pacing) gateOf(q *messages.Question) *gate.Gate {
	switch w := q.GetWatch(); {
	case q.GetList() != nil:
		return p.lists
	case w == nil || w.GetFromNow() || w.GetWaitMs() > 0:
		return nil
	case w.GetMaxBytes() == 0 || w.GetMaxBytes() > directory.SmallReadBytes:
		return p.largeReads
	default:
		return p.smallReads
	}
}

// submitPaced submits a question once its gate has room, unless it is abandoned by then. The wait
// counts towards its timeout.
func (s *Server) submitPaced(c *messages.Call, abandoned func() bool, done func(*messages.Reply)) {
	g := s.pacing.gateOf(c.GetQuestion())
	if g == nil {
		s.engine.Submit(c, done)
		return
	}
	arrived := time.Now()
	g.Enter(func(leave func()) {
		answer := func(r *messages.Reply) {
			leave()
			done(r)
		}
		left := int64(c.GetTimeoutMs()) - time.Since(arrived).Milliseconds()
		if left <= 0 || abandoned() {
			answer(&messages.Reply{
				Code: messages.Code_CODE_OVERLOADED, RetryAfterMs: 1000,
				Message: "the request timed out behind other lists and watches on this node; retry later, or use another node",
			})
			return
		}
		c.TimeoutMs = uint32(left)
		s.engine.Submit(c, answer)
	})
}
