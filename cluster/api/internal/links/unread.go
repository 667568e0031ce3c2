package links

import "github.com/ringmaster/ringmaster/cluster/api/internal/dispatch"

// unreadStep is the unit in which a link's unread replies count toward the node's limits. So small replies take no shared lock.
const unreadStep = 32 << 10

// unread counts the replies of one link toward the limits of the node. The link's mutex guards it.
type unread struct {
	// writing is the rest of the replies that the writer has taken, and counted is what the node's limits know of.
	writing, counted int
	// response makes large calls wait while the node has too many unread replies. It is nil while counted is 0.
	response *dispatch.Response
	// entry closes the link if the replies to the calls in flight exceed even that limit.
	entry *dispatch.Entry
}

// countUnread updates the node's limits after a change of the link's replies. The caller holds the lock.
func (l *link) countUnread() {
	u := &l.unread
	size := (l.readyBytes + u.writing) / unreadStep * unreadStep
	switch {
	case size == u.counted:
		return
	case size == 0:
		u.response.End()
		u.response = nil
	case u.response == nil:
		u.response = l.cfg.Responses.Begin(size, l.dropUnread)
	default:
		u.response.Resize(size)
	}
	u.counted = size
	u.entry.Resize(size)
}

// wrote records that the client has accepted some bytes.
func (l *link) wrote(n int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	u := &l.unread
	u.writing = max(u.writing-n, 0)
	l.countUnread()
	if u.response != nil {
		u.response.Progress()
		u.entry.Progress(u.counted)
	}
}

// dropUnread closes the link without waiting. The client repeats its calls under the same request IDs.
func (l *link) dropUnread() {
	go func() {
		l.cfg.Logger.Warn("client is not reading replies while memory is short; closing link", "client", l.conn.RemoteAddr())
		l.abort()
	}()
}
