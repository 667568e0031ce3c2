package configfile

import (
	"strings"

	"go.yaml.in/yaml/v4"

	"github.com/ringmaster/ringmaster/internal/yamlfile"
)

func (f *file) yaml(text []byte) {
	switch root, p := yamlfile.Read(text); {
	case p != nil:
		f.problem(p.Line, "", "%s", p.Text)
	case root == nil:
	case root.Kind != yaml.MappingNode:
		f.problem(root.Line, "", "write settings as NAME: VALUE, with a space after the colon")
	default:
		for i := 0; i+1 < len(root.Content); i += 2 {
			f.yamlSetting(root.Content[i], root.Content[i+1])
		}
	}
}

func (f *file) yamlSetting(key, value *yaml.Node) {
	value = yamlfile.Resolved(value)
	s, items := Setting{Key: key.Value, Line: key.Line}, []*yaml.Node{value}
	switch {
	case key.Kind != yaml.ScalarNode || key.Tag == "!!merge":
		f.problem(key.Line, "", "write settings as NAME: VALUE")
		return
	case value.Kind == yaml.MappingNode:
		f.table(key.Line, key.Value)
		return
	case value.Kind == yaml.SequenceNode && value.Tag == "!!seq":
		s.List, items = true, value.Content
	}
	for _, item := range items {
		item = yamlfile.Resolved(item)
		switch {
		case item.Tag == "!!null":
		case !strings.HasPrefix(item.Tag, "!!") || item.Tag == "!!binary":
			f.problem(item.Line, key.Value, "%s has the tag %s, which is not supported; write the value itself", key.Value, item.Tag)
			return
		case item.Kind != yaml.ScalarNode:
			f.problem(item.Line, key.Value,
				"an item of %s is not a plain value; put text with brackets, such as an IPv6 address, in quotes", key.Value)
			return
		case item.Style&(yaml.LiteralStyle|yaml.FoldedStyle) != 0:
			s.Values = append(s.Values, strings.TrimRight(item.Value, "\n"))
		default:
			s.Values = append(s.Values, item.Value)
		}
	}
	f.add(s)
}
