package clienttypes

import (
	"bytes"
	"fmt"
	"regexp"
	"strconv"
	"strings"

	"google.golang.org/protobuf/reflect/protoreflect"
)

// script writes TypeScript, or JavaScript with the same types in JSDoc. The value api has the shape of the type
// Kinds, with the conversions of clients/typescript/src/convert.ts in place of types.
type script struct {
	*model
	jsDoc, commonJS bool
	out             bytes.Buffer
}

var (
	scriptTypes = map[shape]string{
		shapeBool: "boolean", shapeInt32: "number", shapeInt64: "bigint", shapeFloat: "number", shapeString: "string",
		shapeBytes: "Uint8Array", shapeObject: "Record<string, unknown>", shapeArray: "unknown[]", shapeAny: "unknown",
	}
	scriptConversions = map[shape]string{shapeInt64: "int64", shapeFloat: "float", shapeBytes: "bytes"}
	scriptZeros       = map[shape]string{
		shapeBool: "false", shapeInt32: "0", shapeInt64: `"0"`, shapeFloat: "0", shapeString: `""`, shapeBytes: `""`,
	}
	identifier = regexp.MustCompile(`^[A-Za-z_]\w*$`)
)

func (s *script) file() []byte {
	fmt.Fprintf(&s.out, "// %s\n", mark)
	var messages, unset []string
	for _, d := range s.declared {
		name := s.names[d.FullName()]
		switch d := d.(type) {
		case protoreflect.EnumDescriptor:
			s.declare(name, strings.Join(enumValues(d), " | "))
		case message:
			s.declare(name, s.messageType(d))
			messages = append(messages, name+": "+s.messageConversions(d))
			unset = append(unset, name+": "+unsetValues(d))
		}
	}
	s.declare("Kinds", s.kindTable(func(md message) string { return s.typeOf(messageShape(md), md) }))
	types := "{} as Kinds"
	if s.jsDoc {
		types = "/** @type {Kinds} */ ({})"
	}
	kinds := s.kindTable(func(md message) string { return strconv.Quote(s.conversionOf(messageShape(md), md)) })
	export := "export const api"
	if s.commonJS {
		export = "exports.api"
	}
	parts := []string{"types: " + types, "kinds: " + kinds, "messages: " + block(messages), "unset: " + block(unset)}
	fmt.Fprintf(&s.out, "\n%s = %s;\n", export, block(parts))
	return s.out.Bytes()
}

func (s *script) declare(name, definition string) {
	if s.jsDoc {
		definition = strings.NewReplacer("\n", "\n * ", "*/", `*\/`).Replace(definition)
		fmt.Fprintf(&s.out, "\n/**\n * @typedef {%s} %s\n */\n", definition, name)
	} else {
		fmt.Fprintf(&s.out, "\nexport type %s = %s;\n", name, definition)
	}
}

func (s *script) typeOf(sh shape, d protoreflect.Descriptor) string {
	if sh == shapeDeclared {
		return s.names[d.FullName()]
	}
	return scriptTypes[sh]
}

func (s *script) conversionOf(sh shape, d protoreflect.Descriptor) string {
	if _, isMessage := d.(message); isMessage && sh == shapeDeclared {
		return s.names[d.FullName()]
	}
	return scriptConversions[sh]
}

func (s *script) messageType(md message) string {
	var fields []string
	for _, fd := range fieldsOf(md) {
		name := property(fd.JSONName())
		value := s.typeOf(valueOf(fd))
		switch {
		case fd.IsMap():
			value = "{ [key: string]: " + value + " }" // a Record could not contain its own message
		case fd.IsList():
			value += "[]"
		case fd.ContainingOneof() != nil:
			name += "?"
		case fd.HasPresence():
			value += " | null"
		}
		fields = append(fields, name+": "+value)
	}
	if len(fields) == 0 {
		return "Record<string, never>"
	}
	return block(fields)
}

// messageConversions names all fields, so that the package finds the getters of an instance.
func (s *script) messageConversions(md message) string {
	var fields []string
	for _, fd := range fieldsOf(md) {
		conversion := s.conversionOf(valueOf(fd))
		if fd.IsMap() && conversion != "" {
			conversion = "map:" + conversion
		}
		fields = append(fields, fmt.Sprintf("%s: %q", property(fd.JSONName()), conversion))
	}
	return block(fields)
}

// unsetValues returns the JSON that nodes write for each unset field. With it, the package omits those fields from requests,
// and adds them to the replies of nodes that lack them.
func unsetValues(md message) string {
	var fields []string
	for _, fd := range fieldsOf(md) {
		sh, _ := valueOf(fd)
		zero := scriptZeros[sh]
		switch {
		case fd.IsMap():
			zero = "{}"
		case fd.IsList():
			zero = "[]"
		case fd.ContainingOneof() != nil, sh == shapeAny: // the former are absent, and null is a value of the latter
			continue
		case fd.HasPresence():
			zero = "null"
		case sh == shapeDeclared:
			zero = enumValues(fd.Enum())[0]
		}
		fields = append(fields, property(fd.JSONName())+": "+zero)
	}
	return block(fields)
}

// kindTable describes all kinds, with one text for each message.
func (s *script) kindTable(text func(message) string) string {
	var kinds []string
	for _, k := range s.kinds {
		var parts []string
		if k.state != nil {
			parts = append(parts, "state: "+text(k.state))
		} else {
			parts = append(parts, "input: "+text(k.input), "result: "+text(k.result))
		}
		if k.join != nil {
			parts = append(parts, "join: "+text(k.join))
		}
		for _, group := range []struct {
			name    string
			methods []method
		}{
			{"commands", k.commands},
			{"queries", k.queries},
			{"signals", k.signals},
			{"tasks", k.tasks},
			{"broadcasts", k.broadcasts},
			{"events", k.events},
		} {
			var methods []string
			for _, m := range group.methods {
				var texts []string
				for _, md := range m.messages() {
					texts = append(texts, text(md))
				}
				methods = append(methods, fmt.Sprintf("%s: [%s]", property(m.name), strings.Join(texts, ", ")))
			}
			if len(methods) > 0 {
				parts = append(parts, group.name+": "+block(methods))
			}
		}
		kinds = append(kinds, property(k.name)+": "+block(parts))
	}
	return block(kinds)
}

// block returns an object or its type, with one member on each line.
func block(members []string) string {
	if len(members) == 0 {
		return "{}"
	}
	return "{\n  " + strings.ReplaceAll(strings.Join(members, ",\n"), "\n", "\n  ") + ",\n}"
}

func property(name string) string {
	if identifier.MatchString(name) {
		return name
	}
	return strconv.Quote(name)
}

// enumValues returns the quoted names of an enum's values.
func enumValues(ed protoreflect.EnumDescriptor) (values []string) {
	for i := range ed.Values().Len() {
		values = append(values, strconv.Quote(string(ed.Values().Get(i).Name())))
	}
	return values
}
