package clienttypes

import (
	"bytes"
	"fmt"
	"regexp"
	"strings"

	"google.golang.org/protobuf/reflect/protoreflect"
)

// python writes a dataclass for each message, and a class with tokens for each kind. clients/python converts
// values by these annotations.
type python struct {
	*model
	out bytes.Buffer
	// scope has the attributes of the class that is being written.
	scope nameSet
}

const pythonHeader = `# %s
# flake8: noqa
from __future__ import annotations

import builtins as _builtins
import dataclasses as _dataclasses
import typing as _typing

import ringmaster_client as _rm
`

const (
	pythonKeywords = `False None True and as assert async await break class continue def del elif else except finally for from global
		if import in is lambda nonlocal not or pass raise return try while with yield _builtins _dataclasses _typing _rm`
	// pythonBuiltins are those that annotations use.
	pythonBuiltins = "bool int float str bytes list dict annotations"
)

// pythonValues has the annotation and the default of each shape, unless that needs the scope.
var pythonValues = map[shape]struct{ builtin, zero string }{
	shapeBool: {"bool", "False"}, shapeInt32: {"int", "0"}, shapeInt64: {"int", "0"}, shapeFloat: {"float", "0.0"},
	shapeString: {"str", `""`}, shapeBytes: {"bytes", `b""`}, shapeAny: {"", "None"},
}

func (p *python) file() []byte {
	fmt.Fprintf(&p.out, pythonHeader, mark)
	for _, d := range p.declared {
		switch d := d.(type) {
		case protoreflect.EnumDescriptor:
			fmt.Fprintf(&p.out, "\n\n%s = _typing.Literal[%s]\n", p.names[d.FullName()], strings.Join(enumValues(d), ", "))
		case message:
			p.writeMessage(d)
		}
	}
	module := pythonScope(pythonBuiltins)
	for _, k := range p.kinds {
		p.writeKind(module.add(strings.ReplaceAll(k.name, "-", "_")), k)
	}
	return p.out.Bytes()
}

// pythonScope returns a scope in which the keywords and some more words are taken.
func pythonScope(words string) nameSet {
	scope := nameSet{}
	for word := range strings.FieldsSeq(pythonKeywords + " " + words) {
		scope[word] = true
	}
	return scope
}

var wordStart = regexp.MustCompile(`([a-z0-9])([A-Z])|([A-Z])([A-Z][a-z])`)

// snake turns AddItem into add_item. No attribute then hides the name of a message.
func snake(name string) string {
	if strings.HasPrefix(name, "__") { // Python would mangle it
		name = "x" + name
	}
	return strings.ToLower(wordStart.ReplaceAllString(name, "${1}${3}_${2}${4}"))
}

// builtin returns the name of a built-in type, which an attribute may hide.
func (p *python) builtin(name string) string {
	if p.scope[name] {
		return "_builtins." + name
	}
	return name
}

func (p *python) typeOf(sh shape, d protoreflect.Descriptor) string {
	switch sh {
	case shapeDeclared:
		return p.names[d.FullName()]
	case shapeObject:
		return fmt.Sprintf("%s[%s, _typing.Any]", p.builtin("dict"), p.builtin("str"))
	case shapeArray:
		return p.builtin("list") + "[_typing.Any]"
	case shapeAny:
		return "_typing.Any"
	default:
		return p.builtin(pythonValues[sh].builtin)
	}
}

func (p *python) writeMessage(md message) {
	fmt.Fprintf(&p.out, "\n\n@_dataclasses.dataclass(kw_only=True)\nclass %s:\n", p.names[md.FullName()])
	p.scope = pythonScope("")
	var names []string
	for _, fd := range fieldsOf(md) {
		names = append(names, p.scope.add(snake(string(fd.Name()))))
	}
	for i, fd := range fieldsOf(md) {
		annotation, zero, isFactory := p.fieldType(fd)
		arguments := "default=" + zero
		if isFactory {
			arguments = "default_factory=" + zero
		}
		if names[i] != fd.JSONName() {
			arguments += fmt.Sprintf(`, metadata={"json": %q}`, fd.JSONName())
		}
		if isFactory || names[i] != fd.JSONName() {
			zero = "_dataclasses.field(" + arguments + ")"
		}
		fmt.Fprintf(&p.out, "    %s: %s = %s\n", names[i], annotation, zero)
	}
	if len(names) == 0 {
		p.out.WriteString("    pass\n")
	}
}

// fieldType returns the annotation of a field, and its default or the function that makes it.
func (p *python) fieldType(fd protoreflect.FieldDescriptor) (annotation, zero string, isFactory bool) {
	sh, d := valueOf(fd)
	annotation = p.typeOf(sh, d)
	switch {
	case fd.IsMap():
		return fmt.Sprintf("%s[%s, %s]", p.builtin("dict"), p.typeOf(valueOf(fd.MapKey())), annotation), p.builtin("dict"), true
	case fd.IsList():
		return fmt.Sprintf("%s[%s]", p.builtin("list"), annotation), p.builtin("list"), true
	case fd.HasPresence():
		return annotation + " | None", "None", false
	case sh == shapeDeclared:
		return annotation, enumValues(fd.Enum())[0], false
	}
	return annotation, pythonValues[sh].zero, false
}

// token is an attribute of a kind's class.
type token struct {
	attribute, class, method string
	messages                 []message
}

func (p *python) writeKind(class string, k kind) {
	p.scope = pythonScope("")
	var tokens []token
	if k.state != nil {
		tokens = append(tokens, token{p.scope.add("kind"), "Kind", "", []message{k.state}})
	} else {
		tokens = append(tokens, token{p.scope.add("workflow"), "Workflow", "", []message{k.input, k.result}})
	}
	add := func(class, suffix string, methods []method) {
		for _, m := range methods {
			t := token{p.scope.add(snake(m.name) + suffix), class, m.name, m.messages()}
			if class == "Task" && m.report == nil {
				t.messages = append(t.messages, nil)
			}
			tokens = append(tokens, t)
		}
	}
	add("Command", "", k.commands)
	add("Query", "", k.queries)
	add("Signal", "", k.signals)
	add("Task", "_task", k.tasks)
	if k.join != nil {
		tokens = append(tokens, token{p.scope.add("presence"), "Presence", "", []message{k.join}})
	}
	add("Broadcast", "_broadcast", k.broadcasts)
	fmt.Fprintf(&p.out, "\n\nclass %s:\n", class)
	for _, t := range tokens {
		var types []string
		for _, md := range t.messages {
			if md == nil {
				types = append(types, "_typing.NoReturn")
			} else {
				types = append(types, p.typeOf(messageShape(md), md))
			}
		}
		arguments := fmt.Sprintf("%q", k.name)
		if t.method != "" {
			arguments += fmt.Sprintf(", %q", t.method)
		}
		fmt.Fprintf(&p.out, "    %s = _rm.%s[%s](%s)\n", t.attribute, t.class, strings.Join(types, ", "), arguments)
	}
}
