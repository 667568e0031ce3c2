package tasks

import (
	"errors"
	"fmt"
	"math"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/internal/apply"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/internal/attempt"
	"github.com/ringmaster/ringmaster/messages"
)

const (
	// pageRows and pageBytes limit a page of stored tasks, which the loop handles in about a millisecond.
	pageRows, pageBytes = 1024, 2 << 20
	// scansMax limits the pages that a node reads at a time, which compete with its loop for processors.
	scansMax = 2
)

// load is a partition whose stored tasks the master has not all seen. The others can't change meanwhile: they take no
// steps, and no turn that could cancel them runs.
type load struct {
	pt *apply.Partition
	// next and last are the IDs of the rows that are left.
	next, last uint64
	// recalled are the IDs among those that unwritten entries change. Recall has read them.
	recalled map[uint64]bool
}

// page has the next rows of a load.
type page struct {
	table *Table
	load  *load
	// from is load.next at the start. complete is set if no row follows.
	from     uint64
	rows     []*messages.Work
	complete bool
	err      error
}

// Load prepares to read the tasks of a partition from the store.
func (tb *Table) Load(pt *apply.Partition) {
	last := pt.Base.GetLastWork()
	tb.lastID[pt.Number], tb.partitions = last, append(tb.partitions, pt)
	if last > 0 {
		tb.loads = append(tb.loads, &load{pt: pt, last: last, recalled: map[uint64]bool{}})
	}
}

func (tb *Table) loadOf(pt *apply.Partition) *load {
	for _, l := range tb.loads {
		if l.pt.Number == pt.Number {
			return l
		}
	}
	return nil
}

// Loading reports whether a partition may have tasks that the table does not know yet. Turns that
// can cancel tasks should wait for that. If one does not, it blocks the loop.
func (tb *Table) Loading(pt *apply.Partition) bool { return tb.loadOf(pt) != nil }

// LoadsLeft is the number of those partitions.
func (tb *Table) LoadsLeft() int { return len(tb.loads) }

// Recall takes what a turn did that is committed and not in the rows. index is that of its entry.
func (tb *Table) Recall(pt *apply.Partition, turn *messages.Turn, index uint64) {
	if t := tb.recalled(pt, attempt.TaskOf(turn.GetCause())); t != nil {
		if row := attempt.After(t.row, turn.GetCause(), turn.GetRejection()); row != nil {
			t.row, t.index = row, index
		} else if !tb.Env.Planted("task-result-twice") {
			tb.remove(t)
		}
	}
	for _, id := range turn.GetCanceledTasks() {
		if t := tb.recalled(pt, id); t != nil {
			tb.remove(t)
		}
	}
	for _, w := range turn.GetWorks() {
		tb.lastID[pt.Number] = max(tb.lastID[pt.Number], w.GetId())
		t := tb.add(pt, apply.TaskOf(actors.ActorID{Kind: turn.GetKind(), Key: turn.GetKey()}, w))
		t.index = index
		tb.wake(t)
	}
}

// recalled returns a task that an unwritten entry changes, or nil. No task has the ID 0.
func (tb *Table) recalled(pt *apply.Partition, id uint64) *task {
	if id == 0 {
		return nil
	}
	if l := tb.loadOf(pt); l != nil && id <= l.last && !l.recalled[id] {
		l.recalled[id] = true
		if row := tb.read(pt, id); row != nil {
			tb.wake(tb.add(pt, row))
		}
	}
	return tb.open[taskID{pt.Number, id}]
}

// Start takes over the attempts of the recalled tasks, and reads the first stored ones. The others
// follow in the background, so that a large backlog does not block the loop.
func (tb *Table) Start() {
	for _, t := range tb.ready {
		tb.adopt(t)
	}
	for budget := tb.pageBudget(); len(tb.loads) > 0 && !budget.Spent(); {
		tb.loadPage(tb.loads[0], budget)
	}
	tb.continueLoad()
}

// adopt takes over a task of an earlier master.
func (tb *Table) adopt(t *task) {
	if tb.forgetsFailures(t.row) {
		t.row, t.index = proto.CloneOf(t.row), math.MaxUint64
		t.row.State.Failures, t.row.State.RetryAt = 0, 0
	}
	if !t.ended && t.state().GetNode() != "" && !tb.Env.Planted("task-handover-ignored") {
		tb.follow(t)
		tb.poll(t)
	}
}

func (tb *Table) forgetsFailures(row *messages.Work) bool {
	return row.GetState().GetFailures() > 0 && tb.Env.Planted("task-attempts-forgotten")
}

func (tb *Table) pageBudget() *shared.Budget {
	b := tb.Env.Budget()
	b.Rows, b.Bytes = min(b.Rows, pageRows), min(b.Bytes, pageBytes)
	return b
}

// loadPage reads a page on the loop.
func (tb *Table) loadPage(l *load, budget *shared.Budget) {
	p := &page{load: l, from: l.next}
	p.scan(tb.Env.Cfg.Store, l.pt.Space, budget)
	tb.takePage(p)
}

// finishLoad reads the rest of a partition on the loop.
func (tb *Table) finishLoad(pt *apply.Partition) {
	for l := tb.loadOf(pt); l != nil; l = tb.loadOf(pt) {
		tb.loadPage(l, tb.pageBudget())
	}
}

// continueLoad starts to read the next page, if the node has room for that.
func (tb *Table) continueLoad() {
	if len(tb.loads) == 0 || tb.scanning || tb.Pool.Scans.Load() >= scansMax {
		return
	}
	env, l, budget := tb.Env, tb.loads[0], tb.pageBudget()
	if env.Cfg.Background == nil {
		tb.loadPage(l, budget)
		return
	}
	env.Reached("stored tasks were read in the background")
	p, store, space, scans := &page{table: tb, load: l, from: l.next}, env.Cfg.Store, l.pt.Space, &tb.Pool.Scans
	tb.scanning = true
	scans.Add(1)
	env.Cfg.Background(func() {
		p.scan(store, space, budget)
		scans.Add(-1)
		env.Post(p)
	})
}

// scan reads the page's rows. Any goroutine may call it.
func (p *page) scan(store rows.Store, space uint64, budget *shared.Budget) {
	err := store.Scan(rows.WorkKey(space, p.from), append(rows.WorkKey(space, p.load.last), 0), func(key, value []byte) error {
		row := &messages.Work{}
		if err := proto.Unmarshal(value, row); err != nil {
			return rows.Corrupt("task", key, err)
		}
		p.rows = append(p.rows, row)
		if budget.Spend(len(value)); budget.Spent() {
			return rows.ErrStop
		}
		return nil
	})
	if !errors.Is(err, rows.ErrStop) {
		p.complete, p.err = true, err
	}
}

// Deliver implements master.Result.
func (p *page) Deliver() {
	tb := p.table
	if tb.closed {
		return
	}
	if tb.scanning = false; tb.Loading(p.load.pt) && p.load.next == p.from {
		tb.takePage(p)
	}
	tb.continueLoad()
}

func (tb *Table) takePage(p *page) {
	l, now := p.load, tb.Env.Cfg.Clock()
	if p.err != nil {
		panic(fmt.Errorf("partition %d: load tasks: %w", l.pt.Number, p.err))
	}
	for _, row := range p.rows {
		switch l.next = row.GetId() + 1; {
		case l.recalled[row.GetId()]:
		case row.GetState().GetNode() != "" || tb.forgetsFailures(row):
			t := tb.add(l.pt, row)
			tb.wake(t)
			tb.adopt(t)
		default:
			tb.countOpen(l.pt, 1)
			tb.lineOf(row).add(entryOf(l.pt, row, now))
		}
	}
	if p.complete || l.next > l.last {
		tb.loads = slices.DeleteFunc(tb.loads, func(other *load) bool { return other == l })
	}
	tb.Env.Wake()
}

// read returns the row of a task as the store has it, or nil.
func (tb *Table) read(pt *apply.Partition, id uint64) *messages.Work {
	row := &messages.Work{}
	value, found, err := tb.Env.Cfg.Store.Get(rows.WorkKey(pt.Space, id))
	if err == nil {
		err = proto.Unmarshal(value, row)
	}
	if err != nil {
		panic(fmt.Errorf("partition %d: read task %d: %w", pt.Number, id, err))
	}
	if !found {
		return nil
	}
	return row
}

// readQueued returns the row of a queued task that is not in memory.
func (tb *Table) readQueued(e entry) *messages.Work {
	pt := tb.partitions[e.offset]
	row := tb.read(pt, e.id)
	shared.Invariant(row != nil, "partition %d: waiting task %d has no row", pt.Number, e.id)
	return row
}
