package index

import (
	"bytes"
	"errors"
	"fmt"
	"hash/fnv"
	"slices"

	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/ringmaster/ringmaster/messages"
)

// RangesMax limits the values after "in", and the ranges of an index that a filter selects. Lists
// of values multiply the ranges, and != splits each range.
const RangesMax = 1000

// merged follows the ID of the index in a position that is not an entry.
const merged = present + 1

// ErrForeignCursor is the error of a cursor that another lookup has returned.
var ErrForeignCursor = errors.New("the cursor belongs to another filter or index; start again with the first page")

// Selection is the entries of an index that match a filter. A lookup returns them in the order of
// their positions: by the fields that the filter does not fix with = or "in", then by key. An order can make fixed fields count too.
type Selection struct {
	Index *Index
	// Branches holds one branch for each combination of the fixed values that don't count. A lookup merges them.
	// There is at least one.
	Branches []Branch
}

// Branch is a set of entries that sort in the same order as their positions.
type Branch struct {
	// Ranges are disjoint and in the order of the lookup.
	Ranges []Range
	// The entries start with fixed, and their positions with tag instead.
	fixed, tag []byte
}

// Position returns the position of one of the branch's entries.
func (b *Branch) Position(entry []byte) []byte { return slices.Concat(b.tag, entry[len(b.fixed):]) }

// Select returns the entries that answer a lookup, in the first index that fits its filter and order. They
// follow ask.After, if it is a position. The index of a position, or of a [Prefix], takes precedence.
func Select(state protoreflect.MessageDescriptor, indexes []*Index, ask *messages.FindActors, descending bool) (*Selection, error) {
	x, err := choose(state, indexes, ask)
	if err != nil {
		return nil, err
	}
	branches, err := x.branches()
	if err != nil {
		return nil, err
	}
	if ask.GetCount() || len(branches) < 2 {
		// Entries are their own positions. A count needs no order, so it is spared the merge.
		var all Branch
		for _, b := range branches {
			all.Ranges = append(all.Ranges, b.Ranges...)
		}
		branches = []Branch{all}
	}
	for i := range branches {
		if err := branches[i].start(ask.GetAfter(), descending); err != nil {
			return nil, err
		}
	}
	return &Selection{x.Index, branches}, nil
}

// fixedValues is a combination of the values that a filter fixes.
type fixedValues struct {
	// prefix starts their entries. Its first unsorted bytes don't count for the order.
	prefix   []byte
	unsorted int
}

// branches returns the branches of the lookup, in ascending order.
func (c *choice) branches() ([]Branch, error) {
	tooMany := func() error {
		return fmt.Errorf(`the filter selects more than %d ranges of the index: `+
			`lists after "in" multiply them, and != splits each; use fewer values`, RangesMax)
	}
	combinations := []fixedValues{{Prefix(c.ID), IDBytes}}
	var open []comparison // the comparisons of the last field, unless that field is fixed too
	for field, comparisons := range c.compared {
		i := slices.IndexFunc(comparisons, func(c comparison) bool { return c.operator == oneOf })
		if i < 0 {
			open = comparisons
			break
		}
		values := slices.DeleteFunc(slices.Clone(comparisons[i].values), func(value []byte) bool {
			return slices.ContainsFunc(comparisons, func(c comparison) bool { return !c.holds(value) })
		})
		if len(combinations)*len(values) > RangesMax {
			return nil, tooMany()
		}
		var longer []fixedValues
		for _, fixed := range combinations {
			for _, value := range values {
				next := fixedValues{slices.Concat(fixed.prefix, value), fixed.unsorted}
				if field < c.unsorted {
					next.unsorted = len(next.prefix)
				}
				longer = append(longer, next)
			}
		}
		combinations = longer
	}
	// The hash tells the cursors of different filters and orders apart.
	hash := fnv.New32a()
	var branches []Branch
	for _, fixed := range combinations {
		ranges := c.ranges(fixed.prefix, open)
		if len(combinations)*len(ranges) > RangesMax {
			return nil, tooMany()
		}
		unsorted := fixed.prefix[:fixed.unsorted]
		_, _ = hash.Write(unsorted) // a hash accepts every write
		if last := len(branches) - 1; last >= 0 && bytes.Equal(branches[last].fixed, unsorted) {
			branches[last].Ranges = append(branches[last].Ranges, ranges...)
		} else {
			branches = append(branches, Branch{Ranges: ranges, fixed: unsorted})
		}
	}
	tag := hash.Sum(append(Prefix(c.ID), merged))
	for i := range branches {
		branches[i].tag = tag
	}
	return branches, nil
}

// start puts the ranges in the order of a lookup, and drops the entries up to a position.
func (b *Branch) start(after []byte, descending bool) error {
	if len(after) > IDBytes {
		rest, tagged := bytes.CutPrefix(after, b.tag)
		if !tagged || (b.tag == nil && !slices.ContainsFunc(b.Ranges, func(r Range) bool { return r.Contains(after) })) {
			return ErrForeignCursor
		}
		last := slices.Concat(b.fixed, rest)
		for i := range b.Ranges {
			if r := &b.Ranges[i]; descending {
				r.intersect(r.From, last)
			} else {
				r.intersect(slices.Concat(last, []byte{0}), r.To)
			}
		}
	}
	b.Ranges = slices.DeleteFunc(b.Ranges, func(r Range) bool { return bytes.Compare(r.From, r.To) >= 0 })
	if descending {
		slices.Reverse(b.Ranges)
	}
	return nil
}
