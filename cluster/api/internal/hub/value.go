package hub

import (
	"errors"
	"sync"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/messages"
)

// Value is a result of a query: a reply or a rejection. Subscribers share it, so it is constant.
type Value struct {
	Reply *messages.Reply
	// Digest is equal for values with equal content, on all nodes.
	Digest []byte
	// Index is the newest log entry of the actor's partition at which the value was confirmed.
	Index uint64
	forms *forms
}

// Format names an encoding of values.
type Format int

const (
	// JSON is the reply's JSON form.
	JSON Format = iota
	// Event is a server-sent event.
	Event
	formats
)

// forms are the encodings of a value.
type forms [formats]struct {
	once sync.Once
	data []byte
	err  error
}

// Encoded returns the value in a format. Only the first call for a format runs encode. The caller
// must not change the result.
func (v *Value) Encoded(format Format, encode func() ([]byte, error)) ([]byte, error) {
	form := &v.forms[format]
	form.once.Do(func() { form.data, form.err = encode() })
	return form.data, form.err
}

// errorOf returns the error of a reply that is not a success.
func errorOf(r *messages.Reply) *actors.Error {
	e, _ := errors.AsType[*actors.Error](actors.FromReply(r))
	return e
}
