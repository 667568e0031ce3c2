package rowfile

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"google.golang.org/protobuf/reflect/protoreflect"
)

// An AmbiguityError reports a value with several meanings, such as the date 01/02/2026, if the rest of the file does not show
// which one is right. The same question applies to other rows, so the import stops until a flag answers it.
type AmbiguityError struct {
	// question is the same for all values that one answer explains.
	question string
	text     string
}

func (e *AmbiguityError) Error() string { return e.text }

func ambiguous(question, format string, args ...any) error {
	return &AmbiguityError{question, fmt.Sprintf(format, args...)}
}

// A choice collects the evidence for one convention, such as the decimal separator. A value with only one meaning proves
// an alternative: 1,5 proves the comma.
type choice[T comparable] struct {
	proved []T
	// assumed is the alternative that was used to read an ambiguous value; zero if there was no such value.
	assumed T
}

// prove records a value that has one meaning. It fails if an earlier value was read in another way,
// which happens only beyond the surveyed start of a stream.
func (c *choice[T]) prove(alternative T, flag string) error {
	if slices.Contains(c.proved, alternative) {
		return nil
	}
	var none T
	if c.assumed != none && c.assumed != alternative {
		return ambiguous(flag, "contradicts how earlier rows of this column were read; check their actors, and use %s", flag)
	}
	c.proved = append(c.proved, alternative)
	return nil
}

// only returns the alternative that all values agree on, or the zero value.
func (c *choice[T]) only() (alternative T) {
	if len(c.proved) == 1 {
		return c.proved[0]
	}
	return alternative
}

// decide returns the alternative that a column's values prove, or else the alternative of the whole file. If
// no value proves an alternative, decide returns the fallback. The zero value means that the convention is
// unknown.
func decide[T comparable](column, file *choice[T], fallback T) T {
	var none T
	decided := fallback
	switch {
	case len(column.proved) > 0:
		decided = column.only()
	case len(file.proved) > 0:
		decided = file.only()
	}
	if column.assumed != none && column.assumed != decided { // later rows of a stream contradict how earlier rows were read
		return none
	}
	return decided
}

// conventions are how a column or a file writes its values.
type conventions struct {
	decimal choice[byte]
	order   choice[DateOrder]
	unit    choice[TimeUnit]
	// hasInteger is set once a number has no separator, such as 750, and hasTrailingZero once a number ends like 1.500.
	// A program that pads its fractions with zeros would have written 750.000. So if a column has both, its points may
	// separate thousands.
	hasInteger, hasTrailingZero bool
	// hasFullYear is set once a time has a year with four digits. That shows how the column writes its times. A bare number
	// or a year with two digits is then an error of its row, and not an ambiguity that stops the import.
	hasFullYear bool
}

func (m *Mapper) conventionsOf(field protoreflect.FieldDescriptor) *conventions {
	if m.columns[field] == nil {
		m.columns[field] = &conventions{}
	}
	return m.columns[field]
}

// A doubt is an ambiguous value that the survey has met. Conclude reads it again, because later rows may explain it.
type doubt struct {
	line   int64
	column column
	text   string
	from   origin
}

// survey is the state of the pass that learns the conventions.
type survey struct {
	line int64
	// doubts holds the first value of each column for each question.
	doubts []doubt
	seen   map[doubtKey]bool
}

type doubtKey struct {
	field    protoreflect.FieldDescriptor
	question string
}

// Survey learns the conventions from a row, which has cells or is a JSON object. Call it for all rows
// that can be read ahead, and then [Mapper.Conclude].
func (m *Mapper) Survey(line int64, cells []string, object []byte) {
	if m.survey == nil {
		m.survey = &survey{seen: map[doubtKey]bool{}}
	}
	m.survey.line = line
	if object != nil {
		_, _, _ = m.Object(object) // the second pass reports the problems of rows
		return
	}
	for i, c := range m.header {
		if c.field != nil && cells[i] != "" {
			m.observe(c, cells[i], inCell)
		}
	}
}

// observe reads a value only to learn conventions from it. It keeps the first ambiguous value for each column and question.
func (m *Mapper) observe(c column, text string, from origin) {
	field := c.field.last()
	e, ok := errors.AsType[*AmbiguityError](m.read(field, text, from))
	if !ok {
		return
	}
	key := doubtKey{field, e.question}
	if !m.survey.seen[key] {
		m.survey.seen[key] = true
		m.survey.doubts = append(m.survey.doubts, doubt{m.survey.line, c, strings.Clone(text), from})
	}
}

// read parses a value that depends on conventions, and drops the result. Parsing records what the value proves.
func (m *Mapper) read(field protoreflect.FieldDescriptor, text string, from origin) (err error) {
	switch kind := scalarKind(field); {
	case field.IsList() || text == "":
	case isTimestamp(field):
		_, err = m.time(field, text)
	case isNumeric(kind) && isDigits(strings.TrimPrefix(text, "-")):
		m.conventionsOf(field).hasInteger = true
	case isNumeric(kind):
		_, err = m.number(field, text, from)
	}
	return err
}

// Conclude ends the survey. It returns an error for the first value that is still ambiguous.
func (m *Mapper) Conclude() error {
	s := cmp.Or(m.survey, &survey{})
	m.survey = nil
	for _, d := range s.doubts {
		if err := m.read(d.column.field.last(), d.text, d.from); isAmbiguity(err) {
			return fmt.Errorf("line %d: %w", d.line, valueError(d.column, d.text, err))
		}
	}
	return nil
}

func isAmbiguity(err error) bool {
	_, ok := errors.AsType[*AmbiguityError](err)
	return ok
}

// DecimalComma reports whether a number in the file, or the configuration, has a decimal comma.
func (m *Mapper) DecimalComma() bool {
	return m.cfg.Decimal == ',' || slices.Contains(m.file.decimal.proved, ',')
}

// Flags returns the flags that state the conventions which the file has proved. An import of a part of the file, such as
// its bad rows, needs these flags, because that part may lack the values that gave the proof.
func (m *Mapper) Flags() (flags []string) {
	// A flag is needed only if some value was ambiguous.
	var ambiguousNumbers, ambiguousDates bool
	for _, c := range m.columns {
		ambiguousNumbers = ambiguousNumbers || c.decimal.assumed != 0
		ambiguousDates = ambiguousDates || c.order.assumed != ""
	}
	if separator := m.file.decimal.only(); separator != 0 && ambiguousNumbers {
		flags = append(flags, "--decimal", map[byte]string{'.': "point", ',': "comma"}[separator])
	}
	if order := m.file.order.only(); order != "" && ambiguousDates {
		flags = append(flags, "--date-format", string(order))
	}
	return flags
}

// scalarKind returns the kind of a field's value, also within a wrapper such as DoubleValue.
func scalarKind(field protoreflect.FieldDescriptor) protoreflect.Kind {
	if message := field.Message(); message != nil && message.ParentFile().Path() == "google/protobuf/wrappers.proto" {
		return message.Fields().ByName("value").Kind()
	}
	return field.Kind()
}

func isTimestamp(field protoreflect.FieldDescriptor) bool {
	return field.Message() != nil && field.Message().FullName() == "google.protobuf.Timestamp"
}

func isNumeric(kind protoreflect.Kind) bool {
	switch kind {
	case protoreflect.StringKind, protoreflect.BytesKind, protoreflect.BoolKind, protoreflect.EnumKind,
		protoreflect.MessageKind, protoreflect.GroupKind:
		return false
	}
	return true
}

// holdsText reports whether any word can be a value of a field.
func holdsText(field protoreflect.FieldDescriptor) bool {
	kind := scalarKind(field)
	return field.IsList() || (!isNumeric(kind) && kind != protoreflect.BoolKind && !isTimestamp(field))
}

// Uses reports whether the cells of a column are imported, and whether any word is valid there.
func (m *Mapper) Uses(position int) (name string, used, text bool) {
	if position >= len(m.header) {
		return "", false, false
	}
	c := m.header[position]
	return c.name, c.isKey || c.field != nil, c.field == nil || holdsText(c.field.last())
}
