package master

import (
	"cmp"
	"slices"

	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// atomicNumbers numbers the atomic sends of the transactions that start in a group.
//
// A receiver keeps a decision until the low-water mark passes its number, and the mark passes only transactions
// whose last entry is committed. One stalled transaction would then make receivers keep the decisions of all later
// ones. So a group spreads its numbers over several sessions, its lanes. Once a stalled
// transaction has laneNumbersMax numbers behind it, later transactions take another lane.
type atomicNumbers struct {
	// first and partitions are the group's partitions; see protocol.AtomicSession.
	first      uint64
	partitions int
	// reserved is the highest number in use.
	reserved uint64
	lanes    []*lane
	// resumed holds the reservations of earlier masters, by session, until their lanes are needed.
	resumed map[string][]*reservation
}

// lane is one session of atomic sends.
type lane struct {
	client []byte
	// open has the reservations from the oldest unsettled one on, in order.
	open []*reservation
}

// reservation is the numbers of one attempt of a transaction, from the first on.
type reservation struct {
	first uint64
	// settled is set once the transaction's last entry is committed.
	settled bool
}

// laneNumbersMax bounds the decisions that a receiver keeps in one session.
const laneNumbersMax = 2048 * protocol.AtomicNumbers

// resume takes the prepared turns of earlier masters.
func (n *atomicNumbers) resume(loaded []*preparedTurn) {
	n.resumed = map[string][]*reservation{}
	for _, p := range loaded {
		// Later actors use the numbers of their transaction's first actor.
		if id := p.row.GetRequest(); protocol.StartsTransaction(p.row) {
			p.numbers.first = id.GetSequence()
			n.resumed[string(id.GetClient())] = append(n.resumed[string(id.GetClient())], p.numbers)
		}
	}
	for _, list := range n.resumed {
		slices.SortFunc(list, func(a, b *reservation) int { return cmp.Compare(a.first, b.first) })
	}
}

// reserve fills in a reservation, and returns the ID of its first send.
func (n *atomicNumbers) reserve(r *reservation) *messages.RequestID {
	l := n.freeLane()
	r.first = n.reserved + 1
	n.reserved += protocol.AtomicNumbers
	l.open = append(l.open, r)
	return &messages.RequestID{Client: l.client, Sequence: r.first, LowWater: l.open[0].first}
}

// freeLane returns the first lane whose oldest unsettled transaction is recent.
func (n *atomicNumbers) freeLane() *lane {
	for i := 0; ; i++ {
		if i == len(n.lanes) {
			client := protocol.AtomicSession(n.first, n.partitions, i)
			n.lanes = append(n.lanes, &lane{client: client, open: n.resumed[string(client)]})
			delete(n.resumed, string(client))
		}
		l := n.lanes[i]
		for len(l.open) > 0 && l.open[0].settled {
			l.open = l.open[1:]
		}
		if len(l.open) == 0 || n.reserved-l.open[0].first < laneNumbersMax {
			return l
		}
	}
}
