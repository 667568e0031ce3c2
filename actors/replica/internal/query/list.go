package query

import (
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/index"
	"github.com/ringmaster/ringmaster/actors/replica/internal/apply"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

const (
	// ListMax is the most actors in one list.
	ListMax = 1000
	// countedMax limits the entries counted in a bucket, and bucketsMax the buckets of an
	// actor.
	countedMax = 1000
	bucketsMax = 100
)

// listMode is what a listing finds out about the actors.
type listMode int

const (
	// listsActors decodes each row. The other modes don't, so a damaged row is no obstacle for them.
	listsActors listMode = iota
	listsKeys
	listsCount
)

// listing lists the actors of one partition in the order of their keys, from the rows in the store and the effects of
// waiting entries.
type listing struct {
	pt           *apply.Partition
	kind         string
	keys         index.Range
	descending   bool
	hidesWorkers bool
	mode         listMode
	limit        int
	budget       *shared.Budget

	found portion
	// passed is the last key that was read.
	passed []byte
	// changed has the newest unwritten turn of each actor. waiting are its keys that are not listed yet, in order.
	changed map[string]*messages.Turn
	waiting []string
}

// keyRange returns the keys that a list selects.
func keyRange(ask *messages.ListActors, descending bool) index.Range {
	from := max(ask.GetPrefix(), ask.GetFirst())
	to := ask.GetPrefix() + apply.AfterAllKeys
	if last := ask.GetLast(); last != "" {
		to = min(to, last+"\x00")
	}
	switch after := ask.GetAfter(); {
	case after == "":
	case descending:
		to = min(to, after)
	default:
		from = max(from, after+"\x00")
	}
	return index.Range{From: []byte(from), To: []byte(to)}
}

// hasWorkers reports whether a kind has the workers of maps among its actors. b may be nil.
func hasWorkers(b *actors.Behavior) bool { return b != nil && b.Hints().Workflow != nil }

// ListActors lists or counts the actors of a kind.
func ListActors(pt *apply.Partition, ask *messages.ListActors, budget *shared.Budget) (*messages.ActorList, error) {
	l := listing{pt: pt, kind: ask.GetKind(), keys: keyRange(ask, false), limit: pageSize(ask.GetLimit()), budget: budget}
	if ask.GetCount() {
		l.mode = listsCount
	}
	found, err := l.read()
	if err != nil {
		return nil, err
	}
	list := &messages.ActorList{Count: found.count, More: len(found.next) > 0, NextAfter: string(found.next)}
	for _, h := range found.hits {
		list.Actors = append(list.Actors, h.listed)
	}
	return list, nil
}

// pageSize applies the default and the maximum to the limit of a question.
func pageSize(limit uint32) int {
	if limit == 0 {
		return ListMax
	}
	return int(min(limit, ListMax))
}

func (l *listing) read() (*portion, error) {
	for _, t := range l.pt.WaitingStates() {
		if t.GetKind() == l.kind && t.GetKey() >= string(l.keys.From) && t.GetKey() < string(l.keys.To) {
			if l.changed == nil {
				l.changed = map[string]*messages.Turn{}
			}
			l.changed[t.GetKey()] = t
		}
	}
	l.waiting = slices.Sorted(maps.Keys(l.changed))
	if l.descending {
		slices.Reverse(l.waiting)
	}
	err := l.pt.ScanActorRange(l.kind, l.keys.From, l.keys.To, l.descending, l.stored)
	for err == nil && len(l.waiting) > 0 {
		err = l.addWaiting()
	}
	switch {
	case errors.Is(err, rows.ErrStop):
		l.found.next = l.passed
	case err != nil:
		return nil, fmt.Errorf("partition %d: list the actors of %s: %w", l.pt.Number, l.kind, err)
	}
	return &l.found, nil
}

// stored handles the next row of the store.
func (l *listing) stored(key string, value []byte, damage error) error {
	for len(l.waiting) > 0 && l.waiting[0] != key && (l.waiting[0] < key) != l.descending {
		if err := l.addWaiting(); err != nil {
			return err
		}
	}
	if len(l.waiting) > 0 && l.waiting[0] == key {
		return l.addWaiting() // newer than the row
	}
	if err := l.pass(key, len(value)); err != nil {
		return err
	}
	if l.mode != listsActors {
		l.add(key, nil)
		return nil
	}
	if damage != nil && !l.pt.Unrepaired(damage) {
		return damage // it is being repaired; otherwise the list has its key without a version
	}
	a, err := rows.ActorSummary(key, value)
	if err != nil {
		return fmt.Errorf("the row of %s/%s cannot be read: %w; the store is damaged", l.kind, key, err)
	}
	l.add(key, a)
	return nil
}

// addWaiting handles the first of the actors that are not in the store yet.
func (l *listing) addWaiting() error {
	key := l.waiting[0]
	l.waiting = l.waiting[1:]
	if err := l.pass(key, 0); err != nil {
		return err
	}
	if t := l.changed[key]; !t.GetState().GetDeleted() {
		l.add(key, listed(t))
	}
	return nil
}

// pass moves on to a key, or ends a full list. A list always passes one key, so that its caller can continue.
func (l *listing) pass(key string, size int) error {
	if l.passed != nil && (l.budget.Spent() || len(l.found.hits) >= l.limit) {
		return rows.ErrStop
	}
	l.budget.Spend(size)
	l.passed = append(l.passed[:0], key...)
	return nil
}

func (l *listing) add(key string, a *messages.ListedActor) {
	switch {
	case l.hidesWorkers && protocol.IsMapWorker(key):
	case l.mode == listsCount:
		l.found.count++
	default:
		l.found.hits = append(l.found.hits, hit{pt: l.pt, position: []byte(key), size: len(key), listed: a})
	}
}

// listed is an actor's entry in a list after a turn that leaves it with a state.
func listed(t *messages.Turn) *messages.ListedActor {
	change := t.GetState()
	size := uint64(len(change.GetWhole()))
	if d := change.GetDelta(); d != nil {
		size = d.GetPrefix() + d.GetSuffix() + uint64(len(d.GetMiddle()))
	}
	return &messages.ListedActor{
		Key: t.GetKey(), Version: t.GetVersion(), StateBytes: size, BehaviorVersion: t.GetBehaviorVersion(),
	}
}
