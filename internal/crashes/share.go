package crashes

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/messages"
)

const (
	// sweepInterval is how often old records are looked for.
	sweepInterval = time.Second
	// repeatInterval is how often a node repeats its records, because messages get lost.
	repeatInterval = 30 * time.Second
	// settleTime is how long the process must outlive work with a labeled report before the work is cleared.
	// A goroutine that the work has started may still fail.
	settleTime = watchTime
)

// Tick is called at each tick of the node. It returns what to send to all other nodes, or nil. It accepts
// a nil guard.
func (g *Guard) Tick() *messages.CrashRecords {
	if g == nil {
		return nil
	}
	now := g.cfg.Steady()
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.watching && now < g.watchUntil {
		g.cfg.Recorder.Alive(now)
	} else if g.watching {
		g.watching = false
		g.cfg.Recorder.Alive(0)
		g.publish()
	}
	if len(g.records) > 0 && (g.sweptAt == 0 || now-g.sweptAt >= int64(sweepInterval)) {
		g.sweptAt = now
		g.sweep()
	}
	g.save()
	if !g.unsent && now-g.sentAt < int64(repeatInterval) {
		return nil
	}
	g.unsent, g.sentAt = false, now
	return g.news()
}

// News returns what to send to a node whose link has come up, or nil. It accepts a nil guard.
func (g *Guard) News() *messages.CrashRecords {
	if g == nil {
		return nil
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.news()
}

func (g *Guard) news() *messages.CrashRecords {
	left := time.Duration(g.askUntil - g.cfg.Steady())
	if g.askUntil == 0 {
		left = 0
	}
	if len(g.records) == 0 && left <= 0 {
		return nil
	}
	return &messages.CrashRecords{Records: g.copies(), WatchMs: uint64(max(left.Milliseconds(), 0))}
}

// Heard merges the records of another node. It accepts a nil guard and nil records.
func (g *Guard) Heard(m *messages.CrashRecords) {
	if g == nil || m == nil {
		return
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	g.merge(m)
	if ms := min(m.GetWatchMs(), uint64(watchTime.Milliseconds())); ms > 0 {
		g.watch(g.cfg.Steady() + int64(ms)*int64(time.Millisecond))
	}
	g.sweep()
	g.save()
}

func (g *Guard) merge(m *messages.CrashRecords) {
	for _, other := range m.GetRecords() {
		g.unsaved = g.recordOf(other.GetId()).merge(other) || g.unsaved
	}
}

// sweep clears the work that has proved harmless, and drops old records.
func (g *Guard) sweep() {
	now := g.cfg.Clock()
	for id, r := range g.records {
		settled := r.finishedAt != 0 && (r.named() == 0 || now-r.finishedAt >= int64(settleTime))
		if (settled && r.heldUntil() != forever) || r.stale(now) {
			r.clear(r.newest().GetTime())
			g.changed()
		}
		if r.expired(now) {
			delete(g.records, id)
			g.unsaved = true
		}
	}
	if len(g.records) <= recordsMax {
		return
	}
	byValue := slices.SortedFunc(maps.Values(g.records), func(a, b *record) int {
		return cmp.Or(cmp.Compare(b.heldUntil(), a.heldUntil()), cmp.Compare(len(b.Crashes), len(a.Crashes)),
			cmp.Compare(b.after(0), a.after(0)), cmp.Compare(a.Id, b.Id))
	})
	for _, r := range byValue[recordsMax:] {
		delete(g.records, r.Id)
	}
}

// save stores and publishes the records if they have changed.
func (g *Guard) save() {
	if g.unsaved {
		g.unsaved = false
		g.cfg.Recorder.Save(&messages.CrashRecords{Records: g.copies()})
		g.publish()
	}
}

// copies returns the records by ID.
func (g *Guard) copies() []*messages.CrashRecord {
	var list []*messages.CrashRecord
	for _, id := range slices.Sorted(maps.Keys(g.records)) {
		list = append(list, proto.CloneOf(g.records[id].CrashRecord))
	}
	return list
}
