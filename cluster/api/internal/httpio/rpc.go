package httpio

import (
	"errors"
	"net/url"
	"strconv"

	"connectrpc.com/connect"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/messages"
)

// RPCError turns a reply into an error of Connect and gRPC, with the reply as detail.
func RPCError(r *messages.Reply) *connect.Error { return rpcErrorWith(rpcCode(r.GetCode()), r) }

func rpcErrorWith(status connect.Code, r *messages.Reply) *connect.Error {
	e := connect.NewError(status, errors.New(ErrorOf(r).Error()))
	if detail, err := connect.NewErrorDetail(&messages.Reply{
		Code: r.GetCode(), Rejection: r.GetRejection(), Message: r.GetMessage(), Partition: r.GetPartition(), Term: r.GetTerm(),
		MasterNode: r.GetMasterNode(), RetryAfterMs: r.GetRetryAfterMs(), Missing: r.GetMissing(), Replayed: r.GetReplayed(),
		Index: r.GetIndex(), Version: r.GetVersion(), ReplyDropped: r.GetReplyDropped(),
	}); err == nil {
		e.AddDetail(detail)
	}
	e.Meta().Set(apitypes.HeaderCode, actors.CodeName(r.GetCode()))
	if r.GetRejection() != nil {
		e.Meta().Set(apitypes.HeaderRejection, url.PathEscape(r.GetRejection().GetCode()))
	}
	if millis := uint64(r.GetRetryAfterMs()); millis > 0 {
		e.Meta().Set("Retry-After", strconv.FormatUint((millis+999)/1000, 10))
	}
	e.Meta().Set(apitypes.HeaderExplain, apitypes.ErrorID(actors.CodeName(r.GetCode()), len(r.GetMissing()) > 0))
	if r.GetReplyDropped() {
		e.Meta().Set(apitypes.HeaderCommitted, "true")
		e.Meta().Set(apitypes.HeaderExplain, apitypes.ErrorIDReplyMissing)
	}
	return e
}

func rpcCode(code messages.Code) connect.Code {
	switch code {
	case messages.Code_CODE_REJECTED:
		return connect.CodeFailedPrecondition
	case messages.Code_CODE_UNAVAILABLE, messages.Code_CODE_NOT_MASTER:
		return connect.CodeUnavailable
	case messages.Code_CODE_OVERLOADED:
		return connect.CodeResourceExhausted
	case messages.Code_CODE_OUTCOME_UNKNOWN:
		return connect.CodeDeadlineExceeded
	case messages.Code_CODE_INVALID:
		return connect.CodeInvalidArgument
	case messages.Code_CODE_NOT_FOUND:
		return connect.CodeNotFound
	case messages.Code_CODE_CONFLICT:
		return connect.CodeAlreadyExists
	case messages.Code_CODE_SESSION_EXPIRED, messages.Code_CODE_FENCED:
		return connect.CodeAborted
	case messages.Code_CODE_FORBIDDEN:
		return connect.CodePermissionDenied
	case messages.Code_CODE_UNAUTHENTICATED:
		return connect.CodeUnauthenticated
	case messages.Code_CODE_OK, messages.Code_CODE_FAILED, messages.Code_CODE_UNSPECIFIED:
	}
	return connect.CodeInternal
}
