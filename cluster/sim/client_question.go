package sim

import (
	"bytes"
	"fmt"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/emptypb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/cluster/consistency"
	"github.com/ringmaster/ringmaster/cluster/sim/internal/committed"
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
	c.busySince = c.w.now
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
	op := c.w.history.Begin(c.index, id, &actors.Method{Kind: id.Kind, Name: "delete", Request: nothing, Reply: nothing}, nil, c.w.now)
	op.Deletes = true
	c.busySince = c.w.now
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
	age := uint64(c.w.now-op.CallTime) / 1e6
	// It continues the operation, which may finish after clients were asked to stop.
	reply := c.try(&consistency.Op{Attempts: op.Attempts}, &messages.Call{
		Partition: partition,
		Question:  &messages.Question{Question: &messages.Question_Outcome{Outcome: &messages.AskOutcome{Request: last, AgeMs: age}}},
	}, partition)
	out := &messages.OutcomeOf{}
	if reply.GetCode() != messages.Code_CODE_OK || proto.Unmarshal(reply.GetPayload(), out) != nil {
		return unknown
	}
	c.w.outcomes = append(c.w.outcomes, reportedOutcome{op: op, partition: partition, request: last, outcome: out})
	c.w.probe("outcome: " + out.GetState().String())
	settled := &messages.Reply{
		Code: messages.Code_CODE_OK, Payload: out.GetReply(), Rejection: out.GetRejection(), Partition: partition, Index: out.GetIndex(), Replayed: true,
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
		c.w.outcomes = append(c.w.outcomes, reportedOutcome{op: op, partition: partition, request: id, outcome: &messages.OutcomeOf{
			State: messages.OutcomeState_OUTCOME_STATE_COMMITTED, ReplyDropped: true,
		}})
	}
	return &messages.Reply{Code: messages.Code_CODE_OUTCOME_UNKNOWN, Message: reply.GetMessage(), Partition: partition, Index: reply.GetIndex()}
}

// reportedOutcome is the answer to a question about a command's outcome.
type reportedOutcome struct {
	op        *consistency.Op
	partition uint64
	request   *messages.RequestID
	outcome   *messages.OutcomeOf
}

// checkOutcomes compares reported outcomes with the committed log.
func (w *World) checkOutcomes() {
	for _, o := range w.outcomes {
		r := w.committed.Request(o.partition, o.request)
		ran := r != nil && !r.Message.GetFenced()
		var sound bool
		switch o.outcome.GetState() {
		case messages.OutcomeState_OUTCOME_STATE_FENCED:
			sound = r != nil && !ran
		case messages.OutcomeState_OUTCOME_STATE_REJECTED:
			sound = ran && r.Message.GetRejection().GetCode() == o.outcome.GetRejection().GetCode()
		case messages.OutcomeState_OUTCOME_STATE_COMMITTED:
			sound = ran && r.Message.GetRejection() == nil && (o.outcome.GetReplyDropped() || bytes.Equal(r.Message.GetReply(), o.outcome.GetReply()))
		default:
			sound = true // the outcome is reported as unknown
		}
		if !sound {
			w.violate("reported outcomes are correct", "%s, number %d: reported %v, committed %s", o.op, o.request.GetSequence(), o.outcome, describeTurn(r))
		}
	}
}

func describeTurn(r *committed.Turn) string {
	if r == nil {
		return "nothing"
	}
	return r.Place()
}

// partitionOf returns the partition of an actor.
func (w *World) partitionOf(id actors.ActorID) uint64 {
	return ring.Partition(id.Kind, id.Key, uint32(w.cfg.Partitions))
}
