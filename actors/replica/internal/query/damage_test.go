package query

import (
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/replica/internal/apply"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// No answer may silently omit a damaged row. The caller retries during the repair, and gets an error if the row is lost.
func TestQuestionsReportDamagedRows(t *testing.T) {
	intact := newDamageTable(t)
	for name, c := range map[string]struct {
		question *messages.Question
		row      []byte
	}{
		"read, state":                     {read0b(), intact.stateRow("0b")},
		"read, timer":                     {read0b(), intact.timerRow()},
		"read, bucket entry":              {read0b(), intact.bucketRow("items", "y")},
		"list with states":                {list(withStates), intact.stateRow("0b")},
		"lookup with states":              {find(withStates), intact.stateRow("0b")},
		"lookup, index entry":             {find(), intact.indexEntryOf("0b")},
		"counting lookup, index entry":    {find(counting), intact.indexEntryOf("0b")},
		"lookup, index row":               {find(), intact.indexRowOf("0b")},
		"two lookups, first index entry":  {find(inTwoPartitions), intact.indexEntryOf("0b")},
		"two lookups, first state":        {find(inTwoPartitions, withStates), intact.stateRow("0b")},
		"two lookups, second index entry": {find(inTwoPartitions), intact.indexEntryOf("1a")},
		"two lookups, second index row":   {find(inTwoPartitions), intact.indexRowOf("1a")},
		"two lookups, second state":       {find(inTwoPartitions, withStates), intact.stateRow("1a")},
		"merged lookup, first index row":  {find(inGroup), intact.indexRowOf("0b")},
		"merged lookup, later index row":  {find(inGroup), intact.indexRowOf("1a")},
		"merged lookup, later entry":      {find(inGroup), intact.indexEntryOf("1a")},
		"declared indexes":                {indexesOf("k"), intact.indexRowOf("0b")},
		"undeclared indexes":              {indexesOf("k"), rows.Key(intact.spaceOf("0b"), rows.IndexKey("k", intact.x.ID+1))},
		"watch":                           {watchOf(&messages.WatchEvents{WaitMs: 1000}), intact.eventRow(1)},
	} {
		t.Run(name, func(t *testing.T) {
			if reply := intact.Answer(requestOf(c.question)); reply.GetCode() != actors.CodeOK {
				t.Fatalf("without damage: %v", reply)
			}
			tb := newDamageTable(t)
			tb.damage(c.row)
			tb.want("during the repair", c.question, retryAfterRepair)
			tb.lose(c.row)
			tb.want("after the loss", c.question, failsForGood)
			if got := outcomeOf(tb.answer(requestOf(c.question), true)); got != retryAfterRepair {
				t.Errorf("a stale read got %q, want a retry, because another replica may have a good copy", got)
			}
		})
	}
}

func TestQuestionsReportGarbledRows(t *testing.T) {
	intact := newDamageTable(t)
	for name, c := range map[string]struct {
		question *messages.Question
		row      []byte
	}{
		"read, state":            {read0b(), intact.stateRow("0b")},
		"read, timer":            {read0b(), intact.timerRow()},
		"read, topic":            {read0b(), intact.bucketRow(protocol.TopicsBucket, "x")},
		"read, member":           {read0b(), intact.bucketRow(protocol.MembersBucket, "x")},
		"list":                   {list(), intact.stateRow("0b")},
		"lookup, state":          {find(), intact.stateRow("0b")},
		"lookup, index row":      {find(), intact.indexRowOf("0b")},
		"watch":                  {watchOf(&messages.WatchEvents{}), intact.eventRow(0)},
		"watch of another actor": {watchOf(&messages.WatchEvents{Key: "0a"}), intact.eventRow(0)},
	} {
		tb := newDamageTable(t)
		tb.garble(c.row)
		tb.want(name, c.question, storeUnreadable)
	}
}

// A watch decodes only the events that it wants.
func TestEventWithAGarbledTypeFailsOnlyItsWatches(t *testing.T) {
	tb := newDamageTable(t)
	value, _ := proto.Marshal(&messages.EventRow{Kind: "k", Key: "0b", Type: "x"})
	value[len(value)-1] = 0xff // no UTF-8
	tb.put(tb.eventRow(0), value)
	tb.want("a watch of the actor", watchOf(&messages.WatchEvents{Key: "0b"}), storeUnreadable)
	if reply := tb.Answer(requestOf(watchOf(&messages.WatchEvents{Key: "0a"}))); reply.GetCode() != actors.CodeOK {
		t.Errorf("a watch of another actor got %v", reply)
	}
}

// Operators must be able to list the other actors, and to see which one is lost.
func TestLostStateIsListedByItsKey(t *testing.T) {
	tb := newDamageTable(t)
	tb.damage(tb.stateRow("0b"))
	tb.want("a list during the repair", list(), retryAfterRepair)
	tb.want("a lookup during the repair", find(), retryAfterRepair)
	tb.want("a count during the repair", list(counting), "3 actors")

	tb.lose(tb.stateRow("0b"))
	tb.want("a list", list(), "0a (0b) 0c")
	tb.want("a descending list", list(descending), "0c (0b) 0a")
	tb.want("a merged list", list(inGroup), "0a (0b) 0c 1a")
	tb.want("a lookup", find(), "0a (0b) 0c")
	tb.want("two lookups", find(inTwoPartitions), "0a (0b) 0c 1a")
	tb.want("a count", list(counting), "3 actors")
}

func TestLookupShowsNoValuesOfALostState(t *testing.T) {
	tb := newDamageTable(t)
	tb.lose(tb.stateRow("0b"))
	found := tb.merged(actors.ListQuery{Where: rareValue.Where, Limit: 2}, 0, 0, nil).GetActors()
	if len(found) != 2 || len(found[0].GetActor().GetValues()) == 0 || len(found[1].GetActor().GetValues()) != 0 {
		t.Errorf("got %v, want 0a with its indexed values, and 0b without any", found)
	}
}

func TestUnwrittenStateReplacesADamagedRow(t *testing.T) {
	tb := newDamageTable(t)
	tb.damage(tb.stateRow("0b"))
	tb.set("0b", rareValues)
	tb.want("a list", list(withStates), "0a 0b 0c")
	tb.want("a lookup", find(withStates), "0a 0b 0c")
}

// A lost block may have held any number of rows, so even keys and counts are unknown.
func TestLostBlockFailsTheQuestionsThatCrossIt(t *testing.T) {
	tb := newDamageTable(t)
	tb.loseBlock(tb.stateRow("0b"))
	tb.set("0d", rareValues) // its unwritten state must not hide the error
	tb.want("a list", list(), failsForGood)
	tb.want("a count", list(counting), failsForGood)
	tb.want("a list behind the block", list(func(page *messages.ReadPage) { page.GetList().After = "0c" }), "0d")

	tb = newDamageTable(t)
	tb.loseBlock(tb.bucketRow("items", "x"))
	tb.want("a read", read0b(), failsForGood)
}

// An index without a row is ready only if its kind has no actors.
func TestLostBlockIsNotTakenForAnEmptyKind(t *testing.T) {
	tb := newDamageTable(t)
	tb.store.Edit(rows.Op{Kind: rows.Delete, Key: tb.indexRowOf("0a")})
	tb.loseBlock(tb.stateRow("0a"))
	tb.want("the indexes", indexesOf("k"), failsForGood)
	tb.want("a lookup", find(), failsForGood)

	tb = newDamageTable(t)
	tb.store.Edit(rows.Op{Kind: rows.Delete, Key: tb.indexRowOf("1a")})
	tb.loseBlock(tb.stateRow("1a"))
	tb.want("a merged lookup", find(inGroup), failsForGood)
	tb.want("two lookups", find(inTwoPartitions), failsForGood)
}

// A merge first reads a share of each partition, and then more of those whose share was too small.
func TestMergeReportsDamageBeyondTheFirstShare(t *testing.T) {
	tb := newDamageTable(t)
	for _, letter := range "defghijklm" {
		tb.set("0"+string(letter), rareValues)
	}
	tb.flush()
	uncached := list(inGroup, func(page *messages.ReadPage) { page.GetList().Merge.Others-- }) // the cache serves only whole groups
	tb.want("without damage", uncached, "0a 0b 0c 0d 0e 0f 0g 0h 0i 0j 0k 0l 0m 1a")
	tb.damage(tb.stateRow("0m"))
	tb.want("a merged list", uncached, retryAfterRepair)
}

// lockingMaster has a transaction and an undelivered send at each actor.
type lockingMaster struct{ Master }

func (lockingMaster) Locked(actors.ActorID) *messages.LockedActor { return &messages.LockedActor{} }

func (lockingMaster) PendingSends(*apply.Partition, actors.ActorID) *messages.PendingSends {
	return &messages.PendingSends{Total: 1}
}

func TestDamagedActorIsNotReportedAsMissing(t *testing.T) {
	tb := newDamageTable(t)
	tb.SetMaster(lockingMaster{})
	state, err := tb.inspect(tb.state.Partitions()[0], read0b().GetRead(), false)
	if state.GetLocked() == nil || state.GetSends().GetTotal() != 1 {
		t.Errorf("without damage: got %v, %v; want the lock and the send", state, err)
	}
	tb.damage(tb.stateRow("0b"))
	tb.want("a read", read0b(), retryAfterRepair)

	missing := read0b()
	missing.GetRead().Key = "0z"
	if reply := tb.Answer(requestOf(missing)); reply.GetCode() != actors.CodeNotFound || !strings.Contains(reply.GetMessage(), "locked") {
		t.Errorf("a missing actor got %v, want an error that names its lock", reply)
	}
}

// A read counts the entries only as far as its budget reaches, so the list of topics can be the first to meet the damage.
func TestReadReportsADamagedTopicBeyondItsCounts(t *testing.T) {
	tb := newDamageTable(t)
	tb.env.Cfg.Limits.ScanRows = 1
	tb.put(tb.bucketRow(protocol.TopicsBucket, "z"), nil)
	tb.damage(tb.bucketRow(protocol.TopicsBucket, "z"))
	tb.want("a read", read0b(), retryAfterRepair)
}

// A query must not run as if the actor had no state or no timers.
func TestStaleQueryOfADamagedActorIsRetried(t *testing.T) {
	intact := newDamageTable(t)
	for name, row := range map[string][]byte{"state": intact.stateRow("0b"), "timer": intact.timerRow()} {
		tb := newDamageTable(t)
		// The behavior must be able to read the state's version.
		tb.commit(&messages.Turn{Kind: "k", Key: "0b", Version: 2, BehaviorVersion: 1, State: rows.StateChange(nil, []byte{8, 1})})
		tb.flush()
		tb.lose(row)
		ask := func(key string) (reply *messages.Reply) {
			query := &messages.Call{Kind: "k", Key: key, Query: true, MaxLagMs: 1000}
			tb.readers.run(&staleRead{req: &call.Request{Partition: 7, Call: query, Done: func(r *messages.Reply) { reply = r }}})
			return reply
		}
		if got := outcomeOf(ask("0b")); got != retryAfterRepair || tb.readers.pool.Len() != 0 {
			t.Errorf("%s: got %q and %d readers, want a retry and no reader", name, got, tb.readers.pool.Len())
		}
		// This query waits until a master has confirmed the age of the state.
		if reply := ask("0z"); reply != nil || tb.readers.pool.Len() != 1 {
			t.Errorf("%s: another actor got %v and %d readers, want a reader", name, reply, tb.readers.pool.Len())
		}
	}
}

// A recovery has lost the entries after recovered. Only a subscription, which counts the events that it passes, gets a gap.
func TestSubscriptionGetsAGapWhereEntriesWereLost(t *testing.T) {
	tb := newDamageTable(t)
	recovered := tb.eventsAt - 1
	for name, c := range map[string]struct {
		recovered, after uint64
		subscription     bool
		wantGap          bool
	}{
		"across the loss":   {recovered, recovered, true, true},
		"behind the loss":   {recovered, recovered + 1, true, false},
		"up to the loss":    {tb.state.Applied, recovered, true, false},
		"without a loss":    {0, 0, true, false},
		"an ordinary watch": {recovered, recovered, false, false},
	} {
		tb.state.Base.RecoveredIndex = c.recovered
		ask := &messages.WatchEvents{Kind: "k", After: &messages.EventPosition{Index: c.after}, CountPassed: c.subscription}
		events, err := tb.events.read(tb.state.Partitions()[0], ask, false)
		if err != nil || events.GetGap() != c.wantGap {
			t.Errorf("%s: got %v, %v; want a gap: %v", name, events, err, c.wantGap)
		}
	}
}
