package api

import (
	"github.com/ringmaster/ringmaster/cluster/access"
	"github.com/ringmaster/ringmaster/cluster/api/internal/dispatch"
	"github.com/ringmaster/ringmaster/cluster/api/internal/hub"
	"github.com/ringmaster/ringmaster/cluster/client/wire"
	"github.com/ringmaster/ringmaster/messages"
)

// embeddedCaller is the embedded client in the audit log. It is not an operator, so its deletions are not recorded.
var embeddedCaller = &access.Identity{Name: "(embedded)"}

// embedder is optional for an [Engine] whose program has a client in the node's process.
type embedder interface {
	// Embed receives the function that runs this client's calls, like Engine.Submit.
	Embed(submit func(*messages.Call, func(*messages.Reply)))
}

// embedded runs the calls of a client in the node's process. They take the path of a link's calls, without the checks that protect
// a node from other programs.
type embedded struct {
	kinds      *dispatch.Kinds
	dispatcher *dispatch.Dispatcher
	questions  *dispatch.Questions
	hub        *hub.Hub
}

// submit gives a call the metrics, traces, audit entries and limits of memory that other clients' calls have. It needs no permissions,
// and Limits.BodyBytes does not apply.
func (e *embedded) submit(c *messages.Call, done func(*messages.Reply)) {
	if dispatch.IsLive(c) {
		e.hub.LongPoll(c, done)
		return
	}
	m := e.methodOf(c)
	if kind, _, ok := dispatch.ActorOf(c.GetQuestion()); m != nil || (ok && e.kinds.Served(kind)) {
		e.dispatcher.Metrics.CountStale(c)
	}
	if m == nil {
		e.questions.SubmitForClient(c, func() bool { return false }, done)
		return
	}
	running := e.dispatcher.Begin(m, c)
	record := e.dispatcher.Audit.Begin("", embeddedCaller, c)
	e.dispatcher.Engine.Submit(c, func(r *messages.Reply) {
		r = wire.CheckReplay(r)
		running.End(r)
		if record != nil {
			record(r)
		}
		done(r)
	})
}

// methodOf returns the method that counts a call. It is nil for a question, and for names that this node does not know, which
// the engine judges.
func (e *embedded) methodOf(c *messages.Call) *dispatch.Method {
	switch q := c.GetQuestion(); {
	case q.GetTogether() != nil:
		return e.kinds.Together()
	case q != nil:
		return nil
	}
	m, _ := e.kinds.Of(c)
	return m
}
