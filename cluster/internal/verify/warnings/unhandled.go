package warnings

import (
	"fmt"

	"github.com/ringmaster/ringmaster/cluster/coverage"
	"github.com/ringmaster/ringmaster/cluster/internal/verify/committed"
	"github.com/ringmaster/ringmaster/cluster/internal/verify/explore"
	"github.com/ringmaster/ringmaster/cluster/internal/verify/workflows"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/internal/schema"
)

// checkUnhandled finds rejections of sends and failures of tasks that no command has received.
func (c *checker) checkUnhandled() {
	for _, t := range c.log.Ordered() {
		switch {
		case c.behaviors[t.Actor.Kind] == nil || t.Message.GetFenced():
		case t.HandlesRelation(), protocol.IsDeparture(t.Send()): // a rejection is a way to ignore these
		case t.LosesRejection():
			c.lostRejection(t)
		case t.Task() != nil && t.Task().GetIfFailed() == nil && t.Message.GetCause().GetWork().GetError() != nil:
			c.lostFailure(t)
		}
	}
}

// detailMax limits user text in an example, in bytes.
const detailMax = 60

func (c *checker) lostRejection(t *committed.Turn) {
	s := t.Send()
	from := t.Origin
	rejection := t.Message.GetRejection()
	method := t.Actor.Kind + "." + s.GetMethod()
	w := coverage.Warning{Code: codeLostRejection, Handler: s.GetMethod(), Detail: schema.Clip(rejection.GetMessage(), detailMax)}
	switch {
	case c.log.IsWorkflow(t.Actor.Kind) && workflows.IsFromLibrary(s.GetMethod()):
	case s.GetRejection() != nil:
		w.Text = fmt.Sprintf("%s runs for IfRejected, and rejected that with %s", method, rejection.GetCode())
		w.Fix = "Nothing handles this second rejection: make the handler accept every request."
		c.warn(t.Actor, w)
	case from.Send().GetReplyTo() == s.GetMethod() && from.Origin.Actor == t.Actor, c.log.IsWorkflow(from.Actor.Kind):
		w.Text = fmt.Sprintf("%s rejected a reply of %s with %s", method, from.Actor.Kind, rejection.GetCode())
		w.Fix = "Nothing handles this rejection: undo what the request did, or return no error."
		c.warn(t.Actor, w)
	case from.Method != "": // a send from a backup has no handler
		w.Handler = from.Method
		w.Text = fmt.Sprintf("%s was rejected with %s, and has no IfRejected",
			coverage.Send(from.Actor.Kind, from.Method, s), rejection.GetCode())
		w.Fix = fmt.Sprintf("Pass actors.IfRejected in %s, or actors.Atomic() if the rejection must undo that turn. "+
			"If the send may have no effect, let %s return no error.", from.Method, s.GetMethod())
		c.warn(from.Actor, w)
	}
}

func (c *checker) lostFailure(t *committed.Turn) {
	name := t.Task().GetName()
	failure := t.Message.GetCause().GetWork().GetError()
	if t.Origin.Method == "" || (c.log.RetriesForever(t.Actor.Kind, name) && failure.GetMessage() == explore.TaskFailure) {
		return
	}
	c.warn(t.Actor, coverage.Warning{
		Code: codeLostFailure, Handler: t.Origin.Method, Detail: "started by " + t.Origin.Method,
		Text: coverage.Task(t.Actor.Kind, name) + " failed, and no command handled that",
		Fix:  "Pass actors.IfFailed where the task starts.",
	})
}
