package actors

import (
	"bytes"
	"encoding/json"
	"fmt"
	"strconv"
	"strings"
	"unicode/utf8"

	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/ringmaster/ringmaster/internal/protocol"
)

// jsonSpace is JSON's white space.
const jsonSpace = " \t\r\n"

// explainJSON returns a human-readable error for data that is not a request of m. protojson, which
// returned err, does not name the field's path or its message. So explainJSON reads the document
// again, along the descriptors, up to the first mistake.
func explainJSON(m *Method, data []byte, err error) *Error {
	dec := json.NewDecoder(bytes.NewReader(data))
	dec.UseNumber()
	x := explainer{method: m, data: data, dec: dec}
	e := x.root()
	if half := protocol.CheckJSONText(data); e == nil && half != nil && utf8.Valid(data) {
		e = invalidf("%s: the request is not valid: %s", m, half) // protojson may report an early end of the text
	}
	if e == nil {
		// A syntax error or a bad value, such as a number out of range. err includes its position.
		e = invalidf("%s: the request is not valid: %s. %s", m, plainText(err), Describe(m))
	}
	e.Message = cut(validText(e.Message), explanationBytesMax)
	e.Err = err
	return e
}

// explanationBytesMax limits an explanation, because it quotes the caller's input.
const explanationBytesMax = 2048

// explainer reads a document. Its methods return nil if they find no mistake, and also if the rest
// cannot be read because of a syntax error.
type explainer struct {
	method *Method
	data   []byte
	dec    *json.Decoder
	depth  int
	// stuck is set if the rest of the document cannot be read.
	stuck bool
}

func (x *explainer) root() *Error {
	md := x.method.Request.Descriptor()
	at := x.next()
	kind := x.peek()
	if kind == "" || wellKnown(md) {
		return nil
	}
	if kind != "an object" {
		return x.errorAt(at, "the request is %s, not an object. %s", kind, DescribeMessage(md))
	}
	if e := x.message("", md); e != nil || x.stuck {
		return e
	}
	if at := x.next(); at < len(x.data) {
		return x.errorAt(at, "extra data after the request; send one JSON object")
	}
	return nil
}

// message reads an object that represents a message.
func (x *explainer) message(path string, md protoreflect.MessageDescriptor) *Error {
	x.depth++
	defer func() { x.depth-- }()
	if x.depth > RequestDepthMax || wellKnown(md) {
		x.skip()
		return nil
	}
	x.token()
	for !x.stuck && x.dec.More() {
		at := x.next()
		name, _ := x.token().(string)
		if x.stuck {
			return nil
		}
		fd := field(md, name)
		if fd == nil && !strings.HasPrefix(name, "[") {
			return x.unknownField(at, path, name, md)
		}
		if fd == nil { // An extension: protojson knows those.
			x.skip()
			continue
		}
		if e := x.field(join(path, name), fd); e != nil {
			return e
		}
	}
	x.token()
	return nil
}

// wellKnown reports whether d is one of protobuf's own types, which have special JSON forms.
func wellKnown(d protoreflect.Descriptor) bool { return d.FullName().Parent() == "google.protobuf" }

func field(md protoreflect.MessageDescriptor, name string) protoreflect.FieldDescriptor {
	if fd := md.Fields().ByJSONName(name); fd != nil {
		return fd
	}
	return md.Fields().ByTextName(name)
}

// field reads the value of a field of any cardinality.
func (x *explainer) field(path string, fd protoreflect.FieldDescriptor) *Error {
	at := x.next()
	kind := x.peek()
	switch {
	case kind == "null":
		x.token()
		return nil
	case fd.IsMap() && kind != "an object", fd.IsList() && kind != "an array":
		return x.wrongType(at, path, fieldType(fd), kind, fd)
	case fd.IsMap():
		return x.entries(path, fd)
	case fd.IsList():
		return x.elements(path, fd)
	}
	return x.value(path, fd)
}

func (x *explainer) entries(path string, fd protoreflect.FieldDescriptor) *Error {
	x.token()
	for !x.stuck && x.dec.More() {
		key, _ := x.token().(string)
		if e := x.value(path+"["+strconv.Quote(key)+"]", fd.MapValue()); e != nil {
			return e
		}
	}
	x.token()
	return nil
}

func (x *explainer) elements(path string, fd protoreflect.FieldDescriptor) *Error {
	x.token()
	for i := 0; !x.stuck && x.dec.More(); i++ {
		if e := x.value(path+"["+strconv.Itoa(i)+"]", fd); e != nil {
			return e
		}
	}
	x.token()
	return nil
}

// value reads one value of a field's kind.
func (x *explainer) value(path string, fd protoreflect.FieldDescriptor) *Error {
	at := x.next()
	kind := x.peek()
	if md := fd.Message(); md != nil {
		if kind != "an object" && !wellKnown(md) {
			return x.wrongType(at, path, string(md.Name()), kind, fd)
		}
		return x.message(path, md)
	}
	ed := fd.Enum()
	if ed != nil && wellKnown(ed) {
		x.skip()
		return nil
	}
	if !accepts(fd.Kind(), kind) {
		return x.wrongType(at, path, scalarType(fd), kind, fd)
	}
	text, isString := x.token().(string)
	if ed != nil && isString && ed.Values().ByName(protoreflect.Name(text)) == nil {
		names := make([]string, ed.Values().Len())
		for i := range names {
			names[i] = string(ed.Values().Get(i).Name())
		}
		return x.errorAt(at, "%s has no value %q%s %s is one of %s",
			path, cut(text, KindBytesMax), suggestion(text, names), ed.Name(), joinLimited(names, ", "))
	}
	return nil
}

// accepts reports whether a scalar can have this kind of JSON value.
func accepts(want protoreflect.Kind, got string) bool {
	switch want {
	case protoreflect.BoolKind:
		return got == "a boolean"
	case protoreflect.StringKind, protoreflect.BytesKind:
		return got == "a string"
	default: // Numbers may be quoted, and enums numbered.
		return got == "a number" || got == "a string"
	}
}

func (x *explainer) unknownField(at int, path, name string, md protoreflect.MessageDescriptor) *Error {
	names := make([]string, md.Fields().Len())
	for i := range names {
		names[i] = md.Fields().Get(i).JSONName()
	}
	subject := x.method.String()
	if path != "" {
		subject += ": " + path
	}
	return invalidf("%s has no field %q (%s)%s %s", subject, cut(name, KindBytesMax), x.position(at),
		suggestion(name, names), DescribeMessage(md))
}

func (x *explainer) wrongType(at int, path, want, got string, fd protoreflect.FieldDescriptor) *Error {
	if got == "" {
		x.stuck = true
		return nil
	}
	return x.errorAt(at, "%s is of type %s, not %s. %s", path, want, got, DescribeMessage(fd.ContainingMessage()))
}

func (x *explainer) errorAt(at int, format string, args ...any) *Error {
	return invalidf("%s (%s): %s", x.method, x.position(at), fmt.Sprintf(format, args...))
}

// position returns an offset as "line 1:2", counted from 1, with columns in characters.
func (x *explainer) position(at int) string {
	before := x.data[:min(at, len(x.data))]
	line := bytes.Count(before, []byte{'\n'}) + 1
	column := len([]rune(string(before[bytes.LastIndexByte(before, '\n')+1:]))) + 1
	return fmt.Sprintf("line %d:%d", line, column)
}

// next returns the offset of the next token.
func (x *explainer) next() int {
	rest := x.data[x.dec.InputOffset():]
	return len(x.data) - len(bytes.TrimLeft(rest, jsonSpace+",:"))
}

// peek returns the kind of the next value by its first byte, or "" if it is not a value.
func (x *explainer) peek() string {
	at := x.next()
	if x.stuck || at >= len(x.data) {
		return ""
	}
	switch c := x.data[at]; {
	case c == '{':
		return "an object"
	case c == '[':
		return "an array"
	case c == '"':
		return "a string"
	case c == 't', c == 'f':
		return "a boolean"
	case c == 'n':
		return "null"
	case c == '-', isDigit(c):
		return "a number"
	}
	return ""
}

func (x *explainer) token() json.Token {
	t, err := x.dec.Token()
	if err != nil {
		x.stuck = true
	}
	return t
}

func (x *explainer) skip() {
	var value json.RawMessage
	if x.dec.Decode(&value) != nil {
		x.stuck = true
	}
}

func join(path, name string) string {
	if path == "" {
		return name
	}
	return path + "." + name
}
