package rehearsal

import (
	"bytes"
	"context"
	"fmt"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

const (
	// spillBytes is how much of a partition's buckets, events, tasks and timers stays in memory.
	spillBytes = 16 << 20
	// A batch is full with batchActors actors, or batchBytes of states, timers and tasks.
	batchActors, batchBytes = 128, 1 << 20
)

// partition assembles the actors of one partition from its rows. The rows are sorted by their type
// first, and the states come after the buckets, tasks and timers. So those wait in a table, and are
// merged with the states as these arrive.
type partition struct {
	scan  *scan
	table *spillTable
	// sealed is set once the table is complete.
	sealed bool
	// The rows in the table that no actor has taken yet.
	buckets, timers ownedRows
	tasks           []taskRow
	taskReader      *spillReader
	indexes         map[string][]*messages.IndexRow
	// prepared are the prepared turns that no actor has taken yet, in the order of their actors.
	prepared []*messages.PreparedTurn

	open      []*Actor
	openBytes int
	// pending holds the done channels of the batches that workers may still be checking.
	pending []chan struct{}
}

// taskRow finds a task by its actor. The keys of tasks have only their IDs.
type taskRow struct {
	// owner is a kind, a zero byte and a key. Owners sort like the states of their actors.
	owner string
	id    uint64
}

func (s *scan) readPartition(ctx context.Context, number uint64) error {
	p := &partition{scan: s, table: newSpillTable(spillBytes), indexes: map[string][]*messages.IndexRow{}}
	defer p.table.Close()
	err := s.source.Chunks(number, func(c *messages.BackupChunk) error {
		for _, row := range c.GetRows() {
			if err := p.add(ctx, row); err != nil {
				return fmt.Errorf("partition %d: %w", number, err)
			}
		}
		s.bytes.Add(int64(proto.Size(c)))
		return context.Cause(ctx)
	})
	if err != nil {
		return err
	}
	if err := p.assembleUpTo(ctx, afterAllOwners, nil); err != nil {
		return err
	}
	p.flush(ctx)
	for _, done := range p.pending {
		select {
		case <-done:
		case <-ctx.Done():
		}
	}
	return nil
}

func (p *partition) add(ctx context.Context, row *messages.Row) error {
	parsed, err := rows.Parse(row)
	if err != nil {
		return err
	}
	if parsed.Kind == actors.SystemKind || protocol.IsHiddenKind(parsed.Kind) {
		return nil
	}
	switch value := parsed.Value.(type) {
	case *messages.ActorRow:
		return p.assembleUpTo(ctx, parsed.Kind+"\x00"+parsed.Key, value)
	case *messages.Work:
		p.tasks = append(p.tasks, taskRow{parsed.Kind + "\x00" + parsed.Key, parsed.Number})
		return p.table.Add(row.GetKey(), row.GetValue())
	case *messages.TimerChange, *messages.EventRow:
		return p.table.Add(row.GetKey(), row.GetValue())
	case *messages.PreparedTurn:
		p.prepared = append(p.prepared, value)
	case *messages.IndexRow:
		p.indexes[value.GetKind()] = append(p.indexes[value.GetKind()], value)
	case *messages.Send:
		if !actors.ReservedKind(value.GetKind()) {
			p.scan.rehearsal.showSend(value)
		}
	}
	if parsed.Sort == "bucket" {
		return p.table.Add(row.GetKey(), row.GetValue())
	}
	return nil
}

// seal ends the rows of the table.
func (p *partition) seal() error {
	p.sealed = true
	if err := p.table.Seal(); err != nil {
		return err
	}
	slices.SortStableFunc(p.tasks, func(a, b taskRow) int { return strings.Compare(a.owner, b.owner) })
	p.taskReader = p.table.Reader()
	if err := p.buckets.start(p.table, rows.BucketPrefix(0, actors.ActorID{})); err != nil {
		return err
	}
	return p.timers.start(p.table, rows.TimerPrefix(0, actors.ActorID{}))
}

// assembleUpTo assembles the actors without a state that sort before an owner, and then the owner if
// it has a state.
func (p *partition) assembleUpTo(ctx context.Context, owner string, state *messages.ActorRow) error {
	if !p.sealed {
		if err := p.seal(); err != nil {
			return err
		}
	}
	for ctx.Err() == nil {
		next := min(p.buckets.owner, p.timers.owner, p.preparedOwner())
		if len(p.tasks) > 0 {
			next = min(next, p.tasks[0].owner)
		}
		if next >= owner {
			break
		}
		if err := p.assemble(ctx, next, nil); err != nil {
			return err
		}
	}
	if state == nil {
		return nil
	}
	return p.assemble(ctx, owner, state)
}

// preparedOwner returns the actor of the next prepared turn, or afterAllOwners.
func (p *partition) preparedOwner() string {
	if len(p.prepared) == 0 {
		return afterAllOwners
	}
	t := p.prepared[0].GetTurn()
	return t.GetKind() + "\x00" + t.GetKey()
}

// assemble adds an actor to the open batch.
func (p *partition) assemble(ctx context.Context, owner string, state *messages.ActorRow) (err error) {
	a := &Actor{Row: state}
	a.ID.Kind, a.ID.Key, _ = strings.Cut(owner, "\x00")
	a.Indexes = p.indexes[a.ID.Kind]
	p.openBytes += len(state.GetState())
	if p.preparedOwner() == owner {
		a.Prepared, p.prepared = p.prepared[0], p.prepared[1:]
	}
	if p.buckets.owner == owner {
		a.Buckets.prefix = p.buckets.prefix()
		if err := p.buckets.next(); err != nil {
			return err
		}
	}
	if p.timers.owner == owner {
		a.Timers, err = p.takeTimers()
		if err != nil {
			return err
		}
	}
	for ; len(p.tasks) > 0 && p.tasks[0].owner == owner; p.tasks = p.tasks[1:] {
		value, _, err := p.taskReader.Get(rows.RelativeKey(rows.WorkKey(0, p.tasks[0].id)))
		if err != nil {
			return err
		}
		a.Tasks = append(a.Tasks, decodeAgain(value, &messages.Work{}))
		p.openBytes += len(value)
	}
	p.open = append(p.open, a)
	if len(p.open) >= batchActors || p.openBytes >= batchBytes {
		p.flush(ctx)
	}
	return nil
}

func (p *partition) takeTimers() (timers []*messages.TimerChange, err error) {
	prefix := p.timers.prefix()
	err = p.timers.reader.Scan(prefix, rows.PrefixEnd(prefix), false, func(_, value []byte) bool {
		timers = append(timers, decodeAgain(value, &messages.TimerChange{}))
		p.openBytes += len(value)
		return true
	})
	if err != nil {
		return nil, err
	}
	return timers, p.timers.next()
}

// decodeAgain decodes a value that rows.Parse or the engine has accepted.
func decodeAgain[M proto.Message](value []byte, m M) M {
	_ = proto.Unmarshal(value, m)
	return m
}

// flush passes the open batch to a worker.
func (p *partition) flush(ctx context.Context) {
	if len(p.open) == 0 {
		return
	}
	b := &batch{actors: p.open, rows: p.table, done: make(chan struct{})}
	p.open, p.openBytes = nil, 0
	select {
	case p.scan.batches <- b:
		p.pending = append(p.pending, b.done)
	case <-ctx.Done():
	}
}

// afterAllOwners sorts after every kind.
const afterAllOwners = "\xff"

// ownedRows steps through the actors that have rows of one type.
type ownedRows struct {
	reader  *spillReader
	rowType byte
	// owner is the current actor, or afterAllOwners.
	owner string
}

// start goes to the first actor with rows of the same type as a key.
func (o *ownedRows) start(table *spillTable, key []byte) error {
	o.reader = table.Reader()
	o.rowType = rows.RelativeKey(key)[0]
	return o.next()
}

// prefix starts the keys of the current actor's rows.
func (o *ownedRows) prefix() []byte {
	return append(append(append(make([]byte, 0, len(o.owner)+2), o.rowType), o.owner...), 0)
}

func (o *ownedRows) next() error {
	from := rows.PrefixEnd(o.prefix())
	o.owner = afterAllOwners
	return o.reader.Scan(from, []byte{o.rowType + 1}, false, func(key, _ []byte) bool {
		kindEnd := bytes.IndexByte(key, 0) + 1
		o.owner = string(key[1 : kindEnd+bytes.IndexByte(key[kindEnd:], 0)])
		return false
	})
}
