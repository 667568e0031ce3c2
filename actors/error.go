package actors

import (
	"errors"
	"fmt"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

const (
	// rejectionCodeBytesMax and rejectionTextBytesMax limit a stored rejection, which is kept
	// with the session to answer repeated requests.
	rejectionCodeBytesMax = 64
	rejectionTextBytesMax = 1024
)

// Error is the error of a call. Its Code says whether the command ran, and what to do:
//
//   - [CodeRejected]: the behavior rejected the call, and a retry gets the same answer; see Rejection.
//   - [CodeFailed]: the handler failed, and nothing was changed.
//   - [CodeInvalid], [CodeNotFound], [CodeConflict]: the call is invalid and did not run.
//   - [CodeUnavailable], [CodeOverloaded]: the call did not run; retry.
//   - [CodeSessionExpired]: this attempt did not run, but an earlier attempt may have.
//   - [CodeFenced]: the command did not run and never will, because a client asked for its outcome first.
//   - [CodeForbidden], [CodeUnauthenticated]: the caller lacks a permission or valid credentials. The
//     call did not run.
//   - [CodeOutcomeUnknown]: the command may have run; ask [Command.Outcome]. If Committed is set, the
//     command took effect, and only its reply is missing.
type Error struct {
	Code Code
	// Message is human-readable: the failure, its cause and what to do.
	Message string
	// Rejection is set with CodeRejected, and only then.
	Rejection *messages.Rejection
	// Partition, Term and Master identify the master that answered; Master is its node ID. They are
	// zero and empty if the call never reached a partition.
	Partition uint64
	Term      uint64
	Master    string
	// Missing are the names of the unreachable nodes, with CodeUnavailable.
	Missing []string
	// RetryAfter is the time to wait before the next attempt, with CodeOverloaded. It is 0 if the node
	// suggested no delay.
	RetryAfter time.Duration
	// Request identifies the call, with CodeOutcomeUnknown, for [Command.Outcome].
	Request *Request
	// Committed means, with CodeOutcomeUnknown, that the command took effect, but its reply was
	// too large to store for a retry, was erased, or cannot be decoded. Don't repeat the command as a
	// new request.
	Committed bool
	// Err is the cause, for errors.Is and errors.As. It is not sent to other processes.
	Err error
}

// ErrDiskFull is the cause of a [CodeOverloaded] if the command was refused because too many
// disks of its partition are nearly full. Unlike other causes, it also reaches remote callers.
var ErrDiskFull = errors.New("the disk is nearly full")

// Error returns the code's name and the message.
func (e *Error) Error() string {
	if e.Rejection != nil {
		return fmt.Sprintf("%s (%s): %s", CodeName(e.Code), e.Rejection.GetCode(), e.Rejection.GetMessage())
	}
	if e.Message == "" {
		return CodeName(e.Code)
	}
	return CodeName(e.Code) + ": " + e.Message
}

// Unwrap returns the cause.
func (e *Error) Unwrap() error { return e.Err }

// CodeName is the name of a code in JSON and in error texts: "outcome_unknown" for
// [CodeOutcomeUnknown].
func CodeName(code Code) string {
	return strings.ToLower(strings.TrimPrefix(code.String(), "CODE_"))
}

// Reject returns the error with which a handler rejects a command or query. The caller of a command
// gets code and text as a durable answer: a retry of the same request gets the same rejection. The code
// is for programs, short and stable, such as "insufficient_funds". The text is for humans. Code and
// text are truncated to 64 and 1,024 bytes.
func Reject(code, format string, args ...any) error {
	return &Error{
		Code:      messages.Code_CODE_REJECTED,
		Rejection: &messages.Rejection{Code: code, Message: fmt.Sprintf(format, args...)},
	}
}

// RejectionOf returns the rejection in err, or nil. The getters of a nil rejection are safe to call.
func RejectionOf(err error) *messages.Rejection {
	var e *Error
	if !errors.As(err, &e) || e.Code != messages.Code_CODE_REJECTED {
		return nil
	}
	if e.Rejection == nil {
		return &messages.Rejection{Code: "rejected", Message: e.Message}
	}
	return e.Rejection
}

// CodeOf returns the code of the [*Error] in err: [CodeOK] for nil, and [CodeUnspecified] if
// there is none.
func CodeOf(err error) Code {
	if err == nil {
		return messages.Code_CODE_OK
	}
	var e *Error
	if !errors.As(err, &e) {
		return messages.Code_CODE_UNSPECIFIED
	}
	return e.Code
}

// FromReply is for the engine: it converts a reply to an [*Error], or to nil if its code is CodeOK.
func FromReply(r *messages.Reply) error {
	if r.GetCode() == messages.Code_CODE_OK {
		return nil
	}
	e := &Error{
		Code:       r.GetCode(),
		Message:    r.GetMessage(),
		Partition:  r.GetPartition(),
		Term:       r.GetTerm(),
		Master:     r.GetMasterNode(),
		Missing:    r.GetMissing(),
		RetryAfter: time.Duration(r.GetRetryAfterMs()) * time.Millisecond,
		Committed:  r.GetReplyDropped(),
	}
	if r.GetDiskFull() {
		e.Err = ErrDiskFull
	}
	if e.Code == messages.Code_CODE_REJECTED {
		e.Rejection = r.GetRejection()
		if e.Rejection == nil {
			e.Rejection = &messages.Rejection{Code: "rejected", Message: e.Message}
		}
	}
	return e
}

// ToReply is for the engine: it converts err to a reply without an ID. An error that is not an [*Error] gets
// [CodeFailed], and nil [CodeOK].
func ToReply(err error) *messages.Reply {
	if err == nil {
		return &messages.Reply{Code: messages.Code_CODE_OK}
	}
	var e *Error
	if !errors.As(err, &e) {
		return &messages.Reply{Code: messages.Code_CODE_FAILED, Message: ErrorText(err.Error(), ErrorTextBytesMax)}
	}
	r := &messages.Reply{
		Code:         e.Code,
		Message:      ErrorText(e.Message, ErrorTextBytesMax),
		Partition:    e.Partition,
		Term:         e.Term,
		MasterNode:   e.Master,
		Missing:      e.Missing,
		DiskFull:     errors.Is(e.Err, ErrDiskFull),
		RetryAfterMs: uint32(min(max(e.RetryAfter.Milliseconds(), 0), 1<<31)),
		ReplyDropped: e.Committed,
	}
	if e.Code == messages.Code_CODE_REJECTED {
		r.Rejection = storedRejection(RejectionOf(e))
	}
	return r
}

// invalidf returns an error with CodeInvalid.
func invalidf(format string, args ...any) *Error {
	return &Error{Code: messages.Code_CODE_INVALID, Message: fmt.Sprintf(format, args...)}
}

// failed returns an error with CodeFailed.
func failed(err error, format string, args ...any) *Error {
	return &Error{Code: messages.Code_CODE_FAILED, Message: fmt.Sprintf(format, args...), Err: err}
}

// misused is failed for a turn that is invalid with any data; see turn.misuse.
func misused(format string, args ...any) *Error {
	cause := protocol.MisuseError(fmt.Sprintf(format, args...))
	return failed(cause, "%v", cause)
}

// undecodable returns the error of a call whose reply is not of the caller's type.
func undecodable(err error, method, reply string, query bool) *Error {
	e := failed(err, "%s: the reply is not a %s: %v; caller and behavior have different contracts", method, reply, err)
	if !query {
		e.Code, e.Committed, e.Message = CodeOutcomeUnknown, true, e.Message+". The command took effect"
	}
	return e
}

// storedRejection returns r as it is logged: valid UTF-8, which protobuf requires, and of
// limited size.
func storedRejection(r *messages.Rejection) *messages.Rejection {
	code := cut(validText(r.GetCode()), rejectionCodeBytesMax)
	if code == "" {
		code = "rejected"
	}
	return &messages.Rejection{Code: code, Message: cut(validText(r.GetMessage()), rejectionTextBytesMax)}
}

// ErrorTextBytesMax is the length at which error texts are truncated on their way to the caller: 16
// KiB.
const ErrorTextBytesMax = 16 << 10

// ErrorText is for the engine: it returns text in the form that messages between nodes need: valid UTF-8 of at most
// size bytes.
func ErrorText(text string, size int) string { return cut(validText(text), size) }

func validText(s string) string { return strings.ToValidUTF8(s, "\uFFFD") }

// cut shortens s to at most size bytes, at a character's boundary.
func cut(s string, size int) string {
	if len(s) <= size {
		return s
	}
	for size > 0 && !utf8.RuneStart(s[size]) {
		size--
	}
	return strings.Clone(s[:size]) // a slice would keep all of s in memory
}
