package life

import (
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors"
)

func TestLedgerJudges(t *testing.T) {
	debit := place{actors.ActorID{Kind: "account", Key: "ann"}, "debit"}
	credit := place{actors.ActorID{Kind: "account", Key: "ben"}, "credit"}
	both := map[place]finding{debit: {1, -5}, credit: {1, 5}}
	half := map[place]finding{debit: {1, -5}}
	acknowledge := func(l *ledger, o *operation) { l.acknowledge(o) }
	unanswered := func(*ledger, *operation) {}
	goBack := func(to time.Duration) func(*ledger, *operation) {
		return func(l *ledger, o *operation) {
			l.acknowledge(o)
			l.goBack(o.began.Add(to), o.began.Add(to))
		}
	}
	recovered := func(partition uint64) func(*ledger, *operation) {
		return func(l *ledger, o *operation) {
			l.acknowledge(o)
			p := &plan{Partitions: []plannedPartition{{Partition: partition, Copies: make([]plannedCopy, 1)}}}
			p.excuse(o, o.began, func(actors.ActorID) uint64 { return 1 })
		}
	}
	cases := []struct {
		name        string
		told        func(*ledger, *operation)
		found       map[place]finding
		once, whole bool
	}{
		{"kept", acknowledge, both, true, true},
		{"lost", acknowledge, nil, false, true},
		{"doubled", acknowledge, map[place]finding{debit: {2, -10}, credit: {2, 10}}, false, true},
		{"another amount", acknowledge, map[place]finding{debit: {1, -5}, credit: {1, 6}}, false, true},
		{"invented", unanswered, map[place]finding{{name: "other"}: {1, 5}}, false, true},
		{"unanswered and kept", unanswered, both, true, true},
		{"unanswered and lost", unanswered, nil, true, true},
		{"unanswered and split", unanswered, half, true, false},
		{"split, although only sends may be", func(_ *ledger, o *operation) { o.torn = oneSidedSend }, half, true, false},
		{"lost in a recovery", recovered(1), nil, true, true},
		{"lost in the recovery of another partition", recovered(2), nil, false, true},
		{"doubled by a recovery", recovered(1), map[place]finding{debit: {2, -10}, credit: {2, 10}}, false, true},
		{"split by a recovery whose plan does not say so", recovered(1), half, true, false},
		{"lost before a backup", goBack(time.Hour), nil, false, true},
		{"lost after a backup", goBack(-time.Hour), nil, true, true},
		{"kept after a backup", goBack(-time.Hour), both, false, true},
		{"lost after a check has found it", func(l *ledger, _ *operation) { l.settle(both) }, nil, false, true},
	}
	for _, c := range cases {
		l := &ledger{}
		o := l.begin("transaction")
		l.expect(o, &effect{place: debit, amount: -5, transaction: o.id})
		l.expect(o, &effect{place: credit, amount: 5, transaction: o.id})
		c.told(l, o)
		if err := l.once(c.found); (err == nil) != c.once {
			t.Errorf("%s: once holds: %t, but got %v", c.name, c.once, err)
		}
		if err := l.whole(c.found); (err == nil) != c.whole {
			t.Errorf("%s: whole holds: %t, but got %v", c.name, c.whole, err)
		}
	}
}
