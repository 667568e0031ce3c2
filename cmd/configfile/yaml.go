package configfile

import (
	"bytes"
	"errors"
	"io"
	"regexp"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"
)

var yamlError = regexp.MustCompile(`^yaml: (?:line (\d+): )?(.*)`)

// needsQuotes matches a value or an item that starts like an IPv6 address, a wildcard or a placeholder.
// The parser's error names neither the cause nor, often, the right line.
var needsQuotes = regexp.MustCompile(`^\s*(?:-|[\w-]+:)\s+(?:\[(?:[^#"']*,)?\s*)?(\[[\w:.%]*\]:\d+|\[::\]|\*[.:][^\s,\]]*|[@%]\S+)`)

func (f *file) yaml(text []byte) {
	documents := yaml.NewDecoder(bytes.NewReader(text))
	for read := false; ; {
		var document yaml.Node
		if err := documents.Decode(&document); err != nil {
			if !errors.Is(err, io.EOF) {
				f.yamlSyntax(text, err)
			}
			return
		}
		switch root := document.Content[0]; {
		case root.Tag == "!!null":
		case read:
			f.problem(document.Line, "", "a second document begins; write all settings in the first one")
			return
		case root.Kind != yaml.MappingNode:
			f.problem(root.Line, "", "write settings as NAME: VALUE, with a space after the colon")
			return
		default:
			read = true
			for i := 0; i+1 < len(root.Content); i += 2 {
				f.yamlSetting(root.Content[i], root.Content[i+1])
			}
		}
	}
}

func (f *file) yamlSetting(key, value *yaml.Node) {
	value = resolved(value)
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
		item = resolved(item)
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

func resolved(n *yaml.Node) *yaml.Node {
	if n.Kind == yaml.AliasNode {
		return n.Alias
	}
	return n
}

// yamlSyntax reports a syntax error. Editors that insert tabs are its most common cause.
func (f *file) yamlSyntax(text []byte, err error) {
	line := 0
	message := err.Error()
	if parts := yamlError.FindStringSubmatch(message); parts != nil {
		line, _ = strconv.Atoi(parts[1])
		message = parts[2]
	}
	for i, content := range strings.Split(string(text), "\n") {
		indent := content[:len(content)-len(strings.TrimLeft(content, " \t"))]
		if strings.Contains(indent, "\t") && i+1 >= line-1 {
			f.problem(i+1, "", "the line is indented with a tab; YAML allows only spaces")
			return
		}
		if parts := needsQuotes.FindStringSubmatch(content); parts != nil {
			f.problem(i+1, "", "YAML does not take %s as text; put the value in quotes", parts[1])
			return
		}
	}
	f.problem(line, "", "invalid YAML: %s", message)
}
