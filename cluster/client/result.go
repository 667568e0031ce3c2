package client

import (
	"context"
	"errors"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/messages"
)

const reasonTimeout = "the call timed out"

// reasonOf says why a context has ended a call.
func reasonOf(ctx context.Context) string {
	if errors.Is(ctx.Err(), context.Canceled) {
		return "the call was canceled"
	}
	return reasonTimeout
}

// finish ends a call with its final reply.
func (c *Client) finish(op *operation, r *messages.Reply) {
	if c.claim(op) {
		op.settled.Store(true)
		op.done(r)
	}
}

// expire ends a call that got no final reply in time. Any goroutine may call it.
func (c *Client) expire(op *operation, reason string) {
	if !c.claim(op) {
		return
	}
	r := &messages.Reply{Code: messages.Code_CODE_UNAVAILABLE, Partition: op.knownPartition()}
	notRun := op.call.GetQuery() || (!op.sent.Load() && !op.unsure.Load())
	if notRun {
		op.settled.Store(true)
	} else {
		r.Code = messages.Code_CODE_OUTCOME_UNKNOWN
		if op.session != nil {
			// The call stays unsettled: the session's low-water mark must not pass it.
			(*c.sessions.Load())[op.partition].retire(op.session)
		}
	}
	r.Message = op.expiryMessage(reason, notRun)
	if last := op.refusal.Load(); last != nil {
		r.Missing = last.GetMissing()
		r.MasterNode = last.GetMasterNode()
		r.RetryAfterMs = last.GetRetryAfterMs()
		r.Term = last.GetTerm()
	}
	op.done(r)
}

// claim reports whether its caller is the one to deliver the call's result.
func (c *Client) claim(op *operation) bool {
	if !op.finished.CompareAndSwap(false, true) {
		return false
	}
	c.open.Add(-1)
	return true
}

func (op *operation) knownPartition() uint64 {
	if !op.placed {
		return 0
	}
	return op.partition
}

func (op *operation) expiryMessage(reason string, notRun bool) string {
	last := op.refusal.Load()
	text := reason
	switch {
	case last.GetMessage() != "" && reason == "":
		text = last.GetMessage()
	case last.GetMessage() != "":
		text += "; last answer: " + last.GetMessage()
	case !op.sent.Load() && !op.unsure.Load():
		text += "; no node could be reached"
	}
	switch {
	case !notRun && last.GetCode() == messages.Code_CODE_OVERLOADED: // its message says that its attempt did not run
		text += "; but another attempt may have run: it is safe to repeat the call with the same request ID"
	case !notRun:
		text += "; the call may have run: it is safe to repeat it with the same request ID"
	case reason != "":
		text += "; the call did not run"
	}
	return text
}

// errorOf returns the error of a call's last reply. cause is why its context ended, if
// it did.
func (op *operation) errorOf(r *messages.Reply, cause error) error {
	err := actors.FromReply(r)
	e, ok := err.(*actors.Error) //nolint:errorlint // FromReply returns this type itself
	if !ok {
		return err
	}
	if e.Code == messages.Code_CODE_OUTCOME_UNKNOWN {
		e.Request = op.requestOf()
	}
	if e.Code == messages.Code_CODE_OUTCOME_UNKNOWN || e.Code == messages.Code_CODE_UNAVAILABLE {
		e.Err = cause
	}
	return e
}

// requestOf identifies the call, to resolve its outcome later; nil without a request ID.
func (op *operation) requestOf() *actors.Request {
	id := op.request.Load()
	if id == nil {
		return nil
	}
	return &actors.Request{
		Kind: op.call.GetKind(), Key: op.call.GetKey(), Method: op.call.GetMethod(),
		Client: id.GetClient(), Sequence: id.GetSequence(), LowWater: id.GetLowWater(), Made: op.created,
		KeyAlias: op.call.GetKeyAlias(),
	}
}
