package index

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"strings"

	"google.golang.org/protobuf/reflect/protoreflect"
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

// Plan returns the entries that match a filter, in the first index that fits it. The range
// starts after a position, if there is one: an entry, or the Prefix of an index. The index of
// the position takes precedence.
func Plan(state protoreflect.MessageDescriptor, indexes []*Index, filter string, after []byte) (*Range, error) {
	conditions, err := parseFilter(filter)
	if err != nil {
		return nil, err
	}
	byField := map[string][]condition{}
	for _, c := range conditions {
		name, _, _, err := resolve(state, c.field)
		if err != nil {
			return nil, fmt.Errorf("%w: %w; %s", ErrNoIndex, err, describe(indexes))
		}
		byField[name] = append(byField[name], c)
	}
	fitting := slices.DeleteFunc(slices.Clone(indexes), func(x *Index) bool { return !x.fits(byField) })
	if len(fitting) == 0 {
		return nil, fmt.Errorf("%w: %s", ErrNoIndex, describe(indexes))
	}
	i := max(0, slices.IndexFunc(fitting, func(x *Index) bool { return bytes.HasPrefix(after, Prefix(x.ID)) }))
	r, err := fitting[i].matching(byField)
	if err != nil || len(after) <= IDBytes {
		return r, err
	}
	if !r.Contains(after) {
		return nil, errors.New("the cursor belongs to another filter or index; start again with the first page")
	}
	r.From = slices.Concat(after, []byte{0})
	return r, nil
}

func describe(indexes []*Index) string {
	if len(indexes) == 0 {
		return "the kind has no indexes (see actors.Index)"
	}
	names := make([]string, len(indexes))
	for i, x := range indexes {
		names[i] = "(" + x.Name + ")"
	}
	return "the kind has indexes on " + strings.Join(names, ", ") + "; compare the first fields of one, and all but the last of them with ="
}

// fits reports whether the matching entries are adjacent in the index.
func (x *Index) fits(byField map[string][]condition) bool {
	if len(byField) > len(x.names) {
		return false
	}
	last := len(byField) - 1
	for _, name := range x.names[:last] {
		if !slices.ContainsFunc(byField[name], func(c condition) bool { return c.operator == "=" }) {
			return false
		}
	}
	return len(byField[x.names[last]]) > 0
}

func (x *Index) matching(byField map[string][]condition) (*Range, error) {
	// fixed is the start that all matching entries share.
	fixed := Prefix(x.ID)
	r := &Range{Index: x, From: fixed, To: slices.Concat(fixed, []byte{present + 1})}
	for i, name := range x.names[:len(byField)] {
		r.narrow("=", slices.Concat(fixed, []byte{present}))
		var equal []byte
		for _, c := range byField[name] {
			value, err := c.encode(name, x.descriptors[i])
			if err != nil {
				return nil, err
			}
			if c.operator == "=" {
				equal = value
			}
			r.narrow(c.operator, slices.Concat(fixed, value))
		}
		fixed = slices.Concat(fixed, equal)
	}
	return r, nil
}

// encode returns the value of a condition in the form of entries; for "starts with", its start.
func (c condition) encode(name string, fd protoreflect.FieldDescriptor) ([]byte, error) {
	if c.operator == startsWith && !isText(fd) {
		return nil, fmt.Errorf("%s is not a string, so %q does not apply; use >= and <", name, startsWith)
	}
	value, err := parseValue(fd, c.value)
	if err != nil {
		return nil, fmt.Errorf("%.40q is not a valid value for %s: %w", c.value, name, err)
	}
	if c.operator == startsWith {
		value = value[:len(value)-len(textEnd)]
	}
	return value, nil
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
	if bytes.Compare(from, r.From) > 0 {
		r.From = from
	}
	if bytes.Compare(to, r.To) < 0 {
		r.To = to
	}
}
