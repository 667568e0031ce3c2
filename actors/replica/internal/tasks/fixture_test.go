package tasks

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"google.golang.org/protobuf/types/known/emptypb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/internal/library"
	"github.com/ringmaster/ringmaster/actors/replica/internal/apply"
	"github.com/ringmaster/ringmaster/actors/replica/internal/failing"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/actors/replica/rows/memstore"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/internal/attempt"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// fixture is node A, with the master of partition 1 and a limiter. The actors of kind k have one task, Job.
// Steps commit at once, and a task's function runs only when the test lets it return.
type fixture struct {
	*Table
	t       *testing.T
	cfg     *shared.Config
	disk    *memstore.Store
	table   *messages.Table
	pt      *apply.Partition
	job     *taskMethod
	limiter *Limiter
	now     int64
	log     strings.Builder
	// inbox has the undelivered messages of node A, and remote those for other nodes.
	inbox, remote []any
	functions     []func()
	// outcome is the error that the next function returns.
	outcome error
	// refusal answers the steps that have a command; nil commits them.
	refusal *messages.Reply
	// cutOff makes requests for permits fail. asks counts them.
	cutOff          bool
	asks            int
	steps, outcomes []string
}

// system takes megabytes, so the fixtures share it. It delivers to the newest one.
var system = actor.NewActorSystem(actor.WithLoggerFactory(func(*actor.ActorSystem) *slog.Logger { return slog.New(slog.DiscardHandler) }))

type wire struct{ f *fixture }

func (wire) SendSystemMessage(*actor.PID, any) {}
func (wire) Stop(*actor.PID)                   {}

func (w wire) SendUserMessage(to *actor.PID, message any) {
	if to.GetAddress() == "A" {
		w.f.inbox = append(w.f.inbox, message)
	} else {
		w.f.remote = append(w.f.remote, message)
	}
}

func newFixture(t *testing.T, policy actors.TaskPolicy, limits *attempt.Limits) *fixture {
	type empty = *emptypb.Empty
	f := &fixture{t: t, disk: memstore.New(), now: int64(time.Hour)}
	f.table = &messages.Table{Level: ring.Level5, Members: []*messages.Member{{NodeId: "A"}}}
	system.ProcessRegistry.RemoteHandlers = []actor.AddressResolver{func(*actor.PID) (actor.Process, bool) { return wire{f}, true }}
	b := actors.Define("k",
		actors.On(actors.NewCommand[empty, empty]("k", "Done"), func(_ *actors.Tx[empty], m empty) (empty, error) { return m, nil }),
		actors.DoWith(actors.NewTask[empty, empty]("k", "Job"), policy, func(_ context.Context, m empty) (empty, error) { return m, nil }))
	f.job = b.Works()[0]
	f.job.Limits = limits
	f.job.Replace(func(_ context.Context, payload []byte) ([]byte, error) { return payload, f.outcome })
	node := shared.NewNode(shared.Config{
		System: system, NodeID: "A", Store: f.disk, Rand: rand.New(rand.NewPCG(1, 2)), Behaviors: map[string]*actors.Behavior{"k": b},
		Clock: func() int64 { return f.now }, Table: func() *messages.Table { return f.table }, Submit: f.askLimiter,
		Logger:      slog.New(slog.NewTextHandler(&f.log, nil)),
		Work:        func(run func()) { f.functions = append(f.functions, run) },
		After:       func(_ time.Duration, run func()) { run() },
		TaskAttempt: func(_, _, outcome string, _ time.Duration) { f.outcomes = append(f.outcomes, outcome) },
	})
	env := shared.NewEnv(node, 1, 1)
	env.PID = node.Inbox
	state := apply.New(env, &apply.Buffers{})
	state.Reset(&messages.AppliedRow{})
	pool := NewPool(node)
	f.cfg = &node.Cfg
	f.pt = state.PartitionAt(1)
	f.limiter = NewLimiter(node)
	f.Table = New(Config{
		Env: env, State: state, Clock: apply.NewClock(env, state), Pool: pool, Permits: NewPermits(node, pool),
		Behavior: func(*apply.Partition, actors.ActorID) (*actors.Behavior, *messages.Reply) { return b, nil },
	})
	f.elect()
	return f
}

func (f *fixture) askLimiter(c *messages.Call, done func(*messages.Reply)) {
	f.asks++
	if f.cutOff {
		done(&messages.Reply{Code: messages.Code_CODE_NOT_MASTER, Message: "cut off"})
		return
	}
	answer := f.limiter.Answer(c.GetQuestion().GetPermits(), f.now)
	done(&messages.Reply{Code: messages.Code_CODE_OK, Payload: rows.PutMessage(nil, answer).Value})
}

// elect starts the next master from the committed state.
func (f *fixture) elect() {
	f.Close()
	f.Env.Term++
	f.Table = New(f.Config)
	f.Failing = failing.NewList(f.Env, f.State, nil)
	f.Load(f.pt)
	f.State.EachWaiting(func(e *messages.Entry, index uint64) {
		if err := f.Replay(f.pt, e.GetTurns()[0], index); err != nil {
			f.t.Fatal(err)
		}
	})
	f.Start()
	f.settle()
}

// settle delivers messages until none is left. The master takes steps only when it is woken.
func (f *fixture) settle() {
	for len(f.inbox) > 0 {
		message := f.inbox[0]
		f.inbox = f.inbox[1:]
		switch m := message.(type) {
		case *shared.Wakeup:
			f.Env.Woken = false
			if !f.closed {
				f.Advance(f.take)
			}
		case *messages.AttemptStatus:
			f.Status(m)
		case interface{ Deliver() }:
			m.Deliver()
		default:
			if !f.Pool.Receive(m) && !f.Permits.Receive(m) {
				f.t.Fatalf("nobody takes %T", m)
			}
		}
	}
	if err := f.check(); err != nil {
		f.t.Fatal(err)
	}
}

func (f *fixture) take(s *Step) {
	c := s.Request.Call
	if f.refusal != nil && c.GetMethod() != "" {
		s.Request.Done(f.refusal)
		return
	}
	what := cmp.Or(c.GetMethod(), s.Rejection.GetMessage(), "retry")
	if u := c.GetCause().GetUpdate(); u.GetNode() != "" {
		what = fmt.Sprint("attempt", u.GetAttempt())
	}
	f.steps = append(f.steps, c.GetKey()+":"+what)
	turn := &messages.Turn{Kind: "k", Key: c.GetKey(), Cause: c.GetCause(), Rejection: s.Rejection}
	f.Record(f.pt, turn, nil, nil)
	f.inbox = append(f.inbox, later(func() {
		f.commit(turn)
		s.Request.Done(&messages.Reply{Code: messages.Code_CODE_OK})
	}))
}

type later func()

func (run later) Deliver() { run() }

// logTurn applies a turn without the master.
func (f *fixture) logTurn(turn *messages.Turn) {
	f.State.Applied++
	f.State.Add(1, rows.PutMessage(nil, &messages.Entry{Term: 1, Turns: []*messages.Turn{turn}}).Value, nil)
}

func (f *fixture) commit(turn *messages.Turn) {
	f.logTurn(turn)
	f.Committed(f.pt, turn, f.State.Applied)
}

func (f *fixture) flush() {
	f.disk.Edit(f.State.Build(1)...)
	f.State.Written(f.State.Applied)
	f.Written()
}

// startOf returns a turn that starts a job with the label x, and with its actor's key as the payload.
func startOf(key string) *messages.Turn {
	return &messages.Turn{Kind: "k", Key: key, Works: []*messages.Work{{
		Name: "Job", Label: "x", Payload: []byte(key), Done: "done", OnProgress: "report", AwaitReturn: true,
		IfFailed: &messages.Compensation{Method: "failed"},
	}}}
}

func (f *fixture) play(turn *messages.Turn, canceled []actors.CanceledTask, stopped []library.StoppedTask) {
	f.Record(f.pt, turn, canceled, stopped)
	f.commit(turn)
	f.settle()
}

func (f *fixture) startJobs(keys ...string) {
	for _, key := range keys {
		f.play(startOf(key), nil, nil)
	}
}

func (f *fixture) cancelJob(key string) {
	f.play(&messages.Turn{Kind: "k", Key: key}, []actors.CanceledTask{{Name: "Job", Label: "x"}}, nil)
}

func (f *fixture) stopJob(key string) {
	f.play(&messages.Turn{Kind: "k", Key: key}, nil, []library.StoppedTask{{Name: "Job", Label: "x"}})
}

func (f *fixture) pauseTasks() {
	f.table.PausedWork = &messages.PausedWork{Classes: []string{protocol.PauseTasks}}
}

// taken returns the steps since the last call.
func (f *fixture) taken() []string {
	f.settle()
	steps := f.steps
	f.steps = nil
	return steps
}

// finish lets the oldest function return.
func (f *fixture) finish(err error) []string {
	run := f.functions[0]
	f.functions, f.outcome = f.functions[1:], err
	run()
	return f.taken()
}

// pass lets time pass, in ticks of a quarter of a second.
func (f *fixture) pass(d time.Duration) []string {
	for range d / (time.Second / 4) {
		f.now += int64(time.Second / 4)
		f.Env.Tick++
		f.Pool.Tick()
		if !f.closed {
			f.Tick()
			f.Failing.Retry()
			f.Env.Wake()
		}
		f.Permits.Ask()
		f.settle()
	}
	return f.taken()
}

// firstRun returns the attempt of the oldest running task.
func (f *fixture) firstRun() *run { return f.Pool.sorted(func(*run) bool { return true })[0] }

func (f *fixture) logged(text string) int { return strings.Count(f.log.String(), text) }

// listed describes the selected tasks. Without a filter, it also compares them with the counts for metrics.
func (f *fixture) listed(q call.TaskQuery) (list []string) {
	f.t.Helper()
	s := &Selection{Query: q, Counts: call.TaskCounts{}}
	s.Query.Limit = cmp.Or(q.Limit, 99)
	f.Select(s)
	f.Pool.Each(s.Add)
	for _, t := range s.List(1 << 20) {
		list = append(list, t.Actor.Key+":"+map[bool]string{false: t.State, true: "limited"}[t.Limited])
	}
	if q == everything {
		counts := call.TaskCounts{}
		f.CountWaiting(counts)
		f.Pool.Count(counts)
		f.expect("counts", fmt.Sprint(s.Counts), counts)
	}
	slices.Sort(list)
	return list
}

var everything call.TaskQuery

// expectNothingLeft checks that no task, slot or memory remains.
func (f *fixture) expectNothingLeft() {
	f.t.Helper()
	f.pass(time.Second)
	f.expect("table", "true,0,0,0", f.Idle(), len(f.open.inMemory)+len(f.open.stoppedUnread), len(f.polled), len(f.lingering))
	f.expect("pool", "true,{[0 0 0 0] 0},0", f.Pool.Idle(), f.Pool.usage, len(f.Pool.lingering))
	f.expect("memory", "0,0", f.Env.WaitingTasks.Load(), f.Pool.BlockedBytes.Load())
}

// expect compares values with their text, separated by commas.
func (f *fixture) expect(what, want string, values ...any) {
	f.t.Helper()
	got := strings.TrimSuffix(fmt.Sprintf(strings.Repeat("%v,", len(values)), values...), ",")
	if got != want {
		f.t.Errorf("%s: got %s, want %s", what, got, want)
	}
}
