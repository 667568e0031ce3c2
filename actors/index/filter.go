package index

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"
)

// FilterBytesMax limits the text of a filter. It is enough for a thousand quoted UUIDs.
const FilterBytesMax = 48 << 10

// The operators that are not spelled out elsewhere.
const (
	startsWith = "starts with"
	unequal    = "!="
	// oneOf is also the operator of =, which is a list of one value.
	oneOf = "in"
)

// condition compares a field with a value, or with any number of values for oneOf.
type condition struct {
	field, operator string
	values          []string
}

// CheckFilter checks the syntax of a filter.
func CheckFilter(filter string) error {
	_, err := parseFilter(filter)
	return err
}

// parseFilter parses conditions that are joined by "and".
func parseFilter(filter string) ([]condition, error) {
	switch {
	case len(filter) > FilterBytesMax:
		return nil, fmt.Errorf("the filter has %d bytes, and the limit is %d", len(filter), FilterBytesMax)
	case !utf8.ValidString(filter):
		return nil, errors.New("the filter is not valid UTF-8")
	}
	s := &scanner{strings.TrimSpace(strings.TrimPrefix(filter, "\uFEFF"))}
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
		if s.keyword("or") {
			return nil, errors.New(`a filter has no "or"; for several values of one field, write FIELD in (a, b)`)
		}
		if !s.keyword("and") {
			return nil, s.expected(`"and" or the end (quote values that contain spaces)`)
		}
	}
}

// scanner reads a filter. Its rest never starts with a space.
type scanner struct{ rest string }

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
	n := s.wordLength(`"'(`)
	return strings.EqualFold(s.rest[:n], word) && s.take(n) != ""
}

func (s *scanner) expected(what string) error {
	if s.rest == "" {
		return fmt.Errorf("the filter ends too early: expected %s", what)
	}
	return fmt.Errorf("the filter is invalid at %.40q: expected %s", s.rest, what)
}

func (s *scanner) condition() (c condition, err error) {
	c.field = s.take(s.wordLength(`=<>!~^:("'`))
	if c.field == "" {
		return c, s.expected(`a condition such as email = "a@b.c"`)
	}
	if s.keyword(oneOf) {
		c.operator = oneOf
		c.values, err = s.list()
		return c, err
	}
	c.operator = s.operator()
	switch c.operator {
	case "":
		return c, s.expected(`=, !=, <, <=, >, >=, "in" or "starts with"`)
	case "=":
		c.operator = oneOf
	}
	value, err := s.value("")
	c.values = []string{value}
	return c, err
}

// symbol takes a punctuation mark, if it is next.
func (s *scanner) symbol(mark string) bool {
	return strings.HasPrefix(s.rest, mark) && s.take(len(mark)) != ""
}

// list reads values in parentheses. There may be none.
func (s *scanner) list() (values []string, err error) {
	if !s.symbol("(") {
		return nil, s.expected("values in parentheses, such as (a, b)")
	}
	for !s.symbol(")") {
		if len(values) > 0 && !s.symbol(",") {
			return nil, s.expected(`"," or ")" (quote values that contain spaces)`)
		}
		if len(values) == RangesMax {
			return nil, fmt.Errorf(`the filter has more than %d values after "in"; split it into several lookups`, RangesMax)
		}
		value, err := s.value(",()")
		if err != nil {
			return nil, err
		}
		values = append(values, value)
	}
	return values, nil
}

func (s *scanner) operator() string {
	if !strings.HasPrefix(s.rest, "!==") && s.symbol(unequal) {
		return unequal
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

// value reads a value. Without quotes, it ends at a space or a delimiter.
func (s *scanner) value(delimiters string) (string, error) {
	switch first, size := utf8.DecodeRuneInString(s.rest); {
	case size == 0, first == '?', strings.ContainsRune(delimiters, first):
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
	return s.take(s.wordLength(delimiters)), nil
}
