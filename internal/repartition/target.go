package repartition

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/messages"
)

const (
	// bufferBytes is about the size of all unfinished chunks of a part.
	bufferBytes = 16 << 20
	// A chunk ends once it has its share of bufferBytes, within these limits.
	chunkBytesMin = 8 << 10
	chunkBytesMax = 1 << 20
	// rowOverhead is about the memory of a row besides its key and value.
	rowOverhead = 96
	// eventsKept is the default of replica.Limits.EventsKept.
	eventsKept = 100_000
)

// target collects the rows of a new partition into chunks.
type target struct {
	partition  uint64
	chunkBytes int
	emit       func(*messages.BackupChunk) error
	// buffer holds the rows of the next chunk. chunks, rows and checksum cover the earlier chunks.
	buffer                 []*messages.Row
	bytes                  int
	chunks, rows, checksum uint64

	applied *messages.AppliedRow
	// versions maps each kind to its newest version, and sends maps each receiving partition to its newest number.
	versions map[string]uint64
	sends    map[uint64]uint64
	// actors counts the actors of each kind.
	actors   map[string]uint64
	events   uint64
	indexes  map[indexID]*messages.IndexRow
	sessions map[string]bool
	// rejectionNotes has the sorted partitions of each such session; see protocol.RejectionNotes.
	rejectionNotes map[string][]uint64
	// cursors are in the order of the catalog.
	cursors []*cursor
}

func newTarget(partition uint64, sources []*source, chunkBytes int, emit func(*messages.BackupChunk) error) *target {
	t := &target{
		partition: partition, chunkBytes: chunkBytes, emit: emit, applied: &messages.AppliedRow{},
		versions: map[string]uint64{}, sends: map[uint64]uint64{}, actors: map[string]uint64{}, sessions: map[string]bool{},
		rejectionNotes: map[string][]uint64{},
	}
	for _, s := range sources {
		t.applied.Time = max(t.applied.GetTime(), s.applied.GetTime())
		t.applied.LastAtomic = max(t.applied.GetLastAtomic(), s.applied.GetLastAtomic())
		// A restore only asks whether any event has expired.
		t.applied.EventsCutIndex = max(t.applied.GetEventsCutIndex(), s.applied.GetEventsCutIndex())
		for _, k := range s.applied.GetKinds() {
			t.versions[k.GetKind()] = max(t.versions[k.GetKind()], k.GetVersion())
		}
	}
	return t
}

// put adds a row with a message. key is in the space 0.
func (t *target) put(key []byte, m proto.Message) error {
	value, err := encode(m)
	if err != nil {
		return err
	}
	return t.add(&messages.Row{Key: rows.RelativeKey(key), Value: value})
}

func encode(m proto.Message) ([]byte, error) {
	data, err := proto.MarshalOptions{Deterministic: true}.Marshal(m)
	if err != nil {
		return nil, fmt.Errorf("encode %T: %w", m, err)
	}
	return data, nil
}

// edit changes an encoded message.
func edit[M proto.Message](data []byte, change func(M)) ([]byte, error) {
	var none M
	m := none.ProtoReflect().Type().New().Interface().(M)
	if err := proto.Unmarshal(data, m); err != nil {
		return nil, fmt.Errorf("decode %T: %w", m, err)
	}
	change(m)
	return encode(m)
}

func (t *target) add(row *messages.Row) error {
	if len(row.GetValue()) >= rows.LoneRowBytes {
		if err := t.flush(); err != nil {
			return err
		}
	}
	t.buffer = append(t.buffer, row)
	t.bytes += len(row.GetKey()) + len(row.GetValue()) + rowOverhead
	if t.bytes < t.chunkBytes {
		return nil
	}
	return t.flush()
}

// flush emits the buffered rows, if there are any.
func (t *target) flush() error {
	if len(t.buffer) == 0 {
		return nil
	}
	return t.emit(t.nextChunk())
}

func (t *target) nextChunk() *messages.BackupChunk {
	c := &messages.BackupChunk{Partition: t.partition, Number: t.chunks, Rows: t.buffer, Checksum: rows.Checksum(t.buffer)}
	t.chunks, t.rows = t.chunks+1, t.rows+uint64(len(t.buffer))
	t.checksum = rows.RunningChecksum(t.checksum, c.GetChecksum())
	t.buffer, t.bytes = nil, 0
	return c
}

// finish adds the rows that summarize the others, and emits the last chunk.
func (t *target) finish() error {
	for _, id := range slices.SortedStableFunc(maps.Keys(t.indexes), func(a, b indexID) int {
		return cmp.Or(cmp.Compare(a.kind, b.kind), cmp.Compare(a.id, b.id))
	}) {
		old, count := t.indexes[id], t.actors[id.kind]
		row := &messages.IndexRow{Kind: id.kind, Name: old.GetName(), Fields: old.GetFields(), Ready: true, Built: count, Total: count}
		if err := t.put(rows.Key(0, rows.IndexKey(id.kind, id.id)), row); err != nil {
			return err
		}
	}
	for _, client := range slices.Sorted(maps.Keys(t.rejectionNotes)) {
		row := &messages.SessionRow{LowWater: 1}
		for _, q := range t.rejectionNotes[client] {
			row.Answers = append(row.Answers, &messages.Answer{Sequence: q, Fenced: true})
		}
		if err := t.put(rows.SessionKey(0, client), row); err != nil {
			return err
		}
	}
	for _, c := range t.cursors {
		t.versions[actors.SubscriptionKind] = max(t.versions[actors.SubscriptionKind], cursorVersion)
		if err := c.store(t); err != nil {
			return err
		}
	}
	for _, kind := range slices.Sorted(maps.Keys(t.versions)) {
		t.applied.Kinds = append(t.applied.Kinds, &messages.KindVersion{Kind: kind, Version: t.versions[kind]})
	}
	for _, to := range slices.Sorted(maps.Keys(t.sends)) {
		t.applied.LastSends = append(t.applied.LastSends, &messages.Delivered{Partition: to, Sequence: t.sends[to]})
	}
	c := t.nextChunk()
	c.Last = true
	c.Applied = t.applied
	c.TotalRows = t.rows
	c.TotalChecksum = t.checksum
	return t.emit(c)
}
