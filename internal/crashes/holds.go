package crashes

import (
	"cmp"
	"slices"
	"time"

	"github.com/ringmaster/ringmaster/messages"
)

// refusalMemory is how long a refusal shows that stored work still exists. It spans several retries.
const refusalMemory = time.Minute

// Hold is work that does not run now.
type Hold struct {
	ID uint64
	// Work omits Input. If a whole handler is held, Key is "*".
	Work
	// Stored is set for a timer, send or task, which its own master lists as failing.
	Stored bool
	// Dismissed is set if an operator no longer wants to see the hold.
	Dismissed bool
	Crashes   int
	// Since is the time of the newest crash.
	Since  int64
	Reason string
}

// Holds returns the holds, newest first. It includes stored work only if this node keeps refusing it.
// It accepts a nil guard, as the other methods for operators do.
func (g *Guard) Holds() []Hold {
	if g == nil || g.interest.Load() == nil {
		return nil
	}
	now := g.cfg.Clock()
	g.mu.Lock()
	defer g.mu.Unlock()
	var list []Hold
	for _, r := range g.records {
		if !r.described() || !r.held(now) || (stored(r.Type) && (now-r.refusedAt > int64(refusalMemory) || r.refusedAt < r.DismissedAt)) {
			continue
		}
		since := r.newest().GetTime()
		list = append(list, Hold{
			ID: r.Id, Work: Work{Type: r.Type, Kind: r.Kind, Key: r.Key, Method: r.Method, Name: r.Name},
			Stored: stored(r.Type), Dismissed: !stored(r.Type) && r.DismissedAt > since,
			Crashes: len(r.Crashes), Since: since, Reason: r.reason(),
		})
	}
	slices.SortFunc(list, func(a, b Hold) int { return cmp.Or(cmp.Compare(b.Since, a.Since), cmp.Compare(a.ID, b.ID)) })
	return list
}

// Suspects names the work that may have crashed this node and has not finished since, the likeliest first.
func (g *Guard) Suspects() []string {
	g.mu.Lock()
	defer g.mu.Unlock()
	var suspects []*record
	for _, r := range g.records {
		here := slices.ContainsFunc(r.Crashes, func(c *messages.Crash) bool { return c.GetNode() == g.cfg.Node })
		if here && r.described() && r.finishedAt == 0 && r.Type != messages.WorkType_WORK_TYPE_HANDLER {
			suspects = append(suspects, r)
		}
	}
	slices.SortFunc(suspects, func(a, b *record) int {
		return cmp.Or(cmp.Compare(b.total(), a.total()), cmp.Compare(len(b.Crashes), len(a.Crashes)), cmp.Compare(a.Id, b.Id))
	})
	var names []string
	for _, r := range suspects {
		names = append(names, r.Method+" of "+r.Kind+"/"+r.Key)
	}
	return names
}

// Release lets held work run again. Its next crash holds it again.
func (g *Guard) Release(id uint64) {
	g.changeHold(id, func(r *record, now int64) { r.ReleasedAt, r.refusedAt = now, 0 })
}

// Dismiss hides a hold, which stays in force.
func (g *Guard) Dismiss(id uint64) {
	g.changeHold(id, func(r *record, now int64) { r.DismissedAt = now })
}

// Ended reports that a timer, send or task has ended after a hold had refused it. The hold stays in force
// for equal work, such as the next run of a periodic timer.
func (g *Guard) Ended(id uint64) {
	g.changeHold(id, func(r *record, now int64) {
		if stored(r.Type) {
			r.DismissedAt = now
		}
	})
}

func (g *Guard) changeHold(id uint64, change func(r *record, now int64)) {
	if g == nil || id == 0 {
		return
	}
	now := g.cfg.Clock()
	g.mu.Lock()
	defer g.mu.Unlock()
	if r := g.records[id]; r != nil && r.held(now) {
		change(r, r.after(now))
		g.changed()
	}
}

// Erase removes an actor's data from the records.
func (g *Guard) Erase(kind, key string) {
	if !g.Concerns(kind) {
		return
	}
	now := g.cfg.Clock()
	g.mu.Lock()
	defer g.mu.Unlock()
	for _, r := range g.records {
		own := r.Kind == kind && r.Key == key && r.Type != messages.WorkType_WORK_TYPE_HANDLER
		if own || (r.Type == messages.WorkType_WORK_TYPE_SEND && r.Name == kind+"/"+key) {
			r.ReleasedAt = r.after(now)
			r.clear(r.ReleasedAt)
			g.changed()
		}
	}
}
