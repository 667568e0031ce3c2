package schema

import (
	"fmt"
	"slices"
	"strings"

	"google.golang.org/protobuf/reflect/protoreflect"
)

// ChangeType says what has happened to a field or an enum value.
type ChangeType int

const (
	// Renumbered means that Old and New have the same name, but different numbers.
	Renumbered ChangeType = iota
	// Renamed means that New has the number of Old, under another name.
	Renamed
	// Removed means that Old is gone. New is nil, or the renumbered field that now has its number.
	Removed
	// ReservedReused means that New has a number that was reserved. Old is nil.
	ReservedReused
	// Retyped means that New cannot read all values of Old.
	Retyped
	// MadeRequired means that New is required. Old is nil if the field is new.
	MadeRequired
	// DefaultChanged means that Old and New have different defaults.
	DefaultChanged
	// JoinedOneof means that New shares a oneof with Other, although both could be set before.
	JoinedOneof
)

// Change is a difference between two versions of a field, or of an enum value.
type Change[D protoreflect.Descriptor] struct {
	Type     ChangeType
	Old, New D
	// Other is the old form of another field; see JoinedOneof.
	Other D
}

type (
	// FieldChange is a change of a field.
	FieldChange = Change[protoreflect.FieldDescriptor]
	// ValueChange is a change of an enum value.
	ValueChange = Change[protoreflect.EnumValueDescriptor]
)

// KeptField is a field whose new version gets the values of the old one, and can read their type. If
// that is a message or an enum, it may have changes of its own.
type KeptField struct{ Old, New protoreflect.FieldDescriptor }

// CompareFields compares the fields of two messages, whatever the messages are called. It does not look
// into the types of the fields.
func CompareFields(old, now protoreflect.MessageDescriptor) (changes []FieldChange, kept []KeptField) {
	// members maps each oneof to one of its existing fields, in the old version.
	members := map[protoreflect.Name]protoreflect.FieldDescriptor{}
	for i := range now.Fields().Len() {
		f := now.Fields().Get(i)
		was := old.Fields().ByNumber(f.Number())
		named := old.Fields().ByName(f.Name())
		add := func(t ChangeType) { changes = append(changes, FieldChange{Type: t, Old: was, New: f}) }
		switch {
		case named != nil && named != was:
			changes = append(changes, FieldChange{Type: Renumbered, Old: named, New: f})
			if was != nil && now.Fields().ByName(was.Name()) == nil {
				add(Removed)
			}
			continue
		case old.ReservedRanges().Has(f.Number()):
			add(ReservedReused)
		case f.Cardinality() == protoreflect.Required && (was == nil || was.Cardinality() != protoreflect.Required):
			add(MadeRequired)
		}
		if was == nil {
			continue
		}
		if !readable(was, f) {
			add(Retyped)
		} else {
			kept = append(kept, KeptField{was, f})
			if (was.HasDefault() || f.HasDefault()) && was.Default().String() != f.Default().String() {
				add(DefaultChanged)
			}
		}
		if named == nil {
			add(Renamed)
		}
		if oneof := f.ContainingOneof(); oneof != nil {
			if other := members[oneof.Name()]; other == nil {
				members[oneof.Name()] = was
			} else if was.ContainingOneof() == nil || was.ContainingOneof() != other.ContainingOneof() {
				changes = append(changes, FieldChange{Type: JoinedOneof, Old: was, New: f, Other: other})
			}
		}
	}
	for i := range old.Fields().Len() {
		if f := old.Fields().Get(i); now.Fields().ByNumber(f.Number()) == nil {
			changes = append(changes, FieldChange{Type: Removed, Old: f})
		}
	}
	return changes, kept
}

// CompareValues compares the values of two enums.
func CompareValues(old, now protoreflect.EnumDescriptor) (changes []ValueChange) {
	for i := range now.Values().Len() {
		v := now.Values().Get(i)
		if was := old.Values().ByName(v.Name()); was != nil && was.Number() != v.Number() {
			changes = append(changes, ValueChange{Type: Renumbered, Old: was, New: v})
		} else if old.ReservedRanges().Has(v.Number()) {
			changes = append(changes, ValueChange{Type: ReservedReused, New: v})
		} else if other := old.Values().ByNumber(v.Number()); other != nil && now.Values().ByName(other.Name()) == nil {
			changes = append(changes, ValueChange{Type: Renamed, Old: other, New: v})
		}
	}
	for i := range old.Values().Len() {
		if v := old.Values().Get(i); now.Values().ByNumber(v.Number()) == nil {
			changes = append(changes, ValueChange{Type: Removed, Old: v})
		}
	}
	return changes
}

// wider maps a type to the types that can read all its values.
var wider = map[protoreflect.Kind][]protoreflect.Kind{
	protoreflect.BoolKind: {
		protoreflect.Int32Kind, protoreflect.Int64Kind, protoreflect.Uint32Kind, protoreflect.Uint64Kind, protoreflect.EnumKind,
	},
	protoreflect.EnumKind:    {protoreflect.Int32Kind, protoreflect.Int64Kind},
	protoreflect.Int32Kind:   {protoreflect.Int64Kind, protoreflect.EnumKind},
	protoreflect.Uint32Kind:  {protoreflect.Int64Kind, protoreflect.Uint64Kind},
	protoreflect.Sint32Kind:  {protoreflect.Sint64Kind},
	protoreflect.StringKind:  {protoreflect.BytesKind},
	protoreflect.MessageKind: {protoreflect.BytesKind},
}

// widening describes how a kept field can hold values that its old version would change or refuse; empty if it can't.
func widening(k KeptField) string {
	was, now := k.Old, k.New
	switch {
	case !readable(now, was):
		return fmt.Sprintf("is widened from %s to %s", TypeText(was), TypeText(now))
	case now.HasPresence() && !was.HasPresence():
		return "now tells zero from unset"
	}
	return ""
}

func readable(old, now protoreflect.FieldDescriptor) bool {
	// Well-known types with the same fields, such as Timestamp and Duration, differ in meaning.
	from := old.Message()
	to := now.Message()
	if from != nil && to != nil && from.FullName() != to.FullName() && (wellKnown(from) || wellKnown(to)) {
		return false
	}
	repeats := func(f protoreflect.FieldDescriptor) bool { return f.Cardinality() == protoreflect.Repeated }
	return (old.Kind() == now.Kind() || slices.Contains(wider[old.Kind()], now.Kind())) &&
		(repeats(now) || !repeats(old)) && (old.IsMap() || !now.IsMap())
}

func wellKnown(m protoreflect.MessageDescriptor) bool {
	return strings.HasPrefix(string(m.FullName()), "google.protobuf.") && m.Name() != "Empty"
}

// typeOf returns the message or enum of a field; nil for a scalar.
func typeOf(f protoreflect.FieldDescriptor) protoreflect.Descriptor {
	if f.Message() != nil {
		return f.Message()
	}
	return f.Enum()
}

// TypeText returns the type of a field, as in a proto file.
func TypeText(f protoreflect.FieldDescriptor) string {
	text := f.Kind().String()
	if t := typeOf(f); t != nil {
		text = string(t.FullName())
	}
	switch {
	case f.IsMap():
		return fmt.Sprintf("map<%s, %s>", TypeText(f.MapKey()), TypeText(f.MapValue()))
	case f.IsList():
		return "repeated " + text
	}
	return text
}
