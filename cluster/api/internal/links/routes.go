package links

import (
	"sync"
	"time"

	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// routes selects the route that the links send.
type routes struct {
	mu     sync.Mutex
	sent   *messages.Route
	sentAt time.Time
}

// current returns the newest route, or the one before it during a pause. A client gets the whole route from every node,
// so the nodes of a large cluster pause between two routes. Meanwhile, replies tell the client of new masters.
func (r *routes) current(newest *messages.Route) *messages.Route {
	pause := protocol.Pause(len(newest.GetMembers()))
	if pause == 0 {
		return newest
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if newest != r.sent && time.Since(r.sentAt) >= pause {
		r.sent = newest
		r.sentAt = time.Now()
	}
	return r.sent
}
