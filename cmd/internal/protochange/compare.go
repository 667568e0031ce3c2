package protochange

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"google.golang.org/protobuf/reflect/protoreflect"
)

// Changes are the differences that matter for stored data.
type Changes struct {
	// Renumbered has entries such as "Stock.count from 1 to 3".
	Renumbered []string
	// Breaking has the other changes that lose or misread data, as phrases such as "make Stock.count required".
	Breaking []string
	// Files are those of the old code that Renumbered and Breaking concern.
	Files []string
	// Notes describe changes that are safe only if their author means them.
	Notes []string
}

type comparison struct {
	Changes
	before, after map[protoreflect.FullName]protoreflect.Descriptor
	// compared ends the recursion of messages that contain themselves.
	compared map[[2]protoreflect.Descriptor]bool
}

// Compare compares old code with the code that replaces it. Both are keyed by the file's path.
// A type may move to another file, or stay in its file while the proto package changes.
func Compare(before, after map[string]*Code) Changes {
	c := &comparison{before: byName(before), after: byName(after), compared: map[[2]protoreflect.Descriptor]bool{}}
	oldKinds, newKinds := kindsOf(before), kindsOf(after)
	added := slices.DeleteFunc(slices.Clone(newKinds), func(kind string) bool { return slices.Contains(oldKinds, kind) })
	for _, file := range slices.Sorted(maps.Keys(before)) {
		found := len(c.Renumbered) + len(c.Breaking)
		inFile := map[string]protoreflect.Descriptor{}
		for _, d := range after[file].types() {
			inFile[shortName(d)] = d
		}
		for _, old := range before[file].types() {
			now := c.after[old.FullName()]
			if now == nil {
				now = inFile[shortName(old)]
			}
			c.compare(old, now)
		}
		for _, kind := range before[file].kinds {
			switch {
			case slices.Contains(newKinds, kind):
			case len(added) > 0:
				c.breaks("replace the kind %s by %s (keep it with: option (ringmaster.actor.kind) = %q;)", kind, strings.Join(added, " and "), kind)
			default:
				c.note("no service has the kind %s any more; its actors stay stored", kind)
			}
		}
		if len(c.Renumbered)+len(c.Breaking) > found {
			c.Files = append(c.Files, file)
		}
	}
	c.methods(before, after)
	c.lostNames()
	slices.Sort(c.Renumbered)
	return c.Changes
}

func byName(files map[string]*Code) map[protoreflect.FullName]protoreflect.Descriptor {
	types := map[protoreflect.FullName]protoreflect.Descriptor{}
	for _, file := range slices.Sorted(maps.Keys(files)) {
		for _, d := range files[file].types() {
			types[d.FullName()] = d
		}
	}
	return types
}

func kindsOf(files map[string]*Code) (kinds []string) {
	for _, c := range files {
		kinds = append(kinds, c.kinds...)
	}
	slices.Sort(kinds)
	return kinds
}

func (c *comparison) breaks(format string, args ...any) {
	c.Breaking = append(c.Breaking, fmt.Sprintf(format, args...))
}

func (c *comparison) note(format string, args ...any) {
	c.Notes = append(c.Notes, fmt.Sprintf(format, args...))
}

func (c *comparison) compare(old, now protoreflect.Descriptor) {
	pair := [2]protoreflect.Descriptor{old, now}
	if c.compared[pair] {
		return
	}
	c.compared[pair] = true
	switch old := old.(type) {
	case protoreflect.MessageDescriptor:
		if now, ok := now.(protoreflect.MessageDescriptor); ok {
			c.messages(old, now)
		}
	case protoreflect.EnumDescriptor:
		if now, ok := now.(protoreflect.EnumDescriptor); ok {
			c.enums(old, now)
		}
	}
}

func (c *comparison) enums(old, now protoreflect.EnumDescriptor) {
	scope := protoreflect.Descriptor(old)
	if message, nested := old.Parent().(protoreflect.MessageDescriptor); nested {
		scope = message
	}
	for i := range now.Values().Len() {
		v := now.Values().Get(i)
		name := strings.ReplaceAll(shortName(scope), ".", "_") + "_" + string(v.Name())
		if was := old.Values().ByName(v.Name()); was != nil && was.Number() != v.Number() {
			c.Renumbered = append(c.Renumbered, fmt.Sprintf("%s from %d to %d", name, was.Number(), v.Number()))
		} else if old.ReservedRanges().Has(v.Number()) {
			c.breaks("give %s the reserved number %d", name, v.Number())
		} else if other := old.Values().ByNumber(v.Number()); other != nil && now.Values().ByName(other.Name()) == nil {
			c.note("%s gets the stored values of %s, whose number it has", name, other.Name())
		}
	}
	for i := range old.Values().Len() {
		if v := old.Values().Get(i); now.Values().ByNumber(v.Number()) == nil && !now.ReservedRanges().Has(v.Number()) {
			c.note("%s.%s is removed; if it was ever stored, add 'reserved %d;' so that no other value gets its number", shortName(old), v.Name(), v.Number())
		}
	}
}

func (c *comparison) messages(old, now protoreflect.MessageDescriptor) {
	nameOf := func(f protoreflect.FieldDescriptor) string { return shortName(old) + "." + string(f.Name()) }
	// members has an existing field of each oneof, as it was.
	members := map[protoreflect.Name]protoreflect.FieldDescriptor{}
	for i := range now.Fields().Len() {
		f := now.Fields().Get(i)
		was, named := old.Fields().ByNumber(f.Number()), old.Fields().ByName(f.Name())
		switch {
		case named != nil && named != was:
			c.Renumbered = append(c.Renumbered, fmt.Sprintf("%s from %d to %d", nameOf(f), named.Number(), f.Number()))
			continue
		case old.ReservedRanges().Has(f.Number()):
			c.breaks("give %s the reserved number %d", nameOf(f), f.Number())
		case f.Cardinality() == protoreflect.Required && (was == nil || was.Cardinality() != protoreflect.Required):
			c.breaks("make %s required", nameOf(f))
		}
		if was == nil {
			continue
		}
		c.fields(nameOf(f), was, f)
		if named == nil {
			c.note("%s gets the stored values of %s, whose number it has", nameOf(f), was.Name())
		}
		if oneof := f.ContainingOneof(); oneof != nil {
			if other := members[oneof.Name()]; other == nil {
				members[oneof.Name()] = was
			} else if was.ContainingOneof() == nil || was.ContainingOneof() != other.ContainingOneof() {
				c.breaks("put %s and %s into one oneof, which keeps only one of them", nameOf(other), f.Name())
			}
		}
	}
	for i := range old.Fields().Len() {
		if f := old.Fields().Get(i); now.Fields().ByNumber(f.Number()) == nil && !now.ReservedRanges().Has(f.Number()) {
			c.note("%s is removed; if it was ever stored, add 'reserved %d;' so that no other field gets its values", nameOf(f), f.Number())
		}
	}
}

// wider has the types that can read every value of another type.
var wider = map[protoreflect.Kind][]protoreflect.Kind{
	protoreflect.BoolKind:    {protoreflect.Int32Kind, protoreflect.Int64Kind, protoreflect.Uint32Kind, protoreflect.Uint64Kind, protoreflect.EnumKind},
	protoreflect.EnumKind:    {protoreflect.Int32Kind, protoreflect.Int64Kind},
	protoreflect.Int32Kind:   {protoreflect.Int64Kind, protoreflect.EnumKind},
	protoreflect.Uint32Kind:  {protoreflect.Int64Kind, protoreflect.Uint64Kind},
	protoreflect.Sint32Kind:  {protoreflect.Sint64Kind},
	protoreflect.StringKind:  {protoreflect.BytesKind},
	protoreflect.MessageKind: {protoreflect.BytesKind},
}

func (c *comparison) fields(name string, old, now protoreflect.FieldDescriptor) {
	readable := old.Kind() == now.Kind() || slices.Contains(wider[old.Kind()], now.Kind())
	repeats := func(f protoreflect.FieldDescriptor) bool { return f.Cardinality() == protoreflect.Repeated }
	readable = readable && (repeats(now) || !repeats(old)) && (old.IsMap() || !now.IsMap())
	if from, to := typeOf(old), typeOf(now); readable && from != nil && to != nil && from.FullName() != to.FullName() {
		// Another type may have the same fields. Those of other modules are unknown here.
		if from, to = c.before[from.FullName()], c.after[to.FullName()]; from != nil && to != nil {
			c.compare(from, to)
		} else {
			readable = false
		}
	}
	switch {
	case !readable:
		c.breaks("change %s from %s to %s", name, typeText(old), typeText(now))
	case (old.HasDefault() || now.HasDefault()) && old.Default().String() != now.Default().String():
		c.breaks("change the default of %s", name)
	}
}

// typeOf returns the message or enum of a field; nil for a scalar.
func typeOf(f protoreflect.FieldDescriptor) protoreflect.Descriptor {
	if f.Message() != nil {
		return f.Message()
	}
	return f.Enum()
}

func typeText(f protoreflect.FieldDescriptor) string {
	text := f.Kind().String()
	if t := typeOf(f); t != nil {
		text = string(t.FullName())
	}
	switch {
	case f.IsMap():
		return fmt.Sprintf("map<%s, %s>", typeText(f.MapKey()), typeText(f.MapValue()))
	case f.IsList():
		return "repeated " + text
	}
	return text
}
