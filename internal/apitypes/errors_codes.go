package apitypes

import (
	"strings"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/messages"
)

// The values of Problem.Code besides the result codes of calls.
const (
	CodeMethodNotAllowed = "method_not_allowed"
	CodeTooLarge         = "too_large"
	CodeNotReady         = "not_ready"
	CodeInternal         = "internal"
	CodeForbidden        = "forbidden"
	CodeUnauthenticated  = "unauthenticated"
	// CodeConditionNotMet is the code of a wait that timed out.
	CodeConditionNotMet = "condition_not_met"
	// CodeRunFailed is the code of a run that has ended without a result.
	CodeRunFailed = "run_failed"
	// CodeNotMember is the code of a membership that has ended.
	CodeNotMember = "not_member"
)

// ErrorID returns the error ID for the code of a Problem. missing means that nodes are
// unreachable.
func ErrorID(code string, missing bool) string {
	switch code {
	case CodeMethodNotAllowed:
		return ErrorIDHTTPMethod
	case CodeTooLarge:
		return ErrorIDTooLarge
	case CodeConditionNotMet:
		return ErrorIDConditionNotMet
	case CodeRunFailed:
		return ErrorIDRunFailed
	case CodeNotMember:
		return ErrorIDNotMember
	case CodeNotReady:
		return ErrorIDNotReady
	}
	if code == actors.CodeName(messages.Code_CODE_UNAVAILABLE) && missing {
		return ErrorIDNoMajority
	}
	return errorIDOf(messages.Code(messages.Code_value["CODE_"+strings.ToUpper(code)]))
}

func errorIDOf(code messages.Code) string {
	switch code {
	case messages.Code_CODE_REJECTED:
		return ErrorIDRejected
	case messages.Code_CODE_FAILED:
		return ErrorIDFailed
	case messages.Code_CODE_INVALID:
		return ErrorIDInvalid
	case messages.Code_CODE_NOT_FOUND:
		return ErrorIDNotFound
	case messages.Code_CODE_CONFLICT:
		return ErrorIDConflict
	case messages.Code_CODE_UNAVAILABLE, messages.Code_CODE_NOT_MASTER, messages.Code_CODE_TOO_EARLY:
		return ErrorIDUnavailable
	case messages.Code_CODE_OVERLOADED:
		return ErrorIDOverloaded
	case messages.Code_CODE_SESSION_EXPIRED:
		return ErrorIDSessionExpired
	case messages.Code_CODE_FENCED:
		return ErrorIDFenced
	case messages.Code_CODE_OUTCOME_UNKNOWN:
		return ErrorIDOutcomeUnknown
	case messages.Code_CODE_FORBIDDEN:
		return ErrorIDForbidden
	case messages.Code_CODE_UNAUTHENTICATED:
		return ErrorIDUnauthenticated
	case messages.Code_CODE_OK, messages.Code_CODE_UNSPECIFIED:
	}
	return ErrorIDInternal
}
