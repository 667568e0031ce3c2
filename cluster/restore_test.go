package cluster

import (
	"errors"
	"net/http"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/cluster/api"
	"github.com/ringmaster/ringmaster/cluster/backup"
	"github.com/ringmaster/ringmaster/cluster/delivery"
	"github.com/ringmaster/ringmaster/cluster/sim"
	"github.com/ringmaster/ringmaster/examples/counter"
	"github.com/ringmaster/ringmaster/examples/counter/counterpb"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
	"github.com/ringmaster/ringmaster/internal/repartition"
	"github.com/ringmaster/ringmaster/messages"
)

// repartitioned is a backup that is converted to a number of partitions.
type repartitioned struct {
	manifest *messages.BackupManifest
	chunks   map[uint64][]*messages.BackupChunk
}

func (r *repartitioned) Manifest() *messages.BackupManifest { return r.manifest }

func (r *repartitioned) Chunks(p uint64, visit func(*messages.BackupChunk) error) (err error) {
	for _, c := range r.chunks[p] {
		err = errors.Join(err, visit(c))
	}
	return err
}

func readRepartitioned(t *testing.T, path string, count uint32) *repartitioned {
	t.Helper()
	in, err := backup.Open(path)
	if err != nil {
		t.Fatal(err)
	}
	defer in.Close()
	survey := repartition.NewSurvey(in)
	if _, err := backup.Verify(survey); err != nil {
		t.Fatal(err)
	}
	r := &repartitioned{proto.CloneOf(in.Manifest()), map[uint64][]*messages.BackupChunk{}}
	r.manifest.Table.PartitionCount = count
	plan, err := survey.Plan(count)
	for part := 1; err == nil && part <= plan.Parts(); part++ {
		err = plan.Convert(uint64(part), func(c *messages.BackupChunk) error {
			r.chunks[c.GetPartition()] = append(r.chunks[c.GetPartition()], c)
			return nil
		})
	}
	if err != nil {
		t.Fatal(err)
	}
	return r
}

// repartitionVault restores a backup of 8 partitions with money in flight into fewer and more.
// Both restores continue an interrupted one.
func repartitionVault(t *testing.T, path string) {
	for _, count := range []int{3, 20} {
		cfg := vaultConfig(t)
		cfg.Partitions = count
		cfg.Dir = t.TempDir()
		to := startLocal(t, 1, cfg)
		v := &vault{t: t}
		in := readRepartitioned(t, path, uint32(count))
		n := to.Nodes()[0].operations()
		id := in.Manifest().GetId()
		change, err := n.Restoring(t.Context(), &messages.RestoreRequest{Backup: id})
		if err != nil {
			t.Fatal(err)
		}
		first := in.chunks[2][0]
		raw, _ := proto.Marshal(first)
		v.until("the first chunk", func() string {
			return n.Restore(t.Context(), 2,
				&messages.RestoreStep{Backup: id, Epoch: change.GetEpoch(), Partition: 2, Chunk: raw, Last: first.GetLast()}).GetProblem()
		})
		o := operatorOf(t, to)
		r, err := o.Restore(t.Context(), RestoreConfig{Path: path})
		if err != nil || !r.Resumed || r.Timers < vaultAccounts || r.Repartitioned.ClosedSessions > 0 {
			t.Fatalf("%+v, %v", r, err)
		}
		t.Logf("%+v", r.Repartitioned)
		v.check(to.Nodes()[0].Client())
		verified(t, backupOf(t, to))
		if err := to.Stop(within(t, patience), "n1"); err != nil {
			t.Fatal(err)
		}
		if report, err := Audit([]string{filepath.Join(cfg.Dir, "n1")}, nil); err != nil || len(report.Violations) > 0 {
			t.Errorf("the audit: %+v, %v", report, err)
		}
	}
	sim.Test(t, sim.Config{
		Seed: 1, Nodes: 3, Behaviors: vaultConfig(t).Behaviors, Backup: readRepartitioned(t, path, 5),
		Duration: 5 * time.Second, Clients: 4, Workload: sim.RandomCalls, Faults: sim.Swarm(),
	}, nil)
}

func backupOf(t *testing.T, l *Local) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "backup")
	if _, err := operatorOf(t, l).Backup(t.Context(), BackupConfig{Path: path}); err != nil {
		t.Fatal(err)
	}
	return path
}

// A client uses one session ID for all partitions, so a merge can't tell its requests apart.
func TestRetriesAfterAMergeDoNotRun(t *testing.T) {
	inVirtualTime(t, testRetriesAfterAMergeDoNotRun)
}

func testRetriesAfterAMergeDoNotRun(t *testing.T) {
	start := func(partitions int) *Local {
		cfg := testConfig(t)
		cfg.Partitions = partitions
		return startLocal(t, 1, cfg)
	}
	add := func(l *Local, key string) messages.Code {
		payload, _ := proto.Marshal(&counterpb.AddRequest{Delta: 1})
		replies := make(chan *messages.Reply, 1)
		l.Nodes()[0].engine.Submit(&messages.Call{
			Kind: "counter", Key: key, Method: "Add", Payload: payload,
			Request: &messages.RequestID{Client: []byte("0123456789abcdef"), Sequence: 1, LowWater: 1},
		}, func(r *messages.Reply) { replies <- r })
		return await(t, "a reply", replies).GetCode()
	}
	from := start(2)
	to := start(1)
	keys := map[uint64]string{}
	for i := 0; len(keys) < 2; i++ {
		keys[ring.Partition("counter", account(i), 2)] = account(i)
	}
	for _, key := range keys {
		add(from, key)
	}
	r, err := operatorOf(t, to).Restore(t.Context(), RestoreConfig{Path: backupOf(t, from)})
	if err != nil || r.Repartitioned.ClosedSessions != 1 {
		t.Fatalf("%+v, %v", r, err)
	}
	for _, key := range keys {
		code := add(to, key)
		n, err := counter.Get.Call(t.Context(), to.Nodes()[0].Client(), key, nil)
		if code != messages.Code_CODE_SESSION_EXPIRED || n.GetValue() != 1 {
			t.Errorf("the retry returns %v, and %s is %v, %v", code, key, n, err)
		}
	}
}

// changeWork pauses or resumes work, and waits until every node knows.
func changeWork(t *testing.T, l *Local, path, classes string) {
	t.Helper()
	subscriber{l, t}.request(http.MethodPost, path+"?work="+classes, "", http.StatusOK)
	epoch := l.Nodes()[0].engine.Table().GetEpoch()
	for _, n := range l.Nodes() {
		waitFor(t, "the table", func() bool { return n.engine.Table().GetEpoch() >= epoch })
	}
}

// Each class is resumed while the other one is due. Once its work has run, the other would have.
func TestPausedRestoreOfWorkflows(t *testing.T) {
	testkit.Slow(t)
	inVirtualTime(t, testPausedRestoreOfWorkflows)
}

func testPausedRestoreOfWorkflows(t *testing.T) {
	e := startChores(t, nil)
	e.start("task")
	id := await(t, "the first attempt", e.attempts)
	e.start("call", "sleep")
	path := backupOf(t, e.Local)

	c := &chores{t: t, attempts: make(chan string, 100)}
	cfg := testConfig(t)
	cfg.Behaviors = []*actors.Behavior{c.desk(), c.workflow()}
	cfg.Partitions = 3
	c.Local = startLocal(t, 3, cfg)
	if r, err := operatorOf(t, c.Local).Restore(t.Context(), RestoreConfig{Path: path, Paused: true}); err != nil ||
		r.Tasks == 0 || len(r.Paused) != 3 {
		t.Fatalf("%+v, %v", r, err)
	}
	if err := errors.Join(c.Kill("n2"), c.Restart(t.Context(), "n2")); err != nil {
		t.Fatal(err)
	}
	ready(t, c.Local)
	c.start("new")
	awaitSample(t, c.Node("n2"), `ringmaster_work_paused{work="tasks"} 1`)
	if got := (subscriber{c.Local, t}).request(http.MethodGet, "/readyz?verbose", "", http.StatusOK); !strings.Contains(got,
		"timers, tasks and subscriptions are paused; run 'ringmaster resume'") {
		t.Errorf("the readiness is %s", got)
	}
	steps := func(run string) int {
		timeline, _ := chore.Timeline(within(t, patience), c.client(), run)
		return len(timeline.GetSteps())
	}
	changeWork(t, c.Local, api.ResumeWorkPath, "timers")
	waitFor(t, "the sleep to end", func() bool { return steps("sleep") == 2 })
	if len(c.attempts) > 0 {
		t.Fatal("a paused task has started")
	}

	changeWork(t, c.Local, api.PauseWorkPath, "timers")
	c.must(chore.Start(within(t, patience), c.client(), "nap", wrapperspb.String("sleep")))
	due := time.Now().Add(500 * time.Millisecond)
	waitFor(t, "the nap to be due", func() bool { return time.Now().After(due) })
	c.open.Store(true)
	changeWork(t, c.Local, api.ResumeWorkPath, "tasks")
	if got := c.result("task"); got != id || c.result("new") == "" || c.result("call") != "call" {
		t.Errorf("the task %s has ended as %s", id, got)
	}
	if steps("nap") != 1 {
		t.Error("a paused timer has fired")
	}
	changeWork(t, c.Local, api.ResumeWorkPath, "timers")
	c.result("nap")
}

func TestSubscriptionsInOtherPartitions(t *testing.T) {
	testkit.Slow(t)
	inVirtualTime(t, testSubscriptionsInOtherPartitions)
}

func testSubscriptionsInOtherPartitions(t *testing.T) {
	start := func(partitions int) subscriber {
		return startSubscriber(t, func(c *Config) { c.Partitions = partitions })
	}
	in := newInbox(t)
	s := start(4)
	rooms := strings.Fields("a b c d e f")
	s.create(in, http.StatusOK)
	in.refuse("bad")
	s.post("bad", "pq")
	for _, room := range rooms {
		s.post(room, "12")
	}
	failing := s.await("deliveries", func(v *delivery.Status) bool {
		return v.Delivered == 12 && v.Failing == 1 && v.Queued == 2
	}).Events[0].ID
	s.do("skip", failing)
	changeWork(t, s.Local, api.PauseWorkPath, "subscriptions")
	for _, room := range rooms {
		s.post(room, "3")
	}
	s.await("the pause", func(v *delivery.Status) bool { return v.AllPaused && v.Delivered == 12 })
	fewer := start(3)
	more := start(7)
	if err := s.copyTo(fewer); err != nil {
		t.Fatal(err)
	}
	if _, err := operatorOf(t, more.Local).Restore(t.Context(), RestoreConfig{Path: backupOf(t, fewer.Local), Paused: true}); err != nil {
		t.Fatal(err)
	}
	more.do("resume", "")
	changeWork(t, s.Local, api.ResumeWorkPath, "subscriptions")
	s.await("the original's deliveries", func(v *delivery.Status) bool { return v.Delivered == 18 })
	if err := s.Kill(); err != nil {
		t.Fatal(err)
	}
	more.await("the copy's pause", func(v *delivery.Status) bool { return v.Delivered == 12 && v.Queued == 1 && v.Skipped == 1 })
	in.refuse("")
	changeWork(t, more.Local, api.ResumeWorkPath, "subscriptions")
	in.await(t, "bad", "q")
	more.do("resend", failing)
	for _, room := range rooms {
		more.post(room, "4")
		in.await(t, room, "1234") // 3 came again, with the same ID
	}
	in.await(t, "bad", "qp")
	more.await("no earlier event to be sent again",
		func(v *delivery.Status) bool { return v.Delivered == 26 && v.Gaps == 0 && v.Queued == 0 })
}
