// Package configfile is part of the engine: it reads flat configuration files in YAML, JSON and
// TOML, with the line of each setting.
package configfile

import (
	"cmp"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/ringmaster/ringmaster/internal/yamlfile"
)

// A Setting is one key of a file.
type Setting struct {
	Key  string
	Line int
	// Values holds the text of the value, or of each item of a list. It is empty for a key
	// without a value.
	Values []string
	// List is set for a list.
	List bool
}

// A Problem is a mistake in a file.
type Problem struct {
	// Line is 0 if the problem concerns the whole file.
	Line int `json:"line"`
	// Key is the key as written; empty for a syntax error.
	Key  string `json:"key,omitempty"`
	Text string `json:"message"`
}

// ErrFormat is the error of a file name with an unknown extension.
var ErrFormat = errors.New("the name of a configuration file ends with .yaml, .yml, .json or .toml")

// Parse returns the settings of a file, and all its problems. The extension of the name
// selects the format. Text is UTF-8 without a byte order mark.
func Parse(name string, text []byte) ([]Setting, []Problem, error) {
	var f file
	switch extension := strings.ToLower(filepath.Ext(name)); extension {
	case ".yaml", ".yml", ".json":
		switch {
		case isJSON(text):
			f.json(text)
		case extension == ".json":
			f.lenientJSON(text)
		default:
			f.yaml(text)
		}
	case ".toml":
		f.toml(text)
	default:
		return nil, nil, ErrFormat
	}
	slices.SortStableFunc(f.problems, func(a, b Problem) int { return a.Line - b.Line })
	return f.settings, f.problems, nil
}

type file struct {
	settings []Setting
	problems []Problem
}

func (f *file) problem(line int, key, format string, args ...any) {
	f.problems = append(f.problems, Problem{line, key, fmt.Sprintf(format, args...)})
}

// syntaxProblem reports a syntax error of JSON or TOML. Their parsers name only a byte of an unusual space.
func (f *file) syntaxProblem(text []byte, line int, message string) {
	f.problem(line, "", "%s", cmp.Or(yamlfile.OddSpace(strings.Split(string(text), "\n")[line-1]), message))
}

// add adds a setting unless the file already has its key.
func (f *file) add(s Setting) {
	if at := slices.IndexFunc(f.settings, func(other Setting) bool { return other.Key == s.Key }); at >= 0 {
		f.problem(s.Line, s.Key, "%s is already set in line %d", s.Key, f.settings[at].Line)
		return
	}
	f.settings = append(f.settings, s)
}

// table reports a table where a value belongs. The settings have no sections.
func (f *file) table(line int, key string) {
	f.problem(line, key, "%s is a section; write its settings at the top level", key)
}
