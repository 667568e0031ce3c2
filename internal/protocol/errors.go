package protocol

import "errors"

// ErrQueryChangedState is a cause of the failure of a query whose handler changed the state.
var ErrQueryChangedState = errors.New("the query's handler changed the state")
