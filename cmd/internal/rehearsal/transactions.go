package rehearsal

import (
	"fmt"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// checkPrepared checks the work that an actor's transaction starts if it commits: its remaining atomic sends, and
// the sends, timers and tasks of the actor's own turn. The other checks see the actor's state from before the transaction.
func (r *Rehearsal) checkPrepared(a *Actor) {
	t := a.Prepared.GetTurn()
	if t == nil {
		return
	}
	for _, s := range a.Prepared.GetSends() {
		if !actors.ReservedKind(s.GetKind()) {
			r.showSend(s)
		}
	}
	if sends := a.Prepared.GetSends(); protocol.Forwards(a.ID.Kind, a.ID.Key, sends) {
		r.checkForward(a, protocol.ForwardIn(sends))
	}
	for _, s := range t.GetSends() {
		if !actors.ReservedKind(s.GetKind()) {
			s = proto.CloneOf(s)
			s.FromKind, s.FromKey = a.ID.Kind, a.ID.Key
			r.showSend(s)
		}
	}
	r.checkTimers(a, slices.DeleteFunc(slices.Clone(t.GetTimers()), func(c *messages.TimerChange) bool { return c.GetTimer() == nil }))
	r.checkTasks(a, t.GetWorks())
}

// checkForward checks that the reply to a prepared turn's forward can still be that of the turn. The compiler checks that only
// as long as the handler forwards. Other checks report the methods that the program lacks.
func (r *Rehearsal) checkForward(a *Actor, s *messages.Send) {
	receiver := r.Behaviors[s.GetKind()]
	if receiver == nil || !a.served() {
		return
	}
	from, hasFrom := a.Behavior.Method(a.Prepared.GetTurn().GetMethod())
	to, hasTo := receiver.Method(s.GetMethod())
	if !hasFrom || !hasTo || reads(from.Reply.Descriptor(), to.Reply.Descriptor()) {
		return
	}
	a.Report(Problem{
		Check: "send", Subject: from.Name, Severity: Breaks,
		Text: fmt.Sprintf("%s replies with a %s, but open transactions forward it the reply of %s, which is a %s.",
			from.Name, from.Reply.Descriptor().FullName(), to, to.Reply.Descriptor().FullName()),
		Advice: "Remove the Forward in one release, and change the reply in the next.",
	}, fmt.Sprintf("forwarded to %s/%s", s.GetKind(), s.GetKey()))
}
