package apply

import (
	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/messages"
)

// Each pair of partitions has a session for its sends, and each idempotency key is a session. Most of these get one turn
// between two writes of rows, and reading their rows would cost more than the turns. So the master marks a turn whose
// answer is all that its session has. A replica encodes that row at once, and decodes it only if it changes in another way.
//
// A session is in changes.sessions or in changes.soleAnswers, never in both. Most answers to sends wait in changes.arrivals.

// soleAnswer is the memory that replaceSession reuses.
type soleAnswer struct {
	answer Answer
	stored messages.Answer
	row    messages.SessionRow
}

// replaceSession adds the session of a turn with a sole answer.
func (c *changes) replaceSession(t *messages.Turn, index uint64) {
	sole := &c.group.sole
	s := NewSession(string(t.GetRequest().GetClient()))
	a := s.addAs(&sole.answer, t, c.group.sessionTime(), index, InlineReplyMax(&c.env.Cfg.Limits))
	sole.row.Touched, sole.row.LowWater = s.Touched, s.LowWater
	sole.row.Answers = append(sole.row.Answers[:0], a.fill(&sole.stored))
	c.setSoleAnswer(s.Client, rows.PutMessage(nil, &sole.row).Value)
}

// setSoleAnswer replaces a session with an encoded row.
func (c *changes) setSoleAnswer(client string, value []byte) {
	known := len(c.sessions) + len(c.soleAnswers)
	c.soleAnswers[client] = value
	c.lastSession = nil
	delete(c.sessions, client)
	delete(c.lostSessions, client)
	if len(c.sessions)+len(c.soleAnswers) > known {
		c.group.patched += sessionOverhead + len(value)
	}
}

// decodeSession moves a session from soleAnswers to sessions, if it is there.
func (c *changes) decodeSession(client string) {
	value := c.soleAnswers[client]
	if value == nil {
		return
	}
	delete(c.soleAnswers, client)
	if c.env.Planted("sole-answer-forgotten") {
		return
	}
	row := &messages.SessionRow{}
	err := proto.Unmarshal(value, row)
	shared.Invariant(err == nil, "decode an unwritten session: %v", err)
	c.sessions[client] = sessionOf(client, row)
}

// decodeSessions precedes a visit of all changed sessions.
func (c *changes) decodeSessions() {
	c.settleArrivals()
	for client := range c.soleAnswers {
		c.decodeSession(client)
	}
}
