package client

import (
	"crypto/rand"
	"sync"
	"sync/atomic"

	"github.com/ringmaster/ringmaster/cluster/client/wire"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// sessionSpanMax limits the distance between a session's newest sequence number and its
// lowest unsettled one, since the partition stores that many replies. Beyond it, commands
// get a new session.
const sessionSpanMax = 4096

// session numbers the commands of one client on one partition; see [protocol.Window].
type session struct {
	// id is shared by all request IDs of the session, and never changed.
	id     []byte
	window protocol.Window[*operation]
	// known means that the partition has stored a reply under this session. Until then
	// the mark stays at 1: a higher one would mean a session that the partition forgot.
	known atomic.Bool
}

// partitionSession is the session of the next command for a partition.
type partitionSession struct {
	mu      sync.Mutex
	current *session
}

// assign gives a command its request ID.
func (p *partitionSession) assign(op *operation) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.assignLocked(op)
}

func (p *partitionSession) assignLocked(op *operation) {
	if p.current == nil || p.current.window.Span() >= sessionSpanMax {
		p.current = newSession()
	}
	s := p.current
	op.session = s
	sequence, low := s.window.Add(op)
	if !s.known.Load() {
		low = 1
	}
	op.call.Request = &messages.RequestID{Client: s.id, Sequence: sequence, LowWater: low}
	op.request.Store(op.call.GetRequest())
}

// retire closes a session for further commands.
func (p *partitionSession) retire(s *session) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.current == s {
		p.current = nil
	}
}

// renew gives a command another request ID, in a session that is new to the partition.
func (p *partitionSession) renew(op *operation) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.current == op.session {
		p.current = nil
	}
	p.assignLocked(op)
}

func newSession() *session {
	id := make([]byte, wire.SessionBytes)
	_, _ = rand.Read(id) // never fails: see crypto/rand
	return &session{id: id}
}

// Answered implements protocol.WindowRequest. The low-water mark passes a command only after its caller
// has the final result.
func (op *operation) Answered() bool { return op.settled.Load() }
