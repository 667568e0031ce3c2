package library

import "google.golang.org/protobuf/proto"

// Encoder returns the deterministic encoding of a state, without checking its required fields.
// Previous is empty, or bytes that decode as the state's type. If the encoding equals previous, the
// result may be previous itself.
//
// The engine supplies its encoder, so that programs that only call actors don't link it.
type Encoder func(state proto.Message, previous []byte) ([]byte, error)
