package configfile

import (
	"bytes"
	"encoding/json"
	"errors"
	"slices"
	"strconv"
	"strings"
)

// isJSON reports whether a text is a JSON object. The YAML parser rejects some of them, such as
// those with the escapes \/ and \ud83d.
func isJSON(text []byte) bool {
	return bytes.HasPrefix(bytes.TrimSpace(text), []byte("{")) && json.Valid(text)
}

// json reads a valid JSON object, so the decoder cannot fail.
func (f *file) json(text []byte) {
	d := json.NewDecoder(bytes.NewReader(text))
	d.UseNumber()
	_, _ = d.Token() // the opening brace
	for d.More() {
		token, _ := d.Token()
		key, _ := token.(string)
		s := Setting{Key: key, Line: lineAt(text, d.InputOffset())}
		var value any
		_ = d.Decode(&value)
		f.jsonSetting(s, value)
	}
}

func (f *file) jsonSetting(s Setting, value any) {
	items := []any{value}
	if list, ok := value.([]any); ok {
		s.List, items = true, list
	}
	for _, item := range items {
		switch item := item.(type) {
		case nil:
		case string:
			s.Values = append(s.Values, item)
		case json.Number:
			s.Values = append(s.Values, item.String())
		case bool:
			s.Values = append(s.Values, strconv.FormatBool(item))
		default:
			if s.List {
				f.problem(s.Line, s.Key, "an item of %s is not a plain value", s.Key)
			} else {
				f.table(s.Line, s.Key)
			}
			return
		}
	}
	f.add(s)
}

// lenientJSON reads a .json file that is not valid JSON. It accepts what YAML accepts, such as a
// comma after the last value, and otherwise reports the mistake in terms of JSON.
func (f *file) lenientJSON(text []byte) {
	f.yaml(text)
	syntax, invalid := errors.AsType[*json.SyntaxError](json.Unmarshal(text, new(any)))
	unreadable := slices.ContainsFunc(f.problems, func(p Problem) bool { return p.Key == "" })
	commented := slices.ContainsFunc(f.settings, func(s Setting) bool { return strings.HasPrefix(s.Key, "/") })
	if invalid && (unreadable || commented) {
		*f = file{}
		f.syntaxProblem(text, lineAt(text, max(syntax.Offset-1, 0)), "invalid JSON: "+syntax.Error())
	}
}

func lineAt(text []byte, offset int64) int { return bytes.Count(text[:offset], []byte("\n")) + 1 }
