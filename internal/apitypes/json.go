package apitypes

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"fmt"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/internal/protocol"
)

// JSONText encodes a value as JSON on one line. Unlike json.Marshal it does
// not escape < and &: a web page that shows the text must do that.
func JSONText(value any) ([]byte, error) {
	var line bytes.Buffer
	e := json.NewEncoder(&line)
	e.SetEscapeHTML(false)
	err := e.Encode(value)
	return bytes.TrimSuffix(line.Bytes(), []byte("\n")), err
}

// ProtoJSON returns protobuf's JSON form on one line: zero values included, 64-bit
// integers as strings, no spaces.
func ProtoJSON(m proto.Message) (json.RawMessage, error) { return protocol.JSON(m) }

// Content is a message in human-readable form: JSON, or base64 with a note why.
type Content struct {
	JSON    json.RawMessage
	Payload string
	Note    string
}

// ContentOf decodes a payload into m, which is nil if the type is unknown.
func ContentOf(name string, m proto.Message, payload []byte) Content {
	raw := func(format string, args ...any) Content {
		return Content{Payload: base64.StdEncoding.EncodeToString(payload), Note: fmt.Sprintf(format, args...)}
	}
	if m == nil {
		return raw("this node does not know the type %s; payload is in protobuf's binary form, in base64", name)
	}
	if err := proto.Unmarshal(payload, m); err != nil {
		return raw("the payload is not a %s: %v", name, err)
	}
	text, err := ProtoJSON(m)
	if err != nil {
		return raw("the %s has no JSON form: %v", name, err)
	}
	return Content{JSON: text}
}
