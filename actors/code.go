package actors

import "github.com/ringmaster/ringmaster/messages"

// Code is the outcome of a call; see [Error] and [CodeOf]. The set is closed.
type Code = messages.Code

// The codes that callers can get.
const (
	// CodeUnspecified: the error did not come from a call; see [CodeOf].
	CodeUnspecified = messages.Code_CODE_UNSPECIFIED
	// CodeOK: the command took effect and is durable, or the query was answered.
	CodeOK = messages.Code_CODE_OK
	// CodeRejected: the behavior rejected the call, and a retry gets the same answer; see [Reject].
	CodeRejected = messages.Code_CODE_REJECTED
	// CodeFailed: the handler returned another error or panicked. Nothing was changed.
	CodeFailed = messages.Code_CODE_FAILED
	// CodeInvalid: the call has an invalid part, such as its key or message, and did not run.
	CodeInvalid = messages.Code_CODE_INVALID
	// CodeNotFound: there is no such kind, method or actor. The call did not run.
	CodeNotFound = messages.Code_CODE_NOT_FOUND
	// CodeConflict: the idempotency key was used for another request. The call did not run.
	CodeConflict = messages.Code_CODE_CONFLICT
	// CodeUnavailable: no master or no majority can be reached. The call did not run; retry.
	CodeUnavailable = messages.Code_CODE_UNAVAILABLE
	// CodeOverloaded: too many requests are pending. The call did not run; retry after
	// Error.RetryAfter.
	CodeOverloaded = messages.Code_CODE_OVERLOADED
	// CodeOutcomeUnknown: the command may have run, or may still run; ask [Command.Outcome].
	CodeOutcomeUnknown = messages.Code_CODE_OUTCOME_UNKNOWN
	// CodeFenced: the command did not run and never will, because a client asked for its outcome first.
	CodeFenced = messages.Code_CODE_FENCED
	// CodeForbidden: the caller lacks a permission. The call did not run.
	CodeForbidden = messages.Code_CODE_FORBIDDEN
	// CodeUnauthenticated: the caller has no valid certificate or token. The call did not run.
	CodeUnauthenticated = messages.Code_CODE_UNAUTHENTICATED
	// CodeSessionExpired: this attempt did not run; whether an earlier attempt ran is no longer
	// known.
	CodeSessionExpired = messages.Code_CODE_SESSION_EXPIRED
)
