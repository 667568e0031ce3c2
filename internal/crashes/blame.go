package crashes

import (
	"cmp"
	"slices"
	"time"

	"github.com/ringmaster/ringmaster/messages"
)

// sudden is the running time below which a kill from outside would be a rare coincidence. The time is
// known only to a tick, so this means that the work ran for at most one tick.
const sudden = 40 * time.Millisecond

// Death is the evidence left by a process that ended without stopping its node, on a machine that kept running.
type Death struct {
	// Cause says how the process failed; empty: it exited or was killed.
	Cause string
	// Label is the label of the goroutine that failed, if any.
	Label string
	// Running lists the slots. AliveAt is the last argument of Recorder.Alive.
	Running []Running
	AliveAt int64
}

// Recover continues from the previous process, before any work runs. Both arguments may be nil.
func (g *Guard) Recover(saved *messages.CrashRecords, d *Death) {
	g.mu.Lock()
	g.merge(saved)
	if d != nil {
		g.blame(d)
		g.askUntil = g.cfg.Steady() + int64(watchTime)
		g.watch(g.askUntil)
		g.changed()
	}
	g.sweep()
	g.save()
	g.mu.Unlock()
	g.cfg.Recorder.Flush()
}

// blame adds a crash to the records of the work that may have caused it.
func (g *Guard) blame(d *Death) {
	cause := cmp.Or(d.Cause, "the process exited or was killed")
	kind, method, named := parseLabel(d.Label)
	if named != 0 {
		g.cfg.Logger.Error("the previous process crashed in user code", "kind", kind, "method", method, "cause", cause)
		r := g.recordOf(named)
		r.Kind, r.Method = kind, method
		g.charge(r, &messages.Crash{Weight: weightNamed, Cause: cause, Suspects: 1})
	} else {
		g.cfg.Logger.Warn("the previous process ended without stopping its node", "cause", cause)
	}
	// If the work that the label names was still running, it is the only suspect. If it had ended, the label may mislead:
	// a goroutine that it started, such as that of a connection pool, may have crashed while it served other work.
	// In that case, the running work is charged too.
	if d.AliveAt == 0 || slices.ContainsFunc(d.Running, func(w Running) bool { return w.ID == named }) {
		return
	}
	suspects, others := g.suspects(d)
	for i, w := range slices.Concat(suspects, others) {
		c := &messages.Crash{Cause: cause, Ran: max(d.AliveAt-w.Began, 0), Suspects: uint32(len(suspects))}
		switch {
		case len(suspects) > 1 || i > 0:
		case d.Cause != "" || c.GetRan() < int64(sudden):
			c.Weight = weightStrong
		default:
			c.Weight = weightWeak
		}
		g.charge(g.recordOf(w.ID), c)
	}
}

// suspects returns the likeliest causes among the running work: the known suspects in their trials, or else
// all known suspects, or else everything. others are the rest of the work without earlier crashes.
func (g *Guard) suspects(d *Death) (suspects, others []Running) {
	var inTrial, known []Running
	seen := map[uint64]bool{}
	for _, w := range d.Running {
		switch r := g.records[w.ID]; {
		case seen[w.ID]:
		case r == nil || r.newest() == nil:
			others = append(others, w)
		case d.AliveAt-w.Began <= r.trialTime():
			inTrial = append(inTrial, w)
		default:
			known = append(known, w)
		}
		seen[w.ID] = true
	}
	switch {
	case len(inTrial) > 0:
		return inTrial, others
	case len(known) > 0:
		return known, others
	}
	return others, nil
}

// charge adds a crash to a record, and to the record of its handler if the blame is firm.
func (g *Guard) charge(r *record, c *messages.Crash) {
	now := g.cfg.Clock()
	c.Time = r.after(now)
	c.Node = g.cfg.Node
	r.add(c)
	if r.held(now) && r.described() {
		g.logHold(r)
	}
	if r.Kind == "" || (c.GetWeight() != weightNamed && !r.held(now)) {
		return
	}
	w := handlerOf(r.Kind, r.Method)
	h := g.recordOf(w.id())
	h.describe(w)
	h.add(&messages.Crash{Time: h.after(now), Node: c.GetNode(), Weight: weightNamed, Cause: c.GetCause(), Work: r.Id})
}
