package tasks

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/internal/library"
	"github.com/ringmaster/ringmaster/actors/replica/internal/apply"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/messages"
)

var errJob = errors.New("the job failed")

// withRemoteAttempt returns a new master whose only task runs on node B.
func withRemoteAttempt(t *testing.T) *fixture {
	f := newFixture(t, actors.TaskPolicy{}, nil)
	turn := startOf("a")
	row := turn.GetWorks()[0]
	row.Id, row.Uid, row.State = 1, "uid", &messages.TaskState{Attempt: 1, Node: "B"}
	f.logTurn(turn)
	f.flush()
	f.elect()
	return f
}

func TestEventsTakeEffectOnceAndInOrder(t *testing.T) {
	f := withRemoteAttempt(t)
	send := func(node string, number uint32, sequence uint64) []string {
		for range 2 {
			f.Status(&messages.AttemptStatus{
				NodeId: node, Attempt: &messages.AttemptID{Partition: 1, Task: 1, Number: number},
				Event: &messages.AttemptEvent{Sequence: sequence, End: sequence == 2},
			})
			f.Advance(f.take)
		}
		return f.taken()
	}
	f.expect("other node, other attempt, early", "[],[],[]", send("C", 1, 1), send("B", 2, 1), send("B", 1, 2))
	f.expect("report", "[],[a:report],[],[]", f.pass(4*time.Second), send("B", 1, 1), send("B", 1, 1), f.pass(4*time.Second))
	f.elect()
	f.expect("at the next master", "[],false,[a:done],[]", send("B", 1, 1), f.Ended(f.pt, 1), send("B", 1, 2), send("B", 1, 2))
	f.expect("the attempt is told", "true,true", f.remote[len(f.remote)-1].(*messages.AttemptPoll).GetStop(), f.Ended(f.pt, 1))
	f.elect()
	f.expectNothingLeft()
}

func TestSilentNodeLosesItsAttempt(t *testing.T) {
	for name, c := range map[string]struct {
		linked  bool
		former  string
		blocked time.Duration
		after   time.Duration
		polls   int
	}{
		"linked":       {true, "C", 0, silenceMax, 11},
		"unlinked":     {false, "C", 0, unlinkedMax, 1},
		"removed":      {false, "B", 0, unlinkedMax, 5},
		"blocked loop": {true, "C", time.Minute, 4250 * time.Millisecond, 10},
	} {
		f := withRemoteAttempt(t)
		f.cfg.Linked = func(string) bool { return c.linked }
		f.table.Former = []*messages.FormerMember{{NodeId: c.former}}
		f.now += int64(c.blocked)
		f.expect(name, "[],[a:attempt2]", f.pass(c.after-1), f.pass(time.Second/4))
		f.expect(name+", polls", fmt.Sprint(c.polls), len(f.remote))
	}
}

func TestNewMasterRecallsUnwrittenTurns(t *testing.T) {
	for _, written := range []bool{false, true} {
		f := newFixture(t, actors.TaskPolicy{}, nil)
		f.pauseTasks()
		f.startJobs("a", "b", "c")
		f.flush()
		f.startJobs("d")
		f.cancelJob("a")
		f.disk.Corrupt(rows.WorkKey(f.pt.Space, 1))
		f.logTurn(&messages.Turn{StoppedTasks: []uint64{2}})
		if written {
			f.flush()
		}
		f.elect()
		f.flush()
		f.startJobs("e")
		f.expect("steps, tasks", "[b:failed],[c:waiting d:waiting e:waiting],5", f.pass(time.Second), f.listed(everything), f.lastID[1])
	}
}

func TestPreparedResultKeepsItsTaskFromRunning(t *testing.T) {
	f := withRemoteAttempt(t)
	f.Table = New(f.Config)
	f.Load(f.pt)
	req := &call.Request{Call: &messages.Call{Cause: &messages.Cause{Cause: &messages.Cause_Work{Work: &messages.WorkDone{Id: 1}}}}}
	f.expect("error", "<nil>", f.ReplayPrepared(f.pt, req))
	f.Start()
	f.expect("while it is prepared", "[],[a:waiting]", f.pass(2*silenceMax), f.listed(everything))
	req.Done(&messages.Reply{Code: messages.Code_CODE_OVERLOADED})
	f.expect("after a refusal", "[a:attempt2]", f.pass(time.Second))
}

func TestTurnsFindTasksThatAreNotLoadedYet(t *testing.T) {
	d := actors.ActorID{Kind: "k", Key: "d"}
	for name, end := range map[string]func(*fixture){
		"cancel": func(f *fixture) { f.cancelJob("d") },
		"stop":   func(f *fixture) { f.stopJob("d") },
		"ask":    func(f *fixture) { f.expect("has", "true", f.Has(f.pt, d)); f.cancelJob("d") },
		"cancel all": func(f *fixture) {
			turn := &messages.Turn{Kind: "k", Key: "d"}
			f.CancelAll(f.pt, turn)
			f.commit(turn)
		},
	} {
		f := newFixture(t, actors.TaskPolicy{}, nil)
		f.pauseTasks()
		f.startJobs("a", "b", "c", "d")
		f.flush()
		var reads []func()
		f.cfg.Limits.ScanRows = 1
		f.cfg.Background = func(read func()) { reads = append(reads, read) }
		f.Pool.Scans.Add(scansMax)
		f.elect()
		f.expect("loaded tasks, reads beside others", "1,0", f.Len(), len(reads))
		f.Await(f.pt)
		f.pass(time.Second)
		reads[0]()
		f.settle()
		f.expect("loaded tasks, reads", "2,2", f.Len(), len(reads))
		end(f)
		reads[1]()
		f.settle()
		f.expect(name, "[a:waiting b:waiting c:waiting],false,2", f.listed(everything), f.Has(f.pt, d), f.Pool.Scans.Load())
	}
}

func TestCancelingAllTasksSparesOtherActors(t *testing.T) {
	f := newFixture(t, actors.TaskPolicy{Concurrency: 2}, nil)
	f.startJobs("a", "b", "a", "c")
	has := func(kind, key string) bool { return f.Has(f.pt, actors.ActorID{Kind: kind, Key: key}) }
	f.flush()
	f.expect("tasks in memory", "2", len(f.open.inMemory))
	f.startJobs("a")
	turn := &messages.Turn{Kind: "k", Key: "a"}
	f.CancelAll(f.pt, turn)
	f.CancelAll(f.pt, turn)
	f.expect("canceled", "[1 3 5],true", turn.GetCanceledTasks(), f.Ended(f.pt, 1))
	f.expect("actors with tasks", "false,true,true,false", has("k", "a"), has("k", "b"), has("k", "c"), has("other", "c"))
	f.commit(turn)
	figures := []*messages.PartitionFigures{{}}
	f.CountByPartition(figures)
	f.expect("open, steps", "2,[c:attempt1],[b:done],[c:done]", figures[0].GetWorksOpen(), f.finish(nil), f.finish(nil), f.finish(nil))
	f.expectNothingLeft()
}

func TestUncommittedStartNeverRunsAfterItsEnd(t *testing.T) {
	for _, end := range []string{"cancel", "stop", "election"} {
		f := newFixture(t, actors.TaskPolicy{}, nil)
		start := startOf("a")
		next := &messages.Turn{Kind: "k", Key: "a"}
		f.Record(f.pt, start, nil, nil)
		switch end {
		case "cancel":
			f.Record(f.pt, next, []actors.CanceledTask{{Name: "Job", Label: "x"}, {Name: "Job", Label: "x"}}, nil)
		case "stop":
			f.Record(f.pt, next, nil, []library.StoppedTask{{Name: "Job", Label: "x"}, {Name: "Other"}})
		default:
			f.elect()
			start = next
		}
		f.commit(start)
		f.commit(next)
		f.expectNothingLeft()
	}
}

func TestRetriesAreListedAndLogged(t *testing.T) {
	f := newFixture(t, actors.TaskPolicy{MaxAttempts: 3, Backoff: 4 * time.Second, Concurrency: 1}, nil)
	for _, key := range []string{"a", "b", "c"} {
		f.startJobs(key)
		f.pass(time.Second)
	}
	f.finish(errJob)
	f.flush()
	f.expect("all", "[a:retrying b:running c:waiting],72", f.listed(everything), f.Env.WaitingTasks.Load())
	f.expect("oldest, by key, by state", "[c:waiting],[a:retrying],[c:waiting]",
		f.listed(call.TaskQuery{Limit: 1}), f.listed(call.TaskQuery{Key: "a"}), f.listed(call.TaskQuery{State: call.TaskWaiting}))
	f.cancelJob("c")
	f.expect("second attempt", "[b:done],[],[a:attempt2]", f.finish(nil), f.pass(time.Second), f.pass(3*time.Second))
	f.expect("third attempt", "[a:retry],[a:attempt3],[a:failed]", f.finish(errJob), f.pass(8*time.Second), f.finish(errJob))
	f.expect("outcomes", "failed/succeeded/failed/failed", strings.Join(f.outcomes, "/"))
	f.expect("warnings", "1,2", f.logged("will be retried"), f.logged("task failed"))
	f.expectNothingLeft()
}

func TestBacklogStartsInTurnWithinAQuota(t *testing.T) {
	f := newFixture(t, actors.TaskPolicy{}, nil)
	f.pauseTasks()
	f.Env.Groups.Add(unwrittenMax)
	f.startJobs("a")
	f.expect("rows are due", "false", f.State.FlushDue(0))
	f.startJobs(slices.Repeat([]string{"a"}, 139)...)
	f.expect("rows are due", "true", f.State.FlushDue(0))
	f.table.PausedWork = nil
	f.Record(f.pt, startOf("late"), nil, nil)
	f.expect("slots for a newcomer", "0", f.Pool.slots[slotHeld])
	for _, want := range []string{"128", "8"} {
		f.Advance(f.take)
		f.expect("starts", want, len(f.taken()))
	}
	f.Close()
	f.expect("slots and memory after the term", "136,0", f.Pool.slots[slotHeld], f.Env.WaitingTasks.Load())
}

func TestUnknownTasksAreListedWithinTheirMemory(t *testing.T) {
	f := newFixture(t, actors.TaskPolicy{}, nil)
	f.cfg.Limits.TaskBytes = blockedShare * taskBytes
	for _, key := range []string{"a", "b"} {
		turn := startOf(key)
		turn.Works[0].Name = "Unknown"
		f.play(turn, nil, nil)
	}
	f.expect("tasks, memory", "[a:waiting b:retrying],1025", f.listed(everything), f.Pool.BlockedBytes.Load())
	f.pass(blockedPause)
	unlisted := 0
	f.Unlisted(func(_ string, count int) { unlisted += count })
	f.expect("listed, unlisted", "1,1", len(slices.Collect(f.Failing.Reported)), unlisted)
	f.open.inMemory[taskID{1, 1}].failure.Discard()
	f.expect("discarded", "[a:discarded by an operator],1", f.pass(2*blockedPause), f.logged("an operator discarded"))
	f.play(&messages.Turn{Kind: "k", Key: "b"}, []actors.CanceledTask{{Name: "Unknown", Label: "x"}}, nil)
	f.expect("listed", "[]", slices.Collect(f.Failing.Reported))
	f.expectNothingLeft()
}

func TestRefusedCommandsOfATask(t *testing.T) {
	f := newFixture(t, actors.TaskPolicy{}, nil)
	f.startJobs("a")
	var refused error
	f.firstRun().attempt.Deliver(nil, func(err error) { refused = err })
	for _, reply := range []*messages.Reply{{Code: messages.Code_CODE_OVERLOADED}, {NeedsProgram: true}} {
		f.refusal = reply
		f.expect("a report waits", "[]", f.pass(time.Second))
	}
	f.refusal = &messages.Reply{Code: messages.Code_CODE_FAILED, Message: "broken"}
	f.expect("a report fails, and the end waits", "[a:broken],[]", f.pass(5*time.Second), f.finish(errJob))
	e, _ := errors.AsType[*actors.Error](refused)
	f.expect("code, failing command", "true,failed", e.Code == actors.CodeFailed, f.open.inMemory[taskID{1, 1}].failure.Work.GetMethod())
	f.expect("the result keeps only its memory", "{[0 0 0 1] 4098}", f.Pool.usage)
	f.pass(2 * orphanTime)
	f.refusal = nil
	f.expect("afterwards", "[a:failed]", f.pass(time.Minute))
	f.expectNothingLeft()
}

func TestStepOfATaskIsTakenOnceUntilItsCommit(t *testing.T) {
	f := withRemoteAttempt(t)
	id := &messages.AttemptID{Partition: 1, Task: 1, Number: 1}
	f.Status(&messages.AttemptStatus{NodeId: "B", Attempt: id, Event: &messages.AttemptEvent{Sequence: 1, End: true}})
	var steps []*Step
	for range 2 {
		f.Advance(func(s *Step) { steps = append(steps, s) })
		f.Status(&messages.AttemptStatus{NodeId: "B", Attempt: id, Gone: true})
	}
	f.take(steps[0])
	f.expect("steps, ended before the commit", "1,true", len(steps), f.Ended(f.pt, 1))
}

func TestEndWaitsForAProgramThatHasTheKind(t *testing.T) {
	for _, stopped := range []bool{false, true} {
		f := newFixture(t, actors.TaskPolicy{MaxAttempts: 9}, nil)
		f.startJobs("a")
		behavior := f.Behavior
		f.Behavior = func(*apply.Partition, actors.ActorID) (*actors.Behavior, *messages.Reply) {
			return nil, &messages.Reply{NeedsProgram: true}
		}
		if stopped {
			f.stopJob("a")
		}
		f.expect("without it", "[],1", f.finish(actors.Permanent(errJob)), len(slices.Collect(f.Failing.Reported)))
		f.Behavior = behavior
		f.expect("with it", "[a:failed]", f.pass(time.Second))
	}
}

func TestTaskStoppedDuringARepairNeverRuns(t *testing.T) {
	f := newFixture(t, actors.TaskPolicy{}, nil)
	f.pauseTasks()
	f.startJobs("a")
	f.flush()
	key := rows.WorkKey(f.pt.Space, 1)
	value, _, _ := f.disk.Get(key)
	f.disk.Corrupt(key)
	f.stopJob("a")
	f.table.PausedWork = nil
	f.expect("while it is damaged", "[],[]", f.pass(time.Second), f.listed(everything))
	f.disk.Edit(rows.Op{Kind: rows.Put, Key: key, Value: value})
	f.expect("afterwards", "[a:failed]", f.pass(damagedPause))
	f.expectNothingLeft()
}

func TestEqualHashesDoNotConfuseTasks(t *testing.T) {
	f := newFixture(t, actors.TaskPolicy{}, nil)
	f.pauseTasks()
	f.startJobs("a")
	f.flush()
	l := f.waiting.lines[0]
	e := l.queue.remove(l.oldest())
	e.hash = hashOf("b", "x")
	l.add(e)
	f.expect("listed", "[]", f.listed(call.TaskQuery{Key: "b"}))
	e.offset = 1
	l.add(e)
	turn := &messages.Turn{Kind: "k", Key: "b"}
	f.CancelAll(f.pt, turn)
	f.Record(f.pt, turn, []actors.CanceledTask{{Name: "Job", Label: "x"}}, nil)
	f.expect("canceled, in memory", "[],0", turn.GetCanceledTasks(), len(f.open.inMemory))
	f.Record(f.pt, turn, nil, []library.StoppedTask{{Name: "Job", Label: "x"}})
	f.expect("stopped, in memory", "[],0", turn.GetStoppedTasks(), len(f.open.inMemory))
}

func TestOrderOfLoads(t *testing.T) {
	f := newFixture(t, actors.TaskPolicy{}, nil)
	all := []*load{{pausedUntil: 1}, {begun: true}, {begun: true}, {begun: true, awaited: true}, {begun: true, awaited: true}, {}}
	var next []int
	for i := range all {
		f.loads = all[:i+1]
		next = append(next, slices.Index(all, f.nextLoad()))
	}
	f.expect("the next load as the list grows", "[-1 1 1 3 3 5]", next)
}

func TestWaitingTasksOfANewMasterStayInTheRows(t *testing.T) {
	f := newFixture(t, actors.TaskPolicy{}, nil)
	f.pauseTasks()
	f.startJobs("a", "b")
	f.cancelJob("b")
	f.flush()
	f.startJobs("c")
	f.elect()
	f.expect("loading, tasks, in memory", "false,[a:waiting c:waiting],1", f.Loading(f.pt), f.listed(everything), len(f.open.inMemory))
	f.flush()
	f.table.PausedWork = nil
	f.Unlisted(func(string, int) { t.Error("tasks with a function are reported") })
	f.elect()
	f.expect("steps without a tick", "[a:attempt1 c:attempt1]", f.taken())
}

func TestFullMemoryRefusesTheLargestLinesFirst(t *testing.T) {
	end := &messages.Cause{Cause: &messages.Cause_Work{Work: &messages.WorkDone{}}}
	report := &messages.Cause{Cause: &messages.Cause_Report{Report: &messages.TaskReport{}}}
	for _, c := range []struct {
		own, total, started int
		cause               *messages.Cause
		refused             bool
	}{
		{80, 80, 1, nil, true},
		{5, 80, 1, nil, false},
		{0, 100, 1, nil, false},
		{80, 80, 2, end, false},
		{80, 80, 1, report, false},
		{100, 100, 1, end, false},
		{100, 100, 2, end, true},
		{100, 100, 1, report, true},
	} {
		f := newFixture(t, actors.TaskPolicy{}, nil)
		f.cfg.Limits.WaitingTaskBytes = 100
		f.Env.WaitingTasks.Add(c.total)
		f.Pool.waitingBytesOf(taskName{"k", "Job"}).Add(c.own)
		started := slices.Repeat(startOf("a").GetWorks(), c.started)
		f.expect(fmt.Sprintf("%+v", c), fmt.Sprint(c.refused), f.RefuseNew("k", started, c.cause) != nil)
	}
}

func TestSelectionKeepsTheOldestTasks(t *testing.T) {
	s := &Selection{Query: call.TaskQuery{Limit: 2}, Counts: call.TaskCounts{}}
	for i, since := range []int64{5, 6, 3, 1, 7, 1} {
		s.Add(call.Task{ID: fmt.Sprint(9 - i), Since: time.Unix(since, 0)})
	}
	kept := len(s.found)
	if list := s.List(0); kept != 3 || len(list) != 2 || list[0].ID+list[1].ID != "46" {
		t.Errorf("kept %d candidates, and listed %+v", kept, list)
	}
}

func TestResultMayStartATaskWithTheSameLabel(t *testing.T) {
	f := withRemoteAttempt(t)
	turn := startOf("a")
	turn.Cause = &messages.Cause{Cause: &messages.Cause_Work{Work: &messages.WorkDone{Id: 1}}}
	f.play(turn, nil, nil)
	f.expect("idle", "false", f.Idle())
	f.cancelJob("a")
	f.expect("steps after its cancellation", "[]", f.finish(nil))
}

func TestNewMasterRecallsTheCancellationOfAnUnwrittenTask(t *testing.T) {
	f := newFixture(t, actors.TaskPolicy{}, nil)
	f.pauseTasks()
	f.startJobs("a")
	f.cancelJob("a")
	f.elect()
	f.expectNothingLeft()
}
