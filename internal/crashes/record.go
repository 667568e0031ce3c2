package crashes

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/ringmaster/ringmaster/internal/backoff"
	"github.com/ringmaster/ringmaster/messages"
)

// The weights of evidence; see the package comment.
const (
	weightWeak   = 1
	weightStrong = 2
	weightNamed  = 3
	weightHeld   = 2 * weightNamed
)

const (
	// The first pause of work without two labeled reports depends on its newest crash. Each further
	// crash makes the pause four times as long.
	weakPause, strongPause = 15 * time.Second, 2 * time.Minute
	pauseMax               = 2 * time.Hour
	// A handler pauses once handlerSuspects pieces of its work have crashed within handlerWindow. Each
	// further suspect doubles the pause.
	handlerSuspects = 8
	handlerWindow   = time.Hour
	handlerPause    = time.Minute
	// namedMemory is how long a labeled report counts. It outlasts a long task.
	namedMemory = 24 * time.Hour
	// releaseMemory is how long an operator's retry overrides the old records of nodes that were down.
	releaseMemory = 30 * 24 * time.Hour
	// crashesMax limits the crashes of a record, and recordsMax the records, so that all fit into a message.
	crashesMax, recordsMax = 16, 1024

	forever = math.MaxInt64
)

// record is a CrashRecord with what only this node knows.
type record struct {
	*messages.CrashRecord
	// finishedAt is when the work first finished here after its newest crash, and refusedAt when this node
	// last refused it.
	finishedAt, refusedAt int64
}

// newest returns the last crash, or nil.
func (r *record) newest() *messages.Crash {
	if len(r.Crashes) == 0 {
		return nil
	}
	return r.Crashes[len(r.Crashes)-1]
}

// after returns a time for a new event of the record. It follows the record's earlier events, whatever the
// clocks of their nodes showed.
func (r *record) after(now int64) int64 {
	return max(now, 1+max(r.newest().GetTime(), r.ClearedAt, r.ReleasedAt, r.DismissedAt))
}

// named counts the crashes whose reports had the work's label.
func (r *record) named() (n int) {
	for _, c := range r.Crashes {
		if c.GetWeight() == weightNamed {
			n++
		}
	}
	return n
}

// total is the weight of all crashes.
func (r *record) total() (weight uint32) {
	for _, c := range r.Crashes {
		weight += c.GetWeight()
	}
	return weight
}

// suspected reports whether the work was blamed for a crash, or ran during several.
func (r *record) suspected() bool { return r.total() > 0 || len(r.Crashes) > 1 }

// heldUntil returns the end of the hold that the newest crash has caused, or 0.
func (r *record) heldUntil() int64 {
	last := r.newest()
	switch {
	case last.GetTime() <= r.ReleasedAt:
		return 0
	case r.Type == messages.WorkType_WORK_TYPE_HANDLER:
		return r.handlerHeldUntil()
	case r.named() >= 2:
		return forever
	}
	var total uint32
	further := -1
	for _, c := range r.Crashes {
		total += c.GetWeight()
		if total >= weightHeld && c.GetWeight() > 0 {
			further++
		}
	}
	if further < 0 || last.GetWeight() == 0 {
		return 0
	}
	pause := strongPause
	if last.GetWeight() == weightWeak {
		pause = weakPause
	}
	return last.GetTime() + int64(backoff.Delay(pause, pauseMax, 2*further))
}

func (r *record) handlerHeldUntil() int64 {
	last := r.newest().GetTime()
	suspects := map[uint64]bool{}
	for _, c := range r.Crashes {
		if last-c.GetTime() <= int64(handlerWindow) {
			suspects[c.GetWork()] = true
		}
	}
	if len(suspects) < handlerSuspects {
		return 0
	}
	return last + int64(backoff.Delay(handlerPause, handlerWindow/2, len(suspects)-handlerSuspects))
}

func (r *record) held(now int64) bool { return now < r.heldUntil() }

// reason describes a hold.
func (r *record) reason() string {
	last := r.newest()
	text := fmt.Sprintf("%d crashes of nodes, last on %s: %s", len(r.Crashes), last.GetNode(), last.GetCause())
	until := r.heldUntil()
	if until == forever {
		return "held after " + text
	}
	return fmt.Sprintf("held until %s UTC after %s", time.Unix(0, until).UTC().Format(time.TimeOnly), text)
}

// add adds a crash, unless the record already lists it.
func (r *record) add(c *messages.Crash) (added bool) {
	i, found := slices.BinarySearchFunc(r.Crashes, c, func(a, b *messages.Crash) int {
		return cmp.Or(cmp.Compare(a.GetTime(), b.GetTime()), cmp.Compare(a.GetNode(), b.GetNode()))
	})
	if found || c.GetTime() <= r.ClearedAt || (i == 0 && len(r.Crashes) >= crashesMax) {
		return false
	}
	r.Crashes = slices.Insert(r.Crashes, i, c)
	r.Crashes = r.Crashes[max(len(r.Crashes)-crashesMax, 0):]
	r.finishedAt, r.refusedAt = 0, 0
	return true
}

// clear drops the crashes up to a time. A record without crashes keeps nothing about its actor.
func (r *record) clear(upTo int64) {
	r.ClearedAt, r.finishedAt = max(r.ClearedAt, upTo), 0
	r.Crashes = slices.DeleteFunc(r.Crashes, func(c *messages.Crash) bool { return c.GetTime() <= r.ClearedAt })
	if len(r.Crashes) == 0 {
		r.describe(&Work{})
	}
}

func (r *record) describe(w *Work) {
	r.Type = w.Type
	r.Kind = w.Kind
	r.Key = w.Key
	r.Method = w.Method
	r.Name = w.Name
}

func (r *record) described() bool { return r.Type != messages.WorkType_WORK_TYPE_UNSPECIFIED }

// merge adds what another node knows, and reports whether any of it was new.
func (r *record) merge(m *messages.CrashRecord) bool {
	changed := m.GetClearedAt() > r.ClearedAt || m.GetReleasedAt() > r.ReleasedAt || m.GetDismissedAt() > r.DismissedAt
	r.ReleasedAt = max(r.ReleasedAt, m.GetReleasedAt())
	r.DismissedAt = max(r.DismissedAt, m.GetDismissedAt())
	for _, c := range m.GetCrashes() {
		changed = r.add(c) || changed
	}
	if m.GetClearedAt() > r.ClearedAt {
		r.clear(m.GetClearedAt())
	}
	knowsMore := (r.Kind == "" && m.GetKind() != "") || (!r.described() && m.GetType() != messages.WorkType_WORK_TYPE_UNSPECIFIED)
	if knowsMore && len(r.Crashes) > 0 {
		r.describe(&Work{Type: m.GetType(), Kind: m.GetKind(), Key: m.GetKey(), Method: m.GetMethod(), Name: m.GetName()})
		return true
	}
	return changed
}

// stale reports whether the crashes are too old to count.
func (r *record) stale(now int64) bool {
	last := r.newest()
	memory := int64(watchTime) + 4*last.GetRan()
	if r.named() > 0 {
		memory = int64(namedMemory)
	}
	return last != nil && now-max(last.GetTime(), r.ReleasedAt, r.heldUntil()) > memory
}

// expired reports whether a record without crashes no longer has to override the copies of other nodes.
func (r *record) expired(now int64) bool {
	if r.ReleasedAt != 0 {
		return len(r.Crashes) == 0 && now-r.ReleasedAt > int64(releaseMemory)
	}
	return len(r.Crashes) == 0 && now-r.ClearedAt > int64(namedMemory)
}
