package actors

import (
	"bytes"
	"fmt"

	"google.golang.org/protobuf/encoding/protojson"

	"github.com/ringmaster/ringmaster/internal/protocol"
)

// DecodeJSON is for the engine: it converts a request from protobuf's JSON form to a payload. Field names may be in
// lowerCamelCase or as in the proto file. An unknown field, a wrong type or trailing data causes an [*Error] with
// [CodeInvalid], the position as line:column, and a suggestion. An empty body is the empty message. Equal requests have
// equal payloads.
func (m *Method) DecodeJSON(data []byte) ([]byte, error) {
	req := m.Request.New().Interface()
	if len(bytes.TrimLeft(data, jsonSpace)) > 0 {
		err := protojson.UnmarshalOptions{RecursionLimit: RequestDepthMax}.Unmarshal(data, req)
		if err != nil {
			return nil, explainJSON(m, data, err)
		}
	}
	payload, err := encode(req)
	if err != nil {
		return nil, invalidf("%s: the request does not encode: %s", m, plainText(err))
	}
	return payload, nil
}

// EncodeJSON is for the engine: it converts an encoded reply to protobuf's JSON form on one line. The output is stable:
// zero values are included, 64-bit integers are strings, and there are no spaces. Unknown fields have no JSON form and
// are left out.
func (m *Method) EncodeJSON(reply []byte) ([]byte, error) {
	rep := m.Reply.New().Interface()
	name := m.Reply.Descriptor().FullName()
	if err := protocol.DecodeStored(reply, rep); err != nil {
		return nil, fmt.Errorf("%s: the reply is not a %s: %w; caller and behavior have different contracts", m, name, err)
	}
	text, err := protocol.JSON(rep)
	if err != nil {
		return nil, fmt.Errorf("%s: the reply has no JSON form: %w", m, err)
	}
	return text, nil
}
