package outbox

import (
	"cmp"
	"errors"
	"fmt"
	"math"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/messages"
)

// A new master may inherit millions of sends. If it read them before it served, it would miss its heartbeats, and the next master
// would start again. So it reads one budget of rows at its start, and one in each tick, in two stages:
//
//  1. The search goes through the rows of each partition. It reads the head of each stream, and skips the rest.
//  2. The count goes through those rests, for the reports, the limit of each sender, and erasures.
//
// Nothing waits for these stages. A stream that gets a send before the search has reached it inherits whatever its rows have, and a
// stream that runs out of counted sends counts further ones itself.

// headRows is how much of a stream the search reads. To skip the rest costs about as much.
const headRows = 16

// search is the state of the first stage.
type search struct {
	// next has, for each offset, the first receiving partition that the search has not reached, or searched.
	next []uint64
	// delivered has the numbers up to which committed entries report streams as delivered. Their rows may still exist.
	delivered map[streamID]uint64
	// claimed has the streams that have inherited their rows ahead of the search.
	claimed map[streamID]bool
}

const searched = math.MaxUint64

// mayFind reports whether the rows may have sends of a stream that the outbox doesn't know of. s is nil after the search.
func (s *search) mayFind(id streamID) bool {
	return s != nil && id.to >= s.next[id.from] && !s.claimed[id]
}

// inheritance is the part of a tail that is not counted yet.
type inheritance struct {
	// The rows have numbers between from and to. There may be none.
	from, to uint64
	// ahead is the number of counted sends before them.
	ahead int
}

// Load starts to read the undelivered sends, from the rows and from the committed entries that are not in the rows.
func (o *Outbox) Load() error {
	o.topics.loadedAt = o.env.Tick
	o.level = o.env.WritableLevel()
	s := &search{next: make([]uint64, len(o.partitions)), delivered: map[streamID]uint64{}, claimed: map[streamID]bool{}}
	for offset := range uint32(len(s.next)) {
		if !o.state.Serves(offset) || !o.state.Partitions()[offset].HasSent() {
			s.next[offset] = searched
		}
	}
	o.search = s
	o.state.EachWaiting(func(e *messages.Entry, _ uint64) { o.replayReports(e) })
	if err := o.readInherited(o.env.Budget()); err != nil {
		return err
	}
	o.state.EachWaiting(func(e *messages.Entry, index uint64) { o.replaySends(e, index, s.delivered) })
	return nil
}

func (o *Outbox) replayReports(e *messages.Entry) {
	for _, d := range e.GetDelivered() {
		id := streamID{d.GetOffset(), d.GetPartition()}
		if d.OnlySender == nil {
			o.search.delivered[id] = d.GetSequence()
			continue
		}
		// A removal says nothing about the earlier sends of other actors.
		for n := d.GetFrom(); n <= d.GetSequence(); n++ {
			o.removed[sendID{id, n}] = true
		}
	}
}

func (o *Outbox) replaySends(e *messages.Entry, index uint64, delivered map[streamID]uint64) {
	for _, t := range e.GetTurns() {
		if !o.state.Serves(t.GetOffset()) {
			continue
		}
		for _, s := range t.GetSends() {
			id := streamID{t.GetOffset(), s.GetPartition()}
			o.replayNumber(id.from, s)
			if s.GetSequence() > delivered[id] && !o.removed[sendID{id, s.GetSequence()}] {
				o.add(t, s, index)
			}
		}
	}
}

// loading reports whether a stage is incomplete.
func (o *Outbox) loading() bool { return o.search != nil || o.uncounted.len() > 0 }

// continueLoad reads the rows of this tick, if the loop's pass has time for them.
func (o *Outbox) continueLoad() {
	if !o.loadIsDue || !o.env.MayScan() {
		return
	}
	o.loadIsDue = false
	budget := o.env.Budget()
	o.checkRead(o.readInherited(budget))
	o.env.Scanned(o.env.Cfg.Limits.ScanRows - budget.Rows)
}

// checkRead ends the replica after an error, unless a repair may mend the rows. The caller then reads them again in a later tick.
func (o *Outbox) checkRead(err error) {
	if err != nil && !rows.IsDamage(err) {
		panic(fmt.Errorf("group %d: read undelivered sends: %w", o.env.Group, err))
	}
}

// readInherited continues both stages. An unreadable row delays only its partition's search, or its stream's count.
func (o *Outbox) readInherited(budget *shared.Budget) (failure error) {
	if o.search != nil {
		complete := true
		for offset := range o.search.next {
			failure = cmp.Or(failure, o.searchPartition(uint32(offset), budget))
			complete = complete && o.search.next[offset] == searched
		}
		if complete {
			o.search = nil
		}
	}
	for n := o.uncounted.len(); n > 0 && !budget.Spent(); n-- {
		st := o.uncounted.pop()
		failure = cmp.Or(failure, o.countTail(st, budget))
		if st.tail != nil && st.tail.inherited != nil {
			o.uncounted.push(st)
		}
	}
	return failure
}

func (o *Outbox) searchPartition(offset uint32, budget *shared.Budget) error {
	for o.search.next[offset] != searched && !budget.Spent() {
		if err := o.readHeads(offset, budget); err != nil {
			return err
		}
	}
	return nil
}

// readHeads continues the search in a partition up to the end of the first long head.
func (o *Outbox) readHeads(offset uint32, budget *shared.Budget) error {
	s := o.search
	space := o.state.Partitions()[offset].Space
	_, end := rows.SendSpan(space)
	// The newest row belongs to the stream id, and has the number last. read counts the rows of that stream.
	id, last, read := streamID{offset, s.next[offset]}, uint64(0), 0
	err := o.env.Cfg.Store.Scan(rows.SendKey(space, id.to, 0), end, func(key, value []byte) error {
		to, sequence := numbersIn(key)
		if to != id.to {
			id.to, read = to, 0
		}
		if read == headRows || (read == 0 && budget.Spent()) {
			return rows.ErrStop
		}
		if !s.claimed[id] && sequence > s.delivered[id] && !o.removed[sendID{id, sequence}] {
			send := &messages.Send{}
			if err := proto.Unmarshal(value, send); err != nil {
				return rows.Corrupt("send", key, err)
			}
			o.append(o.openStream(id, sequence), send, inStore)
		}
		s.next[offset], last, read = to+1, sequence, read+1
		budget.Spend(len(value))
		return nil
	})
	if err == nil {
		s.next[offset] = searched
		return nil
	}
	if read > 0 && !s.claimed[id] {
		o.inherit(id, max(last, s.delivered[id])+1)
	}
	if errors.Is(err, rows.ErrStop) {
		return nil
	}
	return err
}

// claim lets a stream inherit its rows, unless the outbox knows them.
func (o *Outbox) claim(id streamID) {
	if s := o.search; s.mayFind(id) {
		s.claimed[id] = true
		o.inherit(id, s.delivered[id]+1)
	}
}

// findStreams completes the search in one partition. It reads at most headRows for each partition of the cluster.
func (o *Outbox) findStreams(offset uint32) {
	if o.search == nil {
		return
	}
	err := o.searchPartition(offset, shared.UnlimitedBudget())
	o.checkRead(err)
	if err != nil {
		for to := range o.state.Partitions()[offset].SentTo {
			o.claim(streamID{offset, to})
		}
	}
}

// inherit appends the rows from a number on to a stream, without reading them.
func (o *Outbox) inherit(id streamID, from uint64) {
	o.env.Reached("a new master left sends in their rows")
	st := o.openStream(id, from)
	t := o.tailOf(st, from, "")
	t.newest = o.storedNumber(id)
	t.inherited = &inheritance{from: from, to: t.newest, ahead: t.count}
	o.uncounted.push(st)
	o.ready.push(st)
}

// countTail counts inherited sends of a stream, if it has any.
func (o *Outbox) countTail(st *stream, budget *shared.Budget) error {
	t := st.tail
	if t == nil || t.inherited == nil {
		return nil
	}
	rest := t.inherited
	space := o.state.Partitions()[st.id.from].Space
	from := rows.SendKey(space, st.id.to, rest.from)
	to := rows.SendKey(space, st.id.to, max(rest.from, rest.to+1))
	budget.Spend(0)
	var previous actors.ActorID
	err := o.env.Cfg.Store.Scan(from, to, func(key, value []byte) error {
		_, sequence := numbersIn(key)
		kind, sender, err := actorsIn(value, previous)
		if err != nil {
			return rows.Corrupt("send", key, err)
		}
		rest.from, previous = sequence+1, sender
		if o.removed[sendID{st.id, sequence}] {
			return nil
		}
		if rest.ahead == 0 {
			t.kind = string(kind)
		}
		rest.ahead++
		t.count++
		o.countUndelivered(st, 1)
		o.countSender(st, sender)
		budget.Spend(len(value))
		if budget.Spent() {
			return rows.ErrStop
		}
		return nil
	})
	switch {
	case errors.Is(err, rows.ErrStop):
		return nil
	case err != nil:
		return err
	}
	t.inherited = nil
	if t.count == 0 {
		st.tail = nil
		o.removeIfDone(st)
	}
	return nil
}
