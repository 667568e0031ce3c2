package master

import (
	"fmt"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/replica/internal/apply"
	"github.com/ringmaster/ringmaster/actors/replica/internal/failing"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/actors/replica/turns"
	"github.com/ringmaster/ringmaster/messages"
)

// tasks runs the asynchronous tasks that turns asked for: after the commit, at least once.
// The result comes back as a command to the actor, which takes effect once: its entry
// removes the task's row.
type tasks struct {
	env      *shared.Env
	ledger   *ledger
	kinds    *kinds
	failing  *failing.List
	recorder *recorder
	runner   *runner
	// lastID is the recorder's lastTask, which a new master loads.
	lastID []uint64
	// open are the committed tasks that have not ended.
	open map[taskID]*task
	// waiting are those of them that were not started yet.
	waiting []taskID
	running turns.Tasks
}

// taskID identifies a task in a group.
type taskID struct {
	offset uint32
	id     uint64
}

// task is a committed task, with its result once it has run.
type task struct {
	pt      *apply.Partition
	row     *messages.Work
	reply   []byte
	err     error
	failure *failing.Record  // nil until its result or its start fails
	span    actors.TraceSpan // nil: it is not traced
}

func (t *task) actor() actors.ActorID {
	return actors.ActorID{Kind: t.row.GetKind(), Key: t.row.GetKey()}
}

// load takes the tasks that have not ended from the store.
func (ts *tasks) load(pt *apply.Partition) error {
	ts.lastID[pt.Offset] = pt.Base.GetLastWork()
	from, to := rows.WorkSpan(pt.Space)
	return ts.env.Cfg.Store.Scan(from, to, func(key, value []byte) error {
		w := &messages.Work{}
		if err := proto.Unmarshal(value, w); err != nil {
			return rows.Corrupt("task", key, err)
		}
		ts.add(pt, w)
		return nil
	})
}

func (ts *tasks) add(pt *apply.Partition, w *messages.Work) {
	id := taskID{pt.Offset, w.GetId()}
	ts.open[id], ts.waiting = &task{pt: pt, row: w}, append(ts.waiting, id)
}

// recall takes what a turn did that is committed and not in the rows.
func (ts *tasks) recall(t *messages.Turn) {
	part := &ts.ledger.parts[t.GetOffset()]
	for _, w := range t.GetWorks() {
		ts.lastID[part.Offset] = max(ts.lastID[part.Offset], w.GetId())
		ts.add(part.Partition, apply.TaskOf(actors.ActorID{Kind: t.GetKind(), Key: t.GetKey()}, w))
	}
	if d := t.GetCause().GetWork(); d != nil {
		delete(ts.open, taskID{part.Offset, d.GetId()})
	}
}

// committed takes the tasks that a turn asked for, and the one that it ended.
func (ts *tasks) committed(t *messages.Turn) {
	ts.recall(t)
	ts.start()
}

// start starts the tasks that do not run yet.
func (ts *tasks) start() {
	for _, id := range ts.waiting {
		if t := ts.open[id]; t != nil {
			ts.run(t)
		}
	}
	ts.waiting = nil
}

func (ts *tasks) run(t *task) {
	cfg, name, kind := &ts.env.Cfg, t.row.GetName(), t.row.GetKind()
	b, id := cfg.Behaviors[kind], t.actor()
	if t.failure.Discarding() {
		ts.deliverResult(t)
		return
	}
	var method *actors.WorkMethod
	var refusal *messages.Reply
	if version := ts.kinds.newer.versionOf(t.pt, id); version > 0 {
		refusal = ts.kinds.newerReply(id, version)
	} else if b == nil {
		refusal = shared.NoBehavior(kind)
	} else if method, _ = b.Work(name); method == nil {
		refusal = &messages.Reply{Message: fmt.Sprintf("%s has no task %q", kind, name)}
	}
	if refusal != nil {
		ts.retry(t, waitForProgram(refusal), ts.run)
		return
	}
	ended := &taskEnded{tasks: ts, task: t}
	send := func() { ts.env.Post(ended) }
	if cfg.Work == nil {
		ended.err = fmt.Errorf("this node does not run tasks of kind %q", kind)
		send()
		return
	}
	ts.env.At("replica.work")
	span := ts.env.StartSpan(t.pt.Number, t.row.GetTrace(), actors.SpanConsumer, "task "+kind+"."+name, "key", t.row.GetKey())
	t.span = span
	ts.running.Run(cfg.Work, method, t.row.GetPayload(), span, func(reply []byte, err error) {
		if span != nil && err != nil {
			span.Fail("failed")
		}
		if span != nil {
			span.End()
		}
		ended.reply, ended.err = reply, err
		send()
	})
}

// taskEnded brings a task's result back.
type taskEnded struct {
	tasks *tasks
	task  *task
	reply []byte
	err   error
}

// Deliver implements Result.
func (e *taskEnded) Deliver() {
	ts := e.tasks
	ts.env.At("replica.workEnded")
	if ts.runner.closed || ts.open[taskID{e.task.pt.Offset, e.task.row.GetId()}] != e.task {
		ts.env.Reached("a task ended after its mastership")
		return
	}
	e.task.reply, e.task.err = e.reply, e.err
	ts.deliverResult(e.task)
}

// deliverResult gives a result to the task's actor, as a command. A task without a command for its
// result just ends.
func (ts *tasks) deliverResult(t *task) {
	id, discard := t.actor(), t.failure.Discarding()
	c := &messages.Call{
		Kind: id.Kind, Key: id.Key, Method: t.row.GetDone(), Payload: t.reply,
		Cause: &messages.Cause{Cause: &messages.Cause_Work{Work: &messages.WorkDone{Id: t.row.GetId()}}},
	}
	if t.span != nil {
		c.Trace = t.span.Context()
	}
	if t.err != nil {
		if t.failure == nil {
			ts.env.LoggerOf(c).Warn("task failed", "actor", id.String(), "task", t.row.GetName(), "error", t.err)
		}
		c.Method, c.Payload = t.row.GetIfFailed().GetMethod(), t.row.GetIfFailed().GetPayload()
	}
	req := &call.Request{Call: c, Partition: t.pt.Number, Done: func(reply *messages.Reply) {
		ts.env.Post(&resultTaken{tasks: ts, task: t, discard: discard, reply: reply})
	}}
	ts.ledger.started(req)
	next := ts.ledger.newTurn(req)
	b := ts.env.Cfg.Behaviors[id.Kind]
	if discard {
		ts.recorder.recordEnd(id, next, &messages.Rejection{Code: "failed", Message: failing.Discarded})
		return
	}
	if c.GetMethod() == "" {
		ts.recorder.recordEnd(id, next, &messages.Rejection{Code: "failed", Message: "no command takes the task's result"})
		return
	}
	method, ok := b.Method(c.GetMethod())
	if !ok || method.Query {
		ts.ledger.abandon(next, &messages.Reply{
			Code:    messages.Code_CODE_NOT_FOUND,
			Message: fmt.Sprintf("%s has no command %q to take the result", id.Kind, c.GetMethod()),
		})
		return
	}
	next.Method = method
	if refusal := ts.runner.refuseForSpace(id, next); refusal != nil {
		ts.ledger.abandon(next, refusal)
		return
	}
	ts.runner.enqueue(next, id, b)
}

// resultTaken is the reply of the command that took a result.
type resultTaken struct {
	tasks   *tasks
	task    *task
	discard bool
	reply   *messages.Reply
}

// Deliver implements Result.
func (e *resultTaken) Deliver() {
	ts := e.tasks
	if ts.runner.closed {
		return
	}
	if failing.Ends(e.reply) {
		ts.failing.Ended(e.task.failure, e.discard) // the commit removed the task
		return
	}
	ts.retry(e.task, e.reply, ts.deliverResult)
}

// retry repeats a step of a task that was refused or failed.
func (ts *tasks) retry(t *task, reply *messages.Reply, step func(*task)) {
	if t.failure == nil && failing.Fails(reply) {
		w := &messages.FailingWork{
			Type: messages.WorkType_WORK_TYPE_TASK, Kind: t.row.GetKind(), Key: t.row.GetKey(),
			Name: t.row.GetName(), Method: t.row.GetDone(), Payload: t.reply,
		}
		if t.err != nil {
			w.Method, w.Payload = t.row.GetIfFailed().GetMethod(), t.row.GetIfFailed().GetPayload()
		}
		t.failure = failing.NewRecord(t.pt.Number, t.pt.Offset, w, t.row.GetId())
	}
	ts.failing.RetryLater(t.failure, reply, func() { step(t) })
}
