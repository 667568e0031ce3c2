package life

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/ringmaster/ringmaster/actors"
)

// A place is where an effect shows: an entry of an account, the text of a profile, or a message at a peer.
type place struct {
	actor actors.ActorID
	name  string
}

func (p place) String() string { return fmt.Sprintf("%s at %s", p.name, p.actor) }

// A finding is what the cluster has at a place.
type finding struct{ times, amount int64 }

// An effect is what the ledger expects at a place.
type effect struct {
	place
	amount int64
	// least and most bound how often it happens.
	least, most int64
	// transaction is the same for the effects of one transaction, and else empty.
	transaction string
	// receipt is set if a caller was told the effect's log entry.
	receipt *actors.Receipt
	// relayed is set if background work of another actor causes the effect, and would cause it again if that work were lost.
	relayed bool
	// eventLost excuses a missing event. eventChecked is set once the event has arrived or was excused.
	eventLost    excuse
	eventChecked bool
	// lost and repeated lift the lower and the upper bound until the next check.
	lost, repeated excuse
}

// allows reports whether the effect may have happened so often.
func (e *effect) allows(times int64) bool {
	return (times >= e.least || e.lost != "") && (times <= e.most || e.repeated != "")
}

// An operation is one use of a feature.
type operation struct {
	id, feature string
	effects     []*effect
	// via are the actors that take part without an effect. With everywhere, they may be in any partition, like the workers of a map.
	via        []actors.ActorID
	everywhere bool
	// forward is set until a check has repeated the operation's call.
	forward *forward
	// The operation was promised at acknowledged, and its caller had seen all effects at ended. Both may stay zero.
	began, acknowledged, ended time.Time
	// torn excuses the operation from having all its effects or none, and split excuses its transactions too.
	torn, split excuse
	// exposed is set if the operation was under way or gone when a history went back.
	exposed bool
	// settled is set once a check has fixed the bounds of all effects.
	settled bool
}

// endedBefore reports whether all effects were committed before a time.
func (o *operation) endedBefore(t time.Time) bool { return !o.ended.IsZero() && o.ended.Before(t) }

// A ledger knows what callers were told. Its methods may be called from any goroutine.
type ledger struct {
	mu         sync.Mutex
	operations []*operation
	count      int
	excuses    excuses
}

func (l *ledger) begin(feature string) *operation {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.count++
	o := &operation{id: fmt.Sprintf("j%d", l.count), feature: feature, began: time.Now()}
	l.operations = append(l.operations, o)
	return o
}

// change runs f with the lock that guards all operations.
func (l *ledger) change(f func()) {
	l.mu.Lock()
	defer l.mu.Unlock()
	f()
}

// each calls visit for all operations, with the lock.
func (l *ledger) each(visit func(*operation)) {
	l.change(func() {
		for _, o := range l.operations {
			visit(o)
		}
	})
}

// expect adds an effect that may happen once.
func (l *ledger) expect(o *operation, e *effect) *effect {
	e.most = 1
	l.change(func() { o.effects = append(o.effects, e) })
	return e
}

// acknowledge records that the cluster has promised all effects that an operation has so far.
func (l *ledger) acknowledge(o *operation) {
	l.change(func() {
		o.acknowledged = time.Now()
		for _, e := range o.effects {
			e.least = e.most
		}
	})
}

// forget records that the test has deleted some actors.
func (l *ledger) forget(deleted func(actors.ActorID) bool) {
	l.change(func() {
		for _, o := range l.operations {
			o.effects = slices.DeleteFunc(o.effects, func(e *effect) bool { return deleted(e.actor) })
		}
		l.operations = slices.DeleteFunc(l.operations, func(o *operation) bool { return len(o.effects) == 0 })
	})
}

// goBack records a return to a consistent state of some moment between two times. Operations
// that began before gone are lost or kept as a whole, and later ones are lost.
func (l *ledger) goBack(kept, gone time.Time) {
	l.each(func(o *operation) {
		if o.endedBefore(kept) {
			return
		}
		o.exposed = true
		for _, e := range o.effects {
			if o.acknowledged.IsZero() || o.acknowledged.After(kept) {
				e.lost = afterTheCopy
			}
			if o.began.After(gone) {
				e.most = 0
			}
		}
	})
}

// once checks that each effect has happened as often as the ledger allows, and nothing else has.
func (l *ledger) once(found map[place]finding) error {
	var problems []error
	others := maps.Clone(found)
	l.each(func(o *operation) {
		for _, e := range o.effects {
			got := found[e.place]
			delete(others, e.place)
			if !e.allows(got.times) || got.amount != got.times*e.amount {
				problems = append(problems, fmt.Errorf("%s (%s, begun at %s) happened %d times with the sum %d, want %d to %d times %d",
					e.place, o.feature, o.began.Format(clockFormat), got.times, got.amount, e.least, e.most, e.amount))
			}
		}
	})
	for p := range others {
		problems = append(problems, fmt.Errorf("%s exists, but was rejected, deleted or never requested", p))
	}
	return summarize(problems)
}

// whole checks that operations and transactions have all their effects or none.
func (l *ledger) whole(found map[place]finding) error {
	var problems []error
	l.each(func(o *operation) {
		torn, split := o.differences(found)
		if torn != nil && o.torn == "" {
			problems = append(problems, torn)
		}
		if split != nil && o.split == "" {
			problems = append(problems, split)
		}
	})
	return summarize(problems)
}

// differences finds effects that have not happened equally often, in the operation and in one of its transactions.
func (o *operation) differences(found map[place]finding) (torn, split error) {
	compare := func(unit string, a, b *effect) error {
		if found[a.place].times == found[b.place].times {
			return nil
		}
		return fmt.Errorf("the %s (%s) is split: %s happened %d times, and %s %d times",
			unit, o.feature, a.place, found[a.place].times, b.place, found[b.place].times)
	}
	for i, e := range o.effects {
		torn = cmp.Or(torn, compare("operation "+o.id, o.effects[0], e))
		// The effects of a transaction are adjacent.
		if i > 0 && e.transaction != "" && e.transaction == o.effects[i-1].transaction {
			split = cmp.Or(split, compare("transaction "+e.transaction, o.effects[i-1], e))
		}
	}
	return torn, split
}

// settle makes what was found the expectation of all later checks, so that an excuse covers only one action.
func (l *ledger) settle(found map[place]finding) {
	l.each(func(o *operation) {
		if !o.settled {
			torn, split := o.differences(found)
			l.excuses.count(o.torn, torn != nil)
			l.excuses.count(o.split, split != nil)
		}
		for _, e := range o.effects {
			times := found[e.place].times
			l.excuses.count(e.lost, times < e.least)
			l.excuses.count(e.repeated, times > e.most)
			e.lost, e.repeated = "", ""
			e.least, e.most = times, times
		}
		o.settled = true
		if o.ended.IsZero() {
			o.ended = time.Now()
		}
	})
}

const clockFormat = "15:04:05.000"

// summarize joins the first few of many problems.
func summarize(problems []error) error {
	const shown = 8
	if len(problems) > shown {
		problems = append(problems[:shown:shown], fmt.Errorf("and %d more", len(problems)-shown))
	}
	return errors.Join(problems...)
}
