package rowfile

import (
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/reflect/protoreflect"
)

// origin says where the text of a value comes from.
type origin int

const (
	inCell   origin = iota // a cell of a CSV file
	inString               // the content of a JSON string
	inJSON                 // any other JSON value
)

// The errors of this file continue a sentence that starts with the value.

// set sets a field of the request.
func (m *Mapper) set(p path, text string, from origin) error {
	field := p.last()
	if text == "" && field.Kind() != protoreflect.StringKind && field.Kind() != protoreflect.BytesKind && field.Message() == nil {
		return nil
	}
	if slices.Contains(m.cfg.Nulls, text) && !holdsText(field) {
		return nil
	}
	parent, err := m.parentOf(p)
	if err != nil {
		return err
	}
	if field.IsList() || field.Message() != nil {
		return m.setComposite(parent, field, text, from)
	}
	value, err := m.scalar(field, text, from)
	if err == nil {
		parent.Set(field, value)
	}
	return err
}

// parentOf returns the message that has a field.
func (m *Mapper) parentOf(p path) (protoreflect.Message, error) {
	parent := m.request
	for i, field := range p {
		if oneof := field.ContainingOneof(); oneof != nil {
			if other := parent.WhichOneof(oneof); other != nil && other != field {
				return nil, fmt.Errorf("conflicts with %s; only one field of %s can be set", other.Name(), oneof.Name())
			}
		}
		if i < len(p)-1 {
			parent = parent.Mutable(field).Message()
		}
	}
	return parent, nil
}

func (m *Mapper) scalar(field protoreflect.FieldDescriptor, text string, from origin) (protoreflect.Value, error) {
	kind := scalarKind(field)
	switch {
	case from == inJSON && (text[0] == '{' || text[0] == '['):
		return protoreflect.Value{}, fmt.Errorf("is not a single value, which the type %s needs", kind)
	case kind == protoreflect.StringKind:
		return protoreflect.ValueOfString(text), nil
	case kind == protoreflect.BytesKind && strings.HasPrefix(text, `\x`) && !m.cfg.Legacy: // PostgreSQL's bytea
		data, err := hex.DecodeString(text[2:])
		if err != nil {
			return protoreflect.Value{}, errors.New(`is not hexadecimal after \x`)
		}
		return protoreflect.ValueOfBytes(data), nil
	case kind == protoreflect.BytesKind:
		return parseBytes(text)
	case kind == protoreflect.BoolKind:
		return parseBool(text)
	case kind == protoreflect.EnumKind:
		return parseEnum(field.Enum(), text)
	}
	return m.number(field, text, from)
}

func parseBytes(text string) (protoreflect.Value, error) {
	encoding := base64.RawStdEncoding
	if strings.ContainsAny(text, "-_") {
		encoding = base64.RawURLEncoding
	}
	data, err := encoding.DecodeString(strings.TrimRight(text, "="))
	if err != nil {
		return protoreflect.Value{}, errors.New("is not base64, which a field of bytes needs")
	}
	return protoreflect.ValueOfBytes(data), nil
}

// parseBool also knows the words that spreadsheets write in some other languages.
func parseBool(text string) (protoreflect.Value, error) {
	switch strings.ToLower(text) {
	case "true", "t", "yes", "y", "1", "wahr", "vrai", "verdadero", "vero", "waar", "verdadeiro":
		return protoreflect.ValueOfBool(true), nil
	case "false", "f", "no", "n", "0", "falsch", "faux", "falso", "onwaar":
		return protoreflect.ValueOfBool(false), nil
	}
	return protoreflect.Value{}, errors.New("is neither true nor false")
}

// parseEnum accepts "gold" for TIER_GOLD.
func parseEnum(enum protoreflect.EnumDescriptor, text string) (protoreflect.Value, error) {
	values := enum.Values()
	if v := values.ByName(protoreflect.Name(text)); v != nil {
		return protoreflect.ValueOfEnum(v.Number()), nil
	}
	var names []string
	for i := range values.Len() {
		v := values.Get(i)
		if name := fold(string(v.Name())); name == fold(text) ||
			name == fold(string(enum.Name())+text) || text == strconv.Itoa(int(v.Number())) {
			return protoreflect.ValueOfEnum(v.Number()), nil
		}
		names = append(names, string(v.Name()))
	}
	return protoreflect.Value{}, fmt.Errorf("is not one of %.200s", strings.Join(names, ", "))
}

// setComposite sets a list, a map or a message.
func (m *Mapper) setComposite(parent protoreflect.Message, field protoreflect.FieldDescriptor, text string, from origin) error {
	var file string
	if !field.IsList() && !field.IsMap() {
		file = field.Message().ParentFile().Path()
	}
	if text == "" && !strings.HasSuffix(file, "wrappers.proto") && !strings.HasSuffix(file, "struct.proto") {
		return nil
	}
	switch file {
	case "google/protobuf/wrappers.proto":
		inner := field.Message().Fields().ByName("value")
		value, err := m.scalar(field, text, from)
		if err == nil {
			parent.Mutable(field).Message().Set(inner, value)
		}
		return err
	case "google/protobuf/timestamp.proto":
		t, err := m.time(field, text)
		if err != nil {
			return err
		}
		text = t.UTC().Format(time.RFC3339Nano)
		from = inString
	case "google/protobuf/duration.proto":
		if !m.cfg.Legacy {
			text = clockDuration.ReplaceAllString(text, "${1}h${2}m${3}s")
		}
		if d, err := time.ParseDuration(text); err == nil {
			text = fmt.Sprintf("%s%d.%09ds", text[:len(text)-len(strings.TrimPrefix(text, "-"))], d.Abs()/time.Second, d.Abs()%time.Second)
		}
	}
	return m.setFromJSON(parent, field, text, from)
}

// clockDuration matches a duration as spreadsheets and databases write it.
var clockDuration = regexp.MustCompile(`^(-?\d+):([0-5]\d):([0-5]\d(?:\.\d+)?)$`)

// jsonPosition is the start of protojson's errors. The position is not one in the file.
var jsonPosition = regexp.MustCompile(`^proto:[\s\x{a0}]*(syntax error )?(\(line \d+:\d+\): )?`)

// setFromJSON reads a value in protobuf's JSON form.
func (m *Mapper) setFromJSON(parent protoreflect.Message, field protoreflect.FieldDescriptor, text string, from origin) error {
	needsJSON := field.IsList() || field.IsMap() || nested(field) != nil
	value := []byte(text)
	switch valid := json.Valid(value); {
	case !valid && field.IsList():
		return errors.New(`is not a JSON array, such as ["a","b"]`)
	case !valid && needsJSON:
		return errors.New(`is not a JSON object, such as {"a":1}`)
	case !valid || (from == inString && !needsJSON):
		value, _ = json.Marshal(text) // a string always encodes
	}
	holder := parent.New()
	options := protojson.UnmarshalOptions{AllowPartial: true, Resolver: m.cfg.Resolver}
	if err := options.Unmarshal(fmt.Appendf(nil, `{%q:%s}`, field.JSONName(), value), holder.Interface()); err != nil {
		return fmt.Errorf("does not fit: %.200s", jsonPosition.ReplaceAllString(err.Error(), ""))
	}
	if holder.Has(field) {
		parent.Set(field, holder.Get(field))
	}
	return nil
}
