package schema

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"google.golang.org/protobuf/reflect/protoreflect"
)

// Changes are the differences that matter for stored data.
type Changes struct {
	// Renumbered lists entries such as "Stock.count from 1 to 3".
	Renumbered []string
	// Breaking lists the other changes that lose or misread data, as phrases such as "make Stock.count required".
	Breaking []string
	// Files lists the files of the old code that Renumbered and Breaking concern.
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

// CompareCode compares old code with the code that replaces it. Both are keyed by the file's path.
// A type may move to another file, or stay in its file while the proto package changes.
func CompareCode(before, after map[string]*Code) Changes {
	c := &comparison{before: byName(before), after: byName(after), compared: map[[2]protoreflect.Descriptor]bool{}}
	oldKinds := kindsOf(before)
	newKinds := kindsOf(after)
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
				c.breaks("replace the kind %s by %s (keep it with: option (ringmaster.actor.kind) = %q;)",
					kind, strings.Join(added, " and "), kind)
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

// CompareMessages compares two messages and the types of their fields, whatever those are called.
func CompareMessages(old, now protoreflect.MessageDescriptor) Changes {
	c := &comparison{compared: map[[2]protoreflect.Descriptor]bool{}}
	c.compare(old, now)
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
	nameOf := func(v protoreflect.EnumValueDescriptor) string {
		return strings.ReplaceAll(shortName(scope), ".", "_") + "_" + string(v.Name())
	}
	for _, change := range CompareValues(old, now) {
		switch was, v := change.Old, change.New; {
		case change.Type == Renumbered:
			c.Renumbered = append(c.Renumbered, fmt.Sprintf("%s from %d to %d", nameOf(v), was.Number(), v.Number()))
		case change.Type == ReservedReused:
			c.breaks("give %s the reserved number %d", nameOf(v), v.Number())
		case change.Type == Renamed:
			c.note("%s gets the stored values of %s, whose number it has", nameOf(v), was.Name())
		case !now.ReservedRanges().Has(was.Number()):
			c.note("%s.%s is removed; if it was ever stored, add 'reserved %d;' so that no other value gets its number",
				shortName(old), was.Name(), was.Number())
		}
	}
}

// olderProgramsLose explains the changes that keep all old values, but allow new ones that the old field can't hold.
const olderProgramsLose = "During a rollout or after a rollback, an older program damages such values or fails on them; " +
	"if they are stored, raise actors.Version, or add a new field instead"

func (c *comparison) messages(old, now protoreflect.MessageDescriptor) {
	nameOf := func(f protoreflect.FieldDescriptor) string { return shortName(old) + "." + string(f.Name()) }
	changes, kept := CompareFields(old, now)
	for _, k := range kept {
		if !c.types(typeOf(k.Old), typeOf(k.New)) {
			changes = append(changes, FieldChange{Type: Retyped, Old: k.Old, New: k.New})
		} else if how := widening(k); how != "" {
			c.note("%s %s. %s", nameOf(k.New), how, olderProgramsLose)
		}
	}
	back, _ := CompareFields(now, old)
	for _, change := range back {
		if change.Type == JoinedOneof {
			c.note("%s and %s can now both be set. %s", nameOf(change.Other), change.Old.Name(), olderProgramsLose)
		}
	}
	for _, change := range changes {
		switch was, f := change.Old, change.New; change.Type {
		case Renumbered:
			c.Renumbered = append(c.Renumbered, fmt.Sprintf("%s from %d to %d", nameOf(f), was.Number(), f.Number()))
		case ReservedReused:
			c.breaks("give %s the reserved number %d", nameOf(f), f.Number())
		case MadeRequired:
			c.breaks("make %s required", nameOf(f))
		case Retyped:
			c.breaks("change %s from %s to %s", nameOf(f), TypeText(was), TypeText(f))
		case DefaultChanged:
			c.breaks("change the default of %s", nameOf(f))
		case JoinedOneof:
			c.breaks("put %s and %s into one oneof, which keeps only one of them", nameOf(change.Other), f.Name())
		case Renamed:
			c.note("%s gets the stored values of %s, whose number it has", nameOf(f), was.Name())
		case Removed:
			if f == nil && !now.ReservedRanges().Has(was.Number()) {
				c.note("%s is removed; if it was ever stored, add 'reserved %d;' so that no other field gets its values",
					nameOf(was), was.Number())
			}
		}
	}
}

// types compares the old and the new type of a field, and reports whether it knows both. Another
// type may have the same fields, but in generated code, the types of other modules are placeholders.
func (c *comparison) types(from, to protoreflect.Descriptor) (known bool) {
	switch {
	case from == nil || to == nil:
		return true
	case !from.IsPlaceholder() && !to.IsPlaceholder():
	case from.FullName() == to.FullName():
		return true
	default:
		from = c.before[from.FullName()]
		to = c.after[to.FullName()]
		if from == nil || to == nil {
			return false
		}
	}
	c.compare(from, to)
	return true
}
