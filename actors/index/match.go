package index

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"strings"

	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/ringmaster/ringmaster/messages"
)

// conditionsMax limits a Filter, which reads the message once for each condition.
const conditionsMax = 32

// Filter tests single messages instead of an index, so it can compare any fields. It is immutable.
type Filter struct{ comparisons []comparison }

// comparison is a condition whose values are encoded as in entries; for "starts with", as the start of
// such a value.
type comparison struct {
	field    *messages.IndexField
	operator string
	// values are sorted and distinct.
	values [][]byte
}

// NewFilter parses a filter on the fields of a message.
func NewFilter(message protoreflect.MessageDescriptor, filter string) (*Filter, error) {
	conditions, err := parseFilter(filter)
	if err != nil {
		return nil, err
	}
	if len(conditions) > conditionsMax {
		return nil, fmt.Errorf("the filter has %d conditions; the limit is %d", len(conditions), conditionsMax)
	}
	f := &Filter{}
	for _, c := range conditions {
		x, err := New(message, c.field)
		if err == nil && x.Fields[0].GetRepeated() {
			err = fmt.Errorf("%s %w", x.Name, errRepeated)
		}
		if errors.Is(err, errRepeated) {
			return nil, fmt.Errorf(
				"%w; let the query return a single field for the condition, such as a count, or follow it and check each reply", err,
			)
		}
		if err != nil {
			return nil, fmt.Errorf("%w; the fields of %s are %s", err, message.FullName(), fieldNames(message))
		}
		encoded, err := c.encode(x, 0)
		if err != nil {
			return nil, err
		}
		f.comparisons = append(f.comparisons, encoded)
	}
	return f, nil
}

func fieldNames(message protoreflect.MessageDescriptor) string {
	names := make([]string, message.Fields().Len())
	for i := range names {
		names[i] = string(message.Fields().Get(i).Name())
	}
	return "(" + strings.Join(names, ", ") + ")"
}

// Matches reports whether an encoded message meets all conditions. A field without a value meets
// none.
func (f *Filter) Matches(message []byte) bool {
	for _, c := range f.comparisons {
		if value := appendField(nil, c.field, message); value[0] == absent || !c.holds(value) {
			return false
		}
	}
	return true
}

func (c comparison) holds(value []byte) bool {
	if c.operator == oneOf {
		_, found := slices.BinarySearchFunc(c.values, value, bytes.Compare)
		return found
	}
	switch order := bytes.Compare(value, c.values[0]); c.operator {
	case startsWith:
		return bytes.HasPrefix(value, c.values[0])
	case "<":
		return order < 0
	case "<=":
		return order <= 0
	case ">":
		return order > 0
	case ">=":
		return order >= 0
	default:
		return order != 0
	}
}
