package rowfile

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"
	"unicode"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"

	"github.com/ringmaster/ringmaster/actors"
)

// MapperConfig describes a mapping.
type MapperConfig struct {
	// Request is the type of the requests.
	Request protoreflect.MessageType
	// Resolver finds the types in google.protobuf.Any; nil: the types of this program.
	Resolver Resolver
	// Key is the column with the actor's key. It also sets a field of its name.
	Key string
	// Fields maps columns to fields with other names.
	Fields map[string]string
	// Ignore lists the columns that set no field, and IgnoreUnknown adds all that match none.
	Ignore        []string
	IgnoreUnknown bool
	// Decimal is the decimal separator in text, '.' or ','; 0 if it is unknown.
	Decimal byte
	// Zone is the time zone of times without an offset; nil rejects such times.
	Zone *time.Location
	// Order is the order of day, month and year, and Unit is the unit of numeric times; each is empty if unknown.
	Order DateOrder
	Unit  TimeUnit
	// Nulls are the texts that leave a number, a bool or a time unset.
	Nulls []string
	// Legacy reads each value by itself, as the first version of the import did. The journal of an
	// import that this version began matches only such rows.
	Legacy bool
}

// A Resolver finds message types by name.
type Resolver interface {
	protoregistry.MessageTypeResolver
	protoregistry.ExtensionTypeResolver
}

// A Mapper turns the rows of a file into requests. It matches columns with fields by name, and reads values as
// people write them. It is not safe for concurrent use.
//
// The decimal separator, the order of day and month and the unit of numeric times belong to a column.
// A survey of the rows learns them from the values that have only one meaning.
type Mapper struct {
	cfg     MapperConfig
	key     string
	fields  map[string]path
	ignored map[string]bool
	// header lists the columns of a CSV file, and byName the columns seen in JSON rows so far.
	header []column
	byName map[string]column
	// pointMayGroup means that the file's origin may write a thousand as 1.000.
	pointMayGroup bool
	// columns and file hold the conventions that the values have proved. survey is nil outside of the survey.
	columns map[protoreflect.FieldDescriptor]*conventions
	file    conventions
	survey  *survey
	// totals holds the sums of the rows so far, and amounts the numbers of the last row.
	totals  totals
	amounts []float64
	// request and used are reused for each row.
	request protoreflect.Message
	used    []column
}

// A path leads from the request to a field.
type path []protoreflect.FieldDescriptor

func (p path) last() protoreflect.FieldDescriptor { return p[len(p)-1] }

func (p path) String() string {
	names := make([]string, len(p))
	for i, field := range p {
		names[i] = string(field.Name())
	}
	return strings.Join(names, ".")
}

// overlaps reports whether one of two fields is the other or contains it.
func (p path) overlaps(other path) bool {
	n := min(len(p), len(other))
	return n > 0 && slices.Equal(p[:n], other[:n])
}

type column struct {
	name  string
	isKey bool
	// field is nil if the column sets none.
	field path
	// unknown means that the column is neither used nor ignored.
	unknown bool
}

// A ColumnError is a mistake in the names of the columns, rather than in a value.
type ColumnError struct{ text string }

func (e *ColumnError) Error() string { return e.text }

// NewMapper returns a mapper, or an error if cfg.Fields names an unknown field.
func NewMapper(cfg MapperConfig) (*Mapper, error) {
	m := &Mapper{
		cfg: cfg, key: fold(cfg.Key), fields: map[string]path{}, ignored: map[string]bool{}, byName: map[string]column{},
		request: cfg.Request.New(), columns: map[protoreflect.FieldDescriptor]*conventions{},
	}
	for name, field := range cfg.Fields {
		m.fields[fold(name)] = find(cfg.Request.Descriptor(), field)
		if m.fields[fold(name)] == nil {
			return nil, fmt.Errorf("--map %q: %s has no field %q; %s",
				name+"="+field, cfg.Request.Descriptor().Name(), field, m.suggest(field))
		}
	}
	for _, name := range cfg.Ignore {
		m.ignored[fold(name)] = true
	}
	return m, nil
}

// fold removes what differs between "Unit Price", unit_price and unitPrice.
func fold(name string) string {
	return strings.Map(func(r rune) rune {
		if r == '_' || r == '-' || unicode.IsSpace(r) {
			return -1
		}
		return unicode.ToLower(r)
	}, name)
}

// find returns the field with a name such as "address.city"; nil if there is none.
func find(message protoreflect.MessageDescriptor, name string) path {
	var found path
	for part := range strings.SplitSeq(name, ".") {
		if message == nil {
			return nil
		}
		fields := message.Fields()
		field := cmp.Or(fields.ByName(protoreflect.Name(part)), fields.ByJSONName(part))
		for i := 0; field == nil && i < fields.Len(); i++ {
			if f := fields.Get(i); fold(string(f.Name())) == fold(part) || fold(f.JSONName()) == fold(part) {
				field = f
			}
		}
		if field == nil {
			return nil
		}
		found = append(found, field)
		message = nested(field)
	}
	return found
}

// nested returns the type of a field whose own fields can be columns, else nil.
func nested(field protoreflect.FieldDescriptor) protoreflect.MessageDescriptor {
	if field.Message() == nil || field.IsList() || field.IsMap() || field.Message().FullName().Parent() == "google.protobuf" {
		return nil
	}
	return field.Message()
}

// suggest names the field that is closest to a name, or else all fields.
func (m *Mapper) suggest(name string) string {
	var names, top []string
	var add func(prefix string, message protoreflect.MessageDescriptor)
	add = func(prefix string, message protoreflect.MessageDescriptor) {
		for i := range message.Fields().Len() {
			field := message.Fields().Get(i)
			names = append(names, prefix+string(field.Name()))
			if prefix == "" {
				top = append(top, string(field.Name()))
			}
			if inner := nested(field); inner != nil && strings.Count(prefix, ".") < 2 {
				add(prefix+string(field.Name())+".", inner)
			}
		}
	}
	add("", m.cfg.Request.Descriptor())
	near := actors.Nearest(name, names)
	if i := slices.IndexFunc(names, func(n string) bool { return strings.HasSuffix(fold(n), "."+fold(name)) }); i >= 0 {
		near = names[i]
	}
	switch {
	case near != "":
		return "the closest field is " + near
	case len(top) == 0:
		return "the request has no fields"
	}
	return "the fields are " + strings.Join(top, ", ")
}

func (m *Mapper) column(name string) column {
	folded := fold(name)
	c := column{name: name, isKey: folded == m.key}
	if m.ignored[folded] {
		return c
	}
	c.field = m.fields[folded]
	if c.field == nil {
		c.field = find(m.cfg.Request.Descriptor(), name)
	}
	c.unknown = c.field == nil && !c.isKey
	return c
}

// IsColumn reports whether a name denotes the key, a field, or a column in the configuration.
func (m *Mapper) IsColumn(name string) bool { return name != "" && !m.column(name).unknown }

// UseHeader prepares for the rows of a CSV file. It returns the columns that IgnoreUnknown applies
// to. A column without a name is called "column 3", and may be unknown while it is empty.
func (m *Mapper) UseHeader(header []string, delimiter byte) (skipped []string, err error) {
	// Where commas are decimal separators, spreadsheets delimit cells with semicolons.
	m.pointMayGroup = delimiter == ';'
	var problems []string
	for i, name := range header {
		c := m.column(cmp.Or(name, fmt.Sprint("column ", i+1)))
		switch {
		case c.unknown && m.cfg.IgnoreUnknown:
			c.unknown = false
			skipped = append(skipped, c.name)
		case c.unknown && name != "":
			problems = append(problems, m.unknown(c.name).Error())
		}
		if err := conflict(m.header, c); err != nil {
			problems = append(problems, err.Error())
		}
		m.header = append(m.header, c)
	}
	if len(problems) > 0 {
		problems = append(problems, Advice)
	}
	if !slices.ContainsFunc(m.header, func(c column) bool { return c.isKey }) {
		problems = append([]string{m.noKey().Error()}, problems...)
	}
	if !slices.ContainsFunc(header, m.IsColumn) {
		problems = append(problems, "if the file has no header, name its columns with --columns A,B,C")
	}
	// A misspelled flag must not let its column through.
	for _, name := range slices.Concat(m.cfg.Ignore, slices.Sorted(maps.Keys(m.cfg.Fields))) {
		if !slices.ContainsFunc(m.header, func(c column) bool { return fold(c.name) == fold(name) }) {
			problems = append(problems, fmt.Sprintf("--map or --ignore names the column %q, which the header lacks", name))
		}
	}
	if len(problems) > 0 {
		return nil, &ColumnError{strings.Join(problems, "\n  ")}
	}
	return skipped, nil
}

// Advice says what to do about unknown columns.
const Advice = "use --map COLUMN=FIELD, --ignore COLUMN or --ignore-unknown"

// conflict returns an error if a column sets what an earlier one does.
func conflict(earlier []column, c column) error {
	for _, other := range earlier {
		switch {
		case other.isKey && c.isKey:
			return &ColumnError{fmt.Sprintf("the columns %.80q and %.80q both have the key", other.name, c.name)}
		case other.field.overlaps(c.field):
			return &ColumnError{fmt.Sprintf("the columns %.80q and %.80q both set %s", other.name, c.name, c.field)}
		}
	}
	return nil
}

func (m *Mapper) unknown(name string) error {
	return &ColumnError{fmt.Sprintf("unknown column %.80q; %s", name, m.suggest(name))}
}

func (m *Mapper) noKey() error {
	return &ColumnError{fmt.Sprintf("no column %q; name the column with the actors' keys with --key", m.cfg.Key)}
}

// Cells converts a row of a CSV file. An empty cell leaves its field unset.
func (m *Mapper) Cells(cells []string) (key string, payload []byte, err error) {
	proto.Reset(m.request.Interface())
	for i, c := range m.header {
		text := cells[i]
		switch {
		case text == "":
			continue
		case c.unknown:
			return key, nil, fmt.Errorf("%s has a value, but no name; name it, or use --ignore '%[1]s'", c.name)
		case c.isKey || (c.field != nil && c.field.last().Kind() == protoreflect.StringKind):
			text, err = m.cellText(text)
		}
		if c.isKey {
			key = text
		}
		if err == nil && c.field != nil {
			err = m.set(c.field, text, inCell)
		}
		if err != nil {
			return key, nil, valueError(c, text, err)
		}
	}
	return m.encode(key)
}

var (
	// formulaError matches what a spreadsheet saves for a formula that has failed.
	formulaError = regexp.MustCompile(`^#(N/A|NV|NAME\?|(REF|VALUE|DIV/0|NUM|NULL|SPILL|WERT|BEZUG|VALEUR)!)$`)
	// objectID matches an ID in the CSV files of mongoexport.
	objectID = regexp.MustCompile(`^ObjectId\("?([0-9a-f]{24})"?\)$`)
	// nullLike matches common markers for a missing value.
	nullLike = regexp.MustCompile(`^(?i:null|nil|none|nan|#?n/?a|-+|\.+|\?)$`)
)

// cellText returns the key or string in a cell.
func (m *Mapper) cellText(text string) (string, error) {
	if m.cfg.Legacy {
		return text, checkRounded(text)
	}
	if strings.HasPrefix(text, "ObjectId(") {
		return objectID.ReplaceAllString(text, "$1"), nil
	}
	return text, CheckText(text)
}

// CheckText rejects a cell that a spreadsheet has destroyed. The error continues a sentence that starts with the cell.
func CheckText(cell string) error {
	if strings.HasPrefix(cell, "#") && formulaError.MatchString(cell) {
		return errors.New("is the error of a spreadsheet's formula")
	}
	return checkRounded(cell)
}

func valueError(c column, text string, err error) error {
	if nullLike.MatchString(text) {
		return fmt.Errorf("%.80s: %q %w; if it means no value, use --null '%[2]s'", c.name, text, err)
	}
	return fmt.Errorf("%.80s: %.60q %w", c.name, text, err)
}

func (m *Mapper) encode(key string) (string, []byte, error) {
	if key == "" {
		return "", nil, errors.New(m.cfg.Key + " is empty, but every row needs the key of its actor")
	}
	if err := actors.ValidateKey(key); err != nil {
		if e, ok := errors.AsType[*actors.Error](err); ok {
			err = errors.New(e.Message)
		}
		return "", nil, err
	}
	payload, err := proto.MarshalOptions{Deterministic: true}.Marshal(m.request.Interface())
	return key, payload, err
}
