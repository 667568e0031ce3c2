package actordata

import (
	"cmp"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cmd/internal/rowfile"
	"github.com/ringmaster/ringmaster/internal/protocol"
)

// The columns that are not fields. No field can have these names.
const (
	keyColumn     = "(key)"
	versionColumn = "(version)"
	base64Column  = "(base64)"
)

// CSV converts states to the rows of a table and back. It is safe for concurrent use.
type CSV struct {
	types  *Types
	header []string
	// fields has nil for the other columns, and for fields that the state lacks.
	fields []protoreflect.FieldDescriptor
}

// IsCSVHeader reports whether a row is the header of an export.
func IsCSVHeader(header []string) bool {
	return slices.ContainsFunc(header, func(name string) bool { return strings.EqualFold(strings.TrimSpace(name), keyColumn) })
}

// CSVHeader returns the header of an export: the key, the version, each field, and the binary form.
func (t *Types) CSVHeader() []string {
	header := []string{keyColumn, versionColumn}
	fields := t.State.Descriptor().Fields()
	for i := range fields.Len() {
		header = append(header, fields.Get(i).JSONName())
	}
	return append(header, base64Column)
}

// CSV returns the converter for a table. Its columns may have any order, and all but the key may
// be missing.
func (t *Types) CSV(header []string) (*CSV, error) {
	md := t.State.Descriptor()
	if md.ParentFile().Package() == "google.protobuf" && md.Fields().Len() > 0 {
		return nil, fmt.Errorf("the state of %s is a %s, which has no columns; use JSON Lines", t.Kind, md.FullName())
	}
	c := &CSV{types: t}
	known := t.CSVHeader()
	for _, name := range header {
		name = strings.TrimSpace(name)
		i := slices.Index(known, name)
		if i < 0 {
			i = slices.IndexFunc(known, func(k string) bool { return strings.EqualFold(k, strings.ReplaceAll(name, "_", "")) })
		}
		switch {
		case i < 0: // spreadsheets add columns without names, and an earlier release may have had further fields
		case slices.Contains(c.header, known[i]):
			return nil, fmt.Errorf("the column %q appears twice", name)
		default:
			name = known[i]
		}
		c.header = append(c.header, name)
		c.fields = append(c.fields, md.Fields().ByJSONName(name))
	}
	if !slices.Contains(c.header, keyColumn) {
		return nil, fmt.Errorf("the column %s is missing", keyColumn)
	}
	return c, nil
}

// Row returns the cells of an actor. binary reports whether its state needed base64.
func (c *CSV) Row(a Actor) (row []string, binary bool) {
	state := c.types.toText(c.types.State, a.State)
	var values map[string]json.RawMessage
	_ = json.Unmarshal(state.json, &values) // without JSON, the cells stay empty
	for name := range values {
		if name[0] == '[' { // extensions have no column
			values, state.binary = nil, a.State
		}
	}
	for i, name := range c.header {
		switch value := values[name]; {
		case name == keyColumn:
			row = append(row, textCell(a.Key))
		case name == versionColumn:
			row = append(row, strconv.FormatUint(a.Version, 10))
		case name == base64Column && state.binary != nil:
			row = append(row, "'"+base64.StdEncoding.EncodeToString(state.binary))
		case value == nil:
			row = append(row, "")
		default:
			row = append(row, valueCell(c.fields[i], value))
		}
	}
	return row, state.binary != nil
}

// AppendCSV appends a row as RFC 4180 has it. The writer of encoding/csv would also change the line breaks within cells to CRLF.
func AppendCSV(line []byte, row []string) []byte {
	for i, cell := range row {
		if i > 0 {
			line = append(line, ',')
		}
		if strings.ContainsAny(cell, ",\"\n") || cell == `\.` { // PostgreSQL ends its input at the latter
			cell = `"` + strings.ReplaceAll(cell, `"`, `""`) + `"`
		}
		line = append(line, cell...)
	}
	return append(line, "\r\n"...)
}

// Parse reads a row. An empty cell is a field without a value.
func (c *CSV) Parse(row []string) (Actor, error) {
	a, object := Actor{Kind: c.types.Kind, KeepBuckets: true}, []byte{'{'}
	var state text
	if len(row) < len(c.header) { // the file may be cut off
		return a, fmt.Errorf("the row has %d cells, and the header %d", len(row), len(c.header))
	}
	for i, cell := range row {
		var err error
		// An export escapes every CR, so a writer of the file has converted these line breaks. Releases up to 0.6.0 did.
		cell = lineBreaks.Replace(cell)
		switch {
		case cell == "":
		case i >= len(c.header) || c.header[i] == "":
			return a, fmt.Errorf("cell %d has no column in the header", i+1)
		case !utf8.ValidString(cell):
			err = errors.New("it is not valid UTF-8")
		case c.header[i] == keyColumn:
			a.Key, err = cellText(cell)
			err = cmp.Or(err, checkCell(nil, cell))
		case c.header[i] == versionColumn:
			a.Version, err = parseVersion(cell)
		case c.header[i] == base64Column:
			state.binary, err = base64.StdEncoding.DecodeString(strings.TrimPrefix(cell, "'"))
		default:
			object, err = appendValue(appendName(object, c.header[i]), c.fields[i], cell)
			err = cmp.Or(checkCell(c.fields[i], cell), err)
		}
		if err != nil {
			return a, fmt.Errorf("column %s: %w", c.header[i], err)
		}
	}
	err := actors.ValidateKey(a.Key)
	if err != nil {
		return a, err
	}
	if len(object) > 1 || state.binary == nil {
		state.json = append(c.appendEmptied(object, row, state), '}')
	}
	a.State, err = c.types.fromText(c.types.State, state)
	if err != nil {
		return a, fmt.Errorf("state: %w", err)
	}
	return a, nil
}

var lineBreaks = strings.NewReplacer("\r\n", "\n", "\r", "\n")

// parseVersion accepts 1.0, as tools write a column of numbers that has an empty cell.
func parseVersion(cell string) (uint64, error) {
	version, err := strconv.ParseUint(strings.TrimSuffix(cell, ".0"), 10, 64)
	if err != nil {
		return 0, fmt.Errorf("%.40q is not a version; leave the cell empty for the current one", cell)
	}
	return version, nil
}

func appendName(object []byte, name string) []byte {
	if len(object) > 1 {
		object = append(object, ',')
	}
	return append(appendString(object, name), ':')
}

// appendEmptied adds the empty cells of a row with a binary form, which must not fill them as it fills missing columns.
func (c *CSV) appendEmptied(object []byte, row []string, state text) []byte {
	if state.binary == nil {
		return object
	}
	for i, fd := range c.fields {
		if fd != nil && row[i] == "" && !nullIsValue(fd) {
			object = append(appendName(object, c.header[i]), "null"...)
		}
	}
	return object
}

func nullIsValue(fd protoreflect.FieldDescriptor) bool {
	return (fd.Message() != nil && fd.Message().FullName() == "google.protobuf.Value") ||
		(fd.Enum() != nil && fd.Enum().FullName() == "google.protobuf.NullValue")
}

// groupedNumber matches a thousand as some spreadsheets write it. Protobuf's JSON would read 1.000 as 1.
var groupedNumber = regexp.MustCompile(`^-?[1-9]\d{0,2}\.000$`)

// checkCell rejects what a spreadsheet has destroyed. An export escapes the values that look the same. fd is nil for the key.
func checkCell(fd protoreflect.FieldDescriptor, cell string) error {
	kind := protoreflect.StringKind
	if fd != nil && fd.Message() != nil && fd.Message().ParentFile().Path() == "google/protobuf/wrappers.proto" {
		kind = fd.Message().Fields().Get(0).Kind()
	} else if fd != nil {
		kind = fd.Kind()
	}
	if kind == protoreflect.DoubleKind || kind == protoreflect.FloatKind {
		return nil
	}
	if kind != protoreflect.StringKind && groupedNumber.MatchString(cell) {
		return fmt.Errorf("%q may be a fraction or have a thousands separator; write the integer with digits only", cell)
	}
	if err := rowfile.CheckText(cell); err != nil {
		return fmt.Errorf("%.60q %w", cell, err)
	}
	return nil
}

// Exported reports whether a row has a version, which an export writes in each row, and people don't.
func (c *CSV) Exported(row []string) bool {
	i := slices.Index(c.header, versionColumn)
	return i >= 0 && row[i] != ""
}

// A cell has one of three forms:
//
//   - After an apostrophe, the rest is literal. This keeps a spreadsheet from running a formula, and
//     from converting a text or rounding a number.
//   - With a double quote at the start, it is a JSON string, for characters that CSV readers change.
//   - Otherwise it is the text or number itself, or the JSON of a list or message.
var (
	// exactNumber matches the numbers that spreadsheets save as they read them.
	exactNumber = regexp.MustCompile(`^-?(0|[1-9]\d{0,10}|(0|[1-9]\d{0,5})\.\d{0,3}[1-9])$`)
	// converted matches texts that spreadsheets take for a formula, number, date or truth value.
	converted = regexp.MustCompile(`^['"=+\-@#＝＋－＠]|^[\d\s.,:/%$€£()+-]+([eE][+-]?\d+)?$|^(?i:true|false)$|^\d{1,` +
		`4}[-/ ]\pL{3}([-/ ]\d+)?$|^(?i:jan|feb|mar|apr|may|jun|jul|aug|sep|oct|nov|dec)\pL{0,6}[-/ ]?\d{1,4}$`)
	// innerFormula matches a formula within a cell. A spreadsheet that expects semicolons ignores the
	// quotes around such a cell, and splits it.
	innerFormula = regexp.MustCompile(`[;\n][\s"\\]*[=+\-@＝＋－＠]`)
)

func textCell(s string) string {
	switch {
	case s != strings.TrimSpace(s) || innerFormula.MatchString(s) ||
		strings.ContainsFunc(s, func(r rune) bool { return (r != '\n' && unicode.IsControl(r)) || r == '\ufeff' }):
		return jsonCell(appendString(nil, s))
	case s == "" || (converted.MatchString(s) && (s[0] == '-' || !exactNumber.MatchString(s))):
		return "'" + s
	}
	return s
}

// jsonCell escapes the semicolons that precede a formula. In JSON, they can only be within strings.
func jsonCell(value []byte) string {
	return innerFormula.ReplaceAllStringFunc(string(value), func(s string) string { return `\u003b` + s[1:] })
}

func valueCell(fd protoreflect.FieldDescriptor, value json.RawMessage) string {
	var s string
	if json.Unmarshal(value, &s) != nil || value[0] != '"' || isJSON(fd) {
		s = jsonCell(value)
		if isNumber := s[0] == '-' || (s[0] >= '0' && s[0] <= '9'); !isNumber || exactNumber.MatchString(s) {
			return s
		}
		return "'" + s
	}
	if (fd.Kind() != protoreflect.StringKind && exactNumber.MatchString(s)) || (s == "" && !fd.HasPresence()) {
		return s
	}
	return textCell(s)
}

// isJSON reports whether the cells of a field have JSON rather than text.
func isJSON(fd protoreflect.FieldDescriptor) bool {
	if fd.IsList() || fd.Message() == nil {
		return fd.IsList()
	}
	return fd.Message().FullName() != "google.protobuf.Timestamp" && fd.Message().FullName() != "google.protobuf.Duration"
}

func cellText(cell string) (string, error) {
	if cell[0] != '"' {
		return strings.TrimPrefix(cell, "'"), nil
	}
	var s string
	if json.Unmarshal([]byte(cell), &s) != nil {
		return "", errors.New("a cell that starts with a double quote must be a JSON string; for other text, put an apostrophe before it")
	}
	return s, protocol.CheckJSONText([]byte(cell))
}

// appendValue appends the JSON of a cell. fd is nil if the state lacks the field.
func appendValue(object []byte, fd protoreflect.FieldDescriptor, cell string) ([]byte, error) {
	if fd == nil {
		if lower := strings.ToLower(cell); lower == "false" || cell == "[]" || cell == "{}" {
			return append(object, lower...), nil
		}
		return appendString(object, cell), nil
	}
	if isJSON(fd) {
		cell = strings.TrimPrefix(cell, "'")
		if strings.EqualFold(cell, "true") || strings.EqualFold(cell, "false") {
			cell = strings.ToLower(cell)
		}
		if !json.Valid([]byte(cell)) {
			return nil, fmt.Errorf("%.40q is not JSON", cell)
		}
		return append(object, cell...), nil
	}
	s, err := cellText(cell)
	lower := strings.ToLower(s)
	switch _, notNumber := strconv.ParseInt(s, 10, 32); {
	case fd.Kind() == protoreflect.BoolKind && (lower == "true" || lower == "false"):
		return append(object, lower...), err
	case fd.Kind() == protoreflect.EnumKind && (notNumber == nil || s == "null"):
		return append(object, s...), err
	}
	return appendString(object, s), err // protobuf's JSON accepts numbers as strings
}
