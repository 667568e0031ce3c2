package committed

import (
	"bytes"
	"fmt"
	"time"

	"github.com/ringmaster/ringmaster/cluster/consistency"
	"github.com/ringmaster/ringmaster/messages"
)

// Describe returns one line about a turn, and one for each of its effects. before and after are
// the actor's encoded states.
func (l *Log) Describe(r *Turn, before, after []byte) (text string, effects []string) {
	t, kind := r.handled(), r.Actor.Kind
	if !bytes.Equal(before, after) {
		state := l.BehaviorOf(r).State()
		effects = append(effects, "before {"+consistency.MessageText(state, before)+"}", "after  {"+consistency.MessageText(state, after)+"}")
	}
	if t.GetState().GetDeleted() {
		effects = append(effects, "deletes the actor")
	}
	for _, w := range t.GetBuckets() {
		verb := "writes"
		if w.GetDeleted() {
			verb = "deletes"
		}
		effects = append(effects, fmt.Sprintf("%s %s[%q]", verb, w.GetBucket(), w.GetKey()))
	}
	for _, s := range r.Message.GetSends() {
		effects = append(effects, fmt.Sprintf("sends %s to %s/%s", l.requestText(s.GetKind(), s.GetMethod(), s.GetPayload()), s.GetKind(), s.GetKey()))
	}
	if r.request != nil && t.GetRejection() != nil && r.request.GetIfRejected() == nil {
		effects = append(effects, "the sender is not informed: the send has no IfRejected")
	}
	for _, c := range t.GetTimers() {
		if timer := c.GetTimer(); timer != nil {
			effects = append(effects, fmt.Sprintf("sets timer %q: %s in %v", c.GetName(), l.requestText(kind, timer.GetMethod(), timer.GetPayload()),
				time.Duration(timer.GetDue()-r.time).Round(10*time.Millisecond)))
		} else if c.GetName() != r.timer.GetName() {
			effects = append(effects, fmt.Sprintf("cancels timer %q", c.GetName()))
		}
	}
	for _, id := range t.GetCanceledTasks() {
		effects = append(effects, "cancels task "+l.taskName(r.Partition, id))
	}
	for _, w := range t.GetWorks() {
		effects = append(effects, "starts task "+w.GetName())
	}
	for _, e := range t.GetEvents() {
		effects = append(effects, "emits "+e.GetType())
	}
	return l.headline(r), effects
}

func (l *Log) headline(r *Turn) string {
	t := r.handled()
	cause := consistency.CauseText(t.GetCause())
	switch {
	case r.restored:
		return fmt.Sprintf("restored: %s", r.Actor)
	case r.request != nil:
		cause = r.Origin.Actor.String()
	case r.task != nil:
		cause = "task " + r.task.GetName() + stepText(t.GetCause())
	}
	what := "a turn of " + r.Actor.String() + " without a handler"
	if m := l.methodOf(r); m != nil && !t.GetFenced() {
		what = fmt.Sprintf("%s of %s {%s} -> %s", m.Name, r.Actor, consistency.MessageText(m.Request, r.payload),
			answerText(m, consistency.Step{Reply: t.GetReply(), Rejected: t.GetRejection().GetCode()}))
	}
	if r.release != "" {
		cause += ", in the " + string(r.release)
	}
	return fmt.Sprintf("committed: %s, by %s, entry %d of partition %d", what, cause, r.Index, r.Partition)
}

func (l *Log) requestText(kind, method string, payload []byte) string {
	if m := l.method(kind, method); m != nil {
		return method + "{" + consistency.MessageText(m.Request, payload) + "}"
	}
	return method
}

func (l *Log) taskName(partition, id uint64) string {
	if record := l.tasks[taskID{partition, id}]; record != nil {
		return fmt.Sprintf("%s %q", record.task.GetName(), record.task.GetLabel())
	}
	return fmt.Sprint(id)
}

// stepText describes a step of a task, unless it is its result.
func stepText(c *messages.Cause) string {
	switch u := c.GetUpdate(); {
	case c.GetReport() != nil:
		return fmt.Sprintf(" (report %d of attempt %d)", c.GetReport().GetNumber(), c.GetReport().GetAttempt())
	case u.GetNode() != "":
		return fmt.Sprintf(" (attempt %d starts)", u.GetAttempt())
	case u != nil:
		return fmt.Sprintf(" (attempt %d failed: %q)", u.GetAttempt(), u.GetLastError().GetMessage())
	case c.GetWork().GetError() != nil:
		return fmt.Sprintf(" (failed: %q)", c.GetWork().GetError().GetMessage())
	}
	return ""
}
