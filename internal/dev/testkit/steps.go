package testkit

import (
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
)

// Step is a line of a scenario: a verb, its arguments, and options of the form NAME=VALUE.
type Step struct {
	Verb    string
	Options map[string]string
	t       *testing.T
	args    []string
}

// Arg returns an argument, or "" if there are fewer.
func (s Step) Arg(i int) string {
	if i >= len(s.args) {
		return ""
	}
	return s.args[i]
}

// Number returns a numeric argument.
func (s Step) Number(i int) int { return s.parse(s.Arg(i)) }

// Int returns a numeric option, or its default.
func (s Step) Int(name string, otherwise int) int {
	if text, found := s.Options[name]; found {
		return s.parse(text)
	}
	return otherwise
}

func (s Step) parse(text string) int {
	n, err := strconv.Atoi(text)
	if err != nil {
		s.t.Fatalf("%s: %v", s.Verb, err)
	}
	return n
}

// RunSteps runs the scenarios in a file. It suits many short steps, which would take four lines each with package datadriven.
//
// Each paragraph is a scenario, for which start returns the function that takes its steps. A line is a comment, or
// "STEP => EVENT, EVENT", or only a step if nothing may happen. With rewrite, the file gets the actual events.
func RunSteps(t *testing.T, path string, rewrite bool, start func(*testing.T) func(Step) (events []string)) {
	data, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	paragraphs := strings.Split(strings.TrimSpace(strings.ReplaceAll(string(data), "\r\n", "\n")), "\n\n")
	first := 1
	for p := range paragraphs {
		lines := strings.Split(paragraphs[p], "\n")
		t.Run(fmt.Sprint(filepath.Base(path), ":", first), func(t *testing.T) {
			take := start(t)
			for i, line := range lines {
				if strings.HasPrefix(line, "#") {
					continue
				}
				text, want, _ := strings.Cut(line, " => ")
				got := abridge(take(ParseStep(t, text)))
				if got != want && !rewrite {
					t.Fatalf("%s:%d: %s\n got: %s\nwant: %s", path, first+i, text, got, want)
				}
				lines[i] = strings.TrimSuffix(text+" => "+got, " => ")
			}
		})
		paragraphs[p] = strings.Join(lines, "\n")
		first += len(lines) + 1
	}
	if rewrite {
		if err := os.WriteFile(path, []byte(strings.Join(paragraphs, "\n\n")+"\n"), 0o600); err != nil {
			t.Fatal(err)
		}
	}
}

// ParseStep returns the step in a line without events.
func ParseStep(t *testing.T, text string) Step {
	words := strings.Fields(text)
	s := Step{t: t, Verb: words[0], Options: map[string]string{}}
	for _, word := range words[1:] {
		if name, value, isOption := strings.Cut(word, "="); isOption {
			s.Options[name] = value
		} else {
			s.args = append(s.args, word)
		}
	}
	return s
}

// abridge joins events, and only counts the middle of a long list.
func abridge(events []string) string {
	if n := len(events); n > 7 {
		events = []string{events[0], fmt.Sprintf("(%d more)", n-4), events[n-3], events[n-2], events[n-1]}
	}
	return strings.Join(events, ", ")
}
