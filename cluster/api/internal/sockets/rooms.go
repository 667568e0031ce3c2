package sockets

import (
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/messages"
)

const (
	// roomQueueMax limits the broadcasts that wait at a room.
	roomQueueMax = 1024
	// deliveryPause limits one room to a million deliveries per second, so that a crowd can't occupy the node.
	deliveryPause = time.Microsecond
	// smallRoom is the number of members up to which a goroutine would cost more than the delivery.
	smallRoom = 32
	// passDeliveries limits what a room delivers while it holds its lock.
	passDeliveries = 50_000
)

// rooms passes broadcasts to the members at this node. It is safe for concurrent use.
type rooms struct {
	metrics *Metrics
	mu      sync.RWMutex
	byActor map[actors.ActorID]*room
	// members counts the members of all rooms.
	members atomic.Int64
}

// room has the members of one actor. If they are many, a goroutine serves them, so that senders, links and the engine don't wait.
type room struct {
	// users counts the members, under the lock of rooms.
	users int

	membersMu sync.Mutex
	members   map[*membership]struct{}

	queueMu sync.Mutex
	queue   []*messages.Broadcast
	running bool
}

func newRooms(m *Metrics) *rooms { return &rooms{metrics: m, byActor: map[actors.ActorID]*room{}} }

// count changes the number of a room's members, and returns the room.
func (rs *rooms) count(actor actors.ActorID, change int) *room {
	rs.metrics.members.Add(float64(change))
	rs.members.Add(int64(change))
	rs.mu.Lock()
	defer rs.mu.Unlock()
	r := rs.byActor[actor]
	if r == nil {
		r = &room{members: map[*membership]struct{}{}}
		rs.byActor[actor] = r
	}
	r.users += change
	if r.users == 0 {
		delete(rs.byActor, actor)
	}
	return r
}

func (rs *rooms) add(m *membership) {
	r := rs.count(m.actor, 1)
	r.membersMu.Lock()
	defer r.membersMu.Unlock()
	r.members[m] = struct{}{}
}

func (rs *rooms) remove(m *membership) {
	r := rs.count(m.actor, -1)
	r.membersMu.Lock()
	defer r.membersMu.Unlock()
	delete(r.members, m)
}

// deliver queues a broadcast at its room, if this node has one. It does not block.
func (rs *rooms) deliver(b *messages.Broadcast) {
	rs.mu.RLock()
	r := rs.byActor[actors.ActorID{Kind: b.GetKind(), Key: b.GetKey()}]
	rs.mu.RUnlock()
	if r == nil || r.deliverNow(b) {
		return
	}
	r.queueMu.Lock()
	defer r.queueMu.Unlock()
	if len(r.queue) == roomQueueMax {
		rs.metrics.dropped.Inc()
		r.queue = r.queue[1:]
	}
	r.queue = append(r.queue, b)
	if !r.running {
		r.running = true
		go r.run()
	}
}

// deliverNow delivers a broadcast if the room is small, and nothing is queued.
func (r *room) deliverNow(b *messages.Broadcast) bool {
	if !r.membersMu.TryLock() {
		return false
	}
	defer r.membersMu.Unlock()
	r.queueMu.Lock()
	ready := !r.running && len(r.members) <= smallRoom
	r.queueMu.Unlock()
	if ready {
		r.fanOut(b)
	}
	return ready
}

func (r *room) run() {
	for {
		deliveries, more := r.pass()
		if !more {
			return
		}
		if pause := time.Duration(deliveries) * deliveryPause; pause >= time.Millisecond {
			time.Sleep(pause)
		}
	}
}

// pass delivers some queued broadcasts. It returns false if there were none.
func (r *room) pass() (deliveries int, more bool) {
	r.membersMu.Lock()
	defer r.membersMu.Unlock()
	list := r.take(1 + passDeliveries/(1+len(r.members)))
	for _, b := range list {
		r.fanOut(b)
	}
	return len(list) * len(r.members), len(list) > 0
}

func (r *room) fanOut(b *messages.Broadcast) {
	text := broadcastText(b)
	for m := range r.members {
		if slices.Contains(m.rights.Load().GetListen(), b.GetName()) {
			m.socket.out.broadcast(outgoing{m.id, text})
		}
	}
}

// broadcastText returns an apitypes.SocketMessage. Package json would take a fifth of a busy node's time.
func broadcastText(b *messages.Broadcast) []byte {
	const otherBytes = 96
	text := make([]byte, 0, otherBytes+len(b.GetCaller())+len(b.GetName())+len(b.GetJson()))
	text = append(text, `{"type":"`+apitypes.SocketBroadcast+`"`...)
	text = appendField(text, `,"client":`, b.GetClient())
	text = appendField(text, `,"caller":`, b.GetCaller())
	text = appendField(text, `,"name":`, b.GetName())
	text = append(text, `,"data":`...)
	return append(append(text, b.GetJson()...), '}')
}

// appendField appends a text after the start of its field, unless it is empty.
func appendField(text []byte, start, value string) []byte {
	if value == "" {
		return text
	}
	text = append(text, start...)
	if strings.ContainsFunc(value, func(r rune) bool { return r < ' ' || r > '~' || r == '"' || r == '\\' }) {
		return append(text, encode(value)...)
	}
	return append(append(append(text, '"'), value...), '"')
}

func (r *room) take(limit int) []*messages.Broadcast {
	r.queueMu.Lock()
	defer r.queueMu.Unlock()
	list := r.queue[:min(limit, len(r.queue))]
	r.queue = r.queue[len(list):]
	if len(list) == 0 {
		r.queue, r.running = nil, false
	}
	return list
}
