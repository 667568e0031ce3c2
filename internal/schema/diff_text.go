package schema

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"
)

// Lengths in bytes: of a message's text, and of one side of a change.
const (
	textMax  = 120
	valueMax = 80
)

// Text returns a message on one line, such as {id:"a" seats:[1 2 +48 more]}. It shortens long strings and
// lists first, so that the other fields stay visible. Equal messages have equal texts.
func Text(m proto.Message) string {
	return fit(protoregistry.GlobalTypes, textMax, func(p printer) string { return p.message(m.ProtoReflect()) })
}

// TextOf is [Text] for an encoded message.
func TextOf(t protoreflect.MessageType, encoded []byte) string {
	if m := decode(t, encoded); m != nil {
		return Text(m)
	}
	return "{" + rawText(encoded) + "}"
}

// Readable returns a message and all of it as JSON without spaces, as far as they exist. The type may be nil.
func Readable(t protoreflect.MessageType, encoded []byte, format protojson.MarshalOptions) (proto.Message, []byte) {
	if t == nil {
		return nil, nil
	}
	m := t.New().Interface()
	if (proto.UnmarshalOptions{AllowPartial: true, Resolver: format.Resolver}).Unmarshal(encoded, m) != nil {
		return nil, nil
	}
	format.AllowPartial = true
	loose, err := format.Marshal(m)
	var compact bytes.Buffer
	if err != nil || json.Compact(&compact, loose) != nil {
		return m, nil
	}
	return m, compact.Bytes()
}

// Clip cuts a text after a number of bytes, and marks the cut.
func Clip(text string, most int) string {
	if len(text) <= most {
		return text
	}
	return strings.ToValidUTF8(text[:most], "") + "..."
}

// decode returns nil if the type is nil or the message is not of that type.
func decode(t protoreflect.MessageType, encoded []byte) proto.Message {
	if t == nil {
		return nil
	}
	m := t.New().Interface()
	if (proto.UnmarshalOptions{AllowPartial: true}).Unmarshal(encoded, m) != nil {
		return nil
	}
	return m
}

func rawText(b []byte) string { return printer{bytes: valueMax / 4}.text(string(b)) }

// printer prints values with a level of detail.
type printer struct {
	types Resolver
	// bytes limits strings, items the lists and maps, and depth the nested messages.
	bytes, items, depth int
}

// fit returns the most detailed text that has at most a number of bytes.
func fit(types Resolver, most int, format func(printer) string) (text string) {
	for _, p := range []printer{{types, most, 12, 6}, {types, 40, 4, 4}, {types, 24, 2, 3}, {types, 16, 1, 3}, {types, 16, 0, 2}} {
		text = format(p)
		if len(text) <= most {
			break
		}
	}
	return Clip(text, most)
}

func (p printer) text(s string) string {
	if len(s) <= p.bytes+len("...(000 bytes)") {
		return strconv.Quote(s)
	}
	return fmt.Sprintf("%q...(%d bytes)", s[:runeStart(s, p.bytes)], len(s))
}

func (p printer) message(m protoreflect.Message) string {
	m = unpack(p.types, m)
	if text := timeText(m); text != "" {
		return text
	}
	p.depth--
	if p.depth < 0 {
		return "{...}"
	}
	var parts []string
	for _, f := range setFields(m) {
		parts = append(parts, f.TextName()+":"+p.field(f, m.Get(f)))
	}
	if n := len(m.GetUnknown()); n > 0 {
		parts = append(parts, fmt.Sprintf("(%d bytes of unknown fields)", n))
	}
	return "{" + strings.Join(parts, " ") + "}"
}

func (p printer) field(f protoreflect.FieldDescriptor, v protoreflect.Value) string {
	switch {
	case f.IsList():
		return "[" + p.some(v.List().Len(), func(i int) string { return p.value(f, v.List().Get(i)) }) + "]"
	case f.IsMap():
		keys := sortedKeys(v.Map())
		return "{" + p.some(len(keys), func(i int) string {
			return p.value(f.MapKey(), keys[i].Value()) + ":" + p.value(f.MapValue(), v.Map().Get(keys[i]))
		}) + "}"
	}
	return p.value(f, v)
}

// some returns the first of n items, and counts the rest.
func (p printer) some(n int, item func(i int) string) string {
	if p.items == 0 && n > 1 {
		return fmt.Sprintf("%d items", n)
	}
	var parts []string
	for i := range min(n, max(1, p.items)) {
		parts = append(parts, item(i))
	}
	if n > len(parts) {
		parts = append(parts, fmt.Sprintf("+%d more", n-len(parts)))
	}
	return strings.Join(parts, " ")
}

// value prints a singular field, or one item of a list or map.
func (p printer) value(f protoreflect.FieldDescriptor, v protoreflect.Value) string {
	switch x := v.Interface().(type) {
	case protoreflect.Message:
		return p.message(x)
	case string:
		return p.text(x)
	case []byte:
		return p.text(string(x))
	case protoreflect.EnumNumber:
		if value := f.Enum().Values().ByNumber(x); value != nil {
			return string(value.Name())
		}
	}
	return v.String()
}

// timeText returns a Timestamp or Duration as text, and "" for other messages.
func timeText(m protoreflect.Message) string {
	part := func(n protoreflect.FieldNumber) int64 { return m.Get(m.Descriptor().Fields().ByNumber(n)).Int() }
	switch m.Descriptor().FullName() {
	case "google.protobuf.Timestamp":
		return time.Unix(part(1), part(2)).UTC().Format(time.RFC3339Nano)
	case "google.protobuf.Duration":
		if d := time.Duration(part(1)) * time.Second; int64(d/time.Second) == part(1) {
			return (d + time.Duration(part(2))).String()
		}
	}
	return ""
}

// unpack returns the content of an Any of a known type, and other messages as they are.
func unpack(types Resolver, m protoreflect.Message) protoreflect.Message {
	if m.Descriptor().FullName() != "google.protobuf.Any" {
		return m
	}
	fields := m.Descriptor().Fields()
	t, err := types.FindMessageByURL(m.Get(fields.ByNumber(1)).String())
	if err != nil {
		return m
	}
	if content := decode(t, m.Get(fields.ByNumber(2)).Bytes()); content != nil {
		return content.ProtoReflect()
	}
	return m
}

// setFields returns the fields that are set in any of the messages, ordered by number.
func setFields(messages ...protoreflect.Message) (fields []protoreflect.FieldDescriptor) {
	for _, m := range messages {
		for f := range m.Range {
			fields = append(fields, f)
		}
	}
	slices.SortFunc(fields, func(a, b protoreflect.FieldDescriptor) int { return cmp.Compare(a.Number(), b.Number()) })
	return slices.Compact(fields)
}

// sortedKeys returns the keys that any of the maps has.
func sortedKeys(maps ...protoreflect.Map) (keys []protoreflect.MapKey) {
	for _, m := range maps {
		for key := range m.Range {
			keys = append(keys, key)
		}
	}
	slices.SortFunc(keys, compareKeys)
	return slices.CompactFunc(keys, func(a, b protoreflect.MapKey) bool { return compareKeys(a, b) == 0 })
}

func compareKeys(a, b protoreflect.MapKey) int {
	switch a.Interface().(type) {
	case int32, int64:
		return cmp.Compare(a.Int(), b.Int())
	case uint32, uint64:
		return cmp.Compare(a.Uint(), b.Uint())
	}
	return cmp.Compare(a.String(), b.String())
}
