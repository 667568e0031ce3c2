package calls

import (
	"context"
	"errors"
	"net/http"
	"time"

	"github.com/ringmaster/ringmaster/cluster/api/internal/dispatch"
	"github.com/ringmaster/ringmaster/cluster/api/internal/httpio"
	"github.com/ringmaster/ringmaster/cluster/client/directory"
	"github.com/ringmaster/ringmaster/cluster/client/wire"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/messages"
)

// Parser reads what all protocols send with a request: its timeout, freshness and request ID.
type Parser struct {
	Timeouts httpio.Timeouts
	// IdempotencyKeyBytes limits an idempotency key.
	IdempotencyKeyBytes int
}

// CallHeaders reads all headers that apply to the call of a method.
func (ps Parser) CallHeaders(h http.Header, m *dispatch.Method, call *messages.Call) *httpio.Problem {
	read, p := httpio.ParseFreshness(h)
	switch {
	case p != nil:
		return p
	case read.MaxLagMillis > 0 && !m.Query:
		return httpio.Invalid("%s: %s is a command; only queries accept stale reads", apitypes.HeaderRead, m)
	}
	call.MaxLagMs, call.MinIndex = read.MaxLagMillis, read.MinIndex
	return ps.requestHeaders(h, call)
}

// RPCHeaders is CallHeaders for an RPC, which may have a deadline.
func (ps Parser) RPCHeaders(ctx context.Context, h http.Header, m *dispatch.Method, call *messages.Call) *httpio.Problem {
	if p := ps.CallHeaders(h, m, call); p != nil {
		return p
	}
	if left, ok := TimeLeft(ctx); ok {
		if millis := ps.Timeouts.Millis(left); millis < call.TimeoutMs || h.Get(apitypes.HeaderRequestTimeout) == "" {
			call.TimeoutMs = millis
		}
	}
	return nil
}

// replyMargin is the most that a call ends before its caller's deadline. A client reports its own
// timeout at the deadline, and would miss the answer that says whether the call ran.
const replyMargin = 200 * time.Millisecond

// TimeLeft returns how long an RPC may still take, if it has a deadline.
func TimeLeft(ctx context.Context) (time.Duration, bool) {
	deadline, ok := ctx.Deadline()
	if !ok {
		return 0, false
	}
	left := time.Until(deadline)
	return left - min(left/10, replyMargin), true
}

// requestHeaders reads the caller's timeout and the idempotency key of a command.
func (ps Parser) requestHeaders(h http.Header, call *messages.Call) *httpio.Problem {
	timeout, p := ps.Timeouts.OfHeader(h)
	if p != nil {
		return p
	}
	call.TimeoutMs = ps.Timeouts.Millis(timeout)
	if call.GetQuery() {
		return nil // a query changes nothing: retries need no key
	}
	key, given, p := idempotencyKey(h)
	if p != nil || !given {
		return p
	}
	return ps.SetIdempotencyKey(call, key)
}

// readRequest parses the headers and parameters of a read-only request.
func (ps Parser) readRequest(
	r *http.Request, parameters ...string,
) (read directory.Freshness, timeout time.Duration, values map[string][]string, p *httpio.Problem) {
	values, p = httpio.ParseQuery(r, parameters...)
	if p != nil {
		return
	}
	read, p = httpio.ParseFreshness(r.Header)
	if p != nil {
		return
	}
	timeout, p = ps.Timeouts.OfHeader(r.Header)
	return read, timeout, values, p
}

// idempotencyKey reads the header and reports whether it is present.
func idempotencyKey(h http.Header) (key string, given bool, p *httpio.Problem) {
	keys, given := h[apitypes.HeaderIdempotencyKey]
	if !given {
		return "", false, nil
	}
	if len(keys) != 1 {
		return "", true, httpio.Invalid("%s is given %d times; give it once", apitypes.HeaderIdempotencyKey, len(keys))
	}
	return keys[0], true, nil
}

// SetIdempotencyKey gives a call the request ID of its key.
func (ps Parser) SetIdempotencyKey(call *messages.Call, key string) *httpio.Problem {
	if p := ps.checkIdempotencyKey(key); p != nil {
		return p
	}
	call.Request = wire.KeyRequestID(call.GetKind(), call.GetKey(), key)
	call.KeyAlias = wire.KeyAlias(call.GetKind(), call.GetKey(), key)
	call.IdempotencyKey = true
	return nil
}

func (ps Parser) checkIdempotencyKey(key string) *httpio.Problem {
	most := ps.IdempotencyKeyBytes
	if n := len(wire.BareKey(key)); n == 0 || n > most {
		return httpio.Invalid("%s has %d bytes; it must have 1 to %d", apitypes.HeaderIdempotencyKey, n, most)
	}
	return nil
}

// identifiedRequest is a message in which a caller may choose the request ID.
type identifiedRequest interface {
	GetIdempotencyKey() string
	GetSession() []byte
	GetSequence() uint64
	GetLowWater() uint64
}

// setRequestID gives a command the request ID that its caller chose, if any.
func (ps Parser) setRequestID(call *messages.Call, in identifiedRequest) error {
	key := in.GetIdempotencyKey()
	switch session := in.GetSession(); {
	case call.GetQuery():
	case key != "" && len(session) > 0:
		return httpio.RPCError(httpio.InvalidReply("idempotency_key and session both name the request; give one of them"))
	case key != "":
		if p := ps.SetIdempotencyKey(call, key); p != nil {
			return httpio.RPCError(httpio.InvalidReply(p.Message))
		}
	case len(session) > 0:
		id := &messages.RequestID{Client: session, Sequence: in.GetSequence(), LowWater: in.GetLowWater()}
		if err := dispatch.CheckRequestID(id, false); err != nil {
			return httpio.RPCError(httpio.InvalidReply(err.Error()))
		}
		call.Request = id
	}
	return nil
}

// outcomeCall identifies the call whose outcome the caller wants.
func (ps Parser) outcomeCall(in *messages.OutcomeRequest) (*messages.Call, error) {
	call := &messages.Call{Kind: in.GetKind(), Key: in.GetKey()}
	key := in.GetIdempotencyKey()
	switch session := in.GetSession(); {
	case key != "" && len(session) > 0:
		return nil, errors.New("idempotency_key and session both name the request; give one of them")
	case len(session) > 0:
		call.Request = &messages.RequestID{Client: session, Sequence: in.GetSequence()}
		return call, dispatch.CheckRequestID(call.GetRequest(), false)
	default:
		if p := ps.SetIdempotencyKey(call, key); p != nil {
			return nil, errors.New(p.Message)
		}
		return call, nil
	}
}
