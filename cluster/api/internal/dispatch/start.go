package dispatch

import (
	"sync/atomic"
	"time"

	"github.com/ringmaster/ringmaster/cluster/access"
	"github.com/ringmaster/ringmaster/cluster/api/internal/auth"
	"github.com/ringmaster/ringmaster/cluster/client/wire"
	"github.com/ringmaster/ringmaster/messages"
)

// Start is Call without waiting, for a client whose permissions were checked. It calls done once,
// from any goroutine, with the reply and the call's span, if it has one. done must not block.
func (d *Dispatcher) Start(caller *access.Identity, m *Method, c *messages.Call, done func(*messages.Reply, *messages.TraceContext)) {
	if d.Engine.Route().GetPartitionCount() == 0 {
		done(NoCluster(), nil)
		return
	}
	if d.Callers.Policy != nil {
		auth.SetCaller(c, caller)
	}
	s := &started{caller: caller, running: d.Begin(m, c), done: done}
	s.span = c.GetTrace()
	d.Metrics.CountStale(c)
	stuck := time.AfterFunc(stuckAfter(c), func() { s.finish(unanswered(m.Query, engineStuck)) })
	d.Submit(caller, c, func(r *messages.Reply) {
		stuck.Stop()
		s.finish(r)
	})
}

// started is a call of Start, which either the engine or a timer finishes.
type started struct {
	caller   *access.Identity
	running  Running
	span     *messages.TraceContext
	done     func(*messages.Reply, *messages.TraceContext)
	finished atomic.Bool
}

func (s *started) finish(r *messages.Reply) {
	if s.finished.Swap(true) {
		return
	}
	r = wire.CheckReplay(r)
	s.running.End(r)
	s.done(auth.Redact(s.caller, r), s.span)
}
