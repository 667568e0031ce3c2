package apply

import (
	"cmp"
	"encoding/binary"
	"slices"

	"google.golang.org/protobuf/encoding/protowire"

	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/messages"
)

// With many partitions, almost every send has a stream of its own, whose session is not in the processor's cache. So a
// replica only appends a send's answer to a list, and sorts that list when it writes the rows. Most answers then become a
// row directly, and those that a later sole answer replaces cost nothing more.
//
// The arrivals of a partition are newer than its other changes of streams' sessions. So settleArrivals must precede any
// other use of these sessions.

// arrival is the answer to a send that has succeeded. It has no pointers for the garbage collector to follow.
type arrival struct {
	// source is the sending partition.
	source, sequence, lowWater uint64
	digest, index              uint64
	time                       int64
	actor                      uint32
	sole                       bool
}

const (
	// arrivalBytes is the memory of an arrival and of its row.
	arrivalBytes = 160
	// A send that is further than arrivalLead ahead of its low-water mark belongs to a large session, whose memory must count at once.
	arrivalLead = 8
)

// addArrival lists the answer of a turn in a stream's session, and reports whether an arrival can stand for it.
func (c *changes) addArrival(t *messages.Turn, index uint64) bool {
	id := t.GetRequest()
	hasMore := t.Rejection != nil || t.Fenced || t.ReplyApart || t.Content != 0
	nearMark := id.GetLowWater() > 0 && id.GetSequence() >= id.GetLowWater() && id.GetSequence()-id.GetLowWater() <= arrivalLead
	if hasMore || !nearMark {
		return false
	}
	a := arrival{
		source: binary.BigEndian.Uint64(id.GetClient()[len(id.GetClient())-8:]), sequence: id.GetSequence(), lowWater: id.GetLowWater(),
		digest: t.GetDigest(), index: index, time: c.group.sessionTime(), actor: unknownActor, sole: t.GetSoleAnswer(),
	}
	if a.sole || c.group.tagsAnswers {
		a.actor = answerTag(t)
	}
	c.arrivals = append(c.arrivals, a)
	c.group.patched += arrivalBytes
	return true
}

// settleArrivals moves the arrivals into their sessions.
func (c *changes) settleArrivals() {
	for i := range c.arrivals {
		c.settle(&c.arrivals[i])
	}
	c.arrivals = c.arrivals[:0]
}

// settle adds an arrival to its session, as its turn would have.
func (c *changes) settle(a *arrival) {
	m := &c.group.arrivalMemory
	client := m.relativeKey(a)[1:]
	if a.sole {
		c.setSoleAnswer(string(client), m.row(a))
	} else {
		m.request.Client, m.request.Sequence, m.request.LowWater = client, a.sequence, a.lowWater
		m.turn.Request, m.turn.Digest = &m.request, a.digest
		c.session(&m.turn, a.time, a.index).Actor = a.actor
	}
	c.group.patched -= arrivalBytes
}

// appendArrivals appends the rows of the streams whose last arrival is a sole answer, and settles the others.
func (c *changes) appendArrivals(ops []rows.Op, arena *rows.Arena) []rows.Op {
	m := &c.group.arrivalMemory
	places := m.places[:0]
	for i := range c.arrivals {
		places = append(places, place{c.arrivals[i].source, i})
	}
	m.places = places
	slices.SortFunc(places, func(a, b place) int {
		if a.source != b.source {
			return cmp.Compare(a.source, b.source)
		}
		return cmp.Compare(a.at, b.at)
	})
	// The arrivals from first on count. A sole answer replaces all earlier ones of its stream.
	first := 0
	for i, p := range places {
		a := &c.arrivals[p.at]
		if a.sole {
			first = i
		}
		if i+1 < len(places) && places[i+1].source == p.source {
			continue
		}
		if a.sole {
			key := m.relativeKey(a)
			delete(c.sessions, string(key[1:]))
			delete(c.soleAnswers, string(key[1:]))
			ops = append(ops, rows.Op{Kind: rows.Put, Key: arena.Key(c.space, key), Value: m.row(a)})
		} else {
			for _, p := range places[first : i+1] {
				c.settle(&c.arrivals[p.at])
			}
		}
		first = i + 1
	}
	c.arrivals = c.arrivals[:0]
	return ops
}

// place is the position of an arrival in its list. Sorting the arrivals themselves would move much more memory.
type place struct {
	source uint64
	at     int
}

// arrivalMemory is what the arrivals of a group take turns to use.
type arrivalMemory struct {
	turn    messages.Turn
	request messages.RequestID
	places  []place
	key     []byte
	// block has room for further rows.
	block []byte
}

// streamKeyPrefix starts the relative keys of streams' sessions. The sending partition follows.
var streamKeyPrefix = rows.RelativeKey(rows.SessionKey(0, string(rows.SendSession(0)[:4])))

// relativeKey returns the key of an arrival's session, which the next call overwrites.
func (m *arrivalMemory) relativeKey(a *arrival) []byte {
	m.key = binary.BigEndian.AppendUint64(append(m.key[:0], streamKeyPrefix...), a.source)
	return m.key
}

// arrivalRowMax is the size of an arrival's row with the largest values. Rows share blocks of arrivalBlock bytes.
const arrivalRowMax, arrivalBlock = 64, 2 << 10

// row returns what protobuf makes of a messages.SessionRow with only this answer.
func (m *arrivalMemory) row(a *arrival) []byte {
	if cap(m.block) < arrivalRowMax {
		m.block = make([]byte, 0, arrivalBlock)
	}
	b := shared.AppendNumber(shared.AppendNumber(m.block, 1, uint64(max(a.time, 0))), 2, a.lowWater)
	b = append(protowire.AppendTag(b, 3, protowire.BytesType), 0) // the length always fits into one byte
	start := len(b)
	b = shared.AppendNumber(b, 1, a.sequence)
	if a.digest != 0 {
		b = protowire.AppendFixed64(protowire.AppendTag(b, 4, protowire.Fixed64Type), a.digest)
	}
	b = shared.AppendNumber(b, 5, a.index)
	b = protowire.AppendFixed32(protowire.AppendTag(b, 130, protowire.Fixed32Type), a.actor) // a sole answer has a tag
	b[start-1] = byte(len(b) - start)
	m.block = b[len(b):]
	return slices.Clip(b)
}
