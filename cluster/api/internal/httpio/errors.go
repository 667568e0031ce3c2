package httpio

import (
	"cmp"
	"errors"
	"net/http"
	"strings"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/client/directory"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/messages"
)

// ProblemOf converts an error of the engine. An error of another type means an invalid request.
func ProblemOf(err error, names *Names) *Problem {
	e := asError(err)
	p := NewProblem(StatusOf(e.Code), actors.CodeName(e.Code), e.Message)
	p.Missing = e.Missing
	p.RetryAfterMillis = e.RetryAfter.Milliseconds()
	if e.Committed {
		p.Committed, p.Explain = true, apitypes.ErrorIDReplyMissing
	}
	if errors.Is(e, actors.ErrDiskFull) {
		p.Explain = apitypes.ErrorIDDiskNearlyFull
	}
	if e.Master != "" {
		p.Master = names.Of(e.Master)
	}
	if e.Code == messages.Code_CODE_UNSPECIFIED {
		p.Code = apitypes.CodeInternal
	}
	if r := actors.RejectionOf(e); r != nil {
		p.Rejection = &apitypes.RejectionProblem{Code: r.GetCode(), Message: r.GetMessage()}
		p.Message = cmp.Or(p.Message, r.GetMessage())
	}
	p.SetErrorID() // a stream sends the problem without Write
	return p
}

// PartitionProblem is ProblemOf for a call whose partition is known.
func PartitionProblem(err error, partition uint64, names *Names) *Problem {
	p := ProblemOf(err, names)
	p.Partition = &partition
	return p
}

// Error sends the error of a request to a partition.
func Error(w http.ResponseWriter, err error, names *Names) { DetailedProblem(err, names).Write(w) }

// DetailedProblem is ProblemOf with the partition that the error names, and with the catalog ID for an index that is not ready.
func DetailedProblem(err error, names *Names) *Problem {
	p := ProblemOf(err, names)
	if e := asError(err); e.Partition > 0 {
		p.Partition = &e.Partition
	}
	if errors.Is(err, directory.ErrIndexNotReady) {
		p.Explain = apitypes.ErrorIDIndexNotReady
	}
	return p
}

// asError returns err as the error of a call.
func asError(err error) *actors.Error {
	if e, ok := errors.AsType[*actors.Error](err); ok {
		return e
	}
	return &actors.Error{Code: messages.Code_CODE_INVALID, Message: err.Error()}
}

// ErrorOf returns the error of a reply that is not a success.
func ErrorOf(r *messages.Reply) *actors.Error {
	if e, ok := errors.AsType[*actors.Error](actors.FromReply(r)); ok {
		return e
	}
	return &actors.Error{Code: r.GetCode(), Message: r.GetMessage()}
}

// InvalidReply is the reply to a malformed call.
func InvalidReply(message string) *messages.Reply {
	return &messages.Reply{Code: messages.Code_CODE_INVALID, Message: message}
}

// NotFoundReply returns the reply to a call that names something unknown.
func NotFoundReply(u *UnknownName) *messages.Reply {
	return &messages.Reply{Code: messages.Code_CODE_NOT_FOUND, Message: u.Message}
}

// OverloadedReply is the reply to a request that a limit has rejected with a problem.
func OverloadedReply(p *Problem) *messages.Reply {
	return &messages.Reply{Code: messages.Code_CODE_OVERLOADED, Message: p.Message, RetryAfterMs: uint32(p.RetryAfterMillis)}
}

// ReplyOf converts a problem back to a reply, for an RPC. A code that only HTTP has becomes CODE_FAILED.
func ReplyOf(p *Problem) *messages.Reply {
	code := messages.Code(messages.Code_value["CODE_"+strings.ToUpper(p.Code)])
	return &messages.Reply{
		Code: cmp.Or(code, messages.Code_CODE_FAILED), Message: strings.ToValidUTF8(p.Message, "?"),
		RetryAfterMs: uint32(p.RetryAfterMillis), Missing: p.Missing,
	}
}

// StatusOf returns the HTTP status for a call's code.
func StatusOf(code messages.Code) int {
	switch code {
	case messages.Code_CODE_OK:
		return http.StatusOK
	case messages.Code_CODE_REJECTED:
		return http.StatusUnprocessableEntity
	case messages.Code_CODE_UNAVAILABLE, messages.Code_CODE_NOT_MASTER:
		return http.StatusServiceUnavailable
	case messages.Code_CODE_OVERLOADED:
		return http.StatusTooManyRequests
	case messages.Code_CODE_OUTCOME_UNKNOWN:
		return http.StatusGatewayTimeout
	case messages.Code_CODE_INVALID:
		return http.StatusBadRequest
	case messages.Code_CODE_NOT_FOUND:
		return http.StatusNotFound
	case messages.Code_CODE_CONFLICT, messages.Code_CODE_SESSION_EXPIRED, messages.Code_CODE_FENCED:
		return http.StatusConflict
	case messages.Code_CODE_FORBIDDEN:
		return http.StatusForbidden
	case messages.Code_CODE_UNAUTHENTICATED:
		return http.StatusUnauthorized
	case messages.Code_CODE_FAILED, messages.Code_CODE_UNSPECIFIED:
	}
	return http.StatusInternalServerError
}
