package replica

import (
	"fmt"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/messages"
)

// A question goes to a partition, not to an actor, and is answered from committed state:
// the rows in the store and, over them, the committed entries that are not written as rows
// yet. It activates no actor.
//
// The master answers once a majority has confirmed, after the question arrived, that it is
// the master, and everything committed by then is applied. So an answer shows every command
// that was answered before. With Call.max_lag_ms any replica answers; see slave. Only the
// master answers for the outcome of a request; see askOutcome.
//
// Limits.ScanRows and ScanBytes limit the work for one question, because it runs on the
// loop. An incomplete answer says where to continue.

// question handles a question on the master.
func (m *master) question(req *call.Request) {
	m.started(req)
	q := req.Call.GetQuestion()
	m.r.env.ObserveAt(m.r.env.PartitionOf(req), EventRequest, 0, "", questionName(q))
	if err := checkQuestion(q); err != nil {
		m.answer(req, actors.ToReply(err))
		return
	}
	if problem := m.overLimit(actors.ActorID{}, m.newTurn(req)); problem != nil {
		m.answer(req, problem)
		return
	}
	if q.GetOutcome() != nil {
		m.askOutcome(req)
		return
	}
	m.reads.arriveQuestion(req, func() {
		if q.GetFailing() != nil {
			m.failing.operate(req)
			return
		}
		if reply := m.r.answerTo(req, false); reply != nil {
			m.answer(req, reply)
			return
		}
		m.finished(req) // an open watch does not delay a transfer
	})
}

// answerTo answers a valid question from the applied state. Nil: the request waits for
// events and is answered later. anywhere: the question need not be answered by the master.
func (r *Replica) answerTo(req *call.Request, anywhere bool) *messages.Reply {
	q, pt := req.Call.GetQuestion(), r.rows.PartitionOf(req)
	if pt == nil {
		return &messages.Reply{Code: messages.Code_CODE_NOT_MASTER}
	}
	var answer proto.Message
	var err error
	switch {
	case q.GetList() != nil:
		answer, err = r.listActors(pt, q.GetList())
	case q.GetFind() != nil:
		answer, err = r.findActors(pt, q.GetFind())
	case q.GetIndexes() != nil:
		answer, err = r.listIndexes(pt, q.GetIndexes().GetKind())
	case q.GetRead() != nil:
		id := actors.ActorID{Kind: q.GetRead().GetKind(), Key: q.GetRead().GetKey()}
		var state *messages.ActorState
		if state, err = r.readActor(pt, id); err == nil && r.master != nil && !anywhere {
			state.Sends = r.master.outbox.pendingOf(pt, id)
		}
		answer = state
	default:
		var list *messages.EventList
		list, err = r.events.read(pt, q.GetWatch())
		if err == nil && len(list.GetEvents()) == 0 && !list.GetGap() && r.events.atEnd(list.GetNext()) && q.GetWatch().GetWaitMs() > 0 {
			return r.events.wait(req, anywhere, list.GetPassed())
		}
		answer = list
	}
	if err != nil {
		return actors.ToReply(rows.ReadError(err))
	}
	return r.answered(answer)
}

// answered encodes an answer.
func (r *Replica) answered(answer proto.Message) *messages.Reply {
	payload, err := proto.Marshal(answer)
	if err != nil {
		return &messages.Reply{Code: messages.Code_CODE_FAILED, Message: fmt.Sprintf("encode %T: %v", answer, err)}
	}
	if len(payload) > actors.TurnBytesMax {
		return &messages.Reply{Code: messages.Code_CODE_FAILED, Message: fmt.Sprintf(
			"the answer has %d bytes, more than the %d that nodes can transfer; request less, or read the actor with one of its queries", len(payload), actors.TurnBytesMax)}
	}
	return &messages.Reply{Code: messages.Code_CODE_OK, Payload: payload, Index: r.rows.Applied}
}

func questionName(q *messages.Question) string {
	switch q.GetQuestion().(type) {
	case *messages.Question_List:
		return "list"
	case *messages.Question_Find:
		return "find"
	case *messages.Question_Indexes:
		return "indexes"
	case *messages.Question_Read:
		return "read"
	case *messages.Question_Watch:
		return "watch"
	case *messages.Question_Outcome:
		return "outcome"
	case *messages.Question_Failing:
		return "failing"
	}
	return "unknown question"
}

// checkQuestion validates a question.
func checkQuestion(q *messages.Question) error {
	switch q := q.GetQuestion().(type) {
	case *messages.Question_List:
		l := q.List
		if err := actors.ValidateKind(l.GetKind()); err != nil {
			return err
		}
		if strings.Contains(l.GetPrefix(), "\x00") || strings.Contains(l.GetAfter(), "\x00") {
			return invalid("a prefix or key contains a zero byte, which actor keys cannot have")
		}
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
	case *messages.Question_Failing:
	default:
		return invalid("the question is empty or unknown to this node; use list, read, watch or outcome, or upgrade the node")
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
	case rows.IsSendSession(string(id.GetClient())):
		return invalid("the number belongs to a send between partitions, not to a client's request")
	}
	return nil
}

func invalid(text string) error {
	return &actors.Error{Code: messages.Code_CODE_INVALID, Message: text}
}
