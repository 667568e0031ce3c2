package sim

import (
	"fmt"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/emptypb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/cluster/consistency"
	"github.com/ringmaster/ringmaster/cluster/internal/verify/committed"
	"github.com/ringmaster/ringmaster/messages"
)

// Ask sends a question to a partition and decodes the answer. Questions are not part of the
// history.
func (c *Client) Ask(partition uint64, q *messages.Question, answer proto.Message) error {
	reply := c.ask(&messages.Call{Question: q, Partition: partition})
	if err := actors.FromReply(reply); err != nil {
		return err
	}
	return proto.Unmarshal(reply.GetPayload(), answer)
}

// Ring runs a command of the ring's table, as an operator does. It is not part of the
// history: table changes are checked when they are committed. The command is retried until
// it is answered, so it may run twice.
func (c *Client) Ring(method string, request proto.Message) error {
	payload, err := proto.Marshal(request)
	if err != nil {
		return fmt.Errorf("encode a command for the ring: %w", err)
	}
	return actors.FromReply(c.ask(&messages.Call{Kind: ring.SystemKind, Key: ring.TableKey, Method: method, Payload: payload}))
}

// ask sends a question until it is answered.
func (c *Client) ask(call *messages.Call) *messages.Reply {
	c.busySince = c.env.scheduler.Now()
	reply := c.try(&consistency.Op{}, call, call.GetPartition())
	c.busySince = -1
	if reply.GetCode() == messages.Code_CODE_OK {
		c.acked++
	}
	return reply
}

// Delete deletes an actor with its state, buckets and timers.
func (c *Client) Delete(id actors.ActorID) error {
	if err := c.admit(id, ""); err != nil {
		return err
	}
	nothing := (&emptypb.Empty{}).ProtoReflect().Type()
	op := c.env.history.Begin(c.index, id,
		&actors.Method{Kind: id.Kind, Name: "delete", Request: nothing, Reply: nothing}, nil, c.env.scheduler.Now())
	op.Deletes = true
	c.busySince = c.env.scheduler.Now()
	call, reply := c.complete(op)
	c.busySince = -1
	return errorOf(op, call, reply)
}

// noteRequest records a request ID that an operation is sent with.
func noteRequest(op *consistency.Op, id *messages.RequestID) {
	if n := len(op.Requests); id != nil && (n == 0 || !proto.Equal(op.Requests[n-1], id)) {
		op.Requests = append(op.Requests, proto.CloneOf(id))
	}
}

// askOutcome asks for the outcome of a command that got no answer. The answer counts as the
// command's outcome from then on, and is checked like any other.
func (c *Client) askOutcome(op *consistency.Op, partition uint64, unknown *messages.Reply) *messages.Reply {
	if len(op.Requests) == 0 {
		return unknown
	}
	last := op.Requests[len(op.Requests)-1]
	age := uint64(c.env.scheduler.Now()-op.CallTime) / 1e6
	// It continues the operation, which may finish after clients were asked to stop.
	reply := c.try(&consistency.Op{Attempts: op.Attempts}, &messages.Call{
		Partition: partition,
		Question:  &messages.Question{Question: &messages.Question_Outcome{Outcome: &messages.AskOutcome{Request: last, AgeMs: age}}},
	}, partition)
	out := &messages.OutcomeOf{}
	if reply.GetCode() != messages.Code_CODE_OK || proto.Unmarshal(reply.GetPayload(), out) != nil {
		return unknown
	}
	c.env.checkLater(func(a *committed.Answers) { a.Outcome(op, partition, last, out) })
	c.env.journal.Probe("outcome: " + out.GetState().String())
	settled := &messages.Reply{
		Code: messages.Code_CODE_OK, Payload: out.GetReply(), Rejection: out.GetRejection(),
		Partition: partition, Index: out.GetIndex(), Replayed: true,
	}
	switch {
	case out.GetState() == messages.OutcomeState_OUTCOME_STATE_FENCED:
		settled.Code = messages.Code_CODE_FENCED
	case out.GetState() == messages.OutcomeState_OUTCOME_STATE_REJECTED:
		settled.Code = messages.Code_CODE_REJECTED
	case out.GetState() != messages.OutcomeState_OUTCOME_STATE_COMMITTED || out.GetReplyDropped():
		return unknown
	}
	return settled
}

// notKept handles a command that ran, but whose reply is no longer stored. The client must
// not take the empty message for the reply; cluster/api returns "outcome unknown" in this
// case.
func (c *Client) notKept(op *consistency.Op, partition uint64, id *messages.RequestID, reply *messages.Reply) *messages.Reply {
	if id != nil {
		out := &messages.OutcomeOf{State: messages.OutcomeState_OUTCOME_STATE_COMMITTED, ReplyDropped: true}
		c.env.checkLater(func(a *committed.Answers) { a.Outcome(op, partition, id, out) })
	}
	return &messages.Reply{
		Code: messages.Code_CODE_OUTCOME_UNKNOWN, Message: reply.GetMessage(), Partition: partition, Index: reply.GetIndex(),
	}
}
