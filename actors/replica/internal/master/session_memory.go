package master

// A master may drop any session whose requests have ended and whose answers are in the store. It then knows as much
// of the session as its successor would.
//
// The order of evictions is first in, first out, with a second chance for sessions that were used again. Most
// idempotency keys are used once, so they leave before the sessions of clients do, and a request moves nothing in a list.

const (
	// cachedSessionBytes is what the master needs for a session besides apply.Session.Bytes.
	cachedSessionBytes = 384
	// trimmedAtOnce limits the sessions that one trim examines on the loop, besides two for each new session.
	trimmedAtOnce = 4096
)

// weigh updates a session's part of the memory.
func (ss *sessions) weigh(s *session) {
	weight := cachedSessionBytes + s.Bytes()
	ss.bytes += weight - s.weight
	s.weight = weight
}

// trim drops the sessions of failed requests, and others while the node's sessions take too much memory. It reports
// whether only a write of rows can free enough.
func (ss *sessions) trim() (flush bool) {
	steps := trimmedAtOnce + 2*len(ss.fresh)
	ss.sortFresh()
	for range min(steps, len(ss.kept)) {
		if !ss.excessive() {
			return false
		}
		s := ss.kept[0]
		ss.kept[0], ss.kept = nil, ss.kept[1:]
		unwritten := s.changed != nil && (*s.changed == 0 || *s.changed > ss.state.Stored)
		if !unwritten && !s.reused && s.running.Count == 0 {
			ss.drop(s)
			continue
		}
		flush = flush || (unwritten && s.running.Count == 0)
		s.reused = false
		ss.kept = append(ss.kept, s)
	}
	return ss.excessive() && flush
}

// sortFresh drops the new sessions that have nothing to remember, such as the key of a command that failed.
func (ss *sessions) sortFresh() {
	fresh := ss.fresh
	ss.fresh = nil
	for _, s := range fresh {
		switch {
		case s.seen || s.changed != nil || s.Touched != 0:
			// Dropping a session that was only seen would make its client's next request look expired.
			ss.kept = append(ss.kept, s)
		case s.running.Count > 0:
			ss.fresh = append(ss.fresh, s)
		default:
			ss.drop(s)
		}
	}
}

// drop removes a session that is in no list.
func (ss *sessions) drop(s *session) {
	delete(ss.byID, sessionID{s.offset, s.Client})
	ss.bytes -= s.weight
}

// excessive updates the node's total, and reports whether this master has to drop sessions.
func (ss *sessions) excessive() bool {
	ss.usage.Set(&ss.env.Sessions, ss.bytes)
	return ss.usage.Excessive(ss.env.Node, ss.env.Sessions.Load(), ss.env.Cfg.Limits.SessionBytes)
}

// close returns the master's part of the node's total.
func (ss *sessions) close() { ss.usage.Set(&ss.env.Sessions, 0) }
