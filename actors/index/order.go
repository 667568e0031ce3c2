package index

import (
	"fmt"
	"slices"
	"strings"

	"google.golang.org/protobuf/reflect/protoreflect"
)

// parseOrder returns the names of the fields in an order, such as "status, placed".
func parseOrder(state protoreflect.MessageDescriptor, indexes []*Index, order string) (names []string, err error) {
	for path := range strings.SplitSeq(order, ",") {
		path = strings.TrimSpace(path)
		if strings.HasPrefix(path, "-") || len(strings.Fields(path)) != 1 {
			return nil, fmt.Errorf("%.40q is not an order; name only fields, separated by commas, "+
				"and reverse the whole order with the option for descending", order)
		}
		name, _, _, err := resolve(state, path)
		if err != nil {
			return nil, fmt.Errorf("%w or order: %w; %s", ErrNoIndex, err, listOf(indexes))
		}
		names = append(names, name)
	}
	return names, nil
}

// sortsBy reports whether the index can return the matches of a filter that it fits in an order. That order starts after the
// first unsorted fields, which the filter fixes.
func (x *Index) sortsBy(order []string, byField map[string][]condition) (unsorted int, ok bool) {
	// If all matches have the same value in a field, it does not matter whether the order names that field.
	constant := map[string]bool{}
	for _, name := range x.names {
		conditions := byField[name]
		i := slices.IndexFunc(conditions, func(c condition) bool { return c.operator == oneOf })
		if i < 0 {
			break
		}
		constant[name] = len(conditions[i].values) <= 1
		unsorted++
	}
	varying := func(names []string) []string {
		return slices.DeleteFunc(slices.Clone(names), func(name string) bool { return constant[name] })
	}
	order = varying(order)
	for ; unsorted >= 0; unsorted-- {
		if sorted := varying(x.names[unsorted:]); len(order) <= len(sorted) && slices.Equal(order, sorted[:len(order)]) {
			return unsorted, true
		}
	}
	return 0, false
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
