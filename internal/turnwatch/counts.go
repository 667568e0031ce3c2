// Package turnwatch counts the turns of a node, and passes samples of them to readers. Handlers report from any goroutine,
// and never wait for a reader.
package turnwatch

import (
	"math/bits"
	"sync/atomic"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/protocol"
)

// Cause is what started a turn. Asks count as calls.
type Cause int

// The causes.
const (
	Call Cause = iota
	Send
	Timer
	Task
	Causes
)

func (c Cause) String() string { return [Causes]string{"call", "send", "timer", "task"}[c] }

// Outcome is how a handler ended.
type Outcome int

// The outcomes. Refused means that the engine ended the turn, as for a full topic or an invalid request.
const (
	OK Outcome = iota
	Rejected
	Refused
	Failed
	Panicked
	TimedOut
	Outcomes
)

func (o Outcome) String() string {
	return [Outcomes]string{"ok", "rejected", "refused", "failed", "panicked", "timed_out"}[o]
}

// Fails reports whether the handler is to blame for a turn without a result.
func (o Outcome) Fails() bool { return o >= Failed }

// The bounds of the durations double from firstBound, up to about eight seconds.
const (
	firstBound = 4 * time.Microsecond
	boundCount = 22
)

// Node watches the turns of a node. A nil Node watches nothing.
type Node struct {
	Sampler

	// Methods has the handlers of the program. It never changes.
	Methods map[*actors.Method]*Method
	// Incidents has the kinds of the program. It never changes.
	Incidents map[KindIncident]*IncidentCount
	// Clock, if set, returns a steady time in nanoseconds.
	Clock func() int64
}

// New returns a Node for a program's behaviors.
func New(behaviors []*actors.Behavior) *Node {
	n := &Node{Methods: map[*actors.Method]*Method{}, Incidents: map[KindIncident]*IncidentCount{}}
	for _, b := range behaviors {
		for _, incident := range protocol.Incidents() {
			n.Incidents[KindIncident{b.Kind(), incident}] = &IncidentCount{}
		}
		for _, m := range b.Methods() {
			if !protocol.IsRelationMethod(m.Name) {
				n.Methods[m] = &Method{Method: m, number: len(n.Methods)}
			}
		}
	}
	n.methodCount = len(n.Methods)
	return n
}

// Of returns nil for a method that is not watched.
func (n *Node) Of(m *actors.Method) *Method {
	if n == nil {
		return nil
	}
	return n.Methods[m]
}

// Method counts the turns of one handler.
type Method struct {
	*actors.Method

	number    int
	nanos     atomic.Int64
	turns     [Causes][Outcomes]atomic.Uint64
	durations [boundCount + 1]atomic.Uint64
}

// Count counts a turn, unless m is nil.
func (m *Method) Count(c Cause, o Outcome, took time.Duration) {
	if m == nil {
		return
	}
	m.turns[c][o].Add(1)
	m.nanos.Add(int64(took))
	m.durations[min(bits.Len64(uint64(max(took-1, 0)/firstBound)), boundCount)].Add(1)
}

// Turns returns the counts of a cause.
func (m *Method) Turns(c Cause) (counts [Outcomes]uint64) {
	for o := range Outcomes {
		counts[o] = m.turns[c][o].Load()
	}
	return counts
}

// Seconds returns the durations of the handler.
func (m *Method) Seconds() protocol.Histogram {
	h := protocol.Histogram{Sum: time.Duration(m.nanos.Load()).Seconds()}
	for i := range boundCount {
		h.Count += m.durations[i].Load()
		h.Bounds = append(h.Bounds, (firstBound << i).Seconds())
		h.Counts = append(h.Counts, h.Count)
	}
	h.Count += m.durations[boundCount].Load()
	return h
}
