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
	// CodeRejected: the behavior rejected it, and a retry gets the same answer; see [Reject].
	CodeRejected = messages.Code_CODE_REJECTED
	// CodeFailed: the handler returned another error or panicked. Nothing was changed.
	CodeFailed = messages.Code_CODE_FAILED
	// CodeInvalid: the call is invalid, for example its key or its message. It did not run.
	CodeInvalid = messages.Code_CODE_INVALID
	// CodeNotFound: there is no such kind, method or actor. It did not run.
	CodeNotFound = messages.Code_CODE_NOT_FOUND
	// CodeConflict: the idempotency key was used for another request. It did not run.
	CodeConflict = messages.Code_CODE_CONFLICT
	// CodeUnavailable: no master or no majority can be reached. It did not run; retry.
	CodeUnavailable = messages.Code_CODE_UNAVAILABLE
	// CodeOverloaded: too many requests are pending. It did not run; retry after
	// Error.RetryAfter.
	CodeOverloaded = messages.Code_CODE_OVERLOADED
	// CodeOutcomeUnknown: the command may have run, or may still run; [Command.Outcome] resolves
	// it.
	CodeOutcomeUnknown = messages.Code_CODE_OUTCOME_UNKNOWN
	// CodeFenced: it did not run and never will, because its outcome was asked for first.
	CodeFenced = messages.Code_CODE_FENCED
	// CodeForbidden: the caller lacks a permission. It did not run.
	CodeForbidden = messages.Code_CODE_FORBIDDEN
	// CodeUnauthenticated: the caller has no valid certificate or token. It did not run.
	CodeUnauthenticated = messages.Code_CODE_UNAUTHENTICATED
	// CodeSessionExpired: it did not run now; whether an earlier attempt ran is no longer
	// known.
	CodeSessionExpired = messages.Code_CODE_SESSION_EXPIRED
)
