package replica

import (
	"fmt"
	"slices"

	pb "go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/messages"
)

// rowWriter turns committed entries into rows, late and many at a time.
//
// Writing the rows of each entry when it is applied would cost more than the rest of
// replication: an insert into the store's memory for each, at a random place, on every
// replica. Instead committed entries are kept — the log is durable, so nothing is at risk —
// and now and then all of them become one sorted batch in which each actor and session
// appears once. The same batch has the applied index: after a crash raft returns the
// entries after it.
//
// The rows are built while entries arrive, some at a time: all at once would block the
// node's loop.
type rowWriter struct {
	r *Replica
	// base is the applied row in the store.
	base *messages.AppliedRow
	// partitions are those of base. All but the first served ones were moved by splits that are
	// not written yet.
	partitions []*partition
	served     int
	splits     []appliedSplit
	// waiting are the committed entries that are not in the rows yet; the first ones, as
	// many as writing, are in a pending write.
	waiting []committed
	writing int
	bytes   int
	// coming are the rows that result from the first folded waiting entries; nil: none yet.
	coming *groupChanges
	folded int
	// unfolded is the size of the other entries.
	unfolded int
	recent   recency
	// sizedAt is the tick at which the partitions' sizes were estimated.
	sizedAt uint64
	// seen is what was applied when rows were last due, wroteAt the tick of the newest write.
	seen, wroteAt uint64
	// urgent is an entry whose effects the store needs soon: the newest change of the
	// configuration, without which a new member gets no snapshot, or one that deletes a
	// part of a backup, until which the partition does not serve.
	urgent uint64
	// restored: no partition waits for a restore.
	restored bool
	// discarded is the entry that deleted a partial restore; 0: none since the replica
	// started.
	discarded uint64
}

// committed is one applied entry. decoded is nil until it is needed.
type committed struct {
	entry   *pb.Entry
	decoded *messages.Entry
}

func newRowWriter(r *Replica, base *messages.AppliedRow) rowWriter {
	w := rowWriter{r: r, base: base, served: rows.Count(base)}
	for offset := range w.served {
		part, err := rows.PartOf(base, offset)
		shared.Invariant(err == nil, "group %d: %v", r.env.Group, err)
		w.partitions = append(w.partitions, &partition{r: r, number: r.env.Group.Partition(uint32(offset)), offset: uint32(offset), base: part, restore: restoreOf(part)})
	}
	return w
}

func (w *rowWriter) add(e *pb.Entry, decoded *messages.Entry) {
	w.waiting = append(w.waiting, committed{e, decoded})
	w.bytes += entrySize(e)
	w.unfolded += entrySize(e)
	w.noteRestore(&w.waiting[len(w.waiting)-1])
	w.noteSplit(&w.waiting[len(w.waiting)-1])
}

// nextIndex is the entry up to which the next write of rows reaches. New groups start from the
// state at their split.
func (w *rowWriter) nextIndex() uint64 {
	if len(w.splits) > 0 {
		return w.splits[0].index
	}
	return w.r.applied
}

// effects returns the decoded entry; nil if it is void: computed in another term
// than the one it was appended in.
func (c *committed) effects() *messages.Entry { return c.effectsBy(rows.DecodeEffects) }

func (c *committed) effectsBy(decode func([]byte) (*messages.Entry, error)) *messages.Entry {
	if c.decoded == nil {
		decoded, err := decode(c.entry.GetData())
		shared.Invariant(err == nil, "entry %d cannot be read: %v", c.entry.GetIndex(), err)
		c.decoded = decoded
	}
	if c.decoded.GetTerm() != c.entry.GetTerm() {
		return nil
	}
	return c.decoded
}

// fold adds the waiting entries to the coming rows. It waits while a write is pending: the
// store may not show that write yet, and the new rows would start from old ones.
func (w *rowWriter) fold() {
	if w.writing > 0 || w.folded == len(w.waiting) {
		return
	}
	c := w.begun()
	w.unfolded = 0
	for ; w.folded < len(w.waiting) && w.waiting[w.folded].entry.GetIndex() <= w.nextIndex(); w.folded++ {
		entry := w.waiting[w.folded]
		w.waiting[w.folded].decoded = nil // rarely needed again, and larger than the entry
		if e := entry.effectsBy(w.r.host.decoder.Decode); e != nil {
			c.add(e, entry.entry.GetIndex())
		}
	}
}

// keepUp folds them in groups: one by one, each would find the processor's caches full of
// other data.
func (w *rowWriter) keepUp() {
	if len(w.waiting)-w.folded >= foldedAtOnce || w.unfolded >= foldedBytes {
		w.fold()
	}
	if len(w.splits) > 0 || w.coming != nil && w.coming.actors >= flushedActors {
		w.flush()
	}
}

const (
	foldedAtOnce = 100
	foldedBytes  = 128 << 10
	// flushedActors changed actors cause a write of rows: encoding more would block the loop.
	flushedActors = 8192
)

func (w *rowWriter) begun() *groupChanges {
	if w.coming == nil {
		w.coming = newGroupChanges(w)
	}
	return w.coming
}

func (w *rowWriter) flushIfDue() {
	r := w.r
	limits := r.env.Cfg.Limits
	due := w.bytes > limits.FlushBytes || w.urgent > w.base.GetIndex()
	// Each partition has its own tick for this, so that they do not all write at once and
	// block the node.
	if r.env.Every(limits.FlushTicks) {
		due = due || r.applied == w.seen || w.recent.turns != nil || r.env.Tick-w.wroteAt >= limits.BusyFlushTicks || r.log.bytes > limits.LogBytesMax
		w.seen = r.applied
	}
	if due {
		w.flush()
	}
}

// flush submits the rows of everything applied, unless such a write is pending.
func (w *rowWriter) flush() {
	r := w.r
	if w.writing > 0 || r.applied == w.base.GetIndex() || r.env.Stopped {
		return
	}
	if r.env.Fails("replica.postponeRows") {
		return
	}
	// Raft returns entries to apply only once they are stable, and reads them from this
	// log. Committed entries are not replaced, and cutLog stops at the rows.
	index := w.nextIndex()
	term, err := r.log.Term(index)
	shared.Invariant(err == nil, "term of the applied entry %d: %v", index, err)
	next, ops := w.build()
	next.Index, next.Term = index, term
	if !r.env.Planted("conf-not-in-batch") {
		r.withConfiguration(next)
	}
	if len(w.splits) > 0 {
		created, done := w.split()
		ops = append(ops, created...)
		defer r.reportResized(done)
	}
	ops = append(ops, rows.PutMessage(rows.MetaKey(r.env.Group.First(), rows.MetaApplied), next))
	if r.env.Planted("applied-before-rows") {
		r.host.add(ops[len(ops)-1:], true, nil)
		r.host.submit()
		ops = ops[:len(ops)-1]
	}
	r.env.At("replica.flush")
	w.wroteAt = r.env.Tick
	r.host.add(ops, false, &appended{r: r, flushedTo: next.GetIndex()})
}

// build returns the rows of the waiting entries, each one once, in the order of the keys,
// and their applied row, which becomes the base.
func (w *rowWriter) build() (*messages.AppliedRow, []rows.Op) {
	w.fold()
	c := w.begun()
	w.coming, w.writing, w.folded = nil, w.folded, 0
	c.expire()
	return c.next, c.finish()
}

// sessionSweep is the interval, by the log's clock, at which the rows of old sessions are
// removed.
const sessionSweep = int64(600e9)

// sessionEnd returns the time, by the log's clock, before which a session must have been
// used last for its row to be removed: after twice its lifetime no master answers from it.
func (w *rowWriter) sessionEnd(now int64) int64 {
	return now/sessionSweep*sessionSweep - 2*w.r.env.Cfg.Limits.SessionTTL
}

// expireSessions removes the rows of old sessions. A session that was used again has
// started again; see changes.session.
func (w *rowWriter) expireSessions(now int64, c *changes) {
	before := w.sessionEnd(now)
	from, to := rows.SessionSpan(c.space)
	err := w.r.env.Cfg.Store.Scan(from, to, func(key, value []byte) error {
		row := &messages.SessionRow{}
		if err := proto.Unmarshal(value, row); err != nil {
			return rows.Corrupt("session", key, err)
		}
		client := string(key[len(from):])
		if c.sessions[client] == nil && !rows.IsSendSession(client) && row.GetTouched() < before {
			c.op(rows.Op{Kind: rows.Delete, Key: append([]byte(nil), key...)})
		}
		return nil
	})
	if err != nil {
		panic(fmt.Errorf("partition %d: look for old sessions: %w", c.pt.number, err))
	}
	for client, s := range c.sessions {
		if !rows.IsSendSession(client) && s.touched < before {
			delete(c.sessions, client)
			c.op(rows.Op{Kind: rows.Delete, Key: rows.SessionKey(c.space, client)})
		}
	}
}

// written handles that the rows up to index are in the store.
func (w *rowWriter) written(index uint64) {
	r := w.r
	r.env.At("replica.rowsWritten")
	if index != w.base.GetIndex() {
		r.env.Reached("a snapshot came while rows were written")
		return // a snapshot arrived in between
	}
	for _, c := range w.waiting[:w.writing] {
		w.bytes -= entrySize(c.entry)
	}
	w.waiting = slices.Delete(w.waiting, 0, w.writing)
	w.writing, w.recent = 0, recency{}
	r.setWritten(index, w.base.GetTerm(), confStateOf(w.base))
	if r.master != nil {
		r.master.written(index)
	}
	r.env.Observe(EventFlush, index, "", "")
	r.cutLog()
}

// storedActor reads an actor's row.
func (pt *partition) storedActor(id actors.ActorID) (*messages.ActorRow, error) {
	return readActor(pt.r.env.Cfg.Store, rows.ActorKey(pt.space(), id), id)
}

// readActor reads the row at an actor's key; nil if there is none. Any goroutine may call it.
func readActor(store rows.Store, key []byte, id actors.ActorID) (*messages.ActorRow, error) {
	value, found, err := store.Get(key)
	if err != nil || !found {
		return nil, err
	}
	row := &messages.ActorRow{}
	if err := proto.Unmarshal(value, row); err != nil {
		return nil, rows.Corrupt("state of "+id.String(), key, err)
	}
	return row, nil
}

// storedSession reads a session's row; nil if there is none.
func (pt *partition) storedSession(client string) *session {
	r := pt.r
	key := rows.SessionKey(pt.space(), client)
	value, found, err := r.env.Cfg.Store.Get(key)
	if err != nil {
		panic(fmt.Errorf("partition %d: read a session: %w", pt.number, err))
	}
	if !found {
		return nil
	}
	row := &messages.SessionRow{}
	if err := proto.Unmarshal(value, row); err != nil {
		panic(rows.Corrupt("session", key, err))
	}
	return sessionOf(client, row)
}

// span returns the bounds of one generation of the group's rows.
func (w *rowWriter) span(generation uint32) (from, to []byte) {
	return rows.GroupSpan(generation, w.r.env.Group.First(), len(w.partitions))
}

// staging is the generation of a snapshot's rows until it is installed.
func (w *rowWriter) staging() uint32 { return rows.NextGeneration(w.base.GetGeneration()) }
