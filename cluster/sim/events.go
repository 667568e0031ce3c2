package sim

// eventKind is the type of an event; it is part of the trace.
type eventKind uint8

const (
	evWorld   eventKind = iota // a fault begins or ends
	evRun                      // a node's actors get the processor
	evTick                     // a node's clock ticks
	evMessage                  // a message of another node arrives
	evPeer                     // a link to another node came up or went down
	evMember                   // gossip reports a change
	evTimer                    // a timer of a node ends
	evDisk                     // a disk finishes a batch
	evDone                     // the node is notified of a finished batch
	evCall                     // a client's call arrives at a node
	evReply                    // a reply arrives at a client
	evWake                     // a client continues
)

// event happens at one instant of virtual time.
type event struct {
	at int64 // nanoseconds of virtual time
	// tie orders the events of one instant and is drawn from the seed; order breaks
	// remaining ties.
	tie, order uint64
	kind       eventKind
	// node is the index of the affected node; -1: none.
	node int
	// boot is the start of the node that the event belongs to. After a restart the event is
	// void.
	boot uint64
	// size and digest describe the contents for the trace.
	size   int
	digest uint64
	run    func()
}

func (e *event) before(o *event) bool {
	if e.at != o.at {
		return e.at < o.at
	}
	if e.tie != o.tie {
		return e.tie < o.tie
	}
	return e.order < o.order
}

// eventQueue is a heap of future events. The zero value is empty.
type eventQueue struct {
	heap  []event
	order uint64
}

func (q *eventQueue) len() int { return len(q.heap) }

// push adds an event.
func (q *eventQueue) push(e event) {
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
func (q *eventQueue) pop() event {
	h := q.heap
	next := h[0]
	last := len(h) - 1
	h[0] = h[last]
	h[last] = event{}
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
