package nodeapi

import (
	"bytes"
	"encoding/json"
	"regexp"
)

// RunMessage is the JSON of a google.protobuf.Any.
type RunMessage struct{ json.RawMessage }

var (
	// typeField is the first field of an Any.
	typeField = regexp.MustCompile(`^\{\s*"@type":\s*"[^"]*"\s*,?`)
	// wrapped matches the start of an Any whose message has a JSON form of its own.
	wrapped = regexp.MustCompile(`^\{\s*"@type":\s*"[^"]*/google\.protobuf\.\w+"\s*,\s*"value":`)
)

// Plain returns the message as 'ringmaster call' prints it, without the name of its type. It is
// empty if the message is not set.
func (m RunMessage) Plain() json.RawMessage {
	text := bytes.TrimSpace(m.RawMessage)
	if start := wrapped.Find(text); start != nil {
		return text[len(start) : len(text)-1]
	}
	if start := typeField.Find(text); start != nil {
		return append([]byte("{"), text[len(start):]...)
	}
	return nil
}
