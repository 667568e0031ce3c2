package turns

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/messages"
)

const (
	// ReportedMax limits the actors that Failures reports, the newest failures first: the
	// report of a node where every handler panics must still fit into a message.
	ReportedMax = 16
	// ReasonBytes limits the text kept of a failure.
	ReasonBytes = 256
	// QuarantineTime is how long a failure is remembered, and a request quarantined.
	QuarantineTime = 10 * time.Minute

	// failuresMax limits the remembered actors, and separately the requests, in case every
	// handler fails.
	failuresMax = 1024
)

// Failures remembers the handlers that panicked or timed out on a master, for reports and to quarantine
// requests: a request that fails its handler repeatedly is refused for a while. All times but Tick are ticks.
type Failures struct {
	// Tick is how long a tick is, QuarantineAfter how many failures quarantine a request.
	Tick            time.Duration
	QuarantineAfter int

	actors   map[actors.ActorID]*failingActor
	requests map[uint64]*failingRequest // by digest
}

type failingActor struct {
	panics, timeouts int
	last             uint64
	reason           string
}

type failingRequest struct {
	count int
	last  uint64
	actor actors.ActorID
}

// Add counts a handler that panicked or timed out.
func (f *Failures) Add(now uint64, id actors.ActorID, timeout bool, reason string) {
	f.forget(now)
	a := f.actors[id]
	if a == nil {
		if len(f.actors) >= failuresMax {
			return
		}
		if f.actors == nil {
			f.actors = map[actors.ActorID]*failingActor{}
		}
		a = &failingActor{}
		f.actors[id] = a
	}
	a.last = now
	a.reason = actors.ErrorText(reason, ReasonBytes)
	if timeout {
		a.timeouts++
	} else {
		a.panics++
	}
}

// AddRequest counts a failure for the request with this digest.
func (f *Failures) AddRequest(now uint64, id actors.ActorID, digest uint64) {
	r := f.requests[digest]
	if r == nil {
		if len(f.requests) >= failuresMax {
			return
		}
		if f.requests == nil {
			f.requests = map[uint64]*failingRequest{}
		}
		r = &failingRequest{actor: id}
		f.requests[digest] = r
	}
	r.count, r.last = r.count+1, now
}

// Erase forgets the failures of an actor.
func (f *Failures) Erase(id actors.ActorID) {
	delete(f.actors, id)
	maps.DeleteFunc(f.requests, func(_ uint64, r *failingRequest) bool { return r.actor == id })
}

// Any reports whether any request failed recently, so that callers can skip the digest.
func (f *Failures) Any() bool { return len(f.requests) > 0 }

// Quarantined returns how often a request failed if it is quarantined, else 0.
func (f *Failures) Quarantined(now, digest uint64) int {
	r := f.requests[digest]
	if r == nil || r.count < f.QuarantineAfter || f.old(now, r.last) {
		return 0
	}
	return r.count
}

func (f *Failures) old(now, last uint64) bool { return now-last > uint64(QuarantineTime/f.Tick) }

func (f *Failures) forget(now uint64) {
	maps.DeleteFunc(f.actors, func(_ actors.ActorID, a *failingActor) bool { return f.old(now, a.last) })
	maps.DeleteFunc(f.requests, func(_ uint64, r *failingRequest) bool { return f.old(now, r.last) })
}

// Report lists the actors that failed recently. pause returns the ticks for which an actor
// still backs off.
func (f *Failures) Report(now uint64, pause func(actors.ActorID) uint64) []*messages.TroubledActor {
	f.forget(now)
	byName := func(a, b actors.ActorID) int { return cmp.Or(cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.Key, b.Key)) }
	ids := slices.SortedFunc(maps.Keys(f.actors), func(a, b actors.ActorID) int {
		return cmp.Or(cmp.Compare(f.actors[b].last, f.actors[a].last), byName(a, b))
	})
	ids = ids[:min(len(ids), ReportedMax)]
	slices.SortFunc(ids, byName)
	ms := uint64(f.Tick / time.Millisecond)
	list := make([]*messages.TroubledActor, 0, len(ids))
	for _, id := range ids {
		a := f.actors[id]
		entry := &messages.TroubledActor{
			Kind: id.Kind, Key: id.Key, Panics: uint32(a.panics), Overstays: uint32(a.timeouts), Reason: a.reason,
			AgoMs: (now - a.last) * ms, RestsMs: pause(id) * ms,
		}
		for _, r := range f.requests {
			if r.actor == id && r.count >= f.QuarantineAfter {
				entry.Quarantined++
			}
		}
		list = append(list, entry)
	}
	return list
}
