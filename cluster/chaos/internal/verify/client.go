package verify

import (
	"cmp"
	"context"
	"errors"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/internal/verify/record"
	"github.com/ringmaster/ringmaster/messages"
)

// Client returns a client whose calls are recorded and checked. All commands of the inner client must pass
// through a recording client. index identifies the client, and must always be used with the same inner client.
func (c *Checker) Client(inner actors.Directory, index int) actors.Directory {
	return &client{Directory: inner, checker: c, index: index}
}

type client struct {
	actors.Directory
	checker *Checker
	index   int
}

// begin records the start of a call, and returns its unfinished answer.
func (c *client) begin(call *record.Call) *record.Answer {
	if c.checker.behind.Load() {
		_ = c.checker.CatchUp() // the end of the run reports the error
	}
	call.ID = c.checker.lastID.Add(1)
	call.Client = c.index
	c.checker.writer.Write(call)
	return &record.Answer{ID: call.ID}
}

// Invoke implements actors.Client.
func (c *client) Invoke(ctx context.Context, inv actors.Invocation) ([]byte, error) {
	call := &record.Call{Actor: inv.Actor, Method: inv.Method, Payload: inv.Payload, Live: inv.Live != nil}
	if as, ok := ctx.Value((*messages.CallerClaims)(nil)).(*messages.Call); ok { // see client.Client.Invoke
		call.Caller = as.GetCaller()
		call.Claims = as.GetClaims()
	}
	if inv.Together != nil {
		return c.readTogether(ctx, inv, call)
	}
	if call.Live {
		call.Index = inv.Live.Index
	} else if inv.Query {
		call.MaxLag = inv.MaxLag
	}
	inv.Receipt = cmp.Or(inv.Receipt, &actors.Receipt{})
	inv.Info = cmp.Or(inv.Info, &actors.ReadInfo{})
	answer := c.begin(call)
	reply, err := c.Directory.Invoke(ctx, inv)
	answer.Reply = reply
	answer.Rejection = actors.RejectionOf(err)
	answer.Index = inv.Receipt.Index
	answer.Acked = err == nil || answer.Rejection.GetCode() != ""
	answer.Refused = Refused(err)
	if !answer.Acked {
		answer.Code = actors.CodeOf(err)
		answer.Error = err.Error()
	}
	switch {
	case call.Live:
		answer.Index = inv.Live.Index
	case call.MaxLag > 0 && err == nil:
		answer.Index, answer.Lag = inv.Info.Index, inv.Info.Lag
	case call.MaxLag > 0: // a rejection has no ReadInfo
		answer.Index, answer.Lag = 0, max(call.MaxLag, time.Millisecond)
	case inv.IdempotencyKey == "":
		answer.Session = inv.Receipt.Client
	}
	c.checker.writer.Write(answer)
	return reply, err
}

// readTogether is Invoke for a read of one moment.
func (c *client) readTogether(ctx context.Context, inv actors.Invocation, call *record.Call) ([]byte, error) {
	call.Method, call.Together = "", &messages.ReadTogether{Queries: inv.Together.Queries}
	answer := c.begin(call)
	reply, err := c.Directory.Invoke(ctx, inv)
	if err == nil {
		answer.Reply, err = proto.Marshal(&messages.TogetherReplies{Replies: inv.Together.Replies})
	}
	answer.Acked = err == nil
	c.checker.writer.Write(answer)
	return reply, err
}

// ReadActor implements actors.Directory.
func (c *client) ReadActor(ctx context.Context, id actors.ActorID) (*messages.ActorState, error) {
	if c.checker.behaviors[id.Kind] == nil {
		return c.Directory.ReadActor(ctx, id)
	}
	answer := c.begin(&record.Call{Actor: id})
	state, err := c.Directory.ReadActor(ctx, id)
	answer.Reply = state.GetState()
	answer.Acked = err == nil || actors.CodeOf(err) == actors.CodeNotFound
	c.checker.writer.Write(answer)
	return state, err
}

// Refused reports whether the error of a call promises that it did not run and never will.
func Refused(err error) bool {
	failure, known := errors.AsType[*actors.Error](err)
	if !known {
		return false
	}
	switch failure.Code {
	case messages.Code_CODE_UNAVAILABLE, messages.Code_CODE_OVERLOADED, messages.Code_CODE_INVALID, messages.Code_CODE_NOT_FOUND,
		messages.Code_CODE_NOT_MASTER, messages.Code_CODE_FENCED, messages.Code_CODE_TOO_EARLY, messages.Code_CODE_CONFLICT,
		messages.Code_CODE_FORBIDDEN, messages.Code_CODE_UNAUTHENTICATED:
		return true
	default:
		return false
	}
}
