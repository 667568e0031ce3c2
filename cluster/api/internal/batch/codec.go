package batch

import (
	"fmt"

	"connectrpc.com/connect"
	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
)

// callsField is the number of the calls in each request of the service.
const callsField = 1

// codec is a connect.Codec that counts the calls of a message before it decodes them. An empty call
// takes a hundred times more memory than bytes in a message.
type codec struct {
	name     string
	callsMax int
}

// codecs replaces all codecs of connect.
func codecs(callsMax int) connect.HandlerOption {
	return connect.WithHandlerOptions(connect.WithCodec(codec{"proto", callsMax}),
		connect.WithCodec(codec{"json", callsMax}), connect.WithCodec(codec{"json; charset=utf-8", callsMax}))
}

func (c codec) Name() string { return c.name }

func (c codec) Marshal(message any) ([]byte, error) { return c.MarshalAppend(nil, message) }

// MarshalAppend lets connect reuse its buffers.
func (c codec) MarshalAppend(buf []byte, message any) ([]byte, error) {
	m, ok := message.(proto.Message)
	switch {
	case !ok:
		return nil, fmt.Errorf("cannot encode %T", message)
	case c.name == "proto":
		return proto.MarshalOptions{}.MarshalAppend(buf, m)
	}
	return protojson.MarshalOptions{}.MarshalAppend(buf, m)
}

// Unmarshal rejects unknown fields in JSON, where one may be a misspelled idempotency key.
func (c codec) Unmarshal(data []byte, into any) error {
	m, ok := into.(proto.Message)
	if !ok {
		return fmt.Errorf("cannot decode into %T", into)
	}
	count, unmarshal := countJSON, protojson.Unmarshal
	if c.name == "proto" {
		count, unmarshal = countBinary, proto.Unmarshal
	}
	if count(data) > c.callsMax {
		return tooManyCalls(c.callsMax)
	}
	return unmarshal(data, m)
}

func tooManyCalls(limit int) error {
	return fmt.Errorf("there are more than %d calls, the limit; send fewer at a time", limit)
}

// countBinary counts the calls before the first error, which the decoder reports.
func countBinary(data []byte) (count int) {
	for len(data) > 0 {
		field, _, n := protowire.ConsumeField(data)
		if n < 0 {
			break
		}
		data = data[n:]
		if field == callsField {
			count++
		}
	}
	return count
}

// countJSON counts the objects in a message, less the message itself: a call contains none.
func countJSON(data []byte) (count int) {
	quoted := false
	for i := 0; i < len(data); i++ {
		switch c := data[i]; {
		case c == '\\':
			i++
		case c == '"':
			quoted = !quoted
		case c == '{' && !quoted:
			count++
		}
	}
	return count - 1
}
