package configfile

import (
	"errors"
	"strings"

	"github.com/pelletier/go-toml/v2/unstable"
)

func (f *file) toml(text []byte) {
	var p unstable.Parser
	p.Reset(text)
	section := false
	for p.NextExpression() {
		e := p.Expression()
		line, key := tomlKey(&p, e)
		switch {
		case e.Kind != unstable.KeyValue:
			section = true
			f.table(line, key)
		case section:
			// The section is reported already.
		case strings.Contains(key, "."), e.Value().Kind == unstable.InlineTable:
			f.table(line, key)
		default:
			f.tomlSetting(Setting{Key: key, Line: line}, e.Value())
		}
	}
	if syntax, ok := errors.AsType[*unstable.ParserError](p.Error()); ok {
		line := strings.Count(string(text), "\n") + 1
		if len(syntax.Highlight) > 0 {
			line = p.Shape(p.Range(syntax.Highlight)).Start.Line
		}
		f.syntaxProblem(text, line, "invalid TOML: "+syntax.Message+`; write settings as NAME = "VALUE"`)
	}
}

// tomlKey returns the line and the dotted key of an expression.
func tomlKey(p *unstable.Parser, e *unstable.Node) (line int, key string) {
	var parts []string
	for keys := e.Key(); keys.Next(); {
		if line == 0 {
			line = p.Shape(keys.Node().Raw).Start.Line
		}
		parts = append(parts, string(keys.Node().Data))
	}
	return line, strings.Join(parts, ".")
}

func (f *file) tomlSetting(s Setting, value *unstable.Node) {
	if value.Kind != unstable.Array {
		s.Values = []string{string(value.Data)}
		f.add(s)
		return
	}
	s.List = true
	for items := value.Children(); items.Next(); {
		item := items.Node()
		switch item.Kind {
		case unstable.Comment:
		case unstable.Array, unstable.InlineTable:
			f.problem(s.Line, s.Key, "an item of %s is not a plain value", s.Key)
			return
		default:
			s.Values = append(s.Values, string(item.Data))
		}
	}
	f.add(s)
}
