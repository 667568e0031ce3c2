package service

import (
	"bytes"
	"fmt"

	"google.golang.org/protobuf/proto"
)

// rawMessage is a request as it arrived, or an encoded reply.
type rawMessage struct {
	data []byte
	json bool
}

// codec is a connect.Codec for raw messages. It leaves decoding to the endpoint, whose errors
// carry Ringmaster's codes, and passes replies through.
type codec struct{ name string }

func (c codec) Name() string { return c.name }

func (c codec) json() bool { return c.name != "proto" }

func (c codec) Unmarshal(data []byte, into any) error {
	raw, ok := into.(*rawMessage)
	if !ok {
		return fmt.Errorf("cannot decode into %T", into)
	}
	raw.data = bytes.Clone(data) // connect reuses the buffer
	raw.json = c.json()
	return nil
}

func (c codec) Marshal(message any) ([]byte, error) {
	switch m := message.(type) {
	case *rawMessage:
		// The engine keeps the reply for retries, and connect reuses the result as a buffer.
		return bytes.Clone(m.data), nil
	case proto.Message: // the status of a gRPC error
		return proto.Marshal(m)
	}
	return nil, fmt.Errorf("cannot encode %T", message)
}
