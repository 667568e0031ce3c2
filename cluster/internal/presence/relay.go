package presence

import (
	"sync"
	"sync/atomic"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// RelayName is the name under which other nodes reach a node's relay.
const RelayName = "broadcasts"

const (
	// Together, these limit what a node sends to each other node to 64 MiB a second. Broadcasts share the links with the log.
	relayPause      = 2 * time.Millisecond
	relayBatchBytes = 128 << 10
	// relayQueueBytes limits the broadcasts that wait for their batch.
	relayQueueBytes = 4 << 20
	// relayLagMax limits the time that a late relay makes up for.
	relayLagMax = 100 * time.Millisecond
)

// Relay sends each broadcast once to every node. Its methods are safe for concurrent use.
//
// Nodes don't announce their listeners, so a member gets broadcasts from the moment of its join, and a failover interrupts none.
type Relay struct {
	root    *actor.RootContext
	others  func() []*messages.Member
	deliver atomic.Pointer[func(*messages.Broadcast)]
	dropped atomic.Uint64

	mu    sync.Mutex
	queue []*messages.Broadcast
	bytes int
	// sending is set while a goroutine empties the queue.
	sending bool
}

// NewRelay returns the relay of a node. others returns the other members of its cluster.
func NewRelay(system *actor.ActorSystem, others func() []*messages.Member) *Relay {
	r := &Relay{root: system.Root, others: others}
	system.ProcessRegistry.Add(r, RelayName)
	return r
}

// Listen sets the function that gets the broadcasts of all nodes. It must not block, or change them.
func (r *Relay) Listen(deliver func(*messages.Broadcast)) { r.deliver.Store(&deliver) }

// Dropped counts the broadcasts that only this node's listeners got.
func (r *Relay) Dropped() uint64 { return r.dropped.Load() }

// Publish sends a broadcast. It does not block.
func (r *Relay) Publish(b *messages.Broadcast) {
	r.receive(b)
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.bytes > relayQueueBytes {
		r.dropped.Add(1)
		return
	}
	r.queue = append(r.queue, b)
	r.bytes += protocol.BroadcastBytes(b)
	if !r.sending {
		r.sending = true
		go r.send()
	}
}

func (r *Relay) send() {
	due := time.Now()
	for batch := r.take(); batch != nil; batch = r.take() {
		for _, m := range r.others() {
			r.root.Send(actor.NewPID(m.GetNodeId(), RelayName), batch)
		}
		due = due.Add(relayPause) // on a busy node, a sleep takes longer
		if earliest := time.Now().Add(-relayLagMax); due.Before(earliest) {
			due = earliest
		}
		time.Sleep(time.Until(due))
	}
}

// take returns the next batch, or nil.
func (r *Relay) take() *messages.Broadcasts {
	r.mu.Lock()
	defer r.mu.Unlock()
	if len(r.queue) == 0 {
		r.queue, r.sending = nil, false
		return nil
	}
	n := 0
	for rest := max(r.bytes-relayBatchBytes, 0); r.bytes > rest; n++ {
		r.bytes -= protocol.BroadcastBytes(r.queue[n])
	}
	batch := &messages.Broadcasts{List: r.queue[:n]}
	r.queue = r.queue[n:]
	return batch
}

func (r *Relay) receive(b *messages.Broadcast) {
	if deliver := r.deliver.Load(); deliver != nil {
		(*deliver)(b)
	}
}

// SendUserMessage implements actor.Process. It runs on the goroutine of a link.
func (r *Relay) SendUserMessage(_ *actor.PID, envelope any) {
	batch, _ := actor.UnwrapEnvelopeMessage(envelope).(*messages.Broadcasts)
	for _, b := range batch.GetList() {
		r.receive(b)
	}
}

// SendSystemMessage implements actor.Process. Nothing watches or supervises a relay.
func (*Relay) SendSystemMessage(*actor.PID, any) {}

// Stop implements actor.Process.
func (*Relay) Stop(*actor.PID) {}
