package marshal

import (
	"cmp"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"sync"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
)

// layouts maps the type of a state to its *layout.
var layouts sync.Map

func layoutOf(t reflect.Type) *layout {
	l, ok := layouts.Load(t)
	if !ok {
		l, _ = layouts.LoadOrStore(t, builder{}.layout(t))
	}
	return l.(*layout)
}

// builder builds the layouts of a message type and of those that it contains. It checks the Go
// type of everything that a writer will read, and supports no struct with anything unexpected.
type builder map[reflect.Type]*layout

// layout returns the layout of a type that implements proto.Message. That of a recursive type may
// still be incomplete.
func (b builder) layout(t reflect.Type) *layout {
	if l := b[t]; l != nil {
		return l
	}
	l := &layout{goType: t}
	b[t] = l
	if s, ok := inspect(t); ok {
		d := s.empty().Descriptor()
		l.hasMaps = hasMaps(d, map[protoreflect.FullName]bool{})
		l.unknown = s.unknown
		l.fields, l.supported = b.fields(s, d)
	}
	return l
}

// generatedStruct is the struct that protoc-gen-go writes for a message, with exported fields.
type generatedStruct struct {
	goType  reflect.Type
	unknown uintptr
	// fields are by number, and oneofs by name.
	fields, oneofs map[string]reflect.StructField
}

func (s generatedStruct) empty() protoreflect.Message {
	return reflect.New(s.goType).Interface().(proto.Message).ProtoReflect()
}

// inspect returns the struct that t points to, if it is a generatedStruct.
func inspect(t reflect.Type) (generatedStruct, bool) {
	if t.Kind() != reflect.Pointer || t.Elem().Kind() != reflect.Struct {
		return generatedStruct{}, false
	}
	s := generatedStruct{goType: t.Elem(), fields: map[string]reflect.StructField{}, oneofs: map[string]reflect.StructField{}}
	var hasState, hasUnknown bool
	for f := range s.goType.Fields() {
		switch tag := strings.Split(f.Tag.Get("protobuf"), ","); {
		case f.Name == "state":
			// Generators before version 1.36 write no tag.
			hasState = slices.Contains([]string{"", "open.v1", "hybrid.v1"}, f.Tag.Get("protogen"))
		case f.Name == "sizeCache":
		case f.Name == "unknownFields" && f.Type == reflect.TypeFor[[]byte]():
			s.unknown, hasUnknown = f.Offset, true
		case len(tag) > 1:
			s.fields[tag[1]] = f
		case f.Tag.Get("protobuf_oneof") != "":
			s.oneofs[f.Tag.Get("protobuf_oneof")] = f
		default:
			return s, false
		}
	}
	return s, hasState && hasUnknown
}

func hasMaps(d protoreflect.MessageDescriptor, seen map[protoreflect.FullName]bool) bool {
	if seen[d.FullName()] {
		return false
	}
	seen[d.FullName()] = true
	for i := range d.Fields().Len() {
		if fd := d.Fields().Get(i); fd.IsMap() || (fd.Message() != nil && hasMaps(fd.Message(), seen)) {
			return true
		}
	}
	return false
}

// fields returns the fields in the library's order: by number, then the oneofs as they are declared.
func (b builder) fields(s generatedStruct, d protoreflect.MessageDescriptor) ([]field, bool) {
	var plain []protoreflect.FieldDescriptor
	for i := range d.Fields().Len() {
		if fd := d.Fields().Get(i); fd.ContainingOneof() == nil || fd.ContainingOneof().IsSynthetic() {
			plain = append(plain, fd)
		}
	}
	slices.SortFunc(plain, func(x, y protoreflect.FieldDescriptor) int { return cmp.Compare(x.Number(), y.Number()) })
	var fields []field
	for _, fd := range plain {
		in, ok := s.fields[strconv.Itoa(int(fd.Number()))]
		if !ok {
			return nil, false
		}
		f, ok := b.field(fd, in.Type)
		if !ok {
			return nil, false
		}
		f.offset = in.Offset
		fields = append(fields, f)
	}
	for i := range d.Oneofs().Len() {
		if od := d.Oneofs().Get(i); !od.IsSynthetic() {
			f, ok := b.oneof(s, od)
			if !ok {
				return nil, false
			}
			fields = append(fields, f)
		}
	}
	return fields, true
}

// field describes a field of type t that is not part of a oneof.
func (b builder) field(fd protoreflect.FieldDescriptor, t reflect.Type) (f field, ok bool) {
	container := reflect.Invalid
	switch {
	case fd.IsMap():
		return b.mapField(fd, t)
	case fd.IsPacked():
		f.shape, container = packed, reflect.Slice
	case fd.IsList():
		f.shape, container = repeated, reflect.Slice
	case !fd.HasPresence():
		f.shape = implicit
	case fd.Message() != nil || fd.Kind() == protoreflect.BytesKind:
		f.shape = nilable
	default:
		f.shape, container = pointer, reflect.Pointer
	}
	if container != reflect.Invalid {
		if t.Kind() != container {
			return f, false
		}
		t = t.Elem()
	}
	f.value, ok = b.value(fd, t)
	switch {
	case f.shape == packed:
		f.tag = protowire.EncodeTag(fd.Number(), protowire.BytesType)
	case f.shape == implicit && f.kind == uint64Kind:
		f.shape = implicitUint64
	}
	return f, ok
}

func (b builder) mapField(fd protoreflect.FieldDescriptor, t reflect.Type) (field, bool) {
	if t.Kind() != reflect.Map {
		return field{}, false
	}
	key, keyOK := b.value(fd.MapKey(), t.Key())
	value, valueOK := b.value(fd.MapValue(), t.Elem())
	if fd.MapValue().Kind() == protoreflect.FloatKind {
		value.kind = mapFloatKind
	}
	entries := newMapWriter(t, entryFormat{protowire.EncodeTag(fd.Number(), protowire.BytesType), key, value})
	return field{shape: mapped, entries: entries}, keyOK && valueOK && entries != nil
}

// oneof finds the wrapper type of each case by setting it in an empty message.
func (b builder) oneof(s generatedStruct, od protoreflect.OneofDescriptor) (field, bool) {
	in, ok := s.oneofs[string(od.Name())]
	if !ok || in.Type.Kind() != reflect.Interface || in.Type.NumMethod() == 0 {
		return field{}, false
	}
	f := field{shape: oneof, offset: in.Offset}
	for i := range od.Fields().Len() {
		fd := od.Fields().Get(i)
		m := s.empty()
		m.Set(fd, m.NewField(fd))
		wrapper := reflect.ValueOf(m.Interface()).Elem().FieldByIndex(in.Index).Elem()
		if wrapper.Kind() != reflect.Pointer || wrapper.Elem().Kind() != reflect.Struct || wrapper.Elem().NumField() != 1 {
			return f, false
		}
		v, ok := b.value(fd, wrapper.Elem().Field(0).Type())
		if !ok {
			return f, false
		}
		f.cases = append(f.cases, oneofCase{v, wrapper.Type()})
	}
	return f, true
}

// value describes a single value of a field, which has type t.
func (b builder) value(fd protoreflect.FieldDescriptor, t reflect.Type) (value, bool) {
	k, ok := kinds[fd.Kind()]
	if !ok || t.Kind() != k.goKind || (k.kind == bytesKind && t != reflect.TypeFor[[]byte]()) {
		return value{}, false
	}
	v := value{tag: protowire.EncodeTag(fd.Number(), k.wire), kind: k.kind, size: t.Size()}
	if k.kind == messageKind {
		if !t.Implements(reflect.TypeFor[proto.Message]()) {
			return value{}, false
		}
		v.message = b.layout(t)
	}
	return v, true
}
