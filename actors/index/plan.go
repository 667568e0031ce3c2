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

// ErrNoIndex is the error of a filter that no index can answer.
var ErrNoIndex = errors.New("no index fits the filter")

// Range is the entries of an index with From <= entry < To.
type Range struct {
	Index    *Index
	From, To []byte
}

// Contains reports whether an entry is in the range.
func (r *Range) Contains(entry []byte) bool {
	return bytes.Compare(entry, r.From) >= 0 && bytes.Compare(entry, r.To) < 0
}

// Plan is [Select] for an ascending lookup whose entries are adjacent. It fails for a filter that
// selects several ranges.
func Plan(state protoreflect.MessageDescriptor, indexes []*Index, filter string, after []byte) (*Range, error) {
	s, err := Select(state, indexes, &messages.FindActors{Where: filter, After: after}, false)
	switch {
	case err != nil:
		return nil, err
	case len(s.Branches) > 1 || len(s.Branches[0].Ranges) > 1:
		return nil, errors.New("the filter selects several ranges of the index; use Select")
	case len(s.Branches[0].Ranges) == 0:
		return &Range{Index: s.Index, From: Prefix(s.Index.ID), To: Prefix(s.Index.ID)}, nil
	}
	return &s.Branches[0].Ranges[0], nil
}

// choice is the index for a lookup.
type choice struct {
	*Index
	// compared has the comparisons of its first fields.
	compared [][]comparison
	// unsorted is the number of first fields that don't count for the order, as far as the filter fixes them.
	unsorted int
}

// choose returns the first index that fits a lookup's filter and order, or that of its cursor.
func choose(state protoreflect.MessageDescriptor, indexes []*Index, ask *messages.FindActors) (*choice, error) {
	byField, err := conditionsOf(state, indexes, ask)
	if err != nil {
		return nil, err
	}
	var fitting []*choice
	for _, x := range indexes {
		if x.fits(byField) {
			fitting = append(fitting, &choice{Index: x, unsorted: FieldsMax})
		}
	}
	if len(fitting) == 0 && len(byField) > 0 {
		return nil, fmt.Errorf("%w: %s", ErrNoIndex, describe(indexes))
	}
	if ask.GetOrderBy() != "" {
		order, err := parseOrder(state, indexes, ask.GetOrderBy())
		if err != nil {
			return nil, err
		}
		fitting = slices.DeleteFunc(fitting, func(c *choice) bool {
			var sorts bool
			c.unsorted, sorts = c.sortsBy(order, byField)
			return !sorts
		})
		if len(fitting) == 0 {
			return nil, &orderError{strings.Join(order, ","), indexes}
		}
	}
	c := fitting[max(0, slices.IndexFunc(fitting, func(c *choice) bool { return bytes.HasPrefix(ask.GetAfter(), Prefix(c.ID)) }))]
	return c, c.compare(byField)
}

// conditionsOf returns the conditions of a lookup's filter by their fields. Only a lookup with an order may have none.
func conditionsOf(state protoreflect.MessageDescriptor, indexes []*Index, ask *messages.FindActors) (map[string][]condition, error) {
	byField := map[string][]condition{}
	if ask.GetWhere() == "" && ask.GetOrderBy() != "" {
		return byField, nil
	}
	conditions, err := parseFilter(ask.GetWhere())
	if err != nil {
		return nil, err
	}
	for _, c := range conditions {
		name, _, _, err := resolve(state, c.field)
		if err != nil {
			return nil, fmt.Errorf("%w: %w; %s", ErrNoIndex, err, describe(indexes))
		}
		byField[name] = append(byField[name], c)
	}
	return byField, nil
}

// compare encodes the conditions for the chosen index.
func (c *choice) compare(byField map[string][]condition) (err error) {
	if c.Fields[0].GetRepeated() {
		c.Index, err = c.forElement(byField[c.names[0]])
		if err != nil {
			return err
		}
	}
	c.compared = make([][]comparison, len(byField))
	for i := range c.compared {
		for _, condition := range byField[c.names[i]] {
			encoded, err := condition.encode(c.Index, i)
			if err != nil {
				return err
			}
			c.compared[i] = append(c.compared[i], encoded)
		}
	}
	return nil
}

func describe(indexes []*Index) string {
	if len(indexes) == 0 {
		return listOf(indexes)
	}
	return listOf(indexes) + `; compare the first fields of one, and all but the last of them with = or "in"`
}

func listOf(indexes []*Index) string {
	if len(indexes) == 0 {
		return "the kind has no indexes (see actors.Index)"
	}
	names := make([]string, len(indexes))
	for i, x := range indexes {
		names[i] = "(" + x.Name + ")"
	}
	return "the kind has indexes on " + strings.Join(names, ", ")
}

// fits reports whether the index can find the matching entries without reading others.
func (x *Index) fits(byField map[string][]condition) bool {
	if len(byField) > len(x.names) {
		return false
	}
	if len(byField) == 0 {
		return !x.Fields[0].GetRepeated() // an actor would appear once for each element
	}
	last := len(byField) - 1
	for _, name := range x.names[:last] {
		if !slices.ContainsFunc(byField[name], func(c condition) bool { return c.operator == oneOf }) {
			return false
		}
	}
	return len(byField[x.names[last]]) > 0
}

// encode converts a condition on the i-th field of an index.
func (c condition) encode(x *Index, i int) (comparison, error) {
	name, fd, encoded := x.names[i], x.descriptors[i], comparison{field: x.Fields[i], operator: c.operator}
	if c.operator == startsWith && !isText(fd) {
		return encoded, fmt.Errorf("%s is not a string, so %q does not apply; use >= and <", name, startsWith)
	}
	for _, text := range c.values {
		value, err := parseValue(fd, text)
		if err != nil {
			return encoded, fmt.Errorf("%.40q is not a valid value for %s: %w", text, name, err)
		}
		if c.operator == startsWith {
			value = value[:len(value)-len(textEnd)]
		}
		encoded.values = append(encoded.values, value)
	}
	slices.SortFunc(encoded.values, bytes.Compare)
	encoded.values = slices.CompactFunc(encoded.values, bytes.Equal)
	return encoded, nil
}

// ranges returns the entries that start with fixed and whose next value meets the comparisons, in
// ascending order. Some ranges may be empty.
func (x *Index) ranges(fixed []byte, comparisons []comparison) []Range {
	r := Range{Index: x, From: fixed, To: slices.Concat(fixed, []byte{present + 1})}
	if len(comparisons) > 0 {
		r.From = slices.Concat(fixed, []byte{present})
	}
	var excluded [][]byte
	for _, c := range comparisons {
		if prefix := slices.Concat(fixed, c.values[0]); c.operator == unequal {
			excluded = append(excluded, prefix)
		} else {
			r.narrow(c.operator, prefix)
		}
	}
	slices.SortFunc(excluded, bytes.Compare)
	var ranges []Range
	for _, prefix := range excluded {
		below := r
		below.narrow("<", prefix)
		r.narrow(">", prefix)
		ranges = append(ranges, below)
	}
	return append(ranges, r)
}

// narrow keeps the entries whose start compares to a prefix as the operator says.
func (r *Range) narrow(operator string, prefix []byte) {
	end := slices.Clone(prefix)
	for end[len(end)-1] == 0xff { // stops at the marker of the value, if not before
		end = end[:len(end)-1]
	}
	end[len(end)-1]++
	from, to := prefix, end
	switch operator {
	case "<":
		from, to = r.From, prefix
	case "<=":
		from = r.From
	case ">":
		from, to = end, r.To
	case ">=":
		to = r.To
	}
	r.intersect(from, to)
}

func (r *Range) intersect(from, to []byte) {
	if bytes.Compare(from, r.From) > 0 {
		r.From = from
	}
	if bytes.Compare(to, r.To) < 0 {
		r.To = to
	}
}
