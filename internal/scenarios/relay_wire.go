package scenarios

import (
	"errors"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/attempt"
	"github.com/ringmaster/ringmaster/messages"
)

// This file runs the attempts of a node's tasks in another process of the same machine. A
// chaos run keeps its fakes there, so they survive when it kills nodes.
//
// Each attempt has its own connection. The node sends the secret of the run and a [relayStart]. The host
// then sends reports and the attempt's end; the node sends the outcome of each report, and the end of
// the attempt's context. A connection that breaks cancels the attempt.

// relayStart describes an attempt.
type relayStart struct {
	// Work is the task, as an encoded messages.Work.
	Work   []byte
	ID     string
	Number uint32
	// Deadline is zero without a timeout.
	Deadline time.Time
}

// fromNode is the outcome of the oldest open report, unless Canceled is set.
type fromNode struct {
	// Canceled is the cause with which the attempt's context has ended.
	Canceled string
	TimedOut bool
	// Refusal is the encoded messages.Reply of a report that failed.
	Refusal []byte
}

// fromHost is a report, unless End is set.
type fromHost struct {
	// Payload is the report or the result.
	Payload []byte
	End     bool
	// Own makes the node run the task's own function.
	Own     bool
	Failure *failure
}

// failure carries what the rules for attempts need to know about an error.
type failure struct {
	Code, Message string
	Permanent     bool
}

func failureOf(err error) *failure {
	if err == nil {
		return nil
	}
	stored := attempt.Failure(err)
	e, classified := errors.AsType[*attempt.Error](err)
	return &failure{Code: stored.GetCode(), Message: stored.GetMessage(), Permanent: classified && e.Permanent}
}

func (f *failure) err() error {
	if f == nil {
		return nil
	}
	return &attempt.Error{Code: f.Code, Permanent: f.Permanent, Err: errors.New(f.Message)}
}

func refusalOf(err error) []byte {
	if err == nil {
		return nil
	}
	encoded, _ := proto.Marshal(actors.ToReply(err)) // ToReply returns valid texts
	return encoded
}

func (m *fromNode) refusal() error {
	if len(m.Refusal) == 0 {
		return nil
	}
	reply := &messages.Reply{}
	if err := proto.Unmarshal(m.Refusal, reply); err != nil {
		return err
	}
	return actors.FromReply(reply)
}
