package rows

import (
	"bytes"
	"errors"
	"fmt"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// View is the rows of a partition at one moment, to be read in chunks for a backup. One
// goroutine at a time may use it. Close it soon: until then the store keeps every row
// that is overwritten.
type View struct {
	partition uint64
	snapshot  Snapshot
	applied   *messages.AppliedRow
	// spans are the ranges of keys that are left to read; rows and checksum cover the rest.
	spans          [][2][]byte
	rows, checksum uint64
	number         uint64
	size           int
	done           bool
	// skips is set by SkipDamaged until the first chunk, and skipped names what the chunks lack.
	skips      bool
	skipped    []string
	unrepaired func(Damage) bool
}

// NewView returns a view of the snapshot's rows in chunks of about size bytes. applied is
// the partition's applied row in the snapshot.
func NewView(partition uint64, s Snapshot, applied *messages.AppliedRow, size int) *View {
	space := Space(applied.GetGeneration(), partition)
	from, to := SpaceSpan(space)
	spans := [][2][]byte{{from, to}}
	if len(applied.GetFeeds()) > 0 {
		// A restored feed starts with a new copy, so it needs no backlog.
		backlogFrom, backlogTo := rowSpan(space, rowChange)
		spans = [][2][]byte{{from, backlogFrom}, {backlogTo, to}}
	}
	return &View{partition: partition, snapshot: s, applied: applied, spans: spans, size: size}
}

// LimitToKind leaves only the states, buckets and timers of a kind in the view, and the tasks and
// sends, whose keys name no kind. It also leaves all prepared turns and the decisions of transactions,
// which may span kinds. Call it before Next.
func (v *View) LimitToKind(kind string) {
	space := Space(v.applied.GetGeneration(), v.partition)
	v.spans = nil
	for _, row := range []byte{rowBucket, rowSession, rowTask, rowTimer, rowSend, rowPrepared, rowActor} { // in the order of keys
		from := rowKey(space, row)
		switch row {
		case rowBucket, rowTimer, rowActor:
			from = appendNames(from, kind)
		case rowSession:
			from = append(from, protocol.AtomicSessionPrefix...)
		}
		v.spans = append(v.spans, [2][]byte{from, PrefixEnd(from)})
	}
}

// Index returns the index of the newest entry whose effects are in the view.
func (v *View) Index() uint64 { return v.applied.GetIndex() }

// Next reads the next chunk; nil after the last one.
func (v *View) Next() (*messages.BackupChunk, error) {
	if v.done {
		return nil, nil
	}
	if v.skips {
		if err := v.findSkipped(); err != nil {
			return nil, fmt.Errorf("partition %d: %w", v.partition, err)
		}
		v.skips = false
	}
	c := &messages.BackupChunk{Partition: v.partition, Number: v.number}
	piece, _, next, err := ReadPiece(v.snapshot, v.spans[0][0], v.spans[0][1], v.size)
	for _, row := range piece {
		if err == nil {
			err = errors.Join(v.toWallTime(row), v.convertCursor(row))
		}
	}
	if err != nil {
		return nil, fmt.Errorf("partition %d: read the view for a backup: %w", v.partition, v.explain(err))
	}
	c.Rows = piece
	c.Checksum = Checksum(c.GetRows())
	v.rows += uint64(len(piece))
	v.checksum = RunningChecksum(v.checksum, c.GetChecksum())
	v.spans[0][0] = next
	if next == nil {
		v.spans = v.spans[1:]
	}
	if len(v.spans) == 0 {
		v.done = true
		c.Last = true
		c.Applied = v.applied
		c.TotalRows = v.rows
		c.TotalChecksum = v.checksum
		c.Skipped = v.skipped
	}
	v.number++
	return c, nil
}

// toWallTime converts the time of a session or an event to wall time, because the log that it is
// restored to has leaps of its own.
func (v *View) toWallTime(row *messages.Row) error {
	if row.GetKey()[0] == rowEvent {
		e := &messages.EventRow{}
		if err := proto.Unmarshal(row.GetValue(), e); err != nil {
			return Corrupt("event", row.GetKey(), err)
		}
		e.Measured = 0
		v.keepOrigin(e, row.GetKey())
		value, err := proto.MarshalOptions{Deterministic: true}.Marshal(e)
		row.Value = value
		return err
	}
	if v.applied.GetLeaps() == 0 || row.GetKey()[0] != rowSession {
		return nil
	}
	s := &messages.SessionRow{}
	if err := proto.Unmarshal(row.GetValue(), s); err != nil {
		return Corrupt("session", row.GetKey(), err)
	}
	s.Touched += v.applied.GetLeaps()
	value, err := proto.MarshalOptions{Deterministic: true}.Marshal(s)
	row.Value = value
	return err
}

// Close releases the view's snapshot. It may be called again.
func (v *View) Close() error {
	v.done = true
	return v.snapshot.Close()
}

// BackupCheck checks the chunks of one partition's file in their order. Its zero
// value is ready.
type BackupCheck struct {
	next     uint64
	rows     uint64
	checksum uint64
	last     []byte
	done     bool
}

// Rows is the number of rows so far.
func (b *BackupCheck) Rows() uint64 { return b.rows }

// Chunks is the number of chunks so far.
func (b *BackupCheck) Chunks() uint64 { return b.next }

// Done reports whether the last chunk was added.
func (b *BackupCheck) Done() bool { return b.done }

// Add checks the next chunk: its number, its checksum and the order of its rows. For the last
// chunk, it also checks the totals.
func (b *BackupCheck) Add(partition uint64, c *messages.BackupChunk) error {
	switch {
	case c.GetFailure() != "":
		return errors.New(c.GetFailure())
	case b.done:
		return fmt.Errorf("chunk %d follows the last one", c.GetNumber())
	case c.GetPartition() != partition || c.GetNumber() != b.next:
		return fmt.Errorf("found chunk %d of partition %d, expected chunk %d of partition %d",
			c.GetNumber(), c.GetPartition(), b.next, partition)
	case Checksum(c.GetRows()) != c.GetChecksum():
		return fmt.Errorf("chunk %d has the checksum %x, but its rows have %x", c.GetNumber(), c.GetChecksum(), Checksum(c.GetRows()))
	}
	for _, row := range c.GetRows() {
		if b.last != nil && bytes.Compare(row.GetKey(), b.last) <= 0 {
			return fmt.Errorf("chunk %d: row %x does not sort after %x", c.GetNumber(), row.GetKey(), b.last)
		}
		b.last = slices.Clip(row.GetKey())
	}
	b.next++
	b.rows += uint64(len(c.GetRows()))
	b.checksum = RunningChecksum(b.checksum, c.GetChecksum())
	if !c.GetLast() {
		return nil
	}
	b.done = true
	if b.rows != c.GetTotalRows() || b.checksum != c.GetTotalChecksum() {
		return fmt.Errorf("found %d rows with the checksum %x, expected %d with %x",
			b.rows, b.checksum, c.GetTotalRows(), c.GetTotalChecksum())
	}
	if c.GetApplied() == nil {
		return fmt.Errorf("the last chunk, %d, has no applied row", c.GetNumber())
	}
	return nil
}

// DecodeChunk decodes a chunk of a backup file.
func DecodeChunk(data []byte) (*messages.BackupChunk, error) {
	c := &messages.BackupChunk{}
	if err := (proto.UnmarshalOptions{RecursionLimit: chunkDepth}).Unmarshal(data, c); err != nil {
		return nil, fmt.Errorf("the chunk cannot be read: %w", err)
	}
	return c, nil
}

// chunkDepth limits the nesting of messages in a chunk, so that a damaged file cannot exhaust the
// stack. Valid chunks need only a few levels.
const chunkDepth = 20
