package replica

import "github.com/ringmaster/ringmaster/actors/replica/rows"

// sessionID identifies a session in a group. Clients number their requests per partition.
type sessionID struct {
	offset uint32
	client string
}

// session returns the session of a client, which may be new.
func (m *master) session(pt *partition, client []byte) *session {
	offset := pt.offset
	if m.r.env.Planted("session-shared") {
		offset = 0
	}
	s := m.sessions[sessionID{offset, string(client)}]
	if s == nil {
		s = pt.storedSession(string(client))
		if s == nil || !rows.IsSendSession(s.client) && m.clock.sessionTime()-s.touched > m.r.env.Cfg.Limits.SessionTTL {
			s = newSession(string(client))
		}
		m.sessions[sessionID{offset, s.client}] = s
	}
	return s
}

// sessionsMax limits the sessions of a partition in memory, besides those that must stay.
const sessionsMax = 4096

// forgetSessions drops sessions that can be read from the store again.
func (m *master) forgetSessions(index uint64) {
	if len(m.sessions) <= min(m.r.forAll(sessionsMax), 16*sessionsMax) {
		return
	}
	for client, s := range m.sessions {
		newest := uint64(0)
		for _, a := range s.answers.all {
			if a.batch != nil {
				newest = index + 1
			}
			newest = max(newest, a.index)
		}
		if s.running.count == 0 && newest <= index && newest > 0 {
			delete(m.sessions, client)
		}
	}
}
