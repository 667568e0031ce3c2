package actorstest

import (
	"bytes"
	"context"
	"slices"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/follow"
	"github.com/ringmaster/ringmaster/messages"
)

// awaitChange takes steps until the reply of a live query differs from the cursor's. A World has no
// log, so the cursor's index counts the steps of the whole live query.
func (w *World) awaitChange(ctx context.Context, inv actors.Invocation) ([]byte, error) {
	for cursor := inv.Live; ; cursor.Index++ {
		reply := w.invoke(ctx, inv)
		if !follow.IsValue(reply) {
			return nil, &actors.Error{Code: reply.GetCode(), Message: reply.GetMessage(), Err: ctx.Err()}
		}
		if digest := follow.Digest(reply); !bytes.Equal(digest, cursor.Digest) {
			cursor.Digest = digest
			return reply.GetPayload(), actors.FromReply(reply)
		}
		if cursor.Index >= deliveriesMax {
			return nil, actors.FromReply(refusal(messages.Code_CODE_UNAVAILABLE,
				"still waiting after %d steps, at %s; do timers or retries run forever?", cursor.Index, w.now.Format(time.RFC3339)))
		}
		if !w.step(reply.GetDependsOnTime()) {
			return nil, actors.FromReply(refusal(messages.Code_CODE_UNAVAILABLE,
				"the reply can't change any more: no timer is set, and no send or task can run"))
		}
	}
}

// step does the next thing that a cluster would do on its own, and reports whether there was one.
// refresh is set if the passing of time is enough.
func (w *World) step(refresh bool) bool {
	if _, ok := w.Deliver(); ok {
		return true
	}
	var waits []time.Duration
	for _, k := range w.tasks {
		switch {
		case k.running == nil && w.waitOf(k) == 0:
			w.RunTask(k)
			return true
		case k.running == nil:
			waits = append(waits, w.waitOf(k))
		case k.running.deadline.After(w.now): // the task itself waits
			waits = append(waits, k.running.deadline.Sub(w.now))
		}
	}
	if s, timer := w.earliest(); s != nil {
		wait := time.Unix(0, timer.GetTimer().GetDue()).Sub(w.now)
		if wait <= 0 {
			w.fire(s, timer)
			return true
		}
		waits = append(waits, wait)
	}
	if refresh {
		waits = append(waits, follow.WaitMax)
	}
	if len(waits) == 0 {
		return false
	}
	w.now = w.now.Add(slices.Min(waits))
	w.expireAttempts()
	return true
}
