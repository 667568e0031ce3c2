package deploy

import (
	"fmt"
	"slices"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/internal/verify/committed"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/internal/runlist"
)

const guaranteeWork = "pending work survives the deploy"

// needs returns the handlers that some work may run. The first one runs first.
func needs(w committed.Work) []handler {
	own := w.By.Actor.Kind
	var list []handler
	var later []string
	switch {
	case w.Send != nil:
		list = []handler{
			{kind: w.Send.GetKind(), name: w.Send.GetMethod()},
		}
		later = []string{w.Send.GetReplyTo(), w.Send.GetIfRejected().GetMethod()}
	case w.Task != nil:
		list = []handler{{kind: own, name: w.Task.GetName(), task: true}}
		later = []string{w.Task.GetDone(), w.Task.GetIfFailed().GetMethod(), w.Task.GetOnProgress()}
	case protocol.IsExpiry(w.Timer):
		list = []handler{{kind: own}}
	default:
		list = []handler{{kind: own, name: w.Timer.GetTimer().GetMethod()}}
	}
	for _, name := range later {
		if name != "" {
			list = append(list, handler{kind: own, name: name})
		}
	}
	return list
}

// stranded reports whether the master that must run some work lacks a handler for it.
func (r *Rollout) stranded(w committed.Work) bool {
	release := r.masterRelease(w.Actor())
	handlers := needs(w)
	if w.Send != nil {
		handlers = handlers[:1] // the answer is another send
	}
	return release != "" && slices.ContainsFunc(handlers, func(h handler) bool {
		_, lacks := r.missing(release, h)
		return lacks
	})
}

// checkWork reports the sends, timers and tasks for which the other release has no handler. Work that is
// stuck comes first, because it is the better example.
func (r *Rollout) checkWork() {
	for _, w := range r.Log.OpenWork() {
		if r.stranded(w) {
			r.judge(w, "It is stuck")
		}
	}
	for _, t := range r.Log.Ordered()[r.checkedWork:] {
		for _, w := range t.Started() {
			r.judge(w, "Such work gets stuck if the deploy meets it")
		}
		r.checkedWork++
	}
}

func (r *Rollout) judge(w committed.Work, consequence string) {
	from := w.By.Release()
	if from == "" || isAnswer(w) || (w.Timer != nil && (protocol.IsExpiry(w.Timer) || protocol.IsScheduleTimer(w.Timer.GetName()))) {
		return // the engine ends schedules, and an answer counts with its request
	}
	for _, h := range needs(w) {
		lacking, lacks := r.missing(other(from), h)
		advice := "Keep it for one more release, in which nothing uses it"
		if from == committed.NewRelease {
			lacks = lacks && r.needsPrevious(w, h)
			advice = "Deploy it one release before the code that uses it, or set Config.Plans to sim.PlanUpgrade only"
		}
		if lacks {
			r.Log.Mistake(guaranteeWork, w.By.Actor, lacking.String(),
				r.Log.World.Now(), "in the %s, %s of %s %s, but the %s lacks %s. %s. %s",
				from, w.By.Method, w.By.Actor, describe(w), other(from), lacking, consequence, advice)
			return
		}
	}
}

// needsPrevious reports whether the plan relies on the previous release to run a handler for work of the
// new one.
func (r *Rollout) needsPrevious(w committed.Work, h handler) bool {
	previous := r.Log.BehaviorsOf(committed.PreviousRelease)
	switch b := previous[h.kind]; {
	case r.Plan == Upgrade:
		return false
	case r.Plan.rollsBack():
		return b != nil || previous[w.By.Actor.Kind] != nil // the work among new kinds waits with their actors
	case b == nil:
		return false // a node with the kind becomes the master
	default:
		// So does a node with a newer version, and a run waits for its code anyway.
		own := w.By.Actor.Kind == h.kind && (w.Send == nil || w.Send.GetMethod() != h.name)
		return !own || (!runlist.IsWorkflow(b) && r.Log.BehaviorOf(w.By).Version() == b.Version())
	}
}

// isAnswer reports whether work is the reply or rejection of a send.
func isAnswer(w committed.Work) bool {
	request := w.By.Send()
	return w.Send != nil && request != nil && w.Actor() == w.By.Origin.Actor &&
		(w.Send.GetMethod() == request.GetReplyTo() || w.Send.GetRejection() != nil)
}

func describe(w committed.Work) string {
	switch {
	case w.Send != nil:
		return fmt.Sprintf("sends %s to %s", w.Send.GetMethod(), w.Actor())
	case w.Task != nil:
		return "starts the task " + w.Task.GetName()
	}
	return "sets a timer for " + w.Timer.GetTimer().GetMethod()
}

// waitingActor returns an actor that its master can't serve.
func (r *Rollout) waitingActor() (_ actors.ActorID, found bool) {
	r.Check()
	for _, w := range r.Log.OpenWork() {
		if r.stranded(w) {
			return w.Actor(), true
		}
	}
	for _, id := range r.Log.Actors() {
		if r.masterRelease(id) == committed.PreviousRelease && r.states.needsNew(id) {
			return id, true
		}
	}
	return actors.ActorID{}, false
}
