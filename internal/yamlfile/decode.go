package yamlfile

import (
	"cmp"
	"maps"
	"reflect"
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"

	"github.com/ringmaster/ringmaster/actors"
)

// Schema says what a file may contain besides the fields of its Go type.
type Schema struct {
	// Foreign is set for a file of another tool. Its unknown fields and blank values are for that tool to judge.
	Foreign bool
	// MayBeBlank names the fields for which no value plainly means "none". For other fields, a blank value is a mistake.
	MayBeBlank []string
}

// Decode reads a file into the struct that into points to, and returns the file's content as Read does.
func (s Schema) Decode(text []byte, into any) (*yaml.Node, error) {
	root, p := Read(text)
	if p != nil {
		return nil, p
	}
	if root == nil {
		return nil, nil //nolint:nilnil // a file may be empty
	}
	c := checker{s, make(map[visit]bool)}
	if p := c.value(root, reflect.TypeOf(into).Elem(), "the file"); p != nil {
		return nil, p
	}
	return root, root.Decode(into)
}

// checker compares nodes with Go types. The decoder does so too, but skips nulls, and its errors name the types.
type checker struct {
	Schema
	// done keeps aliases from multiplying the work, or from forming a loop.
	done map[visit]bool
}

type visit struct {
	node *yaml.Node
	as   reflect.Type
}

func (c checker) value(n *yaml.Node, t reflect.Type, name string) *LineError {
	n = Resolved(n)
	if c.done[visit{n, t}] || IsNull(n) || t == reflect.TypeFor[yaml.Node]() {
		return nil
	}
	c.done[visit{n, t}] = true
	decodesItself := reflect.PointerTo(t).Implements(reflect.TypeFor[yaml.Unmarshaler]())
	switch kind := t.Kind(); {
	case !strings.HasPrefix(n.ShortTag(), "!!"):
		return problemAt(n.Line, "%s has the tag %s, which is not supported; write the value itself", name, n.Tag)
	case decodesItself && n.Kind == yaml.ScalarNode:
		return nil
	case kind == reflect.Slice:
		return c.list(n, t.Elem(), name)
	case kind == reflect.Map, kind == reflect.Struct && !decodesItself:
		return c.mapping(n, t, name)
	case n.Kind == yaml.MappingNode && n.Style == yaml.FlowStyle:
		return problemAt(n.Line, `%s is a single value; text in braces needs quotes, as in "{sub}"`, name)
	case n.Kind != yaml.ScalarNode:
		return problemAt(n.Line, "%s is a single value, not a list or a section", name)
	case kind == reflect.Bool && n.Decode(new(bool)) != nil:
		return problemAt(n.Line, "%s is true or false, without quotes", name)
	case kind == reflect.Uint64 && n.Decode(new(uint64)) != nil:
		return problemAt(n.Line, "%s is a whole number, without quotes", name)
	}
	return nil
}

func (c checker) list(n *yaml.Node, item reflect.Type, name string) *LineError {
	switch {
	case n.Kind == yaml.ScalarNode && item.Kind() == reflect.String:
		return problemAt(n.Line, "%s is a list; write %s: [%.80s]", name, name, n.Value)
	case n.Kind != yaml.SequenceNode:
		return problemAt(n.Line, `%s is a list; begin each item with "- "`, name)
	}
	for _, child := range n.Content {
		if IsNull(child) && !c.Foreign {
			return problemAt(child.Line, "an item of %s has no value; give it one, or remove it", name)
		}
		if p := c.value(child, item, "an item of "+name); p != nil {
			return p
		}
	}
	return nil
}

func (c checker) mapping(n *yaml.Node, t reflect.Type, name string) *LineError {
	if n.Kind != yaml.MappingNode {
		return problemAt(n.Line, "%s consists of fields; write each as NAME: VALUE, with a space after the colon", name)
	}
	fields := fieldsOf(t)
	lines := make(map[string]int)
	for pair := range slices.Chunk(n.Content, 2) {
		key := Resolved(pair[0]).Value
		value := Resolved(pair[1])
		line := pair[0].Line
		if first := lines[key]; first > 0 {
			return problemAt(line, "%s is already set in line %d", key, first)
		}
		lines[key] = line
		var p *LineError
		switch field := fields[key]; {
		case key == "<<" && value.Kind == yaml.SequenceNode:
			p = c.list(value, t, key)
		case key == "<<" && !IsNull(value):
			p = c.value(value, t, key)
		case t.Kind() == reflect.Map:
			p = c.value(value, t.Elem(), key)
		case field == nil && c.Foreign:
		case field == nil:
			p = problemAt(line, "unknown field %.80q here", key)
			if near := actors.Nearest(key, slices.Sorted(maps.Keys(fields))); near != "" {
				p.Text += `. Did you mean "` + near + `"?`
			}
		case isBlank(value) && !c.Foreign && !slices.Contains(c.MayBeBlank, key):
			p = problemAt(line, "%s has no value; give it one, or remove the field to leave it unset", key)
		default:
			p = c.value(value, field, key)
		}
		if p != nil {
			return p
		}
	}
	return nil
}

func isBlank(n *yaml.Node) bool {
	return IsNull(n) || (n.Kind == yaml.ScalarNode && strings.TrimSpace(n.Value) == "")
}

// fieldsOf returns the types of a struct's fields, by their names in YAML.
func fieldsOf(t reflect.Type) map[string]reflect.Type {
	fields := make(map[string]reflect.Type)
	if t.Kind() != reflect.Struct {
		return fields
	}
	for _, f := range reflect.VisibleFields(t) {
		if name, options, _ := strings.Cut(f.Tag.Get("yaml"), ","); f.IsExported() && options != "inline" {
			fields[cmp.Or(name, strings.ToLower(f.Name))] = f.Type
		}
	}
	return fields
}

// Item returns an item of the list in a mapping's field. If there is none, it returns the mapping, so that
// its line is at least close.
func Item(mapping *yaml.Node, field string, index int) *yaml.Node {
	for pair := range slices.Chunk(Resolved(mapping).Content, 2) {
		if items := Resolved(pair[1]).Content; pair[0].Value == field && index < len(items) {
			return items[index]
		}
	}
	return mapping
}
