package index

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"
)

// FilterBytesMax limits the text of a filter.
const FilterBytesMax = 16 << 10

// The operators that are not spelled out elsewhere.
const (
	startsWith = "starts with"
	unequal    = "!="
)

// condition compares a field with a value.
type condition struct{ field, operator, value string }

// CheckFilter checks the syntax of a filter.
func CheckFilter(filter string) error {
	_, err := parseFilter(filter)
	return err
}

// parseFilter parses a filter that selects a range of an index.
func parseFilter(filter string) ([]condition, error) { return parseConditions(filter, false) }

// parseConditions parses conditions that are joined by "and".
func parseConditions(filter string, allowUnequal bool) ([]condition, error) {
	switch {
	case len(filter) > FilterBytesMax:
		return nil, fmt.Errorf("the filter has %d bytes, and the limit is %d", len(filter), FilterBytesMax)
	case !utf8.ValidString(filter):
		return nil, errors.New("the filter is not valid UTF-8")
	}
	s := &scanner{strings.TrimSpace(strings.TrimPrefix(filter, "\uFEFF")), allowUnequal}
	var conditions []condition
	for {
		c, err := s.condition()
		if err != nil {
			return nil, err
		}
		conditions = append(conditions, c)
		if s.rest == "" {
			return conditions, nil
		}
		if !s.keyword("and") {
			return nil, s.expected(`"and" or the end (quote values that contain spaces)`)
		}
	}
}

// scanner reads a filter. Its rest never starts with a space.
type scanner struct {
	rest         string
	allowUnequal bool
}

func (s *scanner) take(n int) string {
	token := s.rest[:n]
	s.rest = strings.TrimSpace(s.rest[n:])
	return token
}

// wordLength is the distance to the next space or delimiter.
func (s *scanner) wordLength(delimiters string) int {
	if n := strings.IndexFunc(s.rest, func(r rune) bool { return unicode.IsSpace(r) || strings.ContainsRune(delimiters, r) }); n >= 0 {
		return n
	}
	return len(s.rest)
}

func (s *scanner) keyword(word string) bool {
	n := s.wordLength(`"'`)
	return strings.EqualFold(s.rest[:n], word) && s.take(n) != ""
}

func (s *scanner) expected(what string) error {
	if s.rest == "" {
		return fmt.Errorf("the filter ends too early: expected %s", what)
	}
	return fmt.Errorf("the filter is invalid at %.40q: expected %s", s.rest, what)
}

func (s *scanner) condition() (c condition, err error) {
	if c.field = s.take(s.wordLength(`=<>!~^:("'`)); c.field == "" {
		return c, s.expected(`a condition such as email = "a@b.c"`)
	}
	switch c.operator = s.operator(); {
	case c.operator != "":
	case s.allowUnequal:
		return c, s.expected(`=, !=, <, <=, >, >= or "starts with"`)
	default:
		return c, s.expected(`=, <, <=, >, >= or "starts with"`)
	}
	c.value, err = s.value()
	return c, err
}

func (s *scanner) operator() string {
	if s.allowUnequal && strings.HasPrefix(s.rest, unequal) && !strings.HasPrefix(s.rest, "!==") {
		return s.take(len(unequal))
	}
	switch n := len(s.rest) - len(strings.TrimLeft(s.rest, "=<>~")); s.rest[:n] {
	case "=", "==":
		return s.take(n)[:1]
	case "<", "<=", ">", ">=":
		return s.take(n)
	}
	if s.keyword("starts") && s.keyword("with") {
		return startsWith
	}
	return ""
}

func (s *scanner) value() (string, error) {
	switch first, size := utf8.DecodeRuneInString(s.rest); {
	case size == 0, first == '?':
		return "", s.expected("a value")
	case first == '"':
		quoted, err := strconv.QuotedPrefix(s.rest)
		if err != nil {
			return "", s.expected(`a closing ", and \\ for a backslash`)
		}
		return strconv.Unquote(s.take(len(quoted)))
	case first == '\'':
		value, _, closed := strings.Cut(s.rest[1:], "'")
		if !closed {
			return "", s.expected("a closing '")
		}
		s.take(len(value) + 2)
		return value, nil
	case strings.ContainsRune("“”„‘’`", first):
		return "", s.expected(`straight quotes, " or '`)
	}
	return s.take(s.wordLength("")), nil
}
