package crashes

import (
	"maps"
	"time"
)

const (
	// trialMargin is added to twice the time for which a suspect had run at its newest crash. A suspect that
	// has run for longer than that is unlikely to have caused the crash.
	trialMargin = 250 * time.Millisecond
	// trialStart is how long an admitted suspect may take to begin. A task waits for a commit.
	trialStart = 2 * time.Second
	// trialRound is about how long all suspects of a crash may take for their trials.
	trialRound = 10 * time.Second
	// Work that has crashed a node waits up to returnTime for a failed node, and then newsTime for its records.
	returnTime, newsTime = time.Minute, time.Second
)

// trial is the time in which a suspect would repeat its crash. At most width suspects are on trial at once.
type trial struct {
	until int64 // by the steady clock
	width int
}

func (r *record) trialTime() int64 { return 2*r.newest().GetRan() + int64(trialMargin) }

// beginTrial reports whether work may start now. One crash, which may be a kill -9, delays nothing. After
// that, each crash at least halves the suspects that start together.
func (g *Guard) beginTrial(r *record) bool {
	if len(r.Crashes)-r.named() < 2 || r.finishedAt != 0 {
		return true
	}
	now := g.cfg.Steady()
	maps.DeleteFunc(g.trials, func(id uint64, t trial) bool { return t.until <= now || id == r.Id })
	suspects := int64(r.newest().GetSuspects())
	width := int(max(1, min(suspects*r.trialTime()/int64(trialRound), suspects/2)))
	for _, t := range g.trials {
		if len(g.trials) >= min(width, t.width) {
			return false
		}
	}
	g.trials[r.Id] = trial{now + int64(trialStart), width}
	return true
}

// continueTrial starts the time of an admitted suspect.
func (g *Guard) continueTrial(r *record, now int64) {
	if t, admitted := g.trials[r.Id]; admitted {
		g.trials[r.Id] = trial{now + r.trialTime(), t.width}
	}
}

// LinkChanged reports that the link to a node has failed, or is up. It accepts a nil guard.
func (g *Guard) LinkChanged(node string, failed bool) {
	if g == nil {
		return
	}
	now := g.cfg.Steady()
	g.mu.Lock()
	defer g.mu.Unlock()
	maps.DeleteFunc(g.lostUntil, func(_ string, until int64) bool { return until <= now })
	if failed {
		g.lostUntil[node] = now + int64(returnTime)
	} else if g.lostUntil[node] != 0 {
		g.lostUntil[node] = now + int64(newsTime)
	}
}

// awaitsReport reports whether work may have just crashed another node again. Running it here would cost
// the cluster its majority, for example after a retry without a fix.
func (g *Guard) awaitsReport(r *record) bool {
	if r.finishedAt != 0 || (r.named() == 0 && r.total() < weightHeld) {
		return false
	}
	now := g.cfg.Steady()
	for _, until := range g.lostUntil {
		if now < until {
			return true
		}
	}
	return false
}
