package coordinator

import (
	"sync"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/ringmaster/ringmaster/actors/internal/call"
)

const (
	// windowBytes limits the large requests that a node has in flight at one other node. That node keeps
	// several copies of each request, whatever its memory budget is, and heartbeats wait behind them on the
	// link.
	windowBytes = 8 << 20
	// largeFrom is the size from which a request counts toward that limit.
	largeFrom = 4 << 10
)

// Windows limits the large requests that the coordinators of a node have in flight at each other node. Coordinators
// that wait for room take turns. Coordinators on several loops may share it. Its zero value is ready.
type Windows struct {
	mu     sync.Mutex
	byNode map[string]*peerWindow
}

type peerWindow struct {
	bytes   int
	waiting []*actor.PID
}

// room tells a waiting coordinator that it may forward one large request to a node.
type room struct{ node string }

func (ws *Windows) of(node string) *peerWindow {
	if ws.byNode[node] == nil {
		if ws.byNode == nil {
			ws.byNode = map[string]*peerWindow{}
		}
		ws.byNode[node] = &peerWindow{}
	}
	return ws.byNode[node]
}

// add changes the bytes in flight at a node.
func (ws *Windows) add(node string, bytes int) {
	ws.mu.Lock()
	defer ws.mu.Unlock()
	ws.of(node).bytes += bytes
}

// largeBytes is what a request takes of a window.
func largeBytes(r *call.Request) int {
	if n := len(r.Call.GetPayload()); n >= largeFrom {
		return n
	}
	return 0
}

// fits reports whether a request may go to the master now. If not, the coordinator gets room later.
func (c *coordinator) fits(r *call.Request) bool {
	node := c.route.nextHop()
	if largeBytes(r) == 0 || node == c.cfg.Self || skipsQueue(r) {
		return true
	}
	c.cfg.Windows.mu.Lock()
	defer c.cfg.Windows.mu.Unlock()
	w := c.cfg.Windows.of(node)
	if w.bytes < windowBytes && (len(w.waiting) == 0 || c.hasTurn) {
		c.hasTurn = false
		return true
	}
	if c.waitsAt != node {
		c.waitsAt = node
		w.waiting = append(w.waiting, c.ctx.Self())
	}
	return false
}

// waitsForRoom reports whether only a window delays the queued requests.
func (c *coordinator) waitsForRoom() bool {
	return c.waitsAt != "" && c.route.open() && c.waitsAt == c.route.nextHop()
}

// onRoom uses the coordinator's turn, and passes the remaining room on.
func (c *coordinator) onRoom(m *room) {
	if c.waitsAt == m.node {
		c.waitsAt, c.hasTurn = "", true
		c.sendQueued()
		c.hasTurn = false
	}
	c.offerRoom(m.node)
}

// offerRoom wakes the first coordinator that waits for a node's window, if the window has room.
func (c *coordinator) offerRoom(node string) {
	c.cfg.Windows.mu.Lock()
	defer c.cfg.Windows.mu.Unlock()
	switch w := c.cfg.Windows.of(node); {
	case len(w.waiting) > 0 && w.bytes < windowBytes:
		c.ctx.Send(w.waiting[0], &room{node})
		w.waiting = w.waiting[1:]
	case len(w.waiting) == 0 && w.bytes == 0:
		delete(c.cfg.Windows.byNode, node)
	}
}
