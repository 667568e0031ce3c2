package actorstest

import (
	"bytes"
	"context"
	"fmt"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// awaitChange takes steps until the reply of a live query differs from the cursor's. A World has no
// log, so the cursor's index counts the steps of the whole live query.
func (w *World) awaitChange(ctx context.Context, inv actors.Invocation) ([]byte, error) {
	w.t.Helper()
	if len(inv.Live.Digest) == 0 {
		w.lastAction = w.now
	}
	for cursor := inv.Live; ; cursor.Index++ {
		reply := w.invoke(ctx, inv)
		if !protocol.IsLiveValue(reply) {
			return nil, &actors.Error{Code: reply.GetCode(), Message: reply.GetMessage(), Err: ctx.Err()}
		}
		canonical := proto.CloneOf(reply)
		canonical.Payload = protocol.CanonicalUntyped(reply.GetPayload())
		if digest := protocol.LiveDigest(canonical); !bytes.Equal(digest, cursor.Digest) {
			cursor.Digest = digest
			return reply.GetPayload(), actors.FromReply(reply)
		}
		if cursor.Index >= deliveriesMax {
			return nil, w.giveUp(inv.Actor, cursor.Index)
		}
		if w.step() {
			continue
		}
		if w.failIfStuck(inv.Actor) || !w.passTime(reply.GetDependsOnTime()) {
			return nil, actors.FromReply(refusal(messages.Code_CODE_UNAVAILABLE,
				"the reply can't change any more: no timer is set, and no send or task can run"))
		}
	}
}

// giveUp ends a wait that has taken too many steps. A wait for a run also fails the test, because its
// caller may mistake the error for the run's own error.
func (w *World) giveUp(id actors.ActorID, steps uint64) error {
	w.t.Helper()
	problem := fmt.Sprintf("still waiting after %d steps, at %s; do timers or retries run forever?", steps, w.now.Format(time.RFC3339))
	if runs := w.awaited(id); len(runs) > 0 {
		w.failWait(runs, fmt.Sprintf("%s does not end: %s It waits for %s", id, problem, w.waitingText(id)))
	}
	return actors.FromReply(refusal(messages.Code_CODE_UNAVAILABLE, "%s", problem))
}

// step does the next thing that a cluster would do now on its own, or else runs a callback that is
// due. It reports whether there was anything to do.
func (w *World) step() bool {
	if _, ok := w.Deliver(); ok {
		return true
	}
	if k := first(w.tasks, func(k *Task) bool { return k.running == nil && w.waitOf(k) == 0 }); k != nil {
		w.RunTask(k)
		return true
	}
	if s, timer := w.earliest(); s != nil && timer.GetTimer().GetDue() <= w.now.UnixNano() {
		w.fire(s, timer)
		return true
	}
	if w.callbackDue(w.now) {
		w.runCallback()
		return true
	}
	return w.retryFailing()
}

// passTime lets time pass until something is due, and reports false if nothing will ever be due.
// refresh is set for a query that reads the time; then at most protocol.LiveWaitMax passes.
func (w *World) passTime(refresh bool) bool {
	due, ok := w.nextDue()
	if limit := w.now.Add(protocol.LiveWaitMax); refresh && (!ok || limit.Before(due)) {
		due, ok = limit, true
	}
	if ok {
		w.now = due
		w.changes++
		w.expireAttempts()
	}
	return ok
}

// nextDue returns the time of the next timer, retry, timeout, callback or delayed send.
func (w *World) nextDue() (due time.Time, ok bool) {
	consider := func(t time.Time) {
		if t.After(w.now) && (!ok || t.Before(due)) {
			due, ok = t, true
		}
	}
	for _, k := range w.tasks {
		consider(k.RetryAt)
		if k.running != nil { // the task itself waits
			consider(k.running.deadline)
		}
	}
	for _, s := range w.sends {
		consider(s.heldUntil)
	}
	if s, timer := w.earliest(); s != nil {
		consider(time.Unix(0, timer.GetTimer().GetDue()).UTC())
	}
	if len(w.callbacks) > 0 {
		consider(w.callbacks[0].due)
	}
	return due, ok
}
