package tasks

import (
	"github.com/ringmaster/ringmaster/actors/replica/internal/apply"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/internal/protocol"
)

// openTasks counts the tasks whose end is not committed, and holds those that are in memory. Its invariants:
//
//   - A task in labeled is in memory, has that label, and has not ended.
//   - unqueued counts exactly the tasks in memory that are neither running, queued nor ended.
//   - count is the sum of countIn.
//   - A task in stoppedUnread is stopped once it is in memory.
type openTasks struct {
	*Config
	// partitions is indexed by offset.
	partitions []*apply.Partition
	// inMemory lacks most queued tasks, which have only an entry in their line.
	inMemory map[taskID]*task
	// labeled maps labels to the tasks in memory that a turn can still cancel.
	labeled map[taskLabel]*task
	// stoppedUnread holds the queued tasks that were stopped while their rows were damaged.
	stoppedUnread map[taskID]bool
	// unqueued counts the tasks without an attempt that are not queued. count is the number of all open tasks,
	// and countIn their number by the partition's offset. Metrics and reports read them, so they must not cost
	// a pass over the tasks.
	unqueued map[taskName]int
	count    int
	countIn  map[uint32]int
}

func newOpenTasks(cfg *Config) *openTasks {
	return &openTasks{
		Config: cfg, inMemory: map[taskID]*task{}, labeled: map[taskLabel]*task{}, stoppedUnread: map[taskID]bool{},
		unqueued: map[taskName]int{}, countIn: map[uint32]int{},
	}
}

func (ot *openTasks) newTask(pt *apply.Partition, row *taskRow) *task {
	t := &task{pt: pt, row: row, uid: protocol.TaskIDOf(ot.Env.Table().GetClusterId(), pt.Number, row), since: ot.Env.Cfg.Clock()}
	t.stopped = row.GetStopped() || ot.stoppedUnread[t.id()]
	return t
}

// add adds a task that the table did not know.
func (ot *openTasks) add(pt *apply.Partition, row *taskRow) *task {
	t := ot.newTask(pt, row)
	ot.remember(t)
	ot.countOpen(pt, 1)
	ot.recount(t)
	return t
}

// remember keeps a task in memory, until forget.
func (ot *openTasks) remember(t *task) {
	ot.inMemory[t.id()] = t
	if t.row.GetLabel() != "" {
		ot.labeled[t.label()] = t
	}
}

func (ot *openTasks) forget(t *task) {
	ot.freeLabel(t)
	ot.setBlocked(t, 0)
	delete(ot.inMemory, t.id())
}

func (ot *openTasks) freeLabel(t *task) {
	if ot.labeled[t.label()] == t {
		delete(ot.labeled, t.label())
	}
}

// recount updates the counts after a change of running, ended or queued.
func (ot *openTasks) recount(t *task) {
	waiting := t.waitsUnqueued()
	if waiting == t.counted {
		return
	}
	t.counted = waiting
	if waiting {
		ot.unqueued[nameOf(t.row)]++
	} else {
		ot.unqueued[nameOf(t.row)]--
	}
}

func (ot *openTasks) countOpen(pt *apply.Partition, change int) {
	ot.count += change
	ot.countIn[pt.Offset] += change
}

// readQueued returns the row of a queued task that is not in memory, or nil while the row is damaged.
func (ot *openTasks) readQueued(e entry) *taskRow {
	pt := ot.partitions[e.offset]
	row, err := ot.read(pt, e.id)
	shared.Invariant(row != nil || err != nil, "partition %d: waiting task %d has no row", pt.Number, e.id)
	return row
}
