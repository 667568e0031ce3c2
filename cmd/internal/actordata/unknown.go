package actordata

import (
	"bytes"
	"encoding/json"
	"fmt"
	"regexp"
	"sync"

	"google.golang.org/protobuf/reflect/protoreflect"
)

// This file reads the JSON of another release, whose messages have other fields.

// UnknownFields says what to do with fields of an export that the program lacks. Those with a zero value are always
// dropped, because an export also writes the fields that nobody has set.
type UnknownFields struct {
	// Ignore drops the fields that have data too. Otherwise they are errors.
	Ignore bool
	// Note is called once for each dropped field. It may be nil.
	Note func(text string)

	noted sync.Map
}

// zeroValue matches the JSON of a field without a value. The name of an enum's zero value is only a convention.
var zeroValue = regexp.MustCompile(`^(0|"0"|""|false|null|\[\s*\]|\{\s*\}|"([A-Z0-9_]+_)?UNSPECIFIED")$`)

// A member is a field in the JSON of a message.
type member struct {
	of   protoreflect.MessageDescriptor
	name string
	// field is nil if the message has no such field.
	field protoreflect.FieldDescriptor
	value json.RawMessage
}

// drop returns an error unless the field may be dropped.
func (u *UnknownFields) drop(m member) error {
	why := "which it lacks (--ignore-unknown)"
	if zeroValue.Match(m.value) {
		why = "which it lacks, where the field is empty or zero"
	} else if !u.Ignore {
		return fmt.Errorf("%s has an unknown field %.80q with the value %.40s; rename the field, or use --ignore-unknown to drop its data",
			m.of.FullName(), m.name, m.value)
	}
	text := fmt.Sprintf("reading %s without %.80q, %s", m.of.FullName(), m.name, why)
	if _, noted := u.noted.LoadOrStore(text, nil); !noted && u.Note != nil {
		u.Note(text)
	}
	return nil
}

// filter returns the JSON of a message with only the fields, at any depth, that keep accepts. It leaves
// invalid JSON as it is, for protojson to report.
func (t *Types) filter(md protoreflect.MessageDescriptor, data json.RawMessage, keep func(member) bool) json.RawMessage {
	isAny := md.FullName() == "google.protobuf.Any"
	if isAny {
		var packed map[string]any
		_ = json.Unmarshal(data, &packed) // without a type, the search fails
		url, _ := packed["@type"].(string)
		content, err := t.dynamic.FindMessageByURL(url)
		if err != nil {
			return data
		}
		md = content.Descriptor()
	}
	if md.ParentFile().Package() == "google.protobuf" {
		return data
	}
	return rewrite(data, '{', func(name string, value json.RawMessage) json.RawMessage {
		if isAny && name == "@type" {
			return value
		}
		fd := t.fieldOf(md, name)
		switch {
		case !keep(member{md, name, fd, value}):
			return nil
		case fd == nil || fd.Message() == nil || (fd.IsMap() && fd.MapValue().Message() == nil):
			return value
		case fd.IsMap():
			return rewrite(value, '{', func(_ string, v json.RawMessage) json.RawMessage {
				return t.filter(fd.MapValue().Message(), v, keep)
			})
		case fd.IsList():
			return rewrite(value, '[', func(_ string, v json.RawMessage) json.RawMessage { return t.filter(fd.Message(), v, keep) })
		}
		return t.filter(fd.Message(), value, keep)
	})
}

// fieldOf finds a field by one of the names that protojson accepts; nil if there is none.
func (t *Types) fieldOf(md protoreflect.MessageDescriptor, name string) protoreflect.FieldDescriptor {
	if len(name) > 2 && name[0] == '[' {
		if extension, err := t.dynamic.FindExtensionByName(protoreflect.FullName(name[1 : len(name)-1])); err == nil {
			return extension.TypeDescriptor()
		}
	}
	if fd := md.Fields().ByJSONName(name); fd != nil {
		return fd
	}
	return md.Fields().ByTextName(name)
}

// rewrite replaces the values of an object or array, and removes those that become nil. Unlike a map, it keeps repeated
// names, which protojson rejects.
func rewrite(data json.RawMessage, open json.Delim, replace func(name string, value json.RawMessage) json.RawMessage) json.RawMessage {
	d := json.NewDecoder(bytes.NewReader(data))
	if first, err := d.Token(); err != nil || first != open {
		return data
	}
	out := []byte{byte(open)}
	for d.More() {
		var name string
		var label []byte
		if open == '{' {
			start := d.InputOffset()
			key, _ := d.Token() // Decode returns the error again
			name, _ = key.(string)
			label = append(append(label, bytes.TrimLeft(data[start:d.InputOffset()], ", \t\r\n")...), ':')
		}
		var value json.RawMessage
		if d.Decode(&value) != nil {
			return data
		}
		if kept := replace(name, value); kept != nil {
			out = append(append(append(out, label...), kept...), ',')
		}
	}
	return append(bytes.TrimSuffix(out, []byte{','}), data[d.InputOffset():]...)
}
