package rowfile

import (
	"encoding/json"
	"errors"
	"iter"
	"strings"

	"google.golang.org/protobuf/proto"
)

// namesMax limits the names whose columns are cached.
const namesMax = 4096

// object is the state of a JSON row's conversion.
type object struct {
	key    string
	hasKey bool
	// used are the columns that had a value.
	used []column
}

// Object converts a valid JSON object. Its members are the columns, and null leaves a field unset.
func (m *Mapper) Object(text []byte) (key string, payload []byte, err error) {
	proto.Reset(m.request.Interface())
	o := object{used: m.used[:0]}
	err = m.addMembers(&o, "", string(text))
	m.used = o.used
	switch {
	case err != nil:
		return o.key, nil, err
	case m.survey != nil:
		return "", nil, nil
	case !o.hasKey:
		return "", nil, m.noKey()
	}
	return m.encode(o.key)
}

func (m *Mapper) addMembers(o *object, prefix, text string) error {
	for name, value := range members(text) {
		name = prefix + name
		c, cached := m.byName[name]
		if !cached {
			c = m.column(strings.Clone(name))
			if len(m.byName) < namesMax && len(name) < 256 {
				m.byName[c.name] = c
			}
		}
		o.hasKey = o.hasKey || c.isKey
		if !m.cfg.Legacy && (c.isKey || (c.field != nil && !holdsJSON(c.field.last()))) {
			value = withoutMongoTypes(value, 0)
		}
		var err error
		switch isObject := value[0] == '{'; {
		case isObject && c.field != nil && nested(c.field.last()) != nil:
			err = m.addNested(o, c, value)
		case isObject && c.field == nil && m.namesBelow(name):
			err = m.addMembers(o, name+".", value)
		case c.unknown && !m.cfg.IgnoreUnknown:
			err = m.unknown(name)
		case value != "null" && (c.isKey || c.field != nil):
			err = m.addValue(o, c, value)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// addNested adds the members of an object to a field with a message. An empty object sets it, too.
func (m *Mapper) addNested(o *object, c column, value string) error {
	if len(c.field) > depthMax {
		return valueError(c, value, errors.New("is nested too deeply"))
	}
	parent, err := m.parentOf(c.field)
	if err != nil {
		return valueError(c, value, err)
	}
	parent.Mutable(c.field.last())
	return m.addMembers(o, c.field.String()+".", value)
}

// depthMax limits the nesting of recursive messages.
const depthMax = 64

// namesBelow reports whether the configuration names a member of an object, such as "user.id".
func (m *Mapper) namesBelow(name string) bool {
	prefix := fold(name) + "."
	for mapped := range m.fields {
		if strings.HasPrefix(mapped, prefix) {
			return true
		}
	}
	return strings.HasPrefix(m.key, prefix)
}

func (m *Mapper) addValue(o *object, c column, value string) error {
	if err := conflict(o.used, c); err != nil {
		return err
	}
	o.used = append(o.used, c)
	text, from := value, inJSON
	if value[0] == '"' {
		text = unquote(value)
		from = inString
	}
	if c.isKey {
		if from == inJSON && !isDigits(strings.TrimPrefix(text, "-")) {
			return valueError(c, text, errors.New("is not a key; use a string or a whole number"))
		}
		o.key = text
	}
	if c.field != nil && m.survey != nil {
		m.observe(c, text, from)
	} else if c.field != nil {
		if err := m.set(c.field, text, from); err != nil {
			return valueError(c, text, err)
		}
	}
	return nil
}

// members yields the names and the JSON values of a valid object. It is several times faster than
// encoding/json, which would also hide repeated names.
func members(object string) iter.Seq2[string, string] {
	return func(yield func(name, value string) bool) {
		name, start, depth := "", 1, 0
		for i := 1; i < len(object); i++ {
			switch c := object[i]; {
			case c == '"':
				for i++; object[i] != '"'; i++ {
					if object[i] == '\\' {
						i++
					}
				}
			case c == '{' || c == '[':
				depth++
			case depth > 0:
				if c == '}' || c == ']' {
					depth--
				}
			case c == ':':
				name = strings.TrimSpace(object[start:i])
				start = i + 1
			case (c == ',' || c == '}') && name != "":
				if !yield(unquote(name), strings.TrimSpace(object[start:i])) {
					return
				}
				name, start = "", i+1
			}
		}
	}
}

// unquote returns the text of a valid JSON string.
func unquote(quoted string) string {
	if !strings.Contains(quoted, `\`) {
		return quoted[1 : len(quoted)-1]
	}
	var text string
	_ = json.Unmarshal([]byte(quoted), &text) // it is valid
	return text
}
