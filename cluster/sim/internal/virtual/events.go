package virtual

// Kind is the type of an event; it is part of the trace.
type Kind uint8

// The kinds of events.
const (
	KindWorld   Kind = iota // a fault begins or ends
	KindRun                 // a node's actors get the processor
	KindTick                // a node's clock ticks
	KindMessage             // a message of another node arrives
	KindPeer                // a link to another node came up or went down
	KindMember              // gossip reports a change
	KindTimer               // a timer of a node ends
	KindDisk                // a disk finishes a batch
	KindDone                // the node is notified of a finished batch
	KindCall                // a client's call arrives at a node
	KindReply               // a reply arrives at a client
	KindWake                // a client continues
)

// Event happens at one instant of virtual time.
type Event struct {
	At int64 // nanoseconds of virtual time
	// tie orders the events of one instant and is drawn from the seed; order breaks
	// remaining ties.
	tie, order uint64
	Kind       Kind
	// Node is the index of the affected node; -1: none.
	Node int
	// Boot is the start of the node that the event belongs to. After a restart the event is
	// void.
	Boot uint64
	// Size and Digest describe the contents for the trace.
	Size   int
	Digest uint64
	Run    func()
}

func (e *Event) before(o *Event) bool {
	if e.At != o.At {
		return e.At < o.At
	}
	if e.tie != o.tie {
		return e.tie < o.tie
	}
	return e.order < o.order
}

// eventQueue is a heap of future events. The zero value is empty.
type eventQueue struct {
	heap  []Event
	order uint64
}

func (q *eventQueue) len() int { return len(q.heap) }

// push adds an event.
func (q *eventQueue) push(e Event) {
	q.order++
	e.order = q.order
	q.heap = append(q.heap, e)
	h := q.heap
	for i := len(h) - 1; i > 0; {
		parent := (i - 1) / 4
		if !h[i].before(&h[parent]) {
			return
		}
		h[i], h[parent] = h[parent], h[i]
		i = parent
	}
}

// pop removes and returns the next event; the queue must not be empty.
func (q *eventQueue) pop() Event {
	h := q.heap
	next := h[0]
	last := len(h) - 1
	h[0] = h[last]
	h[last] = Event{}
	q.heap = h[:last]
	q.sink(0)
	return next
}

// sink moves the event at i down to its place. Each heap node has four children.
func (q *eventQueue) sink(i int) {
	h := q.heap
	for {
		first := 4*i + 1
		if first >= len(h) {
			return
		}
		least := first
		for c := first + 1; c < min(first+4, len(h)); c++ {
			if h[c].before(&h[least]) {
				least = c
			}
		}
		if !h[least].before(&h[i]) {
			return
		}
		h[i], h[least] = h[least], h[i]
		i = least
	}
}

// String returns the name of the event's kind.
func (k Kind) String() string {
	return [...]string{"world", "run", "tick", "message", "peer", "member", "timer", "disk", "done", "call", "reply", "wake"}[k]
}
