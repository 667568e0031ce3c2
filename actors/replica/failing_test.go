package replica

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	pb "go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/examples/counter/counterpb"
	"github.com/ringmaster/ringmaster/messages"
)

type (
	jobTx = *actors.Tx[*counterpb.Counter]
	delta = *counterpb.AddRequest
)

func jobCommand(name string) actors.Command[delta, *counterpb.Count] {
	return actors.NewCommand[delta, *counterpb.Count]("job", name)
}

var (
	jobRun  = jobCommand("Run")
	jobTask = actors.NewTask[delta, delta]("job", "Task")
)

// jobs is a group whose actors run timers, sends and task results through one command, which
// fails for the keys in broken.
type jobs struct {
	*testGroup
	broken map[string]bool
}

func newJobs(t *testing.T, nodes int, version uint64) *jobs {
	t.Helper()
	j := &jobs{testGroup: newGroup(t, nodes, nodes, Limits{SendFailures: 3, SendWindow: 4}), broken: map[string]bool{}}
	for _, id := range j.order {
		j.deploy(id, version)
	}
	j.until("a master", func() bool { return j.master() != nil })
	return j
}

func (j *jobs) behavior(version uint64) *actors.Behavior {
	on := func(c actors.Command[delta, *counterpb.Count], f func(jobTx, delta)) actors.Option {
		return actors.On(c, func(tx jobTx, m delta) (*counterpb.Count, error) { f(tx, m); return &counterpb.Count{}, nil })
	}
	again := jobCommand("Again")
	return actors.Define("job", actors.Version(version),
		actors.On(jobRun, func(tx jobTx, m delta) (*counterpb.Count, error) {
			if j.broken[tx.Actor().Key] {
				return nil, errors.New("out of order")
			}
			tx.State.Value += m.GetDelta()
			return &counterpb.Count{}, nil
		}),
		on(jobCommand("Timer"), func(tx jobTx, m delta) { jobRun.Schedule(tx, m, actors.In(time.Second), actors.Named("t")) }),
		on(jobCommand("Cancel"), func(tx jobTx, _ delta) { tx.Cancel("t") }),
		on(jobCommand("Send"), func(tx jobTx, m delta) { jobRun.Send(tx, strings.TrimPrefix(tx.Actor().Key, "to-"), m) }),
		on(jobCommand("Start"), func(tx jobTx, m delta) { jobTask.Go(tx, m, jobRun) }),
		on(again, func(tx jobTx, m delta) {
			tx.State.Value++
			if tx.State.GetValue() < m.GetDelta() {
				again.Schedule(tx, m, actors.At(time.Unix(1, 0)), actors.Named("t"))
			}
		}),
		actors.Do(jobTask, func(_ context.Context, m delta) (delta, error) { return m, nil }))
}

// deploy gives a running node a version of the behavior; 0 removes it.
func (j *jobs) deploy(id string, version uint64) {
	cfg := &j.nodes[id].host.node.Cfg
	delete(cfg.Behaviors, "job")
	if version > 0 {
		cfg.Behaviors["job"] = j.behavior(version)
	}
	cfg.Work = func(run func()) { run() }
	cfg.KindsOf = func(node string) []string { return slices.Collect(maps.Keys(j.nodes[node].host.node.Cfg.Behaviors)) }
	cfg.VersionOf = func(node, kind string) uint64 {
		if b := j.nodes[node].host.node.Cfg.Behaviors[kind]; b != nil {
			return b.Version()
		}
		return 0
	}
	cfg.Submit = func(c *messages.Call, done func(*messages.Reply)) {
		cfg.System.Root.Send(j.nodes[id].pid, &call.Request{Call: c, Done: done})
	}
}

// restart starts a node again with another version.
func (j *jobs) restart(id string, version uint64) {
	j.kill(id)
	j.start(id)
	j.deploy(id, version)
	j.until("a master", func() bool { return j.master() != nil })
}

func jobCall(key, method string, by int64) *messages.Call {
	payload, _ := proto.Marshal(&counterpb.AddRequest{Delta: by})
	return &messages.Call{Kind: "job", Key: key, Method: method, Payload: payload}
}

func (j *jobs) value(key string) int64 {
	row, err := j.master().state.Partitions()[0].Actor(actors.ActorID{Kind: "job", Key: key})
	state := &counterpb.Counter{}
	if err != nil || proto.Unmarshal(row.GetState(), state) != nil {
		j.t.Fatalf("read job/%s: %v", key, err)
	}
	return state.GetValue()
}

func (j *jobs) failing(ask *messages.AskFailing) *messages.FailingList {
	ask.Limit = 100
	reply := j.do(&messages.Call{
		Question: &messages.Question{Question: &messages.Question_Failing{Failing: ask}}, Partition: groupPartition,
	})
	list := &messages.FailingList{}
	if err := proto.Unmarshal(reply.GetPayload(), list); err != nil {
		j.t.Fatal(err)
	}
	return list
}

func (j *jobs) backlog() *messages.Backlog { return j.master().report(true).GetBacklog() }

// cause starts one timer, one send and one task, which add 1, 10 and 100 to an actor.
func (j *jobs) cause(key string) {
	j.do(jobCall(key, "Timer", 1))
	j.do(jobCall("to-"+key, "Send", 10))
	j.do(jobCall(key, "Start", 100))
}

func (j *jobs) untilAllFail() {
	j.until("all work is reported", func() bool {
		b := j.backlog()
		return b.GetFailingTimers() == 1 && b.GetFailingSends() == 1 && b.GetFailingTasks() == 1
	})
}

func TestFailingWorkIsKeptUntilItIsRetried(t *testing.T) {
	j := newJobs(t, 1, 1)
	j.broken["x"] = true
	j.cause("x")
	j.untilAllFail()
	before := j.failing(&messages.AskFailing{})
	j.ticks(700)
	if b := j.backlog(); b.GetOverdueTimers() != 1 || b.GetStalledSends() != 1 {
		t.Errorf("after 35 s: %v", b)
	}

	j.restart("A", 1)
	j.untilAllFail()
	for _, w := range before.GetWork() {
		got := j.failing(&messages.AskFailing{Ids: []string{w.GetId()}, Action: messages.FailingAction_FAILING_ACTION_RETRY})
		if got.GetFailed() != 1 || got.GetTotal() != 1 ||
			!strings.Contains(got.GetWork()[0].GetReason(), "out of order") || got.GetWork()[0].GetMethod() != "Run" {
			t.Errorf("a retry of %v on the next master: %v", w, got)
		}
	}

	j.broken["x"] = false
	if got := j.failing(&messages.AskFailing{Action: messages.FailingAction_FAILING_ACTION_RETRY}); got.GetSucceeded() != 3 ||
		got.GetTotal() != 0 {
		t.Errorf("a retry after the fix: %v", got)
	}
	j.ticks(100)
	if j.value("x") != 111 || j.backlog() != nil {
		t.Errorf("the value is %d, want 111; backlog %v", j.value("x"), j.backlog())
	}
}

func TestRetriesOfAnOperatorDoNotLengthenThePause(t *testing.T) {
	j := newJobs(t, 1, 1)
	j.broken["x"] = true
	began := j.master().env.Tick
	j.cause("x")
	j.untilAllFail()
	for range 12 {
		if got := j.failing(&messages.AskFailing{Action: messages.FailingAction_FAILING_ACTION_RETRY}); got.GetFailed() != 3 {
			t.Fatalf("a retry before the fix: %v", got)
		}
	}
	j.broken["x"] = false
	j.ticks(int(j.master().env.Tick-began) + 10)
	if j.value("x") != 111 {
		t.Errorf("the value is %d, want 111; backlog %v", j.value("x"), j.backlog())
	}
}

func TestDiscardedWorkNeverRuns(t *testing.T) {
	j := newJobs(t, 1, 1)
	j.broken["x"] = true
	j.cause("x")
	j.do(jobCall("to-x", "Send", 1000))
	j.untilAllFail()
	if got := j.failing(&messages.AskFailing{Key: "y", Action: messages.FailingAction_FAILING_ACTION_DISCARD}); got.GetDiscarded() != 0 {
		t.Errorf("discarding the work of another actor: %v", got)
	}
	if got := j.failing(&messages.AskFailing{
		Kind: "job", Action: messages.FailingAction_FAILING_ACTION_DISCARD,
	}); got.GetDiscarded() != 4 || got.GetTotal() != 0 {
		t.Errorf("discarding three, and the send behind one: %v", got)
	}
	j.broken["x"] = false
	j.ticks(40)
	j.restart("A", 1)
	j.ticks(100)
	if j.value("x") != 0 || j.backlog() != nil {
		t.Errorf("the value is %d, want 0; backlog %v", j.value("x"), j.backlog())
	}
}

func TestCanceledTimerLeavesTheList(t *testing.T) {
	j := newJobs(t, 1, 1)
	j.broken["x"] = true
	j.do(jobCall("x", "Timer", 1))
	j.ticks(300)
	j.do(jobCall("x", "Cancel", 0))
	j.ticks(3)
	if j.backlog() != nil {
		t.Errorf("backlog: %v", j.backlog())
	}
}

func TestSendsPassAFailingOne(t *testing.T) {
	j := newJobs(t, 1, 1)
	j.broken["x"] = true
	j.do(jobCall("to-x", "Send", 1))
	const sends = 40 // ten windows
	for range sends {
		j.do(jobCall("to-y", "Send", 1))
	}
	j.until("the other sends arrive", func() bool { return j.value("y") == sends })
}

func TestTimerSetAgainForTheSameTime(t *testing.T) {
	j := newJobs(t, 1, 1)
	j.do(jobCall("x", "Again", 3))
	r := j.master()
	// The next hint is due before the master has handled the end of the timer's turn.
	j.crash = func(_, point string) bool {
		if point == "replica.timerEnded" {
			r.master().StartWork()
		}
		return false
	}
	j.until("the timer has fired twice", func() bool { return j.value("x") == 3 })
}

func TestRollbackRefusesOnlyNewerActors(t *testing.T) {
	j := newJobs(t, 1, 1)
	j.do(jobCall("old", "Run", 1))
	j.do(jobCall("timed", "Run", 1))
	j.restart("A", 2)
	j.broken["new"] = true
	j.cause("new")
	j.do(jobCall("timed", "Timer", 1)) // its state does not change
	j.broken["new"] = false
	j.restart("A", 1)

	j.add("other")
	j.do(jobCall("old", "Run", 1))
	for _, c := range []*messages.Call{jobCall("new", "Run", 1), jobCall("timed", "Run", 1), jobCall("new", "OnlyInVersion2", 1)} {
		got := askMaster(j.testGroup, c)
		if text := got.GetMessage(); got.GetCode() != messages.Code_CODE_FAILED ||
			!strings.Contains(text, "version 2") || !strings.Contains(text, "version 1") {
			t.Errorf("%s of %s: %v", c.GetMethod(), c.GetKey(), got)
		}
	}
	j.ticks(1000)
	want := &messages.NewerActors{Kind: "job", Written: 2, Running: 1, Count: 2}
	if b := j.backlog(); len(b.GetNewer()) != 1 || !proto.Equal(b.GetNewer()[0], want) ||
		b.GetFailingTimers() != 2 || b.GetFailingSends() != 1 || b.GetFailingTasks() != 1 {
		t.Errorf("backlog: %v", b)
	}
	j.do(&messages.Call{Kind: "job", Key: "timed", Delete: true})
	j.until("the deleted actor is not counted", func() bool {
		return j.backlog().GetNewer()[0].GetCount() == 1 && j.backlog().GetFailingTimers() == 1
	})

	j.restart("A", 2)
	j.until("the waiting work has run", func() bool { return j.value("new") == 111 && j.backlog() == nil })
}

func TestMasterTransfersForANewerVersion(t *testing.T) {
	j := newJobs(t, 3, 2)
	j.do(jobCall("x", "Run", 1))
	j.ticks(40)
	j.restart("A", 1)
	j.restart("B", 1)
	j.kill("C")
	j.until("an older master", func() bool { return j.master() != nil })
	j.add("other")
	j.start("C")
	j.deploy("C", 2)
	j.until("the newer node is the master", func() bool { return j.master() != nil && j.masterNode() == "C" })
	j.do(jobCall("x", "Run", 1))
	if r := j.master(); !r.host.masters.Downgrades("A", r.state.Base.GetKinds()) {
		t.Error("an older node may get the mastership for balance")
	}
}

func TestWorkOfARemovedKindCanBeDiscarded(t *testing.T) {
	j := newJobs(t, 1, 1)
	j.broken["x"] = true
	j.cause("x")
	j.restart("A", 0)
	j.untilAllFail()
	if got := j.failing(&messages.AskFailing{Action: messages.FailingAction_FAILING_ACTION_DISCARD}); got.GetDiscarded() != 3 {
		t.Errorf("got %v", got)
	}
	j.broken["x"] = false
	j.ticks(40)
	j.restart("A", 1)
	j.ticks(100)
	if j.value("x") != 0 {
		t.Errorf("the value is %d", j.value("x"))
	}
}

func TestActorThatCannotBeActivatedCanBeDeleted(t *testing.T) {
	j := newJobs(t, 1, 1)
	j.do(jobCall("x", "Run", 1))
	j.restart("A", 1)
	j.nodes["A"].host.node.Cfg.Behaviors["job"] = actors.Define("job", actors.Version(2),
		actors.Upgrade(2, func(*counterpb.Counter) error { return errors.New("no way") }),
		actors.On(jobRun, func(jobTx, delta) (*counterpb.Count, error) { return &counterpb.Count{}, nil }))
	if got := askMaster(j.testGroup, jobCall("x", "Run", 1)); !strings.Contains(got.GetMessage(), "no way") {
		t.Fatalf("got %v", got)
	}
	j.do(&messages.Call{Kind: "job", Key: "x", Delete: true})
	j.do(jobCall("x", "Run", 1))
}

func TestMasterReportsWhyItDoesNotServe(t *testing.T) {
	j := newJobs(t, 3, 1)
	j.ticks(100)
	r := j.master()
	if why := r.report(true).GetBlocked(); why != "" {
		t.Fatalf("a master that serves reports %q", why)
	}
	// Heartbeats pass, so it stays the master, but nothing is committed.
	j.lost = func(_, _ string, message any) bool {
		j.editFrame(message, func(m *pb.Message) bool { return len(m.GetEntries()) == 0 })
		return false
	}
	j.try(jobCall("x", "Run", 1))
	j.ticks(100)
	if !strings.Contains(r.report(true).GetBlocked(), "can't commit") {
		t.Errorf("got %q", r.report(true).GetBlocked())
	}
}

// The next master finds the deletion in the log, before it is in the rows.
func TestDeletedActorIsNotNewer(t *testing.T) {
	j := newJobs(t, 1, 2)
	j.do(jobCall("x", "Run", 1))
	j.do(&messages.Call{Kind: "job", Key: "x", Delete: true})
	j.restart("A", 1)
	reply := j.try(jobCall("x", "Run", 5))
	j.until("an answer", func() bool { return reply() != nil })
	if reply().GetCode() != messages.Code_CODE_OK || j.value("x") != 5 {
		t.Errorf("version 1 answers %v, and the value is %d, want 5", reply(), j.value("x"))
	}
}
