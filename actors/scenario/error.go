package scenario

import (
	"errors"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/messages"
)

// Transient reports whether faults can cause the error of a call: no node answered, the outcome is
// unknown, or the actor backs off after a failure. A command with such an error may have run.
func Transient(err error) bool {
	var e *actors.Error
	if !errors.As(err, &e) {
		return false
	}
	switch e.Code {
	case messages.Code_CODE_UNAVAILABLE, messages.Code_CODE_OVERLOADED, messages.Code_CODE_OUTCOME_UNKNOWN,
		messages.Code_CODE_NOT_MASTER, messages.Code_CODE_FAILED, messages.Code_CODE_SESSION_EXPIRED, messages.Code_CODE_FENCED:
		return true
	default:
		return false
	}
}

// Involving adds actors to the error of a check or step. The report then shows their turns, instead of
// the turns of all actors that the check read. It returns nil if err is nil.
func Involving(err error, ids ...actors.ActorID) error {
	if err == nil {
		return nil
	}
	return &involving{err, append(Involved(err), ids...)}
}

// Involved returns the actors that [Involving] added to an error.
func Involved(err error) []actors.ActorID {
	if e, ok := errors.AsType[*involving](err); ok {
		return append([]actors.ActorID(nil), e.ids...)
	}
	return nil
}

type involving struct {
	error
	ids []actors.ActorID
}

func (e *involving) Unwrap() error { return e.error }
