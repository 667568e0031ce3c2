package subscription

import (
	"strconv"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/actorstest"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/messages"
)

const cursorKey = "1/s"

type fixture struct {
	*actorstest.World
	t *testing.T
}

func newFixture(t *testing.T) fixture {
	f := fixture{actorstest.New(t, Behavior()), t}
	run(f, Create, CatalogKey, creation("s"))
	return f
}

func creation(name string) *messages.CreateSubscription {
	return &messages.CreateSubscription{
		Subscription: &messages.Subscription{Name: name, ClusterId: "first"}, Starts: []*messages.EventPosition{{Index: 7}},
	}
}

func run[M, R proto.Message](f fixture, c actors.Command[M, R], key string, m M) {
	f.t.Helper()
	if _, err := c.Call(f.t.Context(), f, key, m); err != nil {
		f.t.Fatal(err)
	}
	f.Settle()
}

func (f fixture) due() *messages.DueEvents {
	f.t.Helper()
	due, err := loadDue.Call(f.t.Context(), f, cursorKey, &messages.LoadDueEvents{})
	if err != nil {
		f.t.Fatal(err)
	}
	return due
}

func (f fixture) commit(changes ...*messages.QueueChange) {
	f.t.Helper()
	run(f, commitRound, cursorKey, &messages.DeliveryRound{SubscriptionId: 1, Round: f.due().GetCursor().GetRound(), Changes: changes})
}

// failure queues events of which the first has failed.
func failure(key string, ids ...string) *messages.QueueChange {
	c := &messages.QueueChange{Key: key, Failed: ids[0]}
	for _, id := range ids {
		c.Added = append(c.Added, &messages.OutboundEvent{Id: id, Event: &messages.EventRow{Key: key}})
	}
	return c
}

func TestDelaysGrow(t *testing.T) {
	f := newFixture(t)
	f.commit(failure("a", "1"))
	delay := time.Second
	for attempt := range 80 {
		f.Advance(delay * 3 / 4)
		early := len(f.due().GetEvents())
		f.Advance(delay / 4)
		if due := len(f.due().GetEvents()); early != 0 || due != 1 {
			t.Fatalf("attempt %d: %d events are due early, and %d after %v", attempt, early, due, delay)
		}
		f.commit(&messages.QueueChange{Key: "a", Failed: "1"})
		delay = min(2*delay, 5*time.Minute)
	}
}

func TestSkipDuringRoundKeepsNextEvent(t *testing.T) {
	f := newFixture(t)
	f.commit(failure("a", "1", "2"))
	run(f, Skip, cursorKey, &messages.SelectEvents{Id: "1"})
	f.commit(&messages.QueueChange{Key: "a", Delivered: []string{"1"}})
	if due := f.due().GetEvents(); len(due) != 1 || due[0].GetId() != "2" {
		t.Errorf("due: %v, want event 2", due)
	}
}

func TestStaleRoundsAreRejected(t *testing.T) {
	f := newFixture(t)
	check := func(when string) {
		_, err := commitRound.Call(t.Context(), f, cursorKey, &messages.DeliveryRound{SubscriptionId: 1})
		if actors.RejectionOf(err).GetCode() != rejectStale {
			t.Errorf("%s: %v", when, err)
		}
	}
	f.commit()
	check("after another round")
	run(f, Delete, CatalogKey, &messages.Subscription{Name: "s"})
	check("after the deletion")
	run(f, Create, CatalogKey, creation("s"))
	check("after the name was used again")
}

func TestLimits(t *testing.T) {
	f := newFixture(t)
	for range skippedMax/queuesMax + 1 {
		var changes []*messages.QueueChange
		for i := range queuesMax {
			changes = append(changes, failure(strconv.Itoa(i), "1"))
		}
		f.commit(changes...)
		if !Full(f.due().GetCursor()) {
			t.Fatal("the cursor is not full")
		}
		run(f, Skip, cursorKey, &messages.SelectEvents{Failing: true})
	}
	if c := f.due().GetCursor(); c.GetSkipped() != skippedMax || c.GetQueuedBytes() != 0 || Full(c) {
		t.Errorf("after skipping all: %v", c)
	}
	for i := 1; i < subscriptionsMax; i++ {
		run(f, Create, CatalogKey, creation("s"+strconv.Itoa(i)))
	}
	if _, err := Create.Call(t.Context(), f, CatalogKey, creation("more")); actors.RejectionOf(err).GetCode() != RejectTooMany {
		t.Errorf("one subscription too many: %v", err)
	}
}

func TestStartPositionOfAnotherClusterIsDropped(t *testing.T) {
	f := newFixture(t)
	for _, step := range []struct {
		cluster string
		index   uint64
	}{{"", 7}, {"first", 7}, {"restored", 0}} {
		run(f, Update, CatalogKey, &messages.UpdateSubscription{Name: "s", ClusterId: &step.cluster})
		if got := f.due().GetCursor().GetAfter().GetIndex(); got != step.index {
			t.Errorf("in cluster %q: index %d, want %d", step.cluster, got, step.index)
		}
	}
}

func TestCursorsLiveInTheirPartition(t *testing.T) {
	for p := uint64(1); p <= 64; p++ {
		if got := ring.Partition(kind, ring.CursorKey(p, "s"), 64); got != p {
			t.Errorf("the cursor of partition %d is in partition %d", p, got)
		}
	}
}

func TestErasureSparesOnlyEventsOfANewActor(t *testing.T) {
	const erasedAt, now = 10, 20
	for at, want := range map[int64]bool{9: true, erasedAt: true, 11: false, now: false, 21: true} {
		if got := precedesErasure(at, erasedAt, now); got != want {
			t.Errorf("an event of the time %d is erased: %v, want %v", at, got, want)
		}
	}
}
