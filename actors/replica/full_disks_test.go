package replica

import (
	"strconv"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/examples/counter/counterpb"
	"github.com/ringmaster/ringmaster/messages"
)

func (j *jobs) setDiskFull(full bool) {
	j.nodes["A"].host.node.Cfg.DiskFull = func() bool { return full }
}

func TestWorkWaitsForSpace(t *testing.T) {
	j := newJobs(t, 1, 1)
	var tasks []func()
	j.nodes["A"].host.node.Cfg.Work = func(run func()) { tasks = append(tasks, run) }
	j.do(jobCall("x", "Timer", 1))
	j.do(jobCall("x", "Start", 100))

	j.setDiskFull(true)
	for _, run := range tasks {
		run()
	}
	j.ticks(700)
	if b := j.backlog(); j.value("x") != 0 || b.GetOverdueTimers() != 1 || len(b.GetFailingKinds()) > 0 {
		t.Errorf("on a full disk, the value is %d, want 0; backlog %v, want one overdue timer", j.value("x"), b)
	}

	j.setDiskFull(false)
	j.ticks(100)
	if j.value("x") != 101 || j.backlog() != nil || len(tasks) != 1 {
		t.Errorf("with space, the value is %d, want 101; backlog %v; the task ran %d times", j.value("x"), j.backlog(), len(tasks))
	}
}

func TestListsAndDiscardsNeedNoSpace(t *testing.T) {
	j := newJobs(t, 1, 1)
	j.broken["x"] = true
	j.cause("x")
	j.untilAllFail()
	j.setDiskFull(true)

	ask := &messages.Question{Question: &messages.Question_List{List: &messages.ListActors{Kind: "job"}}}
	list := &messages.ActorList{}
	err := proto.Unmarshal(j.do(&messages.Call{Question: ask, Partition: groupPartition}).GetPayload(), list)
	if err != nil || len(list.GetActors()) == 0 {
		t.Errorf("a list on a full disk: %v, %v", list, err)
	}
	if got := j.failing(&messages.AskFailing{Action: messages.FailingAction_FAILING_ACTION_DISCARD}); got.GetDiscarded() != 3 {
		t.Errorf("discarding on a full disk: %v", got)
	}
}

func TestIndexBuildWaitsForSpace(t *testing.T) {
	j := newJobs(t, 1, 1)
	const count = 600
	for i := range count {
		j.do(jobCall(strconv.Itoa(i), "Run", 1))
	}
	j.until("the rows are written", func() bool { return j.master().state.Waiting() == 0 })
	j.table.Level, j.limits.ScanRows = ring.Level2, count
	j.change(func(*messages.Assignment) {})
	j.kill("A")
	j.start("A")
	j.nodes["A"].host.node.Cfg.Behaviors["job"] = actors.Define("job", actors.Index("value"),
		actors.On(jobRun, func(jobTx, delta) (*counterpb.Count, error) { return &counterpb.Count{}, nil }))
	j.setDiskFull(true)
	status := func() *messages.IndexStatus {
		ask, list := &messages.Question{
			Question: &messages.Question_Indexes{Indexes: &messages.ListIndexes{Kind: "job"}},
		}, &messages.IndexList{}
		if err := proto.Unmarshal(j.do(&messages.Call{Question: ask, Partition: groupPartition}).GetPayload(), list); err != nil {
			t.Fatal(err)
		}
		return list.GetIndexes()[0]
	}
	j.until("the index exists", func() bool { return status().GetBuilt() > 0 })
	j.ticks(200)
	if status().GetReady() {
		t.Error("the index was built on a full disk")
	}
	j.setDiskFull(false)
	j.until("the index is ready", func() bool { return status().GetReady() })
	if got := status().GetBuilt(); got != count {
		t.Errorf("the index has %d actors, want %d", got, count)
	}
}
