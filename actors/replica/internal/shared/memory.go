package shared

import (
	"sync/atomic"

	"github.com/ringmaster/ringmaster/messages"
)

// activationOverhead is about what an active actor costs beside its state, in bytes, including
// the garbage collector's headroom.
const activationOverhead = 3 << 10

// stateCopies is the memory of a state in multiples of its encoded size. The state is kept encoded,
// and decoded at about twice that size.
const stateCopies = 3

// ActivationBytes estimates the memory of an active actor from its encoded state.
func ActivationBytes(state []byte) int { return activationOverhead + stateCopies*len(state) }

// timerOverhead is the memory of an active actor's timer, besides its name and payload.
const timerOverhead = 320

// TimerBytes estimates the memory of an active actor's timers.
func TimerBytes(timers []*messages.TimerChange) (bytes int) {
	for _, c := range timers {
		bytes += timerOverhead + len(c.GetName()) + len(c.GetTimer().GetPayload())
	}
	return bytes
}

// Within returns the part of a limit in bytes that the node can afford now; see Config.MemoryShare.
func (n *Node) Within(limit int) int {
	if n.Cfg.MemoryShare == nil {
		return limit
	}
	return int(float64(limit) * n.Cfg.MemoryShare())
}

// PerGroup returns one replica's equal part of a node's limit in bytes.
func (n *Node) PerGroup(limit int) int { return n.Within(limit) / max(n.Groups.Load(), 1) }

// Totals are what all loops of a node count together, for the limits of the node.
type Totals struct {
	// Groups is the number of replicas on the node.
	Groups Total
	// Unwritten is the memory of the replicas' committed effects that the store does not have yet.
	Unwritten Total
	// Active estimates the memory of the masters' activations. Released is the size of the states and timers of
	// passivated actors that the store does not have yet.
	Active, Released Total
	// CachedLists is the memory of the replicas' ordered keys and index entries. It is taken from the limit of the activations.
	CachedLists Total
	// Sessions and Sends estimate the memory of the masters' sessions and undelivered sends.
	Sessions, Sends Total
	// Senders is the part of Sends that counts waiting sends by sender. SendsOnCredit is the part that StreamsOnCredit streams have
	// beyond the limit.
	Senders, SendsOnCredit, StreamsOnCredit Total
	// Redeliveries is the memory of the failures of messages that topics have taken back.
	Redeliveries Total
	// WaitingTasks is the memory of the masters' queued tasks. Prepared is that of the actors that transactions lock.
	WaitingTasks, Prepared Total
	// LargeRequests is the size of the large requests that are pending at masters. Asks is the part that their asks have reserved.
	LargeRequests, Asks Total
	// LongPolls and LiveBytes are the long polls and the memory of the live queries at masters.
	LongPolls, LiveBytes Total
	// Archive is the log that the replicas keep for the archive.
	Archive Total
	// Transactions only grow.
	Transactions TransactionCounts
	// Silenced is set once the node must make no more promises.
	Silenced atomic.Bool
}

// Total is a sum that several loops change.
type Total struct{ sum atomic.Int64 }

// Add changes the sum. Adding 0 leaves it in the caches of the other cores.
func (t *Total) Add(n int) {
	if n != 0 {
		t.sum.Add(int64(n))
	}
}

// Load returns the sum.
func (t *Total) Load() int { return int(t.sum.Load()) }

// Usage is one replica's part of a total of its node, in bytes.
type Usage struct{ bytes int }

// Set changes the part, and the total with it.
func (u *Usage) Set(total *Total, bytes int) {
	total.Add(bytes - u.bytes)
	u.bytes = bytes
}

// Add is Set for a difference.
func (u *Usage) Add(total *Total, bytes int) { u.Set(total, u.bytes+bytes) }

// Excessive reports whether the total is above a limit, and this replica has at least the mean. So a lone busy
// group may use the whole limit, and a small group never pays for the other groups.
func (u *Usage) Excessive(n *Node, total, limit int) bool {
	return total > n.Within(limit) && u.bytes*max(n.Groups.Load(), 1) >= total
}
