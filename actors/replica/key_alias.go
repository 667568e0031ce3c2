package replica

import (
	"github.com/ringmaster/ringmaster/actors/replica/internal/apply"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/messages"
)

// knownID returns the ID under which a partition knows a request: id, or that of the other
// spelling of its idempotency key. A new request keeps id, so a master that ignores aliases still
// recognizes its retries.
func (m *master) knownID(pt *apply.Partition, id *messages.RequestID, alias []byte) *messages.RequestID {
	if len(alias) == 0 || id.GetSequence() != 0 || !m.keyUsed(pt, alias) || m.keyUsed(pt, id.GetClient()) {
		return id
	}
	return &messages.RequestID{Client: alias}
}

// keyUsed reports whether a key has an answer or a running request. Unlike session, it keeps
// nothing in memory for an unused key.
func (m *master) keyUsed(pt *apply.Partition, key []byte) bool {
	if rows.IsSendSession(string(key)) {
		return false
	}
	if m.sessions[sessionID{pt.Offset, string(key)}] == nil && pt.StoredSession(string(key)) == nil {
		return false
	}
	s := m.session(pt, key)
	return s.Answers.Get(0) != nil || s.running.Get(0) != nil
}
