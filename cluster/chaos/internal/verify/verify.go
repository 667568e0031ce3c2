// Package verify checks the record of a chaos run while it grows; see package record.
//
// It passes the recorded entries, calls and answers to the checks that simulations use too; see package
// committed. These replay each turn, track each send, timer, task and run of a workflow, and compare each
// answer with the log.
package verify

import (
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/consistency"
	"github.com/ringmaster/ringmaster/cluster/coverage"
	"github.com/ringmaster/ringmaster/cluster/internal/verify/causes"
	"github.com/ringmaster/ringmaster/cluster/internal/verify/committed"
	"github.com/ringmaster/ringmaster/cluster/internal/verify/record"
	"github.com/ringmaster/ringmaster/cluster/internal/verify/warnings"
	"github.com/ringmaster/ringmaster/cluster/internal/verify/workflows"
	"github.com/ringmaster/ringmaster/internal/protocol"
)

// Config configures a Checker. Its functions must not call the Checker.
type Config struct {
	// File is the record.
	File      string
	Behaviors []*actors.Behavior
	// Start is the moment from which reports count the time.
	Start time.Time
	// Violation receives the first violation of each guarantee, and each mistake of a handler.
	Violation func(text string)
	// Committed receives each turn, and the actor's state before it.
	Committed func(t *committed.Turn, before *consistency.ActorState)
}

// Checker records the calls of clients, and checks the record. Its methods may be called from any goroutine.
type Checker struct {
	cfg    Config
	writer *record.Writer
	lastID atomic.Uint64
	// behind is set while the checks work through a large backlog.
	behind atomic.Bool
	// failure is the first error of the file.
	failure atomic.Pointer[error]

	mu        sync.Mutex
	reader    *record.Reader
	world     *world
	stream    *committed.Stream
	runs      *workflows.Checker
	calls     *calls
	behaviors map[string]*actors.Behavior
	// attempts maps each running attempt of a task to the function that records its end.
	attempts map[actors.TaskInfo]func([]byte, error)
	// forgotten is when the checker last forgot old events. turnBytes limits the old turns that it
	// keeps for reports and warnings.
	forgotten int64
	turnBytes int
}

// Open returns the checker of a record that starts with an empty cluster of so many partitions.
func Open(partitions int, cfg Config) (*Checker, error) {
	c := &Checker{
		cfg: cfg, world: &world{report: cfg.Violation, violated: map[string]bool{}, zero: cfg.Start.UnixNano()},
		attempts: map[actors.TaskInfo]func([]byte, error){}, turnBytes: 48 << 20,
	}
	c.stream = committed.NewStream(c.world, partitions, cfg.Behaviors)
	c.behaviors = c.stream.BehaviorsOf(committed.NewRelease)
	c.runs = workflows.NewChecker(c.stream.Log, false)
	c.calls = newCalls(c.stream)
	var err error
	c.writer, err = record.NewWriter(cfg.File, c.fail)
	if err != nil {
		return nil, err
	}
	c.reader, err = record.NewReader(cfg.File)
	if err != nil {
		_ = c.writer.Close() // it has written nothing
		return nil, err
	}
	return c, nil
}

// Close closes the record.
func (c *Checker) Close() {
	_ = c.writer.Close()
	_ = c.reader.Close()
} // nothing is buffered

func (c *Checker) fail(err error) { c.failure.CompareAndSwap(nil, &err) }

// backlogMax is the number of unchecked bytes above which calls wait for the checks.
const backlogMax = 4 << 20

// CatchUp checks everything that was recorded until now. After an error, it checks nothing any more.
func (c *Checker) CatchUp() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if err := c.failure.Load(); err != nil {
		return *err
	}
	n, err := c.reader.Unread()
	if err == nil {
		c.behind.Store(n > backlogMax)
		err = c.reader.Read(n, c.check)
	}
	if err != nil {
		c.fail(err)
	}
	return err
}

func (c *Checker) check(event record.Event, at time.Time) {
	c.world.advance(at)
	switch e := event.(type) {
	case *record.Entry:
		c.stream.Applied(e.Node, e.Partition, e.Index, e.Term, e.Data, c.committed)
	case *record.Execution:
		c.executed(e)
	case *record.Attempt:
		c.attempted(e)
	case *record.Call:
		c.calls.begin(e, c.method(e.Actor.Kind, e.Method))
	case *record.Answer:
		c.calls.end(e)
	}
	if c.world.now-c.forgotten > int64(forgetEvery) {
		c.forget()
	}
}

// method returns a method of the behaviors; nil if there is none.
func (c *Checker) method(kind, name string) (m *actors.Method) {
	if b := c.behaviors[kind]; b != nil {
		m, _ = b.Method(name)
	}
	return m
}

func (c *Checker) committed(t committed.TurnState, before *consistency.ActorState) {
	c.runs.Take(t.Turn, before)
	c.calls.answers.Committed(t.Turn)
	c.cfg.Committed(t.Turn, before)
}

func (c *Checker) attempted(a *record.Attempt) {
	if !a.Ended {
		c.attempts[a.Task] = c.stream.Attempted(a.Task, a.Payload)
		return
	}
	var err error
	if a.Error != "" {
		err = errors.New(a.Error)
	}
	if end := c.attempts[a.Task]; end != nil {
		end(a.Payload, err)
		delete(c.attempts, a.Task)
	} else if err == nil { // a retried step of a workflow repeats its attempts
		c.stream.Returned(a.Task, a.Payload)
	}
}

func (c *Checker) executed(e *record.Execution) {
	m := c.method(e.Actor.Kind, e.Method)
	c.world.Stamped(e.Input.Now.UnixNano())
	e.Input.Method = m
	switch {
	case m == nil:
	case e.Failure != nil:
		c.stream.Failed(e.Actor, e.Input, e.Failure)
		c.stream.CheckFailure(e.Actor, m, e.Input.Payload, e.Failure)
	default:
		effects := actors.Effects{State: e.After, Reply: e.Reply, Rejection: e.Rejection}
		x := &actors.Execution{Actor: e.Actor, Input: e.Input, Before: e.Before, Effects: effects}
		if e.Missing != nil {
			x.Err = &protocol.UnansweredError{Asks: e.Missing}
		}
		c.stream.Executed(c.behaviors[m.Kind], x)
		for _, op := range c.calls.answers.Asks() {
			c.stream.Coverage.Method(op.Method.String()).Answer(op.Rejection)
		}
	}
}

// The limits of what a Checker remembers.
const (
	forgetEvery = 2 * time.Second
	// turnsKept lets late duplicates meet the turns that they repeat.
	turnsKept = 20 * time.Second
	// queriesKept is longer than a master may reuse the reply of a live query.
	queriesKept = time.Minute
	// executionsKept is longer than any fault can delay the commit of a turn.
	executionsKept = 15 * time.Minute
)

func (c *Checker) forget() {
	c.forgotten = c.world.now
	oldest := c.calls.oldest()
	c.stream.Forget(oldest-int64(turnsKept), c.turnBytes, c.runs.Forget)
	c.stream.ForgetExecutions(oldest-int64(queriesKept), oldest-int64(executionsKept))
	c.calls.answers.Forget(oldest - int64(turnsKept))
}

// Pending describes the sends, tasks and timers that are due at a time of the cluster's clock and have not
// ended. It also returns when one-time timers and retries are due later.
func (c *Checker) Pending(now time.Time) (busy []string, later []time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.world.clock = now.UnixNano()
	busy, due := c.stream.Open()
	c.world.clock = 0
	for _, at := range due {
		later = append(later, time.Unix(0, at))
	}
	return busy, later
}

// Overdue describes a send or timer that was due at a moment and has not happened; "" if there is none. The
// cluster's clock is so far ahead of the machine's. excused is set if the program may be the reason.
func (c *Checker) Overdue(since time.Time, ahead time.Duration) (actor actors.ActorID, text string, excused bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.world.clock = since.Add(ahead).UnixNano()
	defer func() { c.world.clock = 0 }()
	return c.stream.Overdue(int64(since.Sub(c.cfg.Start)))
}

// Read calls read with the log, as it is at a time of the cluster's clock, and with the actors' newest states.
func (c *Checker) Read(now time.Time, read func(*committed.Log, func(actors.ActorID) *consistency.ActorState)) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.world.clock = now.UnixNano()
	defer func() { c.world.clock = 0 }()
	read(c.stream.Log, c.stream.State)
}

// Actors returns the actors that had a turn.
func (c *Checker) Actors() []actors.ActorID {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.stream.Actors()
}

// Members returns the actor of each member's ID, and the IDs of the members that are neither lost nor leaving.
func (c *Checker) Members() (stored map[string]actors.ActorID, attached map[string]bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	stored, attached = map[string]actors.ActorID{}, map[string]bool{}
	for actor, members := range c.stream.Members() {
		for id, m := range members {
			stored[id] = actor
			attached[id] = m.GetDeadline() == 0 && !m.GetLeaving()
		}
	}
	return stored, attached
}

// NextMemberCheck is when the first actor looks at its members' grace periods. It is long ago if none has any.
func (c *Checker) NextMemberCheck() time.Time {
	c.mu.Lock()
	defer c.mu.Unlock()
	return time.Unix(0, c.stream.NextMemberCheck())
}

// Summary is what a Checker has checked.
type Summary struct {
	// Coverage counts committed turns, failed handlers, and the queries whose answers were checked.
	Coverage *coverage.Report
	// Actors had turns, of which Turns were replayed.
	Actors, Turns int
	// Calls were answered, and their answers checked. Updates of them are those of live queries.
	Calls, Updates int
	// States is the number of stored states that were compared with the log.
	States int
}

// Summary returns what was checked. Call it once, at the end. expected has further effects that the program has.
func (c *Checker) Summary(expected *coverage.Report) Summary {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.stream.Coverage.Add(expected)
	c.runs.Cover()
	c.stream.Window(func(log *committed.Log) { warnings.Check(log, 0) })
	return Summary{
		Coverage: c.stream.Coverage, Actors: len(c.stream.Actors()), Turns: c.stream.Replayed(),
		Calls: c.calls.checked, Updates: c.calls.updates, States: c.calls.states,
	}
}

// Describe names the handlers that changed some actors, and describes the most relevant of their recent turns.
func (c *Checker) Describe(ids []actors.ActorID) (changedBy []string, turns []*causes.Event) {
	c.mu.Lock()
	defer c.mu.Unlock()
	trail := causes.FindRecent(c.stream, ids)
	return trail.ChangedBy(), trail.Events()
}
