package replica

import (
	"fmt"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/fault"
	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/replica/internal/apply"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/actors/replica/turns"
	"github.com/ringmaster/ringmaster/messages"
)

// tasks runs the asynchronous tasks that turns asked for: after the commit, at least once.
// The result comes back as a command to the actor, which takes effect once: its entry
// removes the task's row.
type tasks struct {
	m *master
	// open are the committed tasks that have not ended.
	open map[taskID]*task
	// waiting are those of them that were not started yet.
	waiting []taskID
	runner  turns.Tasks
}

// taskID identifies a task in a group.
type taskID struct {
	offset uint32
	id     uint64
}

type task struct {
	pt      *apply.Partition
	work    *messages.Work
	reply   []byte
	err     error
	failure *failure         // nil until its result or its start fails
	span    actors.TraceSpan // nil: it is not traced
}

func (t *task) actor() actors.ActorID {
	return actors.ActorID{Kind: t.work.GetKind(), Key: t.work.GetKey()}
}

func newTasks(m *master) tasks { return tasks{m: m, open: map[taskID]*task{}} }

// number gives the tasks of a turn their ids.
func (ts *tasks) number(offset uint32, list []*messages.Work) {
	for _, w := range list {
		ts.m.parts[offset].lastTask++
		w.Id = ts.m.parts[offset].lastTask
	}
}

// load takes the tasks that have not ended from the store.
func (ts *tasks) load(pt *apply.Partition) error {
	r := ts.m.r
	ts.m.parts[pt.Offset].lastTask = pt.Base.GetLastWork()
	from, to := rows.WorkSpan(pt.Space)
	return r.env.Cfg.Store.Scan(from, to, func(key, value []byte) error {
		w := &messages.Work{}
		if err := proto.Unmarshal(value, w); err != nil {
			return rows.Corrupt("work", key, err)
		}
		ts.add(pt, w)
		return nil
	})
}

func (ts *tasks) add(pt *apply.Partition, w *messages.Work) {
	id := taskID{pt.Offset, w.GetId()}
	ts.open[id], ts.waiting = &task{pt: pt, work: w}, append(ts.waiting, id)
}

// recall takes what a turn did that is committed and not in the rows.
func (ts *tasks) recall(t *messages.Turn) {
	part := &ts.m.parts[t.GetOffset()]
	for _, w := range t.GetWorks() {
		part.lastTask = max(part.lastTask, w.GetId())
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
	m := ts.m
	host, name, kind := m.r.host, t.work.GetName(), t.work.GetKind()
	b, id := host.node.Cfg.Behaviors[kind], t.actor()
	if t.failure.discarding() {
		ts.report(t)
		return
	}
	var method *actors.WorkMethod
	var refusal *messages.Reply
	if version := m.newer.versionOf(t.pt, id); version > 0 {
		refusal = m.newerReply(id, version)
	} else if b == nil {
		refusal = shared.NoBehavior(kind)
	} else if method, _ = b.Work(name); method == nil {
		refusal = &messages.Reply{Message: fmt.Sprintf("%s has no task %q", kind, name)}
	}
	if refusal != nil {
		ts.retry(t, waitForProgram(refusal), ts.run)
		return
	}
	ended := &taskEnded{master: m, generation: m.generation, task: t}
	send := func() { host.node.Cfg.System.Root.Send(m.r.env.PID, ended) }
	if host.node.Cfg.Work == nil {
		ended.err = fmt.Errorf("this node does not run tasks of kind %q", kind)
		send()
		return
	}
	fault.Here(host.node.Cfg.Faults, "replica.work")
	span := m.r.env.StartSpan(t.pt.Number, t.work.GetTrace(), actors.SpanConsumer, "task "+kind+"."+name, "key", t.work.GetKey())
	t.span = span
	ts.runner.Run(host.node.Cfg.Work, method, t.work.GetPayload(), span, func(reply []byte, err error) {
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
	master     *master
	generation uint64
	task       *task
	reply      []byte
	err        error
}

func (r *Replica) taskEnded(e *taskEnded) {
	m := r.master
	r.env.At("replica.workEnded")
	if m == nil || m != e.master || m.generation != e.generation || m.tasks.open[taskID{e.task.pt.Offset, e.task.work.GetId()}] != e.task {
		r.env.Reached("a work ended after its mastership")
		return
	}
	e.task.reply, e.task.err = e.reply, e.err
	m.tasks.report(e.task)
}

// report gives a result to the task's actor, as a command. A task that failed and has no
// command for that only ends.
func (ts *tasks) report(t *task) {
	m := ts.m
	id, discard := t.actor(), t.failure.discarding()
	c := &messages.Call{
		Kind: id.Kind, Key: id.Key, Method: t.work.GetDone(), Payload: t.reply,
		Cause: &messages.Cause{Cause: &messages.Cause_Work{Work: &messages.WorkDone{Id: t.work.GetId()}}},
	}
	if t.span != nil {
		c.Trace = t.span.Context()
	}
	if t.err != nil {
		if t.failure == nil {
			m.r.env.LoggerOf(c).Warn("task failed", "actor", id.String(), "task", t.work.GetName(), "error", t.err)
		}
		c.Method, c.Payload = t.work.GetIfFailed().GetMethod(), t.work.GetIfFailed().GetPayload()
	}
	root, self, generation := m.r.env.Cfg.System.Root, m.r.env.PID, m.generation
	req := &call.Request{Call: c, Partition: t.pt.Number, Done: func(reply *messages.Reply) {
		root.Send(self, &resultTaken{master: m, generation: generation, task: t, discard: discard, reply: reply})
	}}
	m.started(req)
	next := m.newTurn(req)
	b := m.r.env.Cfg.Behaviors[id.Kind]
	if discard {
		m.recordEnd(id, next, &messages.Rejection{Code: "failed", Message: discarded})
		return
	}
	if c.GetMethod() == "" {
		m.recordEnd(id, next, &messages.Rejection{Code: "failed", Message: "no command takes the task's result"})
		return
	}
	method, ok := b.Method(c.GetMethod())
	if !ok || method.Query {
		m.abandon(next, &messages.Reply{Code: messages.Code_CODE_NOT_FOUND, Message: fmt.Sprintf("%s has no command %q to take the result", id.Kind, c.GetMethod())})
		return
	}
	next.Method = method
	if refusal := m.refuseForSpace(id, next); refusal != nil {
		m.abandon(next, refusal)
		return
	}
	a := m.activation(t.pt, id, b)
	a.queue = append(a.queue, next)
	m.start(a)
}

// resultTaken is the reply of the command that took a result.
type resultTaken struct {
	master     *master
	generation uint64
	task       *task
	discard    bool
	reply      *messages.Reply
}

func (r *Replica) resultTaken(e *resultTaken) {
	m := r.master
	if m == nil || m != e.master || m.generation != e.generation {
		return
	}
	if ends(e.reply) {
		m.failing.ended(e.task.failure, e.discard) // the commit removed the task
		return
	}
	m.tasks.retry(e.task, e.reply, m.tasks.report)
}

// retry repeats a step of a task that was refused or failed.
func (ts *tasks) retry(t *task, reply *messages.Reply, step func(*task)) {
	if t.failure == nil && fails(reply) {
		w := &messages.FailingWork{
			Type: messages.WorkType_WORK_TYPE_TASK, Kind: t.work.GetKind(), Key: t.work.GetKey(),
			Name: t.work.GetName(), Method: t.work.GetDone(), Payload: t.reply,
		}
		if t.err != nil {
			w.Method, w.Payload = t.work.GetIfFailed().GetMethod(), t.work.GetIfFailed().GetPayload()
		}
		t.failure = newFailure(t.pt, w, t.work.GetId())
	}
	ts.m.failing.retryLater(t.failure, reply, func() { step(t) })
}
