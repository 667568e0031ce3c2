package query

import (
	"fmt"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/internal/apply"
	"github.com/ringmaster/ringmaster/messages"
)

// answerBytesMax leaves room for what describes the largest state, entry or event that a turn can write.
const answerBytesMax = actors.TurnBytesMax + 512<<10

// Encode returns the reply with an answer that shows the state at an index.
func Encode(answer proto.Message, index uint64) *messages.Reply {
	payload, err := proto.Marshal(answer)
	if err != nil {
		return &messages.Reply{Code: messages.Code_CODE_FAILED, Message: fmt.Sprintf("encode %T: %v", answer, err)}
	}
	if len(payload) > answerBytesMax {
		return &messages.Reply{Code: messages.Code_CODE_FAILED, Message: fmt.Sprintf(
			"the answer has %d bytes, more than the %d that nodes can transfer; request less, or read the actor with one of its queries",
			len(payload), answerBytesMax)}
	}
	return &messages.Reply{Code: messages.Code_CODE_OK, Payload: payload, Index: index}
}

// Name names a question, for observers.
func Name(q *messages.Question) string {
	switch q.GetQuestion().(type) {
	case *messages.Question_List:
		return "list"
	case *messages.Question_Find:
		return "find"
	case *messages.Question_Page:
		if q.GetPage().GetFind() != nil {
			return "find"
		}
		return "list"
	case *messages.Question_Indexes:
		return "indexes"
	case *messages.Question_Read:
		return "read"
	case *messages.Question_Watch:
		return "watch"
	case *messages.Question_Changes:
		return "changes"
	case *messages.Question_Outcome:
		return "outcome"
	case *messages.Question_Failing:
		return "failing"
	case *messages.Question_Erasures:
		return "erasures"
	case *messages.Question_Permits:
		return "permits"
	case *messages.Question_Unlock:
		return "unlock"
	case *messages.Question_Hurry:
		return "hurry"
	case *messages.Question_EnterGate, *messages.Question_LeaveGate:
		return "gate"
	}
	return "unknown question"
}

// IsScan reports whether a question is a list or a lookup.
func IsScan(q *messages.Question) bool {
	return q.GetList() != nil || q.GetFind() != nil || q.GetPage() != nil
}

// Check validates a question.
func Check(q *messages.Question) error {
	switch q := q.GetQuestion().(type) {
	case *messages.Question_List:
		return checkList(q.List)
	case *messages.Question_Page:
		if find := q.Page.GetFind(); find != nil {
			return actors.ValidateKind(find.GetKind())
		}
		return checkList(q.Page.GetList())
	case *messages.Question_Find:
		return actors.ValidateKind(q.Find.GetKind())
	case *messages.Question_Indexes:
		return actors.ValidateKind(q.Indexes.GetKind())
	case *messages.Question_Read:
		return checkActor(q.Read.GetKind(), q.Read.GetKey())
	case *messages.Question_Watch:
		if q.Watch.GetKey() != "" {
			return checkActor(q.Watch.GetKind(), q.Watch.GetKey())
		}
		return actors.ValidateKind(q.Watch.GetKind())
	case *messages.Question_Outcome:
		return checkRequest(q.Outcome.GetRequest())
	case *messages.Question_Failing, *messages.Question_Erasures, *messages.Question_Changes:
	default:
		return invalid("the question is empty or unknown to this node; use list, read, watch or outcome, or upgrade the node")
	}
	return nil
}

func checkList(l *messages.ListActors) error {
	if err := actors.ValidateKind(l.GetKind()); err != nil {
		return err
	}
	if strings.Contains(l.GetPrefix()+l.GetAfter()+l.GetFirst()+l.GetLast(), "\x00") {
		return invalid("a prefix or key contains a zero byte, which actor keys cannot have")
	}
	return nil
}

func checkActor(kind, key string) error {
	if err := actors.ValidateKind(kind); err != nil {
		return err
	}
	return actors.ValidateKey(key)
}

func checkRequest(id *messages.RequestID) error {
	switch {
	case len(id.GetClient()) == 0:
		return invalid("a request without a number has no outcome; number requests, or use idempotency keys")
	case apply.IsClusterSession(string(id.GetClient())):
		return invalid("the number belongs to a send between partitions, not to a client's request")
	}
	return nil
}

func invalid(text string) error {
	return &actors.Error{Code: messages.Code_CODE_INVALID, Message: text}
}
