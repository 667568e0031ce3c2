package apply

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

func TestVoidEntryHasNoEffect(t *testing.T) {
	atAnyPace(t, func(f *fixture) {
		f.time = 99
		f.add(&entry{Term: 7, Turns: []*turn{{Kind: "k", Key: "alice", State: whole("a")}}})
		f.aroundFlush(func() { f.check("state, time, eras", "<nil>,0,[]", must(f.pt.Actor(alice)), f.End().GetTime(), f.Eras) })
	})
}

func TestDeltaAppliesOnceDuringAWrite(t *testing.T) {
	f := newFixture(t)
	state := func() string { return string(must(f.pt.Actor(alice)).GetState()) }
	f.commit(&turn{State: whole("a"), Version: 1})
	f.flush()
	f.commit(&turn{State: appended(1), Version: 2})
	ops := f.Build(1)
	f.commit(&turn{State: appended(2), Version: 3})
	f.Fold()
	f.check("before the write", "a++", state())
	f.disk.Edit(ops...)
	f.check("after it", "a++,false,true", state(), f.Written(1), f.Written(2))
	f.disk.Corrupt(rows.ActorKey(f.pt.Space, alice))
	f.check("damaged", "true", fails(f.pt.Actor(alice)))
	f.commit(&turn{State: whole("b"), Version: 4})
	f.aroundFlush(func() { f.check("replaced", "b", state()) })
	for _, wrong := range []*turn{{State: appended(1), Version: 6}, {State: appended(9), Version: 5}} {
		f.check("a foreign delta panics", "true", panics(func() {
			Patch(alice, must(f.pt.Actor(alice)), wrong.GetState().GetDelta(), wrong.GetVersion())
		}))
	}
}

func TestAppliedRowKeepsTheHighestNumbers(t *testing.T) {
	atAnyPace(t, func(f *fixture) {
		f.add(&entry{Reconciled: 4})
		f.commit(&turn{State: whole("a"), BehaviorVersion: 2}, &turn{State: whole("a"), BehaviorVersion: 3})
		f.commit(&turn{State: whole("a"), Offset: 1}, &turn{Kind: "scheduled", Method: protocol.ScheduleMethod}, &turn{Kind: "idle"})
		f.commit(&turn{Kind: "old", State: whole("a")}, &turn{Kind: "removed", State: whole("a"), Offset: 2})
		f.flush()
		var kinds []string
		for _, k := range f.Base.GetKinds() {
			kinds = append(kinds, fmt.Sprint(k.GetKind(), k.GetVersion()))
		}
		f.check("kinds, reconciled", "[k3 old0 scheduled1],4", kinds, f.Base.GetReconciled())
		f.check("turns", "3,1", f.Base.GetTurns(), must(rows.PartOf(f.Base, 1)).GetTurns())
	})
}

func TestOnlyUndeliveredSendsKeepTheirRows(t *testing.T) {
	atAnyPace(t, func(f *fixture) {
		for n := range uint64(5) {
			f.commit(&turn{Sends: []*messages.Send{{Partition: 7, Sequence: n + 1}}})
			if n == 0 {
				f.flush()
			}
		}
		f.add(&entry{Delivered: []*messages.Delivered{{Partition: 7, Sequence: 1}, {Partition: 7, From: 3, Sequence: 4}}})
		var left []uint64
		for _, s := range stored[*messages.Send](f) {
			left = append(left, s.GetSequence())
		}
		f.check("sends, streams, last number", "[2 5],1,5", left, len(f.Base.GetLastSends()), f.Base.GetLastSends()[0].GetSequence())
	})
}

func TestOnlyOpenTasksKeepTheirRows(t *testing.T) {
	atAnyPace(t, func(f *fixture) {
		f.commit(&turn{Works: []*messages.Work{{Id: 1}, {Id: 2}}}, &turn{CanceledTasks: []uint64{1}})
		f.commit(&turn{Cause: &messages.Cause{Cause: &messages.Cause_Work{Work: &messages.WorkDone{Id: 2}}}})
		f.commit(&turn{Works: []*messages.Work{{Id: 3}, {Id: 4}}}, &turn{StoppedTasks: []uint64{1, 3}})
		f.commit(&turn{Cause: &messages.Cause{Cause: &messages.Cause_Update{Update: &messages.TaskUpdate{Id: 4, Attempt: 2}}}})
		var open []string
		for _, w := range stored[*messages.Work](f) {
			open = append(open, fmt.Sprintf("%d/%v/%d", w.GetId(), w.GetStopped(), w.GetState().GetAttempt()))
		}
		f.check("tasks, last number", "[3/true/0 4/false/2],4", open, f.Base.GetLastWork())
	})
}

func TestPreparedTurnLocksUntilItsDecision(t *testing.T) {
	prepares := func(key string, number uint64, cause *messages.Cause) *turn {
		return &turn{Key: key, Prepared: &messages.PreparedTurn{
			Turn: &turn{Kind: "k", Key: key, BehaviorVersion: 3, Cause: cause}, Request: &messages.RequestID{Sequence: number},
		}}
	}
	atAnyPace(t, func(f *fixture) {
		f.commit(prepares("alice", 1, nil))
		f.flush()
		f.commit(&turn{Decides: true}, prepares("alice", 101, nil), &turn{Decides: true})
		f.commit(prepares("bob", 9999, &messages.Cause{Cause: &messages.Cause_Atomic{Atomic: &messages.AtomicSend{}}}), &turn{Key: "bob"})
		f.aroundFlush(func() {
			list, reserved, err := f.PreparedTurns()
			f.check("prepared turns, reserved numbers", "1,100,<nil>", len(list), reserved-protocol.AtomicNumbers, err)
			f.check("locks, version", "false,true,3", f.pt.MayBeLocked(alice), f.pt.MayBeLocked(bob), f.Base.GetKinds()[0].GetVersion())
		})
	})
}

func TestDeletionKeepsOnlyDeclaredSchedules(t *testing.T) {
	f := newFixture(t)
	timer := func(name string) *messages.TimerChange {
		return &messages.TimerChange{Name: name, Timer: &messages.Timer{Due: 5}}
	}
	content := func(what, want string) {
		t.Helper()
		f.check(what, want, len(must(f.pt.Timers(alice))), must(f.pt.Buckets(alice).Names(9)), must(f.pt.DescribeContent()) != "")
	}
	f.commit(&turn{Method: protocol.ScheduleMethod, Timers: []*messages.TimerChange{timer(protocol.ScheduleTimerPrefix + "s")}})
	f.commit(&turn{Key: "bob", State: whole("b"), Offset: 1})
	f.aroundFlush(func() { content("a schedule is no content", "1,[],false") })
	f.commit(&turn{Timers: []*messages.TimerChange{timer("a"), timer("b")}}, &turn{Timers: []*messages.TimerChange{{Name: "a", WasDue: 5}}})
	f.aroundFlush(func() { content("with a timer", "2,[],true") })
	f.commit(&turn{Buckets: []*messages.BucketWrite{{Bucket: "b"}, {Bucket: "c"}, {Bucket: "c", Deleted: true}}})
	f.flush()
	content("with a bucket", "2,[b],true")
	f.commit(&turn{State: deleted})
	content("deleted", "1,[],true")
}

func TestSessionsExpireByMeasuredTime(t *testing.T) {
	atAnyPace(t, func(f *fixture) {
		sends := string(rows.SendSession(7))
		delivery := answered("a", sends, 1, 1)
		delivery.Cause = &messages.Cause{Cause: &messages.Cause_Delivery{Delivery: &messages.Delivery{Source: 7}}}
		f.commit(delivery, answered("a", "stored", 1, 1), answered("a", "idle", 1, 1))
		f.aroundFlush(func() {
			f.check("senders", "[7],[]", must(f.pt.Senders()).GetPartitions(), must(f.partitions[1].Senders()).GetPartitions())
		})
		f.time += 9 * f.limits.SessionTTL
		f.add(&entry{Leap: 9 * f.limits.SessionTTL})
		f.check("after a leap", "from 1 1=a", f.session("stored"))
		f.commit(answered("a", sends, 2, 1), answered("a", "idle", 2, 1), answered("a", "back", 1, 1))
		f.time += 2*f.limits.SessionTTL + sessionSweep
		f.commit(answered("b", "back", 2, 1))
		f.check("expired", "none,none,from 1 2=b,from 1 1= 2=", f.session("stored"), f.session("idle"), f.session("back"), f.session(sends))
		f.time += 2 * f.limits.SessionTTL
		f.add(&entry{})
		f.check("at the last sweep of its life", "from 1 2=b", f.session("back"))
	})
}

func TestSessionKeepsOnlyUnconfirmedAnswers(t *testing.T) {
	atAnyPace(t, func(f *fixture) {
		f.limits.StoredReplyBytes = 3
		f.commit(answered("old", "c", 0, 0), answered("key", "c", 0, 0), answered("a", "c", 1, 1), answered("b", "c", 50, 1))
		f.commit(answered("long", "c", 51, 50), answered("d", "c", 49, 2), answered("e", "other", 1, 1))
		f.check("sessions", "from 50 0=key 50=b 51=,from 1 1=e", f.session("c"), f.session("other"))
		f.check("bytes of the replies", "4", must(f.pt.StoredSession("c")).replyBytes)
		s := NewSession("c")
		s.Add(answered("old", "c", 1, 1), 1, 1, 9)
		s.Add(answered("newer", "c", 2, 2), 1, 2, 9)
		dropped := s.Add(answered("x", "c", 3, 2), 1, 3, 0)
		f.check("bytes in memory, rejection of a dropped reply", "5,true", s.replyBytes, dropped.Rejection == nil)
	})
}

func TestEventsExpireByCountAndAge(t *testing.T) {
	atAnyPace(t, func(f *fixture) {
		f.limits.EventsKept = 3
		f.commit(emits("a", "1"))
		f.add(&entry{Turns: []*turn{emits("a", "2"), emits("b", "3", "4")}})
		f.time += eventSweep
		f.commit(emits("a", "5"))
		f.check("by count", "[b:3 b:4 a:5],{2 0}", f.events(), EventsCut(f.Base))
		f.time += f.limits.EventTTL
		f.add(&entry{})
		f.check("by age", "[a:5],{2 2},1", f.events(), EventsCut(f.Base), f.Base.GetEvents())
	})
}

func TestUnwrittenIndexChangesHideStoredRows(t *testing.T) {
	atAnyPace(t, func(f *fixture) {
		key := func(name string) []byte { return rows.IndexEntryKey("k", []byte(name)) }
		change := func(op messages.IndexOperation, offset uint32, names ...string) {
			for _, name := range names {
				f.add(&entry{Indexes: []*messages.IndexChange{{Operation: op, Offset: offset, Key: key(name), Value: []byte(name)}}})
			}
		}
		scan := func(descending bool, limit int) (found string) {
			f.pt.IndexSpan(key("b"), key("y")).Scan(key("b"), key("y"), descending, func(_, value []byte) error {
				found += string(value)
				return map[bool]error{true: rows.ErrStop}[len(found) == limit]
			})
			return found
		}
		change(IndexPut, 0, "c", "e", "f")
		f.flush()
		change(IndexPut, 0, "a", "b", "d", "g", "y")
		change(IndexPut, 1, "h")
		change(IndexDelete, 0, "e")
		change(IndexDeletePrefix, 0, "z")
		f.check("scans", "bcdfg,gfdcb,b,gf", scan(false, 9), scan(true, 9), scan(false, 1), scan(true, 2))
		change(IndexDeletePrefix, 0, "")
		change(IndexPut, 0, "x")
		f.aroundFlush(func() { f.check("after a drop", "x", scan(false, 9)) })
	})
}

func TestReadsReportUnreadableRows(t *testing.T) {
	space := rows.Space(0, 1)
	flushes := func(change *turn) func(*fixture) bool {
		return func(f *fixture) bool {
			f.commit(change)
			return panics(func() { f.flush() })
		}
	}
	for name, c := range map[string]struct {
		key   []byte
		fails func(*fixture) bool
	}{
		"state":    {rows.ActorKey(space, alice), func(f *fixture) bool { return fails(f.pt.Actor(alice)) }},
		"content":  {rows.ActorKey(space, alice), func(f *fixture) bool { return fails(f.pt.DescribeContent()) }},
		"timer":    {rows.TimerKey(space, alice, "a"), func(f *fixture) bool { return fails(f.pt.Timers(alice)) }},
		"index":    {rows.Key(space, rows.IndexKey("k", 1)), func(f *fixture) bool { return fails(f.pt.IndexRows(rows.IndexPrefix())) }},
		"applied":  {rows.MetaKey(1, rows.MetaApplied), func(f *fixture) bool { return fails(f.AppliedIn(f.disk.Snapshot())) }},
		"prepared": {preparedKey(space, alice), func(f *fixture) bool { _, _, err := f.PreparedTurns(); return err != nil }},
		"delta":    {rows.ActorKey(space, alice), flushes(&turn{State: appended(0), Version: 1})},
		"session":  {rows.SessionKey(space, "c"), flushes(answered("a", "c", 1, 1))},
		"task":     {rows.WorkKey(space, 1), flushes(&turn{StoppedTasks: []uint64{1}})},
		"answers":  {rows.SessionKey(space, "c"), flushes(erasure())},
		"events":   {rows.EventKey(space, 0, 1), flushes(erasure())},
		"expiry":   {rows.EventKey(space, 0, 1), flushes(emits("a", "1"))},
	} {
		f := newFixture(t)
		f.disk.Edit(rows.Op{Kind: rows.Put, Key: c.key, Value: []byte{0xff}})
		f.check(name+" fails", "true", c.fails(f))
	}
}

func TestChangesOfDamagedRowsAreLeftToARepair(t *testing.T) {
	f := newFixture(t)
	space := f.pt.Space
	f.commit(startsFeed("f", 1, 999))
	keys := [][]byte{rows.ActorKey(space, alice), rows.SessionKey(space, "c"), rows.SessionKey(space, "d"), rows.WorkKey(space, 1)}
	for _, key := range append(keys, preparedKey(space, alice)) {
		f.disk.Edit(rows.Op{Kind: rows.Lose, Key: key})
	}
	f.commit(&turn{State: appended(4), Version: 2, StoppedTasks: []uint64{1}}, answered("a", "c", 1, 1), answered("a", "d", 1, 1))
	var lost []bool
	for _, op := range f.Build(1) {
		lost = append(lost, op.Kind == rows.Lose)
	}
	f.check("operations, writes among them", "5,false", len(lost), slices.Contains(lost, false))
	f.check("offset of the feed, lock", "74,true", f.Base.GetFeeds()[0].GetNewest(), f.pt.MayBeLocked(alice))
}

func TestEventsOfAnIdlePartitionExpire(t *testing.T) {
	atAnyPace(t, func(f *fixture) {
		f.limits.EventTTL = eventSweep
		f.commit(emits("a", "1"))
		f.time += 2 * eventSweep
		f.add(&entry{})
		f.check("events", "[]", f.events())
	})
}

func TestEffectsOnARemovedPartitionAreSkipped(t *testing.T) {
	f := newFixture(t)
	f.commit(&turn{Offset: 2, Prepared: &messages.PreparedTurn{}})
	f.add(&entry{Indexes: []*messages.IndexChange{{Offset: 2}}, Delivered: []*messages.Delivered{{Offset: 2, Sequence: 1}}})
	f.restore(&messages.RestoreStep{Partition: 3})
	prepared, _, _ := f.PreparedTurns()
	f.check("prepared turns, operations", "[],[0]", prepared, f.flush())
}

func TestScansOfActorsStayWithinTheirRange(t *testing.T) {
	f := newFixture(t)
	for _, key := range []string{"a1", "b1", "b2", "b3", "c1"} {
		f.commit(&turn{Key: key, State: whole("a")})
	}
	f.flush()
	var keys []string
	visit := func(key string, _ []byte, _ error) error {
		keys = append(keys, key)
		return nil
	}
	for bounds, want := range map[[2]string]string{{"b", "c"}: "b1b2b3b3b2b1", {"b2", "b3"}: "b2b2", {"c", "b"}: ""} {
		keys = nil
		from, to := []byte(bounds[0]), []byte(bounds[1])
		err := errors.Join(f.pt.ScanActorRange("k", from, to, false, visit), f.pt.ScanActorRange("k", from, to, true, visit))
		f.check("forward and backward from "+bounds[0], want+",<nil>", strings.Join(keys, ""), err)
	}
	keys = nil
	err := f.pt.ScanActors("k", "b2", visit)
	f.check("after b2", "b3c1,<nil>", strings.Join(keys, ""), err)
	f.check("content", "the actor k/a1", must(f.pt.DescribeContent()))
	f.disk.CorruptRange(rows.ActorKey(f.pt.Space, alice), rows.ActorKey(f.pt.Space, bob))
	f.check("a damaged range fails", "true", rows.IsDamage(f.pt.ScanActors("k", "", visit)))
}

func TestSessionsOfTransactionsNeverExpire(t *testing.T) {
	atAnyPace(t, func(f *fixture) {
		client := string(protocol.AtomicSession(7, 1, 0))
		f.commit(answered("a", client, 1, 1))
		f.time += 9 * f.limits.SessionTTL
		f.add(&entry{})
		f.check("session", "from 1 1=", f.session(client))
	})
}
