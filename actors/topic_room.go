package actors

import (
	"fmt"
	"time"

	"github.com/ringmaster/ringmaster/internal/protocol"
)

// fullRetryAfter is the pause after a full topic has refused a turn.
const fullRetryAfter = 200 * time.Millisecond

// checkRoom ends a turn whose messages can't be published. The limits of a handler's own asks don't apply to it.
//
// A turn asks for room only once. If a topic's name depends on the state or the time, each run may have another one, and
// asking again might never end. The topics of the earlier run then stand in: a publisher that fills its topics still slows down.
func (t *turn) checkRoom() {
	if !t.effects.published {
		return
	}
	if t.effects.erased {
		t.misuse("a turn that calls tx.Erase cannot publish, because the erasure removes the actor's messages; send to an actor that does")
	}
	// A subscriber could wait for itself, and a member would never leave. A turn that is only repeated publishes nothing.
	handlesSend := (t.from.Kind != "" && !t.atomic.GetForClient()) || t.effects.departure
	if h := t.activation.host; handlesSend || h == nil || h.Repeats {
		return
	}
	asked := false
	for _, q := range t.activation.answers.Asks {
		if q.ForRoom() {
			asked = true
			t.requireRoom(q)
		}
	}
	if asked {
		return
	}
	if asks := t.asksForRoom(); len(asks) > 0 {
		t.waitFor(&protocol.UnansweredError{Asks: asks})
	}
}

// asksForRoom returns one ask for each topic that the turn publishes to. A topic that its own transaction has locked can't answer.
func (t *turn) asksForRoom() (asks []*protocol.Ask) {
	seen := map[string]bool{}
	for _, locked := range t.atomic.GetLocked() {
		if locked.GetKind() == protocol.TopicKind {
			seen[locked.GetKey()] = true
		}
	}
	for _, s := range t.effects.sends {
		if s.GetKind() == protocol.TopicKind && s.GetMethod() == protocol.TopicPublish && !seen[s.GetKey()] {
			seen[s.GetKey()] = true
			asks = append(asks, &protocol.Ask{Kind: protocol.TopicKind, Key: s.GetKey(), Method: protocol.TopicRoom})
		}
	}
	return asks
}

// requireRoom ends the turn unless a topic has answered that it has room.
func (t *turn) requireRoom(q *protocol.Ask) {
	// A transaction does not keep its locks for an answer. If the topic stays silent, its undelivered sends slow the client down.
	if t.atomic != nil && q.Reply.GetCode() != CodeRejected {
		return
	}
	switch q.Reply.GetCode() {
	case CodeOK:
	case CodeRejected:
		t.refuse(&Error{Code: CodeOverloaded, RetryAfter: fullRetryAfter, Message: q.Reply.GetRejection().GetMessage()})
	case CodeFailed, CodeInvalid, CodeNotFound:
		t.fail("topic %s: %s", q.Key, q.Reply.GetMessage())
	default:
		t.refuse(noAnswer(q, fmt.Sprintf("the topic %s did not answer", q.Key)))
	}
}
