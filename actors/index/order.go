package index

import (
	"fmt"
	"slices"
	"strings"

	"google.golang.org/protobuf/reflect/protoreflect"
)

// parseOrder returns the names of the fields in an order, such as "status, placed".
func parseOrder(state protoreflect.MessageDescriptor, order string) (names []string, err error) {
	for path := range strings.SplitSeq(order, ",") {
		path = strings.TrimSpace(path)
		if strings.HasPrefix(path, "-") || len(strings.Fields(path)) != 1 {
			return nil, fmt.Errorf("%.40q is not an order; name only fields, separated by commas, "+
				"and reverse the whole order with the option for descending", order)
		}
		name, _, _, err := resolve(state, path)
		if err != nil {
			return nil, fmt.Errorf("%w or order: %w", ErrNoIndex, err)
		}
		names = append(names, name)
	}
	return names, nil
}

// sortsBy reports whether the index returns the matches of a filter that it fits in an order.
func (x *Index) sortsBy(order []string, byField map[string][]condition) bool {
	open := x.names
	for ; len(open) > 0; open = open[1:] {
		conditions := byField[open[0]]
		i := slices.IndexFunc(conditions, func(c condition) bool { return c.operator == oneOf })
		if i < 0 {
			break
		}
		// All matches have the same value, so the order may name the field too.
		if len(conditions[i].values) <= 1 {
			order = slices.DeleteFunc(slices.Clone(order), func(name string) bool { return name == open[0] })
		}
	}
	return len(order) <= len(open) && slices.Equal(order, open[:len(order)])
}

// orderError is an [ErrNoIndex] for an order.
type orderError struct {
	order   string
	indexes []*Index
}

func (e *orderError) Error() string {
	return fmt.Sprintf(`no index fits the order %s: %s; an index must have these fields first, `+
		`or after those that the filter compares with = or "in"`, e.order, listOf(e.indexes))
}

func (e *orderError) Unwrap() error { return ErrNoIndex }
