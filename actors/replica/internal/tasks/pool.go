package tasks

import (
	"cmp"
	"errors"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/internal/attempt"
	"github.com/ringmaster/ringmaster/messages"
)

const (
	// orphanTime is how long an attempt continues without a master. It covers several elections. After
	// it, the task was canceled, or runs elsewhere as soon as there is a master.
	orphanTime = 10 * time.Second
	// timeoutGrace is how long a function has to return its own error after its timeout.
	timeoutGrace = time.Second
	// lingerMax is how long the end of a task waits for functions whose contexts have ended; see Work.await_return.
	lingerMax = time.Minute
	// handoverBytesMax is the largest result that fits into a message between nodes, which has 16 MiB.
	handoverBytesMax = 16<<20 - 4<<10
)

// These are the causes with which the context of an attempt ends.
var (
	errStopped  = errors.New("the task has ended, was canceled, or runs elsewhere")
	errOrphaned = errors.New("the task's node has lost contact with the master of its actor; the task runs again")
	errHandover = errors.New(
		"the task did not finish within --task-handover after its actor moved or its node began to stop; it runs again",
	)
	errMoved    = errors.New("the task's node is no longer the master of its actor; the task runs again")
	errTooLarge = errors.New("the task's result is too large to send to the new master of its actor (16 MiB); the task runs again")
	errShutdown = errors.New("the task's node is stopping; the task runs again")
)

// Pool runs the attempts of a node. All its loops may use it.
type Pool struct {
	// mu guards all but the counters. The exported methods take it.
	mu sync.Mutex
	slotTable

	node *shared.Node
	runs map[key]*run
	// functions holds the attempts whose functions have not returned, including dropped attempts.
	functions map[*run]struct{}
	// lingering counts the functions whose contexts have ended, by task, if the task awaits their return.
	lingering map[taskID]int
	// waitingBytes divides shared.Totals.WaitingTasks by name.
	waitingBytes map[taskName]*shared.Total
	// BlockedBytes is the memory of the masters' tasks that wait for another program. Scans counts
	// the pages of stored tasks that masters read in the background.
	BlockedBytes shared.Total
	Scans        atomic.Int32
	// finished are the callbacks of Finish. They wait until no attempt is left, at most until the steady clock
	// reaches finishBy.
	finished []func()
	finishBy int64
}

// key is a messages.AttemptID.
type key struct {
	partition, task uint64
	number          uint32
}

func keyOf(id *messages.AttemptID) key { return key{id.GetPartition(), id.GetTask(), id.GetNumber()} }

// NewPool returns the pool of a node.
func NewPool(node *shared.Node) *Pool {
	return &Pool{
		slotTable: slotTable{limit: node.Cfg.TasksMax, bytesMax: node.Cfg.Limits.TaskBytes, queues: map[*taskMethod]*poolQueue{}},
		node:      node, runs: map[key]*run{}, functions: map[*run]struct{}{}, lingering: map[taskID]int{},
		waitingBytes: map[taskName]*shared.Total{},
	}
}

// Receive handles a message to a loop's inbox, and reports whether it was for the pool.
func (p *Pool) Receive(message any) bool {
	switch m := message.(type) {
	case *messages.AttemptPoll:
		p.Poll(m)
	case *reported:
		p.onReport(m)
	case *returned:
		p.onReturn(m)
	default:
		return false
	}
	return true
}

// Reserve returns a slot for an attempt whose row has the given size. If the slot is not held at once, granted
// is called when it becomes held, on any loop. granted must not call the pool. If granted is nil, Reserve returns nil instead
// of waiting.
func (p *Pool) Reserve(method *taskMethod, bytes int, granted func()) *Slot {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.reserve(method, bytes, granted)
}

// Room returns how many slots Reserve would grant at once, up to most.
func (p *Pool) Room(method *taskMethod, bytes, most int) int {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.room(method, bytes, most)
}

// Release returns a slot, or leaves the queue. It does nothing for nil or a released slot.
func (p *Pool) Release(s *Slot) {
	if s == nil {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.release(s)
}

// Lingers reports whether a function of a task still runs, although its context has ended.
func (p *Pool) Lingers(id taskID) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.lingering[id] > 0
}

// Poll handles the poll of a master on any node.
func (p *Pool) Poll(m *messages.AttemptPoll) {
	p.mu.Lock()
	defer p.mu.Unlock()
	r := p.runs[keyOf(m.GetAttempt())]
	switch {
	case m.GetStop():
		if r != nil {
			r.master = nil // it needs no news of this
			p.drop(r, errStopped)
		}
		return
	case r == nil:
		p.send(m, &messages.AttemptStatus{Gone: true})
		return
	case m.GetTerm() < r.term:
		return
	}
	r.master = m
	r.term = m.GetTerm()
	r.polledAt = p.node.Cfg.Steady()
	if m.GetNodeId() == p.node.Cfg.NodeID {
		r.movedAt = 0
	} else if r.movedAt == 0 {
		r.movedAt = r.polledAt
	}
	if m.GetStopping() {
		r.stopping = true
		p.cancel(r, attempt.ErrStopped)
	}
	r.confirm(m)
	p.sendNext(r)
}

// sendNext sends the master of an attempt the event that it needs, or else a sign of life.
func (p *Pool) sendNext(r *run) {
	e := r.next()
	if p.withholds(r, e) {
		e = nil
	}
	if r.movedAt != 0 && len(e.GetPayload()) > handoverBytesMax {
		p.interrupt(r, errTooLarge)
	} else {
		p.send(r.master, &messages.AttemptStatus{Event: e})
	}
}

// withholds reports whether an event is a task's last failure, and has to wait for a function of that task.
// The master's polls ask for the event again.
func (p *Pool) withholds(r *run, e *messages.AttemptEvent) bool {
	if e.GetFailure() == nil || p.lingering[r.task()] == 0 || p.node.Cfg.Steady()-r.endedAt >= int64(lingerMax) {
		return false
	}
	failures := r.attempt.Row.GetState().GetFailures() + 1
	return r.stopping || e.GetPermanent() || !attempt.Policy(r.slot.queue.method.Policy).Retries(failures, nil)
}

// Detach reports that the local master that sent a poll has dropped its tasks. The attempt waits for the next
// master, unless the log does not record the attempt or handovers are disabled.
func (p *Pool) Detach(m *messages.AttemptPoll) {
	p.mu.Lock()
	defer p.mu.Unlock()
	r := p.runs[keyOf(m.GetAttempt())]
	if r == nil || r.term != m.GetTerm() {
		return
	}
	now := p.node.Cfg.Steady()
	r.master, r.polledAt, r.movedAt = nil, now, now
	if !attempt.Logged(r.attempt.Row) || p.node.Cfg.TaskHandover < 0 {
		p.drop(r, errMoved)
	}
}

// send sends the status of an attempt to the master that polled it.
func (p *Pool) send(to *messages.AttemptPoll, status *messages.AttemptStatus) {
	status.Attempt = to.GetAttempt()
	status.NodeId = p.node.Cfg.NodeID
	status.Group = to.GetGroup()
	inbox := p.node.Address // a new PID would be looked up again
	if to.GetNodeId() != p.node.Cfg.NodeID {
		inbox = actor.NewPID(to.GetNodeId(), inbox.GetId())
	}
	p.node.Cfg.System.Root.Send(inbox, status)
}

// drop ends the context of an attempt, and forgets its events.
func (p *Pool) drop(r *run, cause error) {
	delete(p.runs, keyOf(r.id))
	if r.endedAt == 0 {
		p.ended(r, call.AttemptCanceled)
	}
	p.cancel(r, cause)
	for _, e := range r.events {
		if e.done != nil {
			e.done(r.ctx.Err())
		}
	}
	r.events = nil
	p.account(r)
	if r.master != nil {
		p.send(r.master, &messages.AttemptStatus{Gone: true})
	}
}

// cancel ends the context of an attempt.
func (p *Pool) cancel(r *run, cause error) {
	r.cancel(cause)
	if r.canceledAt == 0 {
		r.canceledAt = p.node.Cfg.Steady()
	}
	if _, running := p.functions[r]; running && r.attempt.Row.GetAwaitReturn() && !r.lingers {
		r.lingers = true
		p.lingering[r.task()]++
	}
}

// Tick ends the attempts that have run past a time limit, and reports the tasks that make no progress.
func (p *Pool) Tick() {
	p.mu.Lock()
	defer p.mu.Unlock()
	now := p.node.Cfg.Steady()
	for _, r := range p.sorted(func(r *run) bool { return r.timedOut(now) || p.overdue(r, now) != nil }) {
		if r.timedOut(now) {
			p.node.Reached("an attempt ran past its timeout")
			p.cancel(r, attempt.ErrTimeout)
			if now-r.timeoutAt >= int64(timeoutGrace) {
				p.add(r, r.end(nil, attempt.TimedOut(nil)))
			}
		}
		if cause := p.overdue(r, now); cause != nil {
			p.node.ReachedIf(errors.Is(cause, errHandover), "an attempt ran past the limit of a handover")
			p.node.ReachedIf(errors.Is(cause, errOrphaned), "an attempt lost contact with its master")
			p.interrupt(r, cause)
		}
	}
	p.watchFunctions(now)
	p.watchQueues(now)
	p.continueFinish()
}

func (r *run) timedOut(now int64) bool {
	return r.timeoutAt != 0 && now >= r.timeoutAt && r.endedAt == 0 && !r.stopping
}

// overdue returns why an attempt must be dropped now, or nil.
func (p *Pool) overdue(r *run, now int64) error {
	switch {
	case p.closed && now >= p.finishBy, r.movedAt != 0 && now-r.movedAt >= int64(p.node.Cfg.TaskHandover):
		return errHandover
	case r.movedAt != 0 && now-r.polledAt >= int64(orphanTime):
		return errOrphaned
	case r.lapsed(now):
		return errLeaseExpired
	case p.closed && r.endedAt != 0 && now-r.endedAt >= int64(orphanTime):
		return errShutdown // the command of its result keeps failing
	}
	return nil
}

func (p *Pool) interrupt(r *run, cause error) {
	if logger, row := p.node.Cfg.Logger, r.attempt.Row; logger != nil {
		logger.Warn("interrupted a task", "actor", row.GetKind()+"/"+row.GetKey(), "task", row.GetName(), "reason", cause)
	}
	p.drop(r, cause)
}

// sorted returns the attempts that match, in an order that simulations can repeat.
func (p *Pool) sorted(match func(*run) bool) []*run {
	var list []*run
	for _, r := range p.runs {
		if match(r) {
			list = append(list, r)
		}
	}
	slices.SortFunc(list, compareRuns)
	return list
}

func compareRuns(a, b *run) int {
	x := keyOf(a.id)
	y := keyOf(b.id)
	return cmp.Or(cmp.Compare(x.partition, y.partition), cmp.Compare(x.task, y.task), cmp.Compare(x.number, y.number),
		cmp.Compare(a.startedAt, b.startedAt))
}

// Finish grants no more slots. It calls done once the end of every attempt is committed.
// Attempts that remain after Config.TaskHandover are dropped.
func (p *Pool) Finish(done func()) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if !p.closed {
		p.finishBy = p.node.Cfg.Steady() + int64(min(p.node.Cfg.TaskHandover, forever))
		p.closed = true
	}
	p.finished = append(p.finished, done)
	p.continueFinish()
}

func (p *Pool) continueFinish() {
	// Held slots without a function belong to attempts that start after a commit.
	if len(p.runs) > 0 || (p.slots[slotHeld]+p.slots[slotLent] > len(p.functions) && p.node.Cfg.Steady() < p.finishBy) {
		return
	}
	for _, done := range p.finished {
		done()
	}
	p.finished = nil
}

// forever keeps a deadline within an int64.
const forever = 100 * 365 * 24 * time.Hour

// Stop drops all attempts, and grants no more slots.
func (p *Pool) Stop() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.stop()
}

func (p *Pool) stop() {
	p.closed = true
	for _, r := range p.sorted(func(*run) bool { return true }) {
		p.drop(r, errShutdown)
	}
}

// Idle reports whether the pool needs no ticks.
func (p *Pool) Idle() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return len(p.runs)+len(p.finished) == 0
}
