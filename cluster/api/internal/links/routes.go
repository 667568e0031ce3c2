package links

import (
	"sync"
	"time"

	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// pausePerMember is the time between two routes of a large cluster, for each of its members. A client gets the whole route from
// every node, so it gets about 25 a second at most. Meanwhile, replies tell it of new masters.
const pausePerMember = 40 * time.Millisecond

// routes selects the route that the links send.
type routes struct {
	mu     sync.Mutex
	sent   *messages.Route
	sentAt time.Time
}

// current returns the newest route, or the one before it during the pause.
func (r *routes) current(newest *messages.Route) *messages.Route {
	members := len(newest.GetMembers())
	if members < protocol.ManyMembers {
		return newest
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if newest != r.sent && time.Since(r.sentAt) >= time.Duration(members)*pausePerMember {
		r.sent, r.sentAt = newest, time.Now()
	}
	return r.sent
}
