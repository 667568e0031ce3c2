package testkit

import (
	"iter"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
)

// This file generates messages for the tests of handwritten protobuf codecs. Such a test
// fails when a message gets a field that its codec would drop.

// SetEachField yields, for each field of a message, the field's name and a copy of base with another value in
// it. It does the same for the fields of the messages that base has.
func SetEachField[M proto.Message](base M) iter.Seq2[string, M] {
	return func(yield func(string, M) bool) {
		for _, path := range paths(base.ProtoReflect()) {
			changed := proto.CloneOf(base)
			m := changed.ProtoReflect()
			last := path[len(path)-1]
			for _, f := range path[:len(path)-1] {
				m = m.Mutable(f).Message()
			}
			if last.IsList() {
				list := m.Mutable(last).List()
				list.Append(sample(last, list.NewElement()))
			} else {
				m.Set(last, sample(last, m.NewField(last)))
			}
			if !yield(string(last.FullName()), changed) {
				return
			}
		}
	}
}

func paths(m protoreflect.Message) (all [][]protoreflect.FieldDescriptor) {
	fields := m.Descriptor().Fields()
	for i := range fields.Len() {
		f := fields.Get(i)
		all = append(all, []protoreflect.FieldDescriptor{f})
		if f.Message() != nil && !f.IsList() && m.Has(f) {
			for _, inner := range paths(m.Get(f).Message()) {
				all = append(all, append([]protoreflect.FieldDescriptor{f}, inner...))
			}
		}
	}
	return all
}

// sample returns a value of a field that is not the default. empty is a new value of that field.
func sample(f protoreflect.FieldDescriptor, empty protoreflect.Value) protoreflect.Value {
	if f.Message() != nil {
		return empty
	}
	switch empty.Interface().(type) {
	case bool:
		return protoreflect.ValueOf(true)
	case string:
		return protoreflect.ValueOf("sample")
	case protoreflect.EnumNumber:
		return protoreflect.ValueOfEnum(-3)
	case uint32:
		return protoreflect.ValueOf(uint32(1 << 31))
	case uint64:
		return protoreflect.ValueOf(uint64(1 << 63))
	case int64:
		return protoreflect.ValueOf(int64(-5))
	}
	return protoreflect.ValueOf([]byte("sample")) // Set panics for any other type
}
