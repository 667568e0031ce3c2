package query

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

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

// counted stands for any stored actor in a count, which decodes no row.
var counted = &messages.ListedActor{}

// listing builds a list of actors, in the order of their keys, from the rows in the store
// and the effects of waiting entries.
type listing struct {
	pt           *apply.Partition
	ask          *messages.ListActors
	descending   bool
	hidesWorkers bool
	limit        int
	budget       *shared.Budget
	list         *messages.ActorList
	// over maps the keys of the actors that unwritten entries change to their list entries, or to nil if they
	// are deleted. keys are the keys in over that are not listed yet, in order.
	over map[string]*messages.ListedActor
	keys []string
}

// ListActors lists or counts the actors of a kind.
func ListActors(pt *apply.Partition, ask *messages.ListActors, budget *shared.Budget) (*messages.ActorList, error) {
	return (&listing{pt: pt, ask: ask, limit: pageSize(ask.GetLimit()), budget: budget}).build()
}

func (l *listing) build() (*messages.ActorList, error) {
	pt, ask := l.pt, l.ask
	l.list, l.over = &messages.ActorList{}, map[string]*messages.ListedActor{}
	for _, t := range pt.WaitingStates() {
		if l.wants(t) {
			l.over[t.GetKey()] = listed(t)
		}
	}
	l.keys = slices.Sorted(maps.Keys(l.over))
	scan := pt.ScanActors
	if l.descending {
		scan = pt.ScanActorsBack
		slices.Reverse(l.keys)
	}
	err := scan(ask, l.stored)
	if err == nil {
		err = l.addRemaining()
	}
	if err != nil && !errors.Is(err, rows.ErrStop) {
		return nil, fmt.Errorf("partition %d: list the actors of %s: %w", pt.Number, ask.GetKind(), err)
	}
	if !l.list.GetMore() {
		l.list.NextAfter = ""
	}
	return l.list, nil
}

// portion is build for a merge.
func (l *listing) portion() (*portion, error) {
	list, err := l.build()
	if err != nil {
		return nil, err
	}
	p := &portion{hits: make([]hit, len(list.GetActors())), count: list.GetCount(), next: []byte(list.GetNextAfter())}
	for i, a := range list.GetActors() {
		p.hits[i] = hit{pt: l.pt, key: a.GetKey(), position: []byte(a.GetKey()), listed: a}
	}
	return p, nil
}

// pageSize applies the default and the maximum to the limit of a question.
func pageSize(limit uint32) int {
	if limit == 0 {
		return ListMax
	}
	return int(min(limit, ListMax))
}

func (l *listing) wants(t *messages.Turn) bool {
	after := l.ask.GetAfter()
	return t.GetKind() == l.ask.GetKind() && (after == "" || l.precedes(after, t.GetKey())) &&
		strings.HasPrefix(t.GetKey(), l.ask.GetPrefix())
}

// precedes reports whether a key is listed before another.
func (l *listing) precedes(a, b string) bool { return a != b && (a < b) != l.descending }

// stored handles the next row of the store.
func (l *listing) stored(key string, value []byte, damage error) error {
	for len(l.keys) > 0 && l.precedes(l.keys[0], key) {
		if err := l.addWaiting(); err != nil {
			return err
		}
	}
	if len(l.keys) > 0 && l.keys[0] == key {
		return l.addWaiting() // newer than the row
	}
	if l.ask.GetCount() {
		return l.add(key, counted, len(value))
	}
	if damage != nil && !l.pt.Unrepaired(damage) {
		return damage // it is being repaired; otherwise the list has its key without a version
	}
	a, err := rows.ActorSummary(key, value)
	if err != nil {
		return fmt.Errorf("the row of %s/%s cannot be read: %w; the store is damaged", l.ask.GetKind(), key, err)
	}
	return l.add(key, a, len(value))
}

// addWaiting handles the first of the actors that are not in the store yet.
func (l *listing) addWaiting() error {
	key := l.keys[0]
	l.keys = l.keys[1:]
	return l.add(key, l.over[key], 0)
}

func (l *listing) addRemaining() error {
	for len(l.keys) > 0 {
		if err := l.addWaiting(); err != nil {
			return err
		}
	}
	return nil
}

// add adds the actor at a key, nil if it was deleted, or ends a full list.
func (l *listing) add(key string, a *messages.ListedActor, size int) error {
	if l.budget.Spent() || (!l.ask.GetCount() && len(l.list.GetActors()) >= l.limit) {
		l.list.More = true
		return rows.ErrStop
	}
	l.budget.Spend(size)
	l.list.NextAfter = key
	switch {
	case a == nil, l.hidesWorkers && protocol.HidesMapWorker(l.ask.GetPrefix(), key):
	case l.ask.GetCount():
		l.list.Count++
	default:
		l.list.Actors = append(l.list.Actors, a)
	}
	return nil
}

// listed is an actor's entry in a list after a turn; nil if it was deleted.
func listed(t *messages.Turn) *messages.ListedActor {
	change := t.GetState()
	if change.GetDeleted() {
		return nil
	}
	size := uint64(len(change.GetWhole()))
	if d := change.GetDelta(); d != nil {
		size = d.GetPrefix() + d.GetSuffix() + uint64(len(d.GetMiddle()))
	}
	return &messages.ListedActor{
		Key: t.GetKey(), Version: t.GetVersion(), StateBytes: size, BehaviorVersion: t.GetBehaviorVersion(),
	}
}
