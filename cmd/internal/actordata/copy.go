package actordata

import (
	"bytes"
	"context"
	"encoding/binary"
	"fmt"
	"sync"

	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/cluster/backup"
	"github.com/ringmaster/ringmaster/internal/decisions"
	"github.com/ringmaster/ringmaster/internal/files"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// CopyTotals counts what the source has of the kind.
type CopyTotals struct {
	// Actors and Entries count stored rows, without the effects of prepared turns.
	Actors, Entries int
	// Timers, Tasks and Sends are not copied. Sends are the undelivered ones from or to the actors.
	Timers, Tasks, Sends int
	// Watchers and Members are not copied either.
	Watchers, Members int
}

// KindCopy collects the actors of one kind from the partitions of a cluster or a backup, and returns them in the
// order of their keys. Add may be called concurrently.
//
// The rows go to an encrypted temporary file, so memory does not grow with the data, and nodes keep their
// snapshots no longer than the transfer takes. Each partition's rows are sorted already, and are
// merged when they are read.
type KindCopy struct {
	kind string
	// key selects one actor, unless it is empty.
	key string
	// dir has the file.
	dir string
	// Progress, if set, is called after each chunk, by one goroutine at a time.
	Progress func(CopyTotals)

	mu         sync.Mutex
	file       *files.Temporary
	partitions map[uint64]*partition
	totals     CopyTotals
	// committed are the prepared turns that FinishTransactions has added, in the order of their keys.
	decisions decisions.Set
	committed []*messages.Turn
}

// partition locates one partition's records in the file.
type partition struct {
	// states stores a key, version and state for each actor, and entries a bucket, key and value for each
	// entry. counts stores a key, and the number and size of the entries, for each actor with entries.
	states, entries, counts run
	// relations stores a key, and the position and value of an entry, for each subscription and watch.
	relations run
	// counted is the actor of the last entry, which has count entries of that many bytes so far.
	counted      string
	count, bytes uint64
}

// run is a list of records in several parts of the file.
type run struct {
	parts []part
	// pending is not in the file yet.
	pending []byte
}

type part struct{ offset, size int64 }

func (r *run) addBytes(fields ...[]byte) {
	for _, f := range fields {
		r.pending = append(binary.AppendUvarint(r.pending, uint64(len(f))), f...)
	}
}

// NewKindCopy returns an empty copy of a kind or, with a key, of one actor. Its file is in dir, or in the
// default directory for temporary files.
func NewKindCopy(kind, key, dir string) (*KindCopy, error) {
	c := &KindCopy{kind: kind, key: key, dir: dir}
	if err := c.Reset(); err != nil {
		return nil, err
	}
	return c, nil
}

// Close deletes the file.
func (c *KindCopy) Close() { c.file.Close() }

// Reset discards all rows.
func (c *KindCopy) Reset() error {
	file, err := files.NewTemporary(c.dir)
	if err != nil {
		return fmt.Errorf("create a temporary file: %w", err)
	}
	if c.file != nil {
		c.file.Close()
	}
	c.file, c.partitions = file, map[uint64]*partition{}
	c.totals, c.decisions, c.committed = CopyTotals{}, decisions.Set{}, nil
	return nil
}

// Totals counts the rows so far.
func (c *KindCopy) Totals() CopyTotals { return c.totals }

// AddBackup adds some partitions of a backup.
func (c *KindCopy) AddBackup(ctx context.Context, from backup.Source, first, last uint64) error {
	for p := first; p <= last; p++ {
		err := from.Chunks(p, func(chunk *messages.BackupChunk) error {
			if err := ctx.Err(); err != nil {
				return err
			}
			return c.Add(chunk)
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// Add takes the next chunk of a partition.
func (c *KindCopy) Add(chunk *messages.BackupChunk) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	p := c.partitions[chunk.GetPartition()]
	if p == nil {
		p = &partition{}
		c.partitions[chunk.GetPartition()] = p
	}
	for _, row := range chunk.GetRows() {
		if err := c.addRow(p, row); err != nil {
			return fmt.Errorf("partition %d: %w", chunk.GetPartition(), err)
		}
	}
	if chunk.GetLast() {
		p.endCount()
	}
	if err := c.write(&p.states, &p.entries, &p.counts, &p.relations); err != nil {
		return err
	}
	if c.Progress != nil {
		c.Progress(c.totals)
	}
	return nil
}

// write appends the pending records of runs to the file.
func (c *KindCopy) write(runs ...*run) error {
	for _, r := range runs {
		if len(r.pending) == 0 {
			continue
		}
		r.parts = append(r.parts, part{c.file.Size(), int64(len(r.pending))})
		if _, err := c.file.Write(r.pending); err != nil {
			return fmt.Errorf("keep the rows in a temporary file: %w", err)
		}
		r.pending = nil
	}
	return nil
}

func (c *KindCopy) addRow(p *partition, row *messages.Row) error {
	parsed, err := rows.Parse(row)
	if err != nil {
		return err
	}
	c.decisions.Add(parsed)
	send, _ := parsed.Value.(*messages.Send)
	if !c.selects(parsed.Kind, parsed.Key) && !c.selects(send.GetFromKind(), send.GetFromKey()) {
		return nil
	}
	switch value := parsed.Value.(type) {
	case *messages.ActorRow:
		p.states.addBytes([]byte(parsed.Key), binary.AppendUvarint(nil, max(value.GetBehaviorVersion(), 1)), value.GetState())
		c.totals.Actors++
	case *messages.TimerChange:
		if isOwnTimer(value) {
			c.totals.Timers++
		}
	case *messages.Work:
		c.totals.Tasks++
	case *messages.Send:
		if IsOwnSend(value) {
			c.totals.Sends++
		}
	case nil:
		if parsed.Sort != "bucket" {
			return nil
		}
		if protocol.IsRelationBucket(parsed.Name) {
			c.addRelation(p, row, parsed)
			return nil
		}
		if parsed.Key != p.counted {
			p.endCount()
		}
		before := len(p.entries.pending)
		p.entries.addBytes([]byte(parsed.Name), bytes.SplitN(row.GetKey(), []byte{0}, 4)[3], row.GetValue())
		p.counted, p.count, p.bytes = parsed.Key, p.count+1, p.bytes+uint64(len(p.entries.pending)-before)
		c.totals.Entries++
	}
	return nil
}

func (c *KindCopy) addRelation(p *partition, row *messages.Row, parsed *rows.Parsed) {
	switch {
	case isOwnRelation(parsed.Name):
		p.relations.addBytes([]byte(parsed.Key), bytes.SplitN(row.GetKey(), []byte{0}, 3)[2], row.GetValue())
	case parsed.Name == protocol.WatchersBucket:
		c.totals.Watchers++
	case parsed.Name == protocol.MembersBucket:
		c.totals.Members++
	}
}

// isOwnTimer reports whether a handler has set a timer. The runtime sets the others again.
func isOwnTimer(c *messages.TimerChange) bool {
	return !protocol.IsScheduleTimer(c.GetName()) && !protocol.IsRuntimeTimer(c)
}

// IsOwnSend reports whether a send leads to a handler of the application.
func IsOwnSend(s *messages.Send) bool {
	if protocol.IsHiddenKind(s.GetKind()) {
		return s.GetMethod() == protocol.TopicPublish
	}
	return !protocol.IsRelationMethod(s.GetMethod())
}

func (c *KindCopy) selects(kind, key string) bool {
	return kind == c.kind && (c.key == "" || key == c.key)
}

func (p *partition) endCount() {
	if p.count > 0 {
		p.counts.addBytes([]byte(p.counted), binary.AppendUvarint(nil, p.count), binary.AppendUvarint(nil, p.bytes))
	}
	p.count, p.bytes = 0, 0
}
