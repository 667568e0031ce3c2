package tasks

import (
	"bytes"
	"errors"
	"fmt"
	"math"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/internal/call"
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
	// Pages that turns wait for have a higher limit.
	scansMax, urgentScansMax = 2, 8
	// rescanTicks is the pause after a page has met damaged rows, which another replica then supplies.
	rescanTicks = 4
)

// load tracks a partition whose stored tasks the master has not read completely. The unread tasks can't change
// meanwhile: they take no steps, and no turn that could cancel them runs.
type load struct {
	pt *apply.Partition
	// from and to are the bounds of the rows that are left, and last is the highest ID among them.
	from, to []byte
	last     uint64
	// since is when the load began, by the wall clock. Its tasks have waited longer than those of later turns.
	since int64
	// begun is set after the first page, and awaited once a turn waits. No page starts before the tick pausedUntil.
	begun, awaited bool
	pausedUntil    uint64
	// replayed holds the IDs of the stored tasks that unwritten entries change. Replay has already read their rows.
	replayed map[uint64]bool
}

// page holds the next rows of a load.
type page struct {
	table *Table
	load  *load
	// from is load.from at the start of the read. complete is set if no row follows.
	from     []byte
	rows     []*taskRow
	complete bool
	err      error
}

// Load prepares to read the tasks of a partition from the store.
func (tb *Table) Load(pt *apply.Partition) {
	last := pt.Base.GetLastWork()
	tb.lastID[pt.Number] = last
	tb.open.partitions = append(tb.open.partitions, pt)
	if last > 0 {
		tb.loads = append(tb.loads, &load{
			pt: pt, from: rows.WorkKey(pt.Space, 0), to: keyAfter(pt, last), last: last,
			since: tb.Env.Cfg.Clock(), replayed: map[uint64]bool{},
		})
	}
}

func keyAfter(pt *apply.Partition, id uint64) []byte { return append(rows.WorkKey(pt.Space, id), 0) }

func (tb *Table) loadOf(pt *apply.Partition) *load {
	for _, l := range tb.loads {
		if l.pt.Number == pt.Number {
			return l
		}
	}
	return nil
}

// Loading reports whether a partition may have tasks that the table does not know yet. Turns that can cancel
// tasks should wait for the end of the load. Otherwise the load is finished on the loop, and blocks it.
func (tb *Table) Loading(pt *apply.Partition) bool { return tb.loadOf(pt) != nil }

// Await makes the table read a loading partition before others.
func (tb *Table) Await(pt *apply.Partition) { tb.loadOf(pt).awaited = true }

// LoadsLeft is the number of loading partitions.
func (tb *Table) LoadsLeft() int { return len(tb.loads) }

// Replay applies the task effects of a turn that is committed, but not in the rows yet. index is the index of
// the turn's entry. Replay fails if the row of a task is damaged.
func (tb *Table) Replay(pt *apply.Partition, turn *messages.Turn, index uint64) error {
	if err := tb.replayRow(pt, attempt.TaskOf(turn.GetCause()), turn.GetCause().GetWork() != nil); err != nil {
		return err
	}
	if t := tb.open.inMemory[taskID{pt.Number, attempt.TaskOf(turn.GetCause())}]; t != nil {
		if row := attempt.After(t.row, turn.GetCause(), turn.GetRejection()); row != nil {
			t.row, t.index = row, index
		} else if !tb.Env.Planted("task-result-twice") {
			tb.remove(t)
		}
	}
	for _, id := range turn.GetStoppedTasks() {
		if err := tb.replayRow(pt, id, false); err != nil {
			return err
		}
		tb.stopCommitted(taskID{pt.Number, id}, index)
	}
	for _, id := range turn.GetCanceledTasks() {
		if err := tb.replayRow(pt, id, true); err != nil {
			return err
		}
		if t := tb.open.inMemory[taskID{pt.Number, id}]; t != nil {
			tb.remove(t)
		}
	}
	for _, row := range turn.GetWorks() {
		tb.lastID[pt.Number] = max(tb.lastID[pt.Number], row.GetId())
		t := tb.open.add(pt, apply.TaskOf(actors.ActorID{Kind: turn.GetKind(), Key: turn.GetKey()}, row))
		t.index = index
		tb.wake(t)
	}
	return nil
}

// ReplayPrepared takes the request of a turn that an earlier master has prepared. If it has the result of a task, the task
// waits for its answer. Call it after Replay; it fails in the same way.
func (tb *Table) ReplayPrepared(pt *apply.Partition, req *call.Request) error {
	id := req.Call.GetCause().GetWork().GetId()
	err := tb.replayRow(pt, id, false)
	if t := tb.open.inMemory[taskID{pt.Number, id}]; t != nil {
		tb.await(t, req)
	}
	return err
}

// replayRow reads the row of a task that an unwritten entry changes or ends, unless the row was read before.
// No task has the ID 0.
func (tb *Table) replayRow(pt *apply.Partition, id uint64, ends bool) error {
	if id == 0 {
		return nil
	}
	l := tb.loadOf(pt)
	if l == nil || id > l.last || l.replayed[id] {
		return nil
	}
	l.replayed[id] = true
	row, err := tb.read(pt, id)
	if row != nil {
		tb.wake(tb.open.add(pt, row))
	}
	if ends {
		return nil // a damaged row is about to be deleted
	}
	return err
}

// Start takes over the attempts of the replayed tasks, and reads the first stored tasks. The remaining tasks
// are read in the background, so that a large backlog does not block the loop.
func (tb *Table) Start() {
	for _, t := range tb.ready {
		tb.adopt(t)
	}
	for budget := tb.pageBudget(); tb.nextLoad() != nil && !budget.Spent(); {
		tb.loadPage(tb.nextLoad(), budget)
	}
	tb.continueLoad()
}

// adopt takes over a task of an earlier master.
func (tb *Table) adopt(t *task) {
	if tb.forgetsFailures(t.row) {
		t.row = proto.CloneOf(t.row)
		t.index = math.MaxUint64
		t.row.State.Failures, t.row.State.RetryAt = 0, 0
	}
	if !t.ended && !t.running && t.state().GetNode() != "" && !tb.Env.Planted("task-handover-ignored") {
		tb.track(t)
		tb.poll(t)
	}
}

func (tb *Table) forgetsFailures(row *taskRow) bool {
	return row.GetState().GetFailures() > 0 && tb.Env.Planted("task-attempts-forgotten")
}

// nextLoad returns the load to continue, or nil. First pages come first: they have the oldest tasks, whose
// attempts on other nodes end unless they are polled.
func (tb *Table) nextLoad() *load {
	var next *load
	for _, l := range tb.loads {
		switch {
		case l.pausedUntil > tb.Env.Tick:
		case !l.begun:
			return l
		case next == nil, l.awaited && !next.awaited:
			next = l
		}
	}
	return next
}

func (tb *Table) pageBudget() *shared.Budget {
	b := tb.Env.Budget()
	b.Rows, b.Bytes = min(b.Rows, pageRows), min(b.Bytes, pageBytes)
	return b
}

// loadPage reads a page on the loop.
func (tb *Table) loadPage(l *load, budget *shared.Budget) {
	p := &page{load: l, from: l.from}
	p.scan(tb.Env.Cfg.Store, budget)
	tb.takePage(p)
}

// finishLoad reads the rest of a partition on the loop, as far as it is readable.
func (tb *Table) finishLoad(pt *apply.Partition) {
	for l := tb.loadOf(pt); l != nil && l.pausedUntil <= tb.Env.Tick; l = tb.loadOf(pt) {
		tb.loadPage(l, tb.pageBudget())
	}
}

// continueLoad starts to read the next page, unless the node already reads too many pages.
func (tb *Table) continueLoad() {
	l := tb.nextLoad()
	limit := int32(scansMax)
	if l == nil || tb.scanning {
		return
	}
	if l.awaited || !l.begun {
		limit = urgentScansMax
	}
	if tb.Pool.Scans.Load() >= limit {
		return
	}
	env := tb.Env
	budget := tb.pageBudget()
	if env.Cfg.Background == nil {
		tb.loadPage(l, budget)
		return
	}
	env.Reached("stored tasks were read in the background")
	p, store, scans := &page{table: tb, load: l, from: l.from}, env.Cfg.Store, &tb.Pool.Scans
	tb.scanning = true
	scans.Add(1)
	env.Cfg.Background(func() {
		p.scan(store, budget)
		scans.Add(-1)
		env.Post(p)
	})
}

// scan reads the page's rows. Any goroutine may call it.
func (p *page) scan(store rows.Store, budget *shared.Budget) {
	err := store.Scan(p.from, p.load.to, func(key, value []byte) error {
		row := &taskRow{}
		if err := proto.Unmarshal(value, row); err != nil {
			return rows.Corrupt("task", key, err)
		}
		p.rows = append(p.rows, row)
		budget.Spend(len(value))
		if budget.Spent() {
			return rows.ErrStop
		}
		return nil
	})
	if !errors.Is(err, rows.ErrStop) {
		p.complete, p.err = err == nil, err
	}
}

// Deliver implements master.Result.
func (p *page) Deliver() {
	tb := p.table
	if tb.closed {
		return
	}
	tb.scanning = false
	if tb.Loading(p.load.pt) && bytes.Equal(p.load.from, p.from) {
		tb.takePage(p)
	}
	tb.continueLoad()
}

func (tb *Table) takePage(p *page) {
	l := p.load
	damage, damaged := rows.AsDamage(p.err)
	if p.err != nil && !damaged {
		panic(fmt.Errorf("partition %d: load tasks: %w", l.pt.Number, p.err))
	}
	for _, row := range p.rows {
		switch {
		case l.replayed[row.GetId()]:
		case row.GetState().GetNode() != "" || row.GetStopped() || tb.forgetsFailures(row):
			t := tb.open.add(l.pt, row)
			tb.wake(t)
			tb.adopt(t)
		default:
			tb.open.countOpen(l.pt, 1)
			tb.waiting.lineOf(row).add(entryOf(l.pt, row, l.since))
		}
	}
	l.begun = true
	if len(p.rows) > 0 {
		l.from = keyAfter(l.pt, p.rows[len(p.rows)-1].GetId())
	}
	if damaged {
		tb.meetDamage(l, damage)
	}
	if p.complete || bytes.Compare(l.from, l.to) >= 0 {
		tb.loads = slices.DeleteFunc(tb.loads, func(other *load) bool { return other == l })
	}
	tb.Env.Wake()
}

// meetDamage makes a load wait for the repair of rows. It skips rows of which no replica has a copy.
func (tb *Table) meetDamage(l *load, d rows.Damage) {
	if r := tb.Env.RepairOf(d); r != nil && r.Lost && bytes.Compare(d.To, l.from) > 0 {
		l.from = d.To
	} else {
		l.pausedUntil = tb.Env.Tick + rescanTicks
	}
}

// read returns the row of a task as the store has it, or nil. It fails only if the row is damaged.
func (cfg *Config) read(pt *apply.Partition, id uint64) (*taskRow, error) {
	value, found, err := cfg.Env.Cfg.Store.Get(rows.WorkKey(pt.Space, id))
	if _, damaged := rows.AsDamage(err); damaged || (err == nil && !found) {
		return nil, err
	}
	row := &taskRow{}
	if err == nil {
		err = proto.Unmarshal(value, row)
	}
	if err != nil {
		panic(fmt.Errorf("partition %d: read task %d: %w", pt.Number, id, err))
	}
	return row, nil
}
