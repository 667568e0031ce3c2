package master

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/replica/internal/failing"
	"github.com/ringmaster/ringmaster/actors/replica/internal/guard"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/actors/replica/turns"
	"github.com/ringmaster/ringmaster/examples/counter/counterpb"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

var noticed = actors.NewInternalCommand[*actors.Notice, *counterpb.Count]("counter", "Noticed")

// watchOrReset deletes the actor "fails". Any other actor watches it.
func watchOrReset(tx counterTx, _ int64) {
	child := actors.ActorID{Kind: "counter", Key: "fails"}
	if tx.Actor() == child {
		tx.Delete()
	} else {
		tx.Watch(child, noticed)
	}
}

func TestSupervisorResetsItsChild(t *testing.T) {
	query := func(f *fixture) { f.call(getOf("fails")) }
	for name, c := range map[string]struct {
		upgrade func() error
		fail    func(*fixture)
	}{
		"panicking upgrade": {func() error { panic("broken") }, func(f *fixture) { f.call(command("fails", "Add", 1, 0)) }},
		"failing upgrade":   {func() error { return errors.New("broken") }, query},
		"atomic send":       {func() error { return nil }, func(f *fixture) { f.call(moveOf("other", "fails", 0)) }},
	} {
		for _, options := range [][]actors.SendOption{nil, {actors.Atomic()}} {
			var got []string
			supervise := actors.On(noticed, func(tx counterTx, n *actors.Notice) (*counterpb.Count, error) {
				got = append(got, n.GetChange().String())
				if n.GetChange() == actors.Failing {
					runJob.Send(tx, "fails", nil, options...)
				}
				return nil, nil
			})
			f := newJobFixture(t, watchOrReset, supervise)
			f.call(command("fails", "Add", 13, 0))
			upgrade := actors.Upgrade(2, func(*counterpb.Counter) error { return c.upgrade() })
			f.deployJob(watchOrReset, supervise, actors.Version(2), upgrade)
			f.failOver()
			f.call(command("parent", "Job", 0, 0))
			f.deliverAll()
			for range protocol.FailingAfter {
				c.fail(f)
			}
			f.deliverFor(2 * verdictTicks)
			if want := []string{actors.Failing.String(), actors.Gone.String()}; !slices.Equal(got, want) {
				t.Errorf("%s, %d options: got %v, want %v", name, len(options), got, want)
			}
			f.wantValues(t, map[string]int64{"fails": 0})
		}
	}
}

func TestRefusedWatchIsCounted(t *testing.T) {
	f := newJobFixture(t, watchOrReset, actors.On(noticed, func(counterTx, *actors.Notice) (*counterpb.Count, error) { return nil, nil }))
	f.call(command("fails", "Add", 1, 0))
	for i := range actors.WatchersMax + 1 {
		f.call(command(strconv.Itoa(i), "Job", 0, 0))
		f.deliverAll()
	}
	if got := f.incidents(protocol.WatchRefused); got != 1 {
		t.Errorf("got %d refused watches, want 1", got)
	}
}

// supervised is a master whose actor "parent" watches the actor "fails".
type supervised struct {
	*fixture
	child   actors.ActorID
	notices []string
}

func newSupervised(t *testing.T) *supervised {
	s := &supervised{child: counterNamed("fails")}
	s.fixture = newJobFixture(t, watchOrReset, actors.On(noticed, func(tx counterTx, n *actors.Notice) (*counterpb.Count, error) {
		if n.GetChange() == actors.Failing {
			s.notices = append(s.notices, tx.Actor().Key+": "+n.GetCause())
		}
		return nil, nil
	}))
	s.call(command("fails", "Add", 1, 0))
	return s
}

func (s *supervised) watch() {
	s.call(command("parent", "Job", 0, 0))
	s.deliverAll()
}

// wantVerdicts checks the notices and the number of entries that the next verdicts cause.
func (s *supervised) wantVerdicts(t *testing.T, want ...string) {
	t.Helper()
	s.flush()
	s.notices = nil
	s.deliverFor(3 * verdictTicks)
	verdicts := slices.DeleteFunc(s.unflushedTurns(), func(e *messages.Turn) bool { return e.GetMethod() != protocol.FailingMethod })
	if !slices.Equal(s.notices, want) || len(verdicts) != len(want) {
		t.Fatalf("got the notices %q from %d verdicts, want %q", s.notices, len(verdicts), want)
	}
}

func (f *fixture) skipTicksOf(d time.Duration) { f.env.Tick += uint64(d / f.env.Cfg.Limits.Tick) }

// countsAsFailing reports whether the next review leaves an actor failing.
func (f *fixture) countsAsFailing(key string) bool {
	return f.verdicts.review(counterNamed(key), nil) == nil
}

func TestVerdictFollowsTheThirdFailureOnce(t *testing.T) {
	s := newSupervised(t)
	s.watch()
	for i, want := range [][]string{nil, nil, {"parent: 2"}, nil} {
		s.verdicts.add(s.child, strconv.Itoa(i), false)
		s.call(command("fails", "Add", 1, 0))
		s.wantVerdicts(t, want...)
	}
}

func TestNewWatcherLearnsOnlyOfRecentFailures(t *testing.T) {
	for pause, want := range map[time.Duration][]string{0: {"parent: held"}, protocol.RecoveredAfter: nil} {
		s := newSupervised(t)
		s.verdicts.add(s.child, "held", true)
		s.wantVerdicts(t)
		s.skipTicksOf(pause)
		s.watch()
		s.wantVerdicts(t, want...)
		wantExactly(t, "actors with evidence", len(s.verdicts.actors), 1)
		s.skipTicksOf(protocol.FailuresCountFor)
		s.ticks(verdictTicks)
		wantExactly(t, "actors with evidence", len(s.verdicts.actors), 0)
	}
}

func TestRefusedVerdictIsRepeated(t *testing.T) {
	s := newSupervised(t)
	s.watch()
	a := s.activeCounter("fails")
	a.prepared = &preparedTurn{act: a, turn: &turn{}, row: &messages.PreparedTurn{Sends: []*messages.Send{{}}}}
	s.skipTicksOf(2 * stalledAfter)
	s.verdicts.add(s.child, "held", true)
	s.wantVerdicts(t)
	a.prepared = nil
	s.wantVerdicts(t, "parent: held")
}

func TestWatchDuringAVerdictGetsItsOwn(t *testing.T) {
	s := newSupervised(t)
	s.watch()
	s.call(command("late", "Job", 0, 0))
	s.log.holdEntries = true
	s.verdicts.add(s.child, "held", true)
	s.ticks(verdictTicks)
	s.deliverAll()
	s.log.holdEntries = false
	s.passes()
	wantExactly(t, "needs no further verdict", s.verdicts.actors[s.child].reported, false)
	s.deliverFor(2 * verdictTicks)
	slices.Sort(s.notices)
	wantExactly(t, "notices", fmt.Sprint(s.notices), "[late: held parent: held]")
}

func TestAtomicSendOfAWatcherCountsAsItsSend(t *testing.T) {
	s := newSupervised(t)
	s.watch()
	for _, from := range []string{"parent", "other"} {
		send := s.ledger.newTurn(&call.Request{Call: atomicOf(from, "fails", "", 1, false)})
		wantExactly(t, from, s.activeCounter("fails").watchedBy(send), from == "parent")
	}
}

func TestNodeWithoutTheKindGivesNoVerdict(t *testing.T) {
	s := newSupervised(t)
	s.watch()
	delete(s.env.Cfg.Behaviors, "counter")
	s.verdicts.report(s.child, s.verdicts.add(s.child, "held", true))
	wantExactly(t, "queued verdicts", s.Pending(), 0)
}

func TestEvidenceAndVerdictsAreBounded(t *testing.T) {
	s := newSupervised(t)
	s.watch()
	name := func(i int) actors.ActorID { return counterNamed(fmt.Sprintf("%04d", i)) }
	for i := range unwatchedMax + 1 {
		s.verdicts.add(name(i), "held", true)
	}
	s.verdicts.turnFailed(s.turnOf(guard.Send), "broken", false)
	s.failWork(messages.WorkType_WORK_TYPE_TIMER, 0)
	wantExactly(t, "unwatched actors", len(s.verdicts.actors), unwatchedMax)
	wantExactly(t, "a watched actor is added", s.verdicts.add(s.child, "held", true) != nil, true)
	s.ticks(verdictTicks)
	for i := range unwatchedMax {
		wantExactly(t, name(i).String(), s.verdicts.actors[name(i)].reported, i < verdictsMax)
	}
	wantExactly(t, "evidence in another group", newLevel5Fixture(t).verdicts.add(s.child, "held", true), nil)
}

func TestTicksExamineAPageOfFailingActors(t *testing.T) {
	const pages = 3
	s := newSupervised(t)
	for i := range pages * examinedMax {
		id := counterNamed(strconv.Itoa(i))
		s.verdicts.actors[id] = &failureHistory{id: id, last: s.env.Tick}
		s.verdicts.rotation = append(s.verdicts.rotation, s.verdicts.actors[id])
	}
	s.env.Tick += uint64(protocol.FailuresCountFor / s.env.Cfg.Limits.Tick)
	for left := pages - 1; left >= 0; left-- {
		s.ticks(verdictTicks)
		wantExactly(t, "actors with failures", len(s.verdicts.actors), left*examinedMax)
	}
}

func TestTicksKeepUpWithNewFailingActors(t *testing.T) {
	s := newSupervised(t)
	for i := range examinedMax + 1 {
		id := counterNamed(strconv.Itoa(i))
		s.verdicts.actors[id] = &failureHistory{id: id, last: s.env.Tick}
		s.verdicts.rotation = append(s.verdicts.rotation, s.verdicts.actors[id])
	}
	s.watch()
	s.skipTicksOf(protocol.FailuresCountFor)
	s.verdicts.add(s.child, "broken", false)
	s.ticks(verdictTicks)
	wantExactly(t, "actors with failures, and new ones", [2]int{len(s.verdicts.actors), s.verdicts.added}, [2]int{1, 0})
}

func TestEndedHistoryLeavesItsSuccessorAlone(t *testing.T) {
	s := newSupervised(t)
	s.verdicts.add(s.child, "old", false)
	s.skipTicksOf(protocol.FailuresCountFor)
	wantExactly(t, "failing", s.countsAsFailing(s.child.Key), false)
	newer := s.verdicts.add(s.child, "new", false)
	s.ticks(verdictTicks)
	wantExactly(t, "the history", s.verdicts.actors[s.child], newer)
}

func TestWhichErrorsCountAsFailures(t *testing.T) {
	const held = protocol.FailingAfter
	for class, want := range map[guard.Class][6]int{
		guard.Command:    {0, 0, 0, held, 1, 0},
		guard.Send:       {1, 1, 0, held, 0, 0},
		guard.AtomicSend: {1, 0, 0, held, 0, 0},
		guard.Timer:      {},
		guard.TaskStep:   {},
	} {
		c := newGuardCell(t, class)
		if class == guard.TaskStep {
			c.turn.Task = &actors.TaskInfo{}
		}
		vs := c.verdicts
		var got [6]int
		for i, fail := range []func(){
			func() { vs.errorReturned(c.turn, &messages.Reply{Code: messages.Code_CODE_FAILED}) },
			func() { vs.errorReturned(c.turn, &messages.Reply{Code: messages.Code_CODE_INVALID}) },
			func() { vs.errorReturned(c.turn, &messages.Reply{Code: messages.Code_CODE_OVERLOADED}) },
			func() { vs.errorReturned(c.turn, &messages.Reply{Hold: 1}) },
			func() { vs.checkActivation(c.turn, protocol.ErrUnreadableState) },
			func() { vs.checkActivation(c.turn, errors.New("bad request")) },
		} {
			clear(vs.actors)
			fail()
			if e := vs.actors[c.act.ID]; e != nil {
				got[i] = e.count
			}
		}
		wantExactly(t, fmt.Sprintf("class %b", class), got, want)
	}
}

func TestActorRecoversAfterAQuietPeriod(t *testing.T) {
	c := newGuardCell(t, guard.Command)
	for range 2 { // first as a new master, which has no evidence yet
		c.skipTicksOf(protocol.RecoveredAfter - 1)
		wantExactly(t, "failing", c.countsAsFailing("a"), true)
		c.env.Tick++
		wantExactly(t, "notice", string(c.verdicts.review(c.act.ID, nil)), string(encode(&actors.Notice{Change: actors.Recovered})))
		wantExactly(t, "actors with evidence", len(c.verdicts.actors), 0)
		c.verdicts.turnFailed(c.turn, "broken", false)
	}
}

func TestActorFailsUntilItsFailedSendEnds(t *testing.T) {
	c := newGuardCell(t, guard.Send)
	c.verdicts.turnFailed(c.turn, "broken", false)
	c.skipTicksOf(time.Hour)
	other := c.turnOf(guard.Send)
	other.Delivery.FromKey = "other"
	c.verdicts.sendEnded(other)
	wantExactly(t, "after another sender's send", c.countsAsFailing("a"), true)
	c.verdicts.sendEnded(c.turn)
	wantExactly(t, "after the failed send", c.countsAsFailing("a"), false)
}

// failWork lists the work "w" of the actor a as failing.
func (f *fixture) failWork(sort messages.WorkType, hold uint64) *failing.Record {
	r := failing.NewRecord(1, 0, &messages.FailingWork{Type: sort, Kind: "counter", Key: "a", Name: "w"}, 1)
	f.failing.Failed(r, &messages.Reply{Hold: hold})
	return r
}

func TestActorFailsWhileItsWorkDoes(t *testing.T) {
	const timer, task = messages.WorkType_WORK_TYPE_TIMER, messages.WorkType_WORK_TYPE_TASK
	for name, c := range map[string]struct {
		sort         messages.WorkType
		changedTimer string
		ends, want   bool
	}{
		"timer":                   {timer, "other", false, true},
		"changed timer":           {timer, "w", false, false},
		"task named like a timer": {task, "w", false, true},
		"ended task":              {task, "other", true, false},
		"send to another actor":   {messages.WorkType_WORK_TYPE_SEND, "other", false, false},
	} {
		cell := newGuardCell(t, guard.Command)
		r := cell.failWork(c.sort, 0)
		cell.verdicts.recorded(cell.act, cell.turn, &actors.Effects{Timers: []*messages.TimerChange{{Name: c.changedTimer}}})
		if c.ends {
			cell.failing.Ended(r, false)
		}
		cell.skipTicksOf(time.Hour)
		wantExactly(t, name, cell.countsAsFailing("a"), c.want)
	}
	for hold, want := range map[uint64]int{0: 1, 1: protocol.FailingAfter} {
		f := newLocalFixture(t)
		f.failWork(timer, hold)
		wantExactly(t, "failures", f.verdicts.actors[counterNamed("a")].count, want)
	}
}

func TestSubscriberFailsDuringItsPause(t *testing.T) {
	alone := protocol.TopicHeader{Number: 1}
	for name, c := range map[string]struct {
		failedFor time.Duration
		nextFrom  string
		next      protocol.TopicHeader
		want      bool
	}{
		"another topic's message": {time.Minute, "other", alone, true},
		"the rest of the batch":   {time.Hour, "a", protocol.TopicHeader{Number: 2, Previous: 1}, true},
		"the repetition":          {time.Minute, "a", alone, false},
	} {
		cell := newGuardCell(t, guard.Send)
		cell.skipTicksOf(time.Minute)
		cell.verdicts.turnFailed(cell.turn, "broken", false)
		cell.skipTicksOf(c.failedFor)
		cell.turn.Delivery.GiveUp = protocol.TakenBackForPause
		cell.verdicts.sendEnded(cell.turn)
		cell.turn.Delivery = &messages.Delivery{FromKind: "counter", FromKey: c.nextFrom, CorrelationId: c.next.Encode()}
		cell.verdicts.sendEnded(cell.turn)
		cell.skipTicksOf(min(c.failedFor, protocol.SubscriberPauseMax) + 2*protocol.ProbeInterval - 1)
		wantExactly(t, "after "+name, cell.countsAsFailing("a"), c.want)
		cell.env.Tick++
		wantExactly(t, "after the pause", cell.countsAsFailing("a"), false)
	}
}

func TestWhichTurnsEndTheBackoffOfAFailingActor(t *testing.T) {
	changed := actors.Effects{Changed: true}
	for name, c := range map[string]struct {
		from, method  string
		done          actors.Effects
		verdict, want bool
	}{
		"a watcher's change":          {"parent", "Add", changed, true, true},
		"a watcher's bucket":          {"parent", "Add", actors.Effects{Buckets: []*messages.BucketWrite{{}}}, true, true},
		"any deletion":                {"other", "Add", actors.Effects{Deleted: true}, true, true},
		"no change":                   {"parent", "Add", actors.Effects{}, true, false},
		"a rejection":                 {"parent", "Add", actors.Effects{Changed: true, Rejection: &messages.Rejection{}}, true, false},
		"a new watch":                 {"parent", protocol.WatchMethod, changed, true, false},
		"another actor's change":      {"other", "Add", changed, true, false},
		"a change before the verdict": {"parent", "Add", changed, false, false},
	} {
		s := newSupervised(t)
		s.watch()
		a := s.activeCounter("fails")
		panicked := s.turnOf(guard.Command)
		panicked.req.Call.Key = "fails"
		for range 10 {
			s.runner.countFailure(a, panicked, false, "broken")
		}
		if c.verdict {
			s.wantVerdicts(t, "parent: broken")
		}
		send := s.turnOf(guard.Send)
		send.Delivery.FromKey, send.Method.Name = c.from, c.method
		s.verdicts.recorded(a, send, &c.done)
		wantExactly(t, name+" ends the backoff", a.backoff == turns.Backoff{}, c.want)
		wantExactly(t, name+" ends the quarantine", s.runner.quarantined(s.child, panicked) == nil, c.want)
		wantExactly(t, name+" ends the evidence", len(s.verdicts.actors) == 0, c.done.Deleted)
	}
}

func TestActorWithUnreadableWatchersCountsAsWatched(t *testing.T) {
	for f, want := range map[*fixture]bool{newLocalFixture(t): true, newTransactionFixture(t): false} {
		pt := f.state.PartitionAt(1)
		all := rows.Key(pt.Space, nil)
		f.store.CorruptRange(all, rows.PrefixEnd(all))
		wantExactly(t, "watched", f.verdicts.isWatched(pt, counterNamed("a")), want)
	}
}

func TestFailedSendStopsCountingOnceItSucceeds(t *testing.T) {
	p := newProbe(t)
	c := p.script("fail").sentBy("ann", 1, 0)
	p.run(c)
	e := p.verdicts.actors[p.actorID()]
	p.want("failing sends", len(e.sends), 1)
	p.cured = true
	p.run(c)
	p.want("after the success", len(e.sends), 0)
}

func TestEvidenceBelongsToThePartitionOfItsActor(t *testing.T) {
	f := newTwoPartitionFixture(t)
	wantExactly(t, "partition", f.verdicts.add(counterNamed("bb"), "broken", false).pt.Number, 2)
	pt := f.state.PartitionAt(2)
	watcher := rows.BucketKey(pt.Space, counterNamed("bb"), protocol.WatchersBucket, []byte("counter/a"))
	f.store.Edit(rows.PutMessage(watcher, &messages.Relation{Id: 1}))
	wantExactly(t, "watched", f.verdicts.isWatched(pt, counterNamed("bb")), true)
}

func TestQuietPeriodCountsFromTheLastFailureAndAPauseFromTheFirst(t *testing.T) {
	c := newGuardCell(t, guard.Send)
	c.verdicts.add(c.act.ID, "broken", false)
	c.skipTicksOf(time.Minute)
	c.verdicts.add(c.act.ID, "broken", false)
	wantExactly(t, "after the second failure", c.countsAsFailing("a"), true)
	c.turn.Delivery.GiveUp = protocol.TakenBackForPause
	c.verdicts.sendEnded(c.turn)
	c.skipTicksOf(time.Minute)
	wantExactly(t, "during the pause", c.countsAsFailing("a"), true)
}

func TestDeletionOfAnUnwatchedActorDoesNotEndAQuarantine(t *testing.T) {
	s := newSupervised(t)
	a := s.activeCounter("fails")
	panicked := s.turnOf(guard.Command)
	panicked.req.Call.Key = "fails"
	for range 10 {
		s.runner.countFailure(a, panicked, false, "broken")
	}
	s.wantVerdicts(t)
	s.verdicts.recorded(a, s.turnOf(guard.Send), &actors.Effects{Deleted: true})
	wantExactly(t, "quarantined", s.runner.quarantined(s.child, panicked) != nil, true)
}
