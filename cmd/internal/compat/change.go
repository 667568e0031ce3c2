package compat

import (
	"cmp"
	"fmt"

	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/ringmaster/ringmaster/internal/schema"
)

// class decides when a change is reported, and when it breaks a release.
type class int

const (
	// incompatible always breaks: the running program can write such data after the backup.
	incompatible class = iota
	// replaced is a field with a new number, whose old number stays readable under another name. It
	// breaks unless an upgrade function gets to move the values.
	replaced
	// removed breaks if data would silently go unread.
	removed
	// renamed only concerns JSON.
	renamed
	// added is a new field. It is reported only if the data already has its number.
	added
	// orphaned is a bucket that the program no longer declares.
	orphaned
)

// change is one difference between the old and the new program. Its address identifies it.
type change struct {
	class class
	// subject names the field, and text and advice are sentences about it.
	subject, text, advice string
	// reserved is set if the number of a removed field or value is reserved.
	reserved bool
	// old and now are the field or enum value in both programs, as far as they have it.
	old, now protoreflect.Descriptor
}

const (
	keepNumber = "Restore the number. Stored data and binary clients identify a field by its number alone."
	keepType   = "Restore the type, and add a field with a new number for the new one."
	newNumber  = "Give it a number that was never used."
)

// fieldChange describes a change of a field of old, whose successor is now.
func fieldChange(c schema.FieldChange, old, now protoreflect.MessageDescriptor) *change {
	was, f := c.Old, c.New
	name := nameOf(cmp.Or(was, f))
	out := &change{subject: name, old: was, now: f}
	switch c.Type {
	case schema.Renumbered:
		out.text = fmt.Sprintf("%s moves from number %d to %d, so ", name, was.Number(), f.Number())
		out.advice = keepNumber
		heir := now.Fields().ByNumber(was.Number())
		if heir == nil {
			out.text += "the program does not find its values."
			break
		}
		out.text += fmt.Sprintf("the program reads its values as %s.", heir.Name())
		if old.Fields().ByName(heir.Name()) == nil && old.Fields().ByNumber(f.Number()) == nil {
			out.class, out.advice = replaced, "Restore the number, or move the values with actors.Version and actors.Upgrade."
		}
	case schema.Removed:
		if f != nil {
			out.text = fmt.Sprintf("%s is removed, and the program reads its values as %s.", name, f.Name())
			out.advice = keepNumber
			break
		}
		out.reserved = now.ReservedRanges().Has(was.Number())
		out.class = removed
		out.advice = reserveAdvice(out.reserved,
			int(was.Number()))
		out.text = name + " is removed, so the program no longer reads its values."
	case schema.Retyped:
		out.text = fmt.Sprintf("%s changes from %s to %s, which cannot read all its values.",
			name, schema.TypeText(was), schema.TypeText(f))
		out.advice = keepType
	case schema.Renamed:
		out.text = fmt.Sprintf("%s is now called %s, and keeps its values.", name, f.Name())
		out.class = renamed
		out.advice = "JSON clients and imported files must use the new name. If it is a different field, give it a new number."
	case schema.ReservedReused:
		out.text = fmt.Sprintf("%s takes the reserved number %d, and with it the values of an earlier field.", name, f.Number())
		out.advice = newNumber
	case schema.MadeRequired:
		out.text, out.advice = name+" becomes required, so messages without it are invalid.", "Keep it optional."
	case schema.DefaultChanged:
		out.text, out.advice = name+" gets another default, which changes the messages without it.", "Restore the default."
	case schema.JoinedOneof:
		out.text = fmt.Sprintf("%s now shares a oneof with %s, so a message with both loses one.", name, c.Other.Name())
		out.advice = "Keep existing fields out of a common oneof."
	}
	return out
}

// valueChange describes a change of a value of an enum, whose successor is now.
func valueChange(c schema.ValueChange, now protoreflect.EnumDescriptor) *change {
	was, v := c.Old, c.New
	out := &change{old: was, now: v}
	if was == nil {
		out.subject = nameOf(v)
		out.text = fmt.Sprintf("%s takes the reserved number %d of an earlier value.", out.subject, v.Number())
		out.advice = newNumber
		return out
	}
	out.subject = nameOf(was)
	switch c.Type {
	case schema.Renumbered:
		read := "an unknown value"
		if heir := now.Values().ByNumber(was.Number()); heir != nil {
			read = string(heir.Name())
		}
		out.text = fmt.Sprintf("%s moves from number %d to %d, so the program reads it as %s.", out.subject, was.Number(), v.Number(), read)
		out.advice = "Restore the number, and add new values at the end."
	case schema.Renamed:
		out.text = fmt.Sprintf("%s is now called %s.", out.subject, v.Name())
		out.class = renamed
		out.advice = "JSON clients and imported files must use the new name. If it is a different value, give it a new number."
	default:
		out.reserved = now.ReservedRanges().Has(was.Number())
		out.class = removed
		out.advice = reserveAdvice(out.reserved,
			int(was.Number()))
		out.text = out.subject + " is removed, so the program reads it as an unknown value."
	}
	return out
}

func addedField(f protoreflect.FieldDescriptor) *change {
	return &change{
		class: added, subject: nameOf(f), now: f,
		text:   fmt.Sprintf("%s is new, but stored data already has its number %d.", nameOf(f), f.Number()),
		advice: "Unless this release has run before, those are the values of an earlier field: choose a number that was never used.",
	}
}

func reserveAdvice(reserved bool, number int) string {
	if reserved {
		return ""
	}
	return fmt.Sprintf("If that is intended, add 'reserved %d;'.", number)
}

// nameOf returns the name of a field, an enum value or a type, without its package.
func nameOf(d protoreflect.Descriptor) string {
	switch parent := d.Parent().(type) {
	case protoreflect.FileDescriptor:
		return string(d.Name())
	case protoreflect.MessageDescriptor:
		if md, ok := d.(protoreflect.MessageDescriptor); ok && md.IsMapEntry() {
			for i := range parent.Fields().Len() {
				if f := parent.Fields().Get(i); f.Message() == md {
					return nameOf(f)
				}
			}
		}
	}
	return nameOf(d.Parent()) + "." + string(d.Name())
}
