package actordata

import (
	"errors"
	"fmt"
	"regexp"
	"strings"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/ringmaster/ringmaster/internal/schema"
)

// text is a message as an export has it.
type text struct {
	// json is nil if the message has no JSON form.
	json []byte
	// binary is nil unless json lacks something, such as unknown fields.
	binary []byte
}

// toText converts an encoded message. mt is nil if its type is unknown.
func (t *Types) toText(mt protoreflect.MessageType, data []byte) text {
	m, readable := t.readable(mt, data)
	if readable != nil {
		if back, err := t.fromJSON(mt, readable); err == nil && proto.Equal(m, back) {
			return text{json: readable}
		}
	}
	if m != nil && mt == t.State {
		// A cluster encodes the states that it imports again, and the next export must be the same.
		if again, err := encode(m); err == nil {
			data = again
		}
	}
	return text{json: readable, binary: append([]byte{}, data...)}
}

// readable returns a message and its JSON form without spaces, as far as they exist.
func (t *Types) readable(mt protoreflect.MessageType, data []byte) (proto.Message, []byte) {
	return schema.Readable(mt, data, protojson.MarshalOptions{EmitDefaultValues: true, Resolver: t.dynamic})
}

// fromText returns the encoding of a message.
func (t *Types) fromText(mt protoreflect.MessageType, in text) ([]byte, error) {
	if in.json == nil {
		return in.binary, nil
	}
	m, err := t.fromJSON(mt, in.json)
	if err == nil && in.binary == nil {
		return encode(m)
	}
	var unknown []member
	written := map[protoreflect.FullName]bool{}
	known := t.filter(mt.Descriptor(), in.json, func(m member) bool {
		if m.field == nil {
			unknown = append(unknown, m)
			return false
		}
		written[m.field.FullName()] = true
		return true
	})
	if len(unknown) > 0 {
		m, err = t.fromJSON(mt, known)
	}
	if err != nil {
		return nil, err
	}
	var stored text
	if in.binary != nil {
		stored = t.toText(mt, in.binary)
	}
	if stored.binary == nil { // otherwise the binary form keeps the unknown fields
		for _, field := range unknown {
			if err := t.Unknown.drop(field); err != nil {
				return nil, err
			}
		}
	}
	if in.binary == nil {
		return encode(m)
	}
	if stored.binary == nil || len(unknown) > 0 {
		// Another release wrote the export. The fields that it lacked are only in the binary form.
		stored.json = t.filter(mt.Descriptor(), stored.json, func(m member) bool { return m.field == nil || written[m.field.FullName()] })
	}
	// An edit of the JSON must not be ignored.
	if original, err := t.fromJSON(mt, stored.json); err != nil || !proto.Equal(m, original) {
		return nil,
			errors.New("it differs from its base64 form, which the export added for data that JSON could not show; remove one of the two")
	}
	return in.binary, nil
}

// jsonPosition is the start of protojson's errors. Its position is not that in the file.
var jsonPosition = regexp.MustCompile(`^proto: |\(line \d+:\d+\): `)

func (t *Types) fromJSON(mt protoreflect.MessageType, data []byte) (proto.Message, error) {
	m := mt.New().Interface()
	if err := (protojson.UnmarshalOptions{AllowPartial: true, Resolver: t.dynamic}).Unmarshal(data, m); err != nil {
		cause := jsonPosition.ReplaceAllString(strings.ReplaceAll(err.Error(), "\u00a0", " "), "")
		return nil, fmt.Errorf("it is not a %s: %.200s", mt.Descriptor().FullName(), cause)
	}
	return m, nil
}

func encode(m proto.Message) ([]byte, error) {
	return proto.MarshalOptions{Deterministic: true, AllowPartial: true}.Marshal(m)
}

// StateChanges returns the differences between two states; nil if one of them does not decode.
func (t *Types) StateChanges(before, after []byte) schema.Differences {
	a, _ := t.readable(t.State, before)
	b, _ := t.readable(t.State, after)
	if a == nil || b == nil {
		return nil
	}
	return schema.DiffWith(t.dynamic, a, b)
}
