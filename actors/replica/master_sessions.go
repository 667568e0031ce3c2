package replica

import (
	"fmt"

	"github.com/ringmaster/ringmaster/actors/replica/internal/apply"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/messages"
)

// sessionID identifies a session in a group. Clients number their requests per partition.
type sessionID struct {
	offset uint32
	client string
}

// session returns the session of a client, which may be new.
func (m *master) session(pt *apply.Partition, client []byte) *session {
	offset := pt.Offset
	if m.r.env.Planted("session-shared") {
		offset = 0
	}
	s := m.sessions[sessionID{offset, string(client)}]
	if s == nil {
		stored := pt.StoredSession(string(client))
		if stored == nil || !rows.IsSendSession(stored.Client) && m.clock.sessionTime()-stored.Touched > m.r.env.Cfg.Limits.SessionTTL {
			stored = apply.NewSession(string(client))
		}
		s = &session{Session: *stored}
		m.sessions[sessionID{offset, s.Client}] = s
	}
	return s
}

// sessionsMax limits the sessions of a partition in memory, besides those that must stay.
const sessionsMax = 4096

// forgetSessions drops sessions that can be read from the store again.
func (m *master) forgetSessions(index uint64) {
	if len(m.sessions) <= min(m.r.rows.ForAll(sessionsMax), 16*sessionsMax) {
		return
	}
	for client, s := range m.sessions {
		newest := uint64(0)
		for _, a := range s.Answers.All {
			if a.Batch != 0 {
				newest = index + 1
			}
			newest = max(newest, a.Index)
		}
		if s.running.Count == 0 && newest <= index && newest > 0 {
			delete(m.sessions, client)
		}
	}
}

// session is a client's session on the master: its answers, committed or not, and its pending
// requests.
type session struct {
	apply.Session
	// seen is set once this master has admitted a request of the session.
	seen    bool
	running apply.Numbered[turn]
}

// full reports whether a session has as many answers and pending requests as it may.
func (s *session) full() bool { return s.Answers.Count+s.running.Count >= apply.SessionAnswers }

// fullReply refuses a request of a full session.
func (s *session) fullReply() *messages.Reply {
	return &messages.Reply{Code: messages.Code_CODE_INVALID, Message: fmt.Sprintf(
		"the session has too many unconfirmed answers (%d); the request did not run; raise low_water with each request, or start a new session",
		s.Answers.Count+s.running.Count)}
}
