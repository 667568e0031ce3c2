package rehearsal

import (
	"cmp"
	"slices"
	"sync"
	"sync/atomic"
)

// Counts says how much a rehearsal has checked.
type Counts struct {
	// Actors counts all that have data. Of those, the program has Activated some, and Upgraded some of these.
	Actors    int `json:"actors"`
	Activated int `json:"activated"`
	Upgraded  int `json:"upgraded"`
	// Timers and Tasks leave out the actors that the program refuses. Timers also leaves out built-in timers.
	Timers int `json:"timers"`
	Tasks  int `json:"tasks"`
	// Sends are the undelivered ones, by their receivers.
	Sends         int `json:"sends"`
	Subscriptions int `json:"subscriptions"`
	// Events counts each event once for each subscription that has yet to deliver it.
	Events int `json:"events"`
}

// KindCounts are the counts of one kind.
type KindCounts struct {
	Kind string `json:"kind"`
	// Version is the version of the program's behavior, or 0 if the program lacks the kind.
	Version uint64 `json:"version"`
	Counts
}

// tally counts for each kind.
type tally struct{ kinds sync.Map }

type counters struct {
	actors, activated, upgraded, timers, tasks, sends, subscriptions, events atomic.Int64
}

func (t *tally) of(kind string) *counters {
	c, found := t.kinds.Load(kind)
	if !found {
		c, _ = t.kinds.LoadOrStore(kind, &counters{})
	}
	return c.(*counters)
}

func (c *counters) addTo(sum *Counts) {
	sum.Actors += int(c.actors.Load())
	sum.Activated += int(c.activated.Load())
	sum.Upgraded += int(c.upgraded.Load())
	sum.Timers += int(c.timers.Load())
	sum.Tasks += int(c.tasks.Load())
	sum.Sends += int(c.sends.Load())
	sum.Subscriptions += int(c.subscriptions.Load())
	sum.Events += int(c.events.Load())
}

// addCounts fills in the report's counts. Kinds of the program appear even without data.
func (r *Rehearsal) addCounts(report *Report) {
	for kind := range r.Behaviors {
		r.tally.of(kind)
	}
	for kind, c := range r.tally.kinds.Range {
		k := KindCounts{Kind: kind.(string)}
		if b := r.Behaviors[k.Kind]; b != nil {
			k.Version = b.Version()
		}
		c.(*counters).addTo(&k.Counts)
		c.(*counters).addTo(&report.Checked)
		report.Kinds = append(report.Kinds, k)
	}
	slices.SortStableFunc(report.Kinds, func(a, b KindCounts) int { return cmp.Compare(a.Kind, b.Kind) })
}
