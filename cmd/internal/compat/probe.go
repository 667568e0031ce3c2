package compat

import (
	"fmt"
	"math"
	"sync"
	"unicode/utf8"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/ringmaster/ringmaster/internal/schema"
)

// probe scans messages whose old type is unknown for values that the new type cannot have written.
type probe struct {
	message protoreflect.MessageDescriptor
	// known maps each symptom found so far to its change.
	known *sync.Map
}

// symptom is a number that a message or an enum lacks, or a field with values of another type.
type symptom struct {
	in     protoreflect.Descriptor
	number int32
}

func (p probe) scan(data []byte, depth int, found []*change) []*change {
	if depth > protowire.DefaultRecursionLimit || p.message.IsPlaceholder() || schema.OfEngine(p.message) {
		return found
	}
	fields := p.message.Fields()
	previous := protowire.Number(0)
	for v := range valuesOf(data) {
		f := fields.ByNumber(v.number)
		switch {
		case f == nil && p.message.ExtensionRanges().Has(v.number):
		case f == nil:
			found = including(found, p.changeOf(symptom{p.message, int32(v.number)}))
		case !fits(f, v), v.number == previous && f.Cardinality() != protoreflect.Repeated:
			found = including(found, p.changeOf(symptom{in: f}))
		case f.Message() != nil:
			found = probe{f.Message(), p.known}.scan(v.content, depth+1, found)
		case f.Enum() != nil && !f.Enum().IsPlaceholder():
			for n := range varintsOf(v.content) {
				if f.Enum().Values().ByNumber(protoreflect.EnumNumber(n)) == nil {
					found = including(found, p.changeOf(symptom{f.Enum(), int32(n)}))
				}
			}
		}
		previous = v.number
	}
	return found
}

// fits reports whether a field can have written a value.
func fits(f protoreflect.FieldDescriptor, v value) bool {
	kind := f.Kind()
	wire := wireType(f.Kind())
	switch {
	case v.wire != wire:
		return f.IsList() && v.wire == protowire.BytesType && wire != protowire.StartGroupType // packed
	case kind == protoreflect.StringKind:
		return f.Syntax() == protoreflect.Proto2 || utf8.Valid(v.content)
	case kind == protoreflect.MessageKind:
		return !has(v.content, 0)
	case wire != protowire.VarintType:
		return true
	}
	switch n, _ := protowire.ConsumeVarint(v.content); kind {
	case protoreflect.BoolKind:
		return n <= 1
	case protoreflect.Int32Kind, protoreflect.EnumKind:
		return int64(n) == int64(int32(n))
	case protoreflect.Uint32Kind, protoreflect.Sint32Kind:
		return n <= math.MaxUint32
	default:
		return true
	}
}

func wireType(kind protoreflect.Kind) protowire.Type {
	switch kind {
	case protoreflect.StringKind, protoreflect.BytesKind, protoreflect.MessageKind:
		return protowire.BytesType
	case protoreflect.GroupKind:
		return protowire.StartGroupType
	case protoreflect.Fixed32Kind, protoreflect.Sfixed32Kind, protoreflect.FloatKind:
		return protowire.Fixed32Type
	case protoreflect.Fixed64Kind, protoreflect.Sfixed64Kind, protoreflect.DoubleKind:
		return protowire.Fixed64Type
	default:
		return protowire.VarintType
	}
}

func (p probe) changeOf(s symptom) *change {
	c, ok := p.known.Load(s)
	if !ok {
		c, _ = p.known.LoadOrStore(s, s.describe())
	}
	return c.(*change)
}

func (s symptom) describe() *change {
	name := nameOf(s.in)
	c := &change{class: removed, subject: fmt.Sprintf("%s.%d", name, s.number)}
	switch in := s.in.(type) {
	case protoreflect.FieldDescriptor:
		return &change{subject: name, advice: "Restore its type and number.", text: fmt.Sprintf(
			"%s has stored values that do not fit its type %s, so its type or its number has changed.", name, schema.TypeText(in))}
	case protoreflect.EnumDescriptor:
		c.reserved = in.ReservedRanges().Has(protoreflect.EnumNumber(s.number))
		c.text = fmt.Sprintf("%s has no value with the stored number %d, so one was removed or renumbered.", name, s.number)
	case protoreflect.MessageDescriptor:
		if s.number == 0 {
			return &change{subject: name, text: "Stored data does not decode as " + name + ".", advice: "Restore the message."}
		}
		c.reserved = in.ReservedRanges().Has(protowire.Number(s.number))
		c.text = fmt.Sprintf("%s has no field with the stored number %d, so one was removed or renumbered.", name, s.number)
	}
	if !c.reserved {
		c.advice = fmt.Sprintf("Restore its number. If it was removed on purpose, add 'reserved %d;'.", s.number)
	}
	return c
}
