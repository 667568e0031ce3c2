// Package virtual runs the events and processes of a simulation in virtual time, and draws its random numbers.
//
// Events run one at a time, in the order of their times; the seed orders those of one instant.
// A process runs only inside an event, until it waits. Equal seeds therefore give equal traces,
// as long as no event reads a real clock or starts a goroutine.
package virtual

import (
	"encoding/binary"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/cespare/xxhash/v2"
)

// Node is a receiver of events.
type Node interface {
	// Accept reports whether an event may run now. Otherwise, the node drops or keeps it.
	Accept(e Event) bool
	// WakeUp lets the node's actors run after an event.
	WakeUp()
}

// Scheduler has the virtual time, the future events and the processes of one simulation.
type Scheduler struct {
	ties  *rand.Rand
	trace func(line string)
	now   int64
	queue eventQueue
	nodes []Node
	procs []*Process
	// current is the process that runs.
	current *Process
	stopped bool
	// digest is a hash of the events so far, events their number.
	digest  *xxhash.Digest
	events  int
	scratch [40]byte
	// randomContent is set once a message had bytes that the seed does not determine; see DigestOf.
	randomContent bool
	// burst counts the events of the current virtual second, burstBytes their size.
	burst, burstBytes int
}

// NewScheduler returns a Scheduler that draws the order of simultaneous events from ties. If trace
// is not nil, it receives a line for each event.
func NewScheduler(ties *rand.Rand, trace func(line string)) *Scheduler {
	return &Scheduler{ties: ties, trace: trace, digest: xxhash.New()}
}

// Add adds the node with the next index.
func (s *Scheduler) Add(n Node) { s.nodes = append(s.nodes, n) }

// Now is the virtual time since the start of the run, in nanoseconds.
func (s *Scheduler) Now() int64 { return s.now }

// Elapsed is Now as a duration.
func (s *Scheduler) Elapsed() time.Duration { return time.Duration(s.now) }

// Trace returns the hash and the number of the events so far.
func (s *Scheduler) Trace() (hash uint64, events int) { return s.digest.Sum64(), s.events }

// Stop ends the processes that still wait.
func (s *Scheduler) Stop() {
	s.stopped = true
	for _, p := range s.procs {
		s.current = p // its deferred functions may wait
		p.stop()
	}
	s.current = nil
}

// Stopped reports whether Stop was called.
func (s *Scheduler) Stopped() bool { return s.stopped }

// Schedule adds an event.
func (s *Scheduler) Schedule(e Event) {
	e.At = max(e.At, s.now)
	e.tie = s.ties.Uint64()
	s.queue.push(e)
}

// After schedules a change that belongs to no node.
func (s *Scheduler) After(d time.Duration, f func()) {
	s.Schedule(Event{At: s.now + int64(d), Kind: KindWorld, Node: -1, Run: f})
}

// Limits of the load in one virtual second. A busy cluster of five nodes has a few thousand
// events and a megabyte of messages; far more means that nodes answer each other in a loop.
const (
	eventsMax = 200_000
	bytesMax  = 48 << 20
	// Each nodesPerLimit nodes add as much again.
	nodesPerLimit = 32
)

// Overrun is the reason why a run was stopped: the guarantee that it violated, and how.
type Overrun struct{ Guarantee, Text string }

// Run processes events until done returns true or none is left. It returns an Overrun if virtual
// time runs out or the load exceeds its limits, and otherwise nil.
func (s *Scheduler) Run(done func() bool, until time.Duration) *Overrun {
	for !done() && s.queue.len() > 0 {
		e := s.queue.pop()
		if e.At > int64(until) {
			return &Overrun{"the run ends", fmt.Sprintf("it did not end within %v of virtual time", until)}
		}
		if second := e.At / int64(time.Second); second != s.now/int64(time.Second) {
			s.burst, s.burstBytes = 0, 0
		}
		s.now = e.At
		s.deliver(&e)
		s.burst, s.burstBytes = s.burst+1, s.burstBytes+e.Size
		if scale := 1 + len(s.nodes)/nodesPerLimit; s.burst > scale*eventsMax || s.burstBytes > scale*bytesMax {
			const loop = "%d events with %d bytes in one second: nodes answer each other in a loop"
			return &Overrun{"bounded load", fmt.Sprintf(loop, s.burst, s.burstBytes)}
		}
	}
	return nil
}

// deliver processes one event, and then the actors of its node run.
func (s *Scheduler) deliver(e *Event) {
	if e.Node < 0 {
		s.note(e)
		e.Run()
		return
	}
	n := s.nodes[e.Node]
	if !n.Accept(*e) {
		return
	}
	s.note(e)
	e.Run()
	if e.Kind != KindRun {
		n.WakeUp()
	}
}

// note adds an event to the trace: equal seeds have equal hashes.
func (s *Scheduler) note(e *Event) {
	s.events++
	b := s.scratch[:0]
	b = binary.LittleEndian.AppendUint64(b, uint64(e.At))
	b = binary.LittleEndian.AppendUint64(b, uint64(e.Node)<<8|uint64(e.Kind))
	b = binary.LittleEndian.AppendUint64(b, uint64(e.Size))
	b = binary.LittleEndian.AppendUint64(b, e.Digest)
	_, _ = s.digest.Write(b)
	if s.trace != nil {
		s.trace(fmt.Sprintf("%d %s node %d size %d digest %x", e.At, e.Kind, e.Node, e.Size, e.Digest))
	}
}
