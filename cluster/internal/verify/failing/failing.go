// Package failing finds the work that still fails at the end of a simulation or chaos run.
//
// Work may fail because of a fault, or until some timer has fired. So the check waits until the faults are over, and then
// gives the work every chance: it retries it many times, and moves the clocks to the timers that are left. Only the work
// that fails through all of that violates the guarantee.
package failing

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/consistency"
	"github.com/ringmaster/ringmaster/cluster/internal/verify/committed"
	"github.com/ringmaster/ringmaster/cluster/internal/verify/workflows"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/internal/schema"
	"github.com/ringmaster/ringmaster/messages"
)

// Guarantee is what failing work violates.
const Guarantee = "no work keeps failing"

// ListedMax limits the work that one request of a Cluster lists.
const ListedMax = 1000

const (
	// rounds is how often Await retries the work, and roundPause the time between two of them.
	rounds     = 16
	roundPause = time.Second
	// The clocks stand in the first rounds, in which most work recovers. Then they jump to timers, and once by
	// blindJump, for a handler that waits for a time without a timer.
	firstJumpRound = 3
	blindJumpRound = rounds / 2
	blindJump      = time.Hour
	// attemptsMin is how often a task must have failed. One whose retries lie beyond the horizon has had no chance.
	attemptsMin = 8
	// reasonMax limits an error in a violation, in bytes.
	reasonMax = 300
)

// Cluster is a healed cluster, as its operator sees it.
type Cluster interface {
	// Failing returns the work that the masters list, after another attempt if retry is set.
	Failing(retry bool) []*messages.FailingWork
	// Read calls read with the log and the actors' newest states, unless the run has no log.
	Read(read func(log *committed.Log, state func(actors.ActorID) *consistency.ActorState))
	// Horizon is the longest jump of the clocks; 0 if they can't jump.
	Horizon() time.Duration
	Jump(time.Duration)
	Sleep(time.Duration)
}

// Work is a send, timer, task or compensation whose newest attempt has failed.
type Work struct {
	Actor actors.ActorID
	// Handler is the method or task that fails.
	Handler string
	// id is the same for all attempts. what names the work, and fix says what to do.
	id, what, reason, fix string
	// early is set while it has had too few attempts for a verdict.
	early bool
}

// String describes the violation.
func (w Work) String() string {
	return fmt.Sprintf("%s of %s still fails for %s: %s. %s", w.Handler, w.Actor, w.what, schema.Clip(w.reason, reasonMax), w.fix)
}

// Await gives the work that fails now time to recover. It returns what still fails then, one example for each handler.
// waited is set if there was any failing work, so that the cluster may have new work now.
func Await(c Cluster) (failed []Work, waited bool) {
	first := list(c, false)
	suspects := map[string]bool{}
	for _, w := range first {
		suspects[w.id] = true
	}
	left := first
	for round := 0; round < rounds && len(left) > 0; round++ {
		if d := nextJump(c, left, round); d > 0 {
			c.Jump(d)
		}
		c.Sleep(roundPause)
		// Work that has begun to fail meanwhile has not had its time.
		left = slices.DeleteFunc(list(c, true), func(w Work) bool { return !suspects[w.id] })
	}
	for _, w := range left {
		sameHandler := func(other Work) bool { return other.Actor.Kind == w.Actor.Kind && other.Handler == w.Handler }
		if !w.early && !slices.ContainsFunc(failed, sameHandler) {
			failed = append(failed, w)
		}
	}
	return failed, len(first) > 0
}

// nextJump returns how far the clocks jump before a round.
func nextJump(c Cluster, left []Work, round int) (d time.Duration) {
	if round < firstJumpRound {
		return 0
	}
	c.Read(func(log *committed.Log, _ func(actors.ActorID) *consistency.ActorState) {
		now := log.World.LatestClock()
		horizon := c.Horizon()
		for _, w := range left { // an expiry would end the work, and hide that it fails
			horizon = min(horizon, log.UntilExpiry(now, w.Actor)/2)
		}
		d = log.FarthestWait(now, horizon)
		if round == blindJumpRound {
			d = max(d, log.LongestJump(now, min(horizon, blindJump)))
		}
	})
	return d
}

const fixHandler = "Fix the handler, or return actors.Reject to drop the work"

// list returns all failing work, after a retry of the part that the masters list if retry is set.
func list(c Cluster, retry bool) (all []Work) {
	listed := c.Failing(retry)
	for _, f := range listed {
		all = append(all, ofMaster(f))
	}
	c.Read(func(log *committed.Log, state func(actors.ActorID) *consistency.ActorState) {
		for i, f := range listed {
			all[i].early = log.EndsByItself(f)
		}
		all = append(all, ofLog(log, state)...)
	})
	return all
}

// ofMaster converts work whose handler fails.
func ofMaster(f *messages.FailingWork) Work {
	actor := actors.ActorID{Kind: f.GetKind(), Key: f.GetKey()}
	w := Work{Actor: actor, Handler: f.GetMethod(), id: f.GetId(), reason: f.GetReason(), fix: fixHandler}
	topic, ofTopic := strings.CutPrefix(f.GetName(), protocol.TopicKind+"/")
	switch {
	case f.GetType() == messages.WorkType_WORK_TYPE_TIMER:
		w.what = "a timer"
	case f.GetType() == messages.WorkType_WORK_TYPE_TASK:
		w.what = "the result of the task " + f.GetName()
		w.fix += ". If the result was made up, and the real task has no such result, give the task a fake"
	case f.GetType() != messages.WorkType_WORK_TYPE_SEND:
		w.what = "work that has crashed a node"
	case ofTopic:
		return ofSubscriber(actor, w.Handler, topic, w.reason)
	default:
		w.what = "a send from " + f.GetName()
	}
	return w
}

// ofSubscriber returns the work of a topic's message. Each redelivery is a new send, so its ID is that of the subscription.
func ofSubscriber(actor actors.ActorID, method, topic, reason string) Work {
	what := "a message of the topic " + topic
	return Work{Actor: actor, Handler: method, id: actor.String() + " " + what, what: what, reason: reason, fix: fixHandler}
}

// ofLog returns the failing work that no master lists: tasks and compensations that are retried without a limit, and the
// messages that a topic has taken back from a failing subscriber.
func ofLog(log *committed.Log, state func(actors.ActorID) *consistency.ActorState) (all []Work) {
	for _, w := range log.PausedMessages() {
		reason := log.Coverage.Method(w.Actor().Kind + "." + w.Send.GetMethod()).Error
		all = append(all, ofSubscriber(w.Actor(), w.Send.GetMethod(), w.By.Actor.Key, reason))
	}
	for _, w := range log.OpenWork() {
		id := w.Actor()
		switch {
		case !log.IsWorkflow(id.Kind):
		case workflows.State(state(id)).GetInfo().GetDeadline() != nil && w.Task != nil:
			continue // the deadline ends the retries
		default:
			all = append(all, compensations(id, state(id))...)
		}
		if s := w.Task.GetState(); s.GetFailures() > 0 && log.RetriesForever(id.Kind, w.Task.GetName()) {
			all = append(all, Work{
				Actor: id, Handler: w.Task.GetName(), id: fmt.Sprint(id, " task ", w.Task.GetId()), early: s.GetFailures() < attemptsMin,
				what: "each attempt of the task", reason: s.GetLastError().GetMessage(),
				fix: "Fix the task, limit its attempts, or return actors.Permanent",
			})
		}
	}
	return all
}

// compensations returns the failing compensation of a run, if it has one.
func compensations(run actors.ActorID, state *consistency.ActorState) (all []Work) {
	for _, s := range workflows.State(state).GetInfo().GetWaiting() {
		if s.GetCompensates() != "" && s.GetFailure() != nil {
			what := fmt.Sprintf("the compensation of step %q", s.GetCompensates())
			all = append(all, Work{
				Actor: run, Handler: s.GetMethod(), id: run.String() + " " + what, early: s.GetAttempts() < attemptsMin,
				what: what, reason: s.GetFailure().GetMessage(), fix: "Make the compensation succeed, also if there is nothing to undo",
			})
		}
	}
	return all
}
