package protocol

import "errors"

// ErrQueryChangedState is a cause of the failure of a query whose handler changed the state.
var ErrQueryChangedState = errors.New("the query's handler changed the state")

// ErrYielded is the cause of the error of a turn that lets other work go first. Its host runs it again.
var ErrYielded = errors.New("the turn continues later")

// MisuseError is a cause of the failure of a turn whose effects no request or state could make valid. Only a change
// of the handler helps.
type MisuseError string

func (e MisuseError) Error() string { return string(e) }
