package importer

import "github.com/ringmaster/ringmaster/actors"

// backlogRows and backlogBytes limit how far the import reads beyond its oldest unsettled row. They
// bound its memory, and keep the answers of a session below the limit of partitions.
const (
	backlogRows  = 16384
	backlogBytes = 16 << 20
)

// A backlog has the rows from the oldest unsettled one on, and decides which can be sent.
type backlog struct {
	tasks []*task
	bytes int
	// newest maps each actor to its last unsettled row.
	newest map[actors.ActorID]*task
	// waited holds the rows whose actor has become free, and fresh the rows that never waited. Rows in waited
	// go first, since a long chain keeps the backlog from moving.
	waited, fresh []*task
}

func (b *backlog) full() bool { return len(b.tasks) >= backlogRows || b.bytes >= backlogBytes }

func (b *backlog) add(t *task) {
	b.tasks = append(b.tasks, t)
	b.bytes += t.Bytes
	t.settled = t.settled || t.Problem != ""
	if t.settled {
		return
	}
	if before := b.newest[t.Actor]; before != nil {
		before.next = t
	} else {
		b.fresh = append(b.fresh, t)
	}
	b.newest[t.Actor] = t
}

// take returns a row that can be sent; nil if there is none.
func (b *backlog) take() *task {
	if len(b.waited) > 0 {
		return shift(&b.waited)
	}
	if len(b.fresh) > 0 {
		return shift(&b.fresh)
	}
	return nil
}

// putBack lets a row that was taken be sent again.
func (b *backlog) putBack(t *task) { b.waited = append(b.waited, t) }

// settle ends a row that was taken.
func (b *backlog) settle(t *task) {
	t.settled = true
	if t.next != nil {
		b.waited = append(b.waited, t.next)
		t.next = nil
	} else {
		delete(b.newest, t.Actor)
	}
}

// retire removes the oldest row if it is settled, else it returns nil.
func (b *backlog) retire() *task {
	if len(b.tasks) == 0 || !b.tasks[0].settled {
		return nil
	}
	b.bytes -= b.tasks[0].Bytes
	return shift(&b.tasks)
}

func shift(queue *[]*task) *task {
	first := (*queue)[0]
	(*queue)[0], *queue = nil, (*queue)[1:]
	return first
}
