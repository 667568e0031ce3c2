package sim

import (
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/cluster/internal/verify/committed"
	"github.com/ringmaster/ringmaster/cluster/sim/internal/virtual"
	"github.com/ringmaster/ringmaster/messages"
)

// Watcher follows the events of a kind or of one actor in one partition, through any node.
// Each answer must hold exactly the committed events between the requested position and the
// one that it returns.
type Watcher struct {
	env       *clientEnv
	partition uint64
	kind, key string
	after     *messages.EventPosition
	// answeredAt is the time of the newest answer.
	answeredAt int64
	// Seen counts the events, Gaps how often some had already been deleted.
	Seen, Gaps int
}

// Watch returns a Watcher of the events of a kind, or with a key of one actor, from the
// first event on.
func (w *World) Watch(partition uint64, kind, key string) *Watcher {
	wa := &Watcher{env: w.clients, partition: partition, kind: kind, key: key, after: &messages.EventPosition{}}
	w.final.watchers = append(w.final.watchers, wa)
	return wa
}

// Next requests more events once and checks the answer. It reports whether there was one.
func (wa *Watcher) Next(c *Client, wait time.Duration) bool {
	q := &messages.WatchEvents{
		Kind: wa.kind, Key: wa.key, After: wa.after, Limit: uint32(c.rng.IntN(4)), WaitMs: uint32(wait.Milliseconds()),
	}
	call := &messages.Call{Partition: wa.partition, Question: &messages.Question{Question: &messages.Question_Watch{Watch: q}}}
	if c.rng.IntN(3) == 0 {
		call.MaxLagMs = uint32(virtual.Between(c.rng, 50, 2000))
	}
	reply := c.ask(call)
	list := &messages.EventList{}
	if reply.GetCode() != messages.Code_CODE_OK {
		return false
	}
	if err := proto.Unmarshal(reply.GetPayload(), list); err != nil {
		wa.env.journal.Violate("answers can be read", "events of %s: %v", wa.kind, err)
		return false
	}
	wa.check(list)
	return true
}

// check compares an answer with the committed events.
func (wa *Watcher) check(list *messages.EventList) {
	after := wa.after
	if list.GetGap() {
		wa.Gaps++
		wa.env.journal.Probe(probeGap)
		if len(list.GetEvents()) > 0 {
			after = beforePosition(list.GetEvents()[0].GetPosition())
		} else {
			after = list.GetNext()
		}
	}
	got := list.GetEvents()
	want := slices.DeleteFunc(wa.committed(after, list.GetNext()), func(e *committed.Event) bool {
		return e.Erased &&
			!slices.ContainsFunc(got, func(g *messages.Event) bool { return committed.ComparePositions(e.Position, g.GetPosition()) == 0 })
	})
	for i := range max(len(want), len(got)) {
		switch {
		case i >= len(got):
			wa.env.journal.Violate("watchers miss no event",
				"partition %d, %s %s: event %v of %s is not among the %d after %v and up to %v",
				wa.partition, wa.kind, wa.key, want[i].Position, want[i].By.Place(), len(got), after, list.GetNext())
		case i >= len(want) || committed.ComparePositions(want[i].Position, got[i].GetPosition()) != 0 || !want[i].Equal(got[i]):
			wa.env.journal.Violate("watchers see committed events, in order",
				"partition %d, %s %s: got %v, number %d after %v and up to %v; it differs from the committed event, or is not the next one",
				wa.partition, wa.kind, wa.key, got[i], i, after, list.GetNext())
		default:
			continue
		}
		break
	}
	if committed.ComparePositions(list.GetNext(), wa.after) < 0 {
		wa.env.journal.Violate("watchers never go back", "partition %d: from %v to %v", wa.partition, wa.after, list.GetNext())
	}
	wa.Seen += len(got)
	wa.after = list.GetNext()
	wa.answeredAt = wa.env.scheduler.Now()
}

// committed returns the matching events after one position and up to another.
func (wa *Watcher) committed(after, to *messages.EventPosition) []*committed.Event {
	var found []*committed.Event
	for _, e := range wa.env.committed.Events(wa.partition) {
		if committed.ComparePositions(e.Position, after) > 0 && committed.ComparePositions(e.Position, to) <= 0 &&
			e.By.Actor.Kind == wa.kind && (wa.key == "" || wa.key == e.By.Actor.Key) {
			found = append(found, e)
		}
	}
	return found
}

// finishWatchers reads every Watcher's remaining events: all committed events must arrive.
func (f *finalChecks) finishWatchers() {
	c := f.clients.add(f.director)
	c.patience = f.cfg.Deadline
	for _, wa := range f.watchers {
		events := f.committed.Events(wa.partition)
		if len(events) == 0 {
			continue
		}
		last := events[len(events)-1].Position
		for tries := 0; committed.ComparePositions(wa.after, last) < 0; tries++ {
			if tries > len(events)+100 {
				f.journal.Violate("watchers get all events", "partition %d, %s: still at %v, and there are events up to %v",
					wa.partition, wa.kind, wa.after, last)
				break
			}
			wa.Next(c, 0)
		}
	}
}

// beforePosition returns the position just before another one.
func beforePosition(p *messages.EventPosition) *messages.EventPosition {
	if p.GetNumber() > 0 {
		return &messages.EventPosition{Index: p.GetIndex(), Number: p.GetNumber() - 1}
	}
	return &messages.EventPosition{Index: p.GetIndex() - 1, Number: 1<<32 - 1}
}
