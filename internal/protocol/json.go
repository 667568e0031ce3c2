package protocol

import (
	"bytes"
	"cmp"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"
	"google.golang.org/protobuf/types/known/anypb"
	"google.golang.org/protobuf/types/known/timestamppb"
)

// JSON returns protobuf's JSON form of a message, with zero values and without spaces.
//
// The result is that of protojson. That package collects and sorts the fields of each message, and adds random
// spaces that a second pass has to remove. So JSON writes the usual messages itself, and leaves the others to
// protojson: messages of proto2 or editions, and the rarer well-known types.
func JSON(m proto.Message) ([]byte, error) {
	if m != nil && isPlain(m.ProtoReflect().Descriptor()) {
		w := jsonWriter{text: make([]byte, 0, jsonBytes)}
		w.object(m.ProtoReflect())
		if !w.failed {
			return w.text, nil
		}
	}
	return libraryJSON(nil, m)
}

// jsonBytes is room for a typical reply.
const jsonBytes = 512

// libraryJSON appends the JSON form of a message with protojson.
func libraryJSON(text []byte, m proto.Message) ([]byte, error) {
	loose, err := protojson.MarshalOptions{EmitUnpopulated: true}.Marshal(m)
	if err != nil {
		return nil, err
	}
	line := bytes.NewBuffer(slices.Grow(text, len(loose)))
	err = json.Compact(line, loose)
	return line.Bytes(), err
}

// isPlain reports whether jsonWriter.fields can write the messages of a type.
func isPlain(d protoreflect.MessageDescriptor) bool {
	return d.Syntax() == protoreflect.Proto3 && !strings.HasPrefix(string(d.FullName()), "google.protobuf.")
}

// isWrapper reports whether a type is one of the well-known wrappers of a scalar.
func isWrapper(d protoreflect.MessageDescriptor) bool {
	file := d.ParentFile()
	return file != nil && file.Path() == "google/protobuf/wrappers.proto"
}

// jsonWriter appends to a text. failed is set if the text is useless, and protojson has to report the error.
type jsonWriter struct {
	text   []byte
	failed bool
}

func (w *jsonWriter) literal(s string) { w.text = append(w.text, s...) }

// message writes a message of any type.
func (w *jsonWriter) message(m protoreflect.Message) {
	if w.failed || w.wellKnown(m) {
		return
	}
	if isPlain(m.Descriptor()) {
		w.object(m)
		return
	}
	text, err := libraryJSON(w.text, m.Interface())
	w.text, w.failed = text, err != nil
}

// wellKnown writes a message if it has one of the frequent well-known types, and reports whether it did.
func (w *jsonWriter) wellKnown(m protoreflect.Message) bool {
	switch known := m.Interface().(type) {
	case *timestamppb.Timestamp:
		return w.timestamp(known)
	case *anypb.Any:
		return w.packed(known)
	}
	if !isWrapper(m.Descriptor()) {
		return false
	}
	fd := m.Descriptor().Fields().ByNumber(1)
	w.value(fd, m.Get(fd))
	return true
}

// timestamp writes a time with 0, 3, 6 or 9 fractional digits. It returns false for an invalid time.
func (w *jsonWriter) timestamp(t *timestamppb.Timestamp) bool {
	if !t.IsValid() {
		return false
	}
	w.literal(`"`)
	w.text = time.Unix(t.GetSeconds(), 0).UTC().AppendFormat(w.text, time.RFC3339)
	if nanos := int64(t.GetNanos()); nanos > 0 {
		// The leading 1 keeps the zeros of the fraction. It takes the place of the Z, and becomes the point.
		point := len(w.text) - 1
		w.text = strconv.AppendInt(w.text[:point], int64(time.Second)+nanos, 10)
		w.text[point] = '.'
		for ; nanos%1000 == 0; nanos /= 1000 {
			w.text = w.text[:len(w.text)-3]
		}
		w.literal("Z")
	}
	w.literal(`"`)
	return true
}

// packed writes an Any. It returns false unless the Any contains a plain message or a wrapper.
func (w *jsonWriter) packed(a *anypb.Any) bool {
	t, err := protoregistry.GlobalTypes.FindMessageByURL(a.GetTypeUrl())
	if err != nil || (!isWrapper(t.Descriptor()) && !isPlain(t.Descriptor())) {
		return false
	}
	m := t.New()
	if proto.Unmarshal(a.GetValue(), m.Interface()) != nil {
		return false
	}
	w.literal(`{"@type":`)
	w.quoted(a.GetTypeUrl())
	if isWrapper(t.Descriptor()) {
		w.literal(`,"value":`)
		w.message(m)
	} else {
		w.fields(m, ",")
	}
	w.literal("}")
	return true
}

// object writes a plain message.
func (w *jsonWriter) object(m protoreflect.Message) {
	w.literal("{")
	w.fields(m, "")
	w.literal("}")
}

// fields writes the fields of a plain message. separator precedes the first field.
func (w *jsonWriter) fields(m protoreflect.Message, separator string) {
	fields := m.Descriptor().Fields()
	for i := range fields.Len() {
		fd := fields.Get(i)
		absent := fd.HasPresence() && !m.Has(fd)
		if absent && fd.ContainingOneof() != nil {
			continue
		}
		w.literal(separator)
		w.quoted(fd.JSONName())
		w.literal(":")
		switch {
		case absent:
			w.literal("null")
		case fd.IsList():
			w.list(fd, m.Get(fd).List())
		case fd.IsMap():
			w.entries(fd, m.Get(fd).Map())
		default:
			w.value(fd, m.Get(fd))
		}
		separator = ","
	}
}

func (w *jsonWriter) list(fd protoreflect.FieldDescriptor, list protoreflect.List) {
	w.literal("[")
	for i := range list.Len() {
		if i > 0 {
			w.literal(",")
		}
		w.value(fd, list.Get(i))
	}
	w.literal("]")
}

// entries writes a map in the order of its keys.
func (w *jsonWriter) entries(fd protoreflect.FieldDescriptor, entries protoreflect.Map) {
	keys := make([]protoreflect.MapKey, 0, entries.Len())
	for key := range entries.Range {
		keys = append(keys, key)
	}
	slices.SortFunc(keys, compareKeys)
	w.literal("{")
	for i, key := range keys {
		if i > 0 {
			w.literal(",")
		}
		w.quoted(key.String())
		w.literal(":")
		w.value(fd.MapValue(), entries.Get(key))
	}
	w.literal("}")
}

func compareKeys(a, b protoreflect.MapKey) int {
	switch a.Interface().(type) {
	case int32, int64:
		return cmp.Compare(a.Int(), b.Int())
	case uint32, uint64:
		return cmp.Compare(a.Uint(), b.Uint())
	}
	return strings.Compare(a.String(), b.String()) // also puts false before true
}

// value writes a single value of a field.
func (w *jsonWriter) value(fd protoreflect.FieldDescriptor, v protoreflect.Value) {
	switch fd.Kind() {
	case protoreflect.BoolKind:
		w.text = strconv.AppendBool(w.text, v.Bool())
	case protoreflect.Int32Kind, protoreflect.Sint32Kind, protoreflect.Sfixed32Kind:
		w.text = strconv.AppendInt(w.text, v.Int(), 10)
	case protoreflect.Uint32Kind, protoreflect.Fixed32Kind:
		w.text = strconv.AppendUint(w.text, v.Uint(), 10)
	case protoreflect.Int64Kind, protoreflect.Sint64Kind, protoreflect.Sfixed64Kind:
		w.text = append(strconv.AppendInt(append(w.text, '"'), v.Int(), 10), '"')
	case protoreflect.Uint64Kind, protoreflect.Fixed64Kind:
		w.text = append(strconv.AppendUint(append(w.text, '"'), v.Uint(), 10), '"')
	case protoreflect.BytesKind:
		w.text = append(base64.StdEncoding.AppendEncode(append(w.text, '"'), v.Bytes()), '"')
	case protoreflect.StringKind:
		w.quoted(v.String())
	case protoreflect.EnumKind:
		w.enum(fd.Enum(), v.Enum())
	case protoreflect.FloatKind:
		w.float(v.Float(), float32(v.Float()))
	case protoreflect.DoubleKind:
		w.float(v.Float(), v.Float())
	case protoreflect.MessageKind, protoreflect.GroupKind:
		w.message(v.Message())
	}
}

// float writes a floating-point number. sized is the number as a float32 or a float64, which decides its digits.
func (w *jsonWriter) float(number float64, sized any) {
	switch text, err := json.Marshal(sized); {
	case err == nil:
		w.text = append(w.text, text...)
	case number > 0:
		w.literal(`"Infinity"`)
	case number < 0:
		w.literal(`"-Infinity"`)
	default:
		w.literal(`"NaN"`)
	}
}

func (w *jsonWriter) enum(d protoreflect.EnumDescriptor, number protoreflect.EnumNumber) {
	switch named := d.Values().ByNumber(number); {
	case d.FullName() == "google.protobuf.NullValue":
		w.literal("null")
	case named == nil:
		w.text = strconv.AppendInt(w.text, int64(number), 10)
	default:
		w.quoted(string(named.Name()))
	}
}

// quoted writes a string. Like protojson, it escapes only what JSON requires.
func (w *jsonWriter) quoted(s string) {
	const special, letters = "\"\\\b\f\n\r\t", `"\bfnrt`
	w.failed = w.failed || !utf8.ValidString(s)
	w.literal(`"`)
	from := 0
	for i := range len(s) {
		if c := s[i]; c >= ' ' && c != '"' && c != '\\' {
			continue
		}
		w.literal(s[from:i])
		if short := strings.IndexByte(special, s[i]); short >= 0 {
			w.text = append(w.text, '\\', letters[short])
		} else {
			w.text = fmt.Appendf(w.text, `\u%04x`, s[i])
		}
		from = i + 1
	}
	w.literal(s[from:])
	w.literal(`"`)
}
