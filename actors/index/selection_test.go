package index

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/ringmaster/ringmaster/messages"
)

// grid is an index on two fields, with an actor for each pair of the values 0 to 2. Its key has both digits.
type grid struct {
	index   *Index
	entries [][]byte
}

func newGrid() *grid {
	g := &grid{index: must(New(stateType, "int32", "int64"))}
	for a := range 3 {
		for b := range 3 {
			state := stateOf(fmt.Sprintf(`{"int32": %d, "int64": %d}`, a, b))
			g.entries = append(g.entries, Entry(g.index.ID, g.index.Fields, fmt.Sprintf("%d%d", a, b), state))
		}
	}
	return g
}

// first returns the first position of a lookup, or nil. Like a replica, it reads only the first entry of each branch.
func (g *grid) first(ask *messages.FindActors, descending bool) []byte {
	entries := slices.Clone(g.entries)
	if descending {
		slices.Reverse(entries)
	}
	var positions [][]byte
	for _, b := range must(Select(stateType, []*Index{g.index}, ask, descending)).Branches {
		for _, r := range b.Ranges {
			if i := slices.IndexFunc(entries, r.Contains); i >= 0 {
				positions = append(positions, b.Position(entries[i]))
				break
			}
		}
	}
	switch {
	case len(positions) == 0:
		return nil
	case descending:
		return slices.MaxFunc(positions, bytes.Compare)
	}
	return slices.MinFunc(positions, bytes.Compare)
}

func TestCursorsPassEachMatchInOrder(t *testing.T) {
	g := newGrid()
	for _, test := range []struct{ where, order, want string }{
		{"", "int32", "00 01 02 10 11 12 20 21 22"},
		{"int32 > 1 and int32 > 0", "", "20 21 22"},
		{"int32 < 1 and int32 < 2", "", "00 01 02"},
		{"int32 != 1", "", "00 01 02 20 21 22"},
		{"int32 != 2 and int32 != 0", "", "10 11 12"},
		{"int32 in (2, 0)", "", "00 20 01 21 02 22"},
		{"int32 in (2, 0)", "int32", "00 01 02 20 21 22"},
		{"int32 in (2, 0) and int64 != 1", "", "00 20 02 22"},
		{"int32 in (2, 0) and int64 in (2, 1)", "", "01 02 21 22"},
		{"int32 in (2, 0) and int64 in (2, 1)", "int64", "01 21 02 22"},
	} {
		for _, descending := range []bool{false, true} {
			ask := &messages.FindActors{Where: test.where, OrderBy: test.order}
			var keys []string
			for range len(g.entries) + 1 {
				ask.After = g.first(ask, descending)
				if ask.After == nil {
					break
				}
				keys = append(keys, Key(ask.After))
			}
			if descending {
				slices.Reverse(keys)
			}
			if got := strings.Join(keys, " "); got != test.want {
				t.Errorf("%+v, descending %t: got %s", test, descending, got)
			}
		}
	}
}

// Each branch costs a place in a merge, and each range a seek. A count reads only the first branch.
func TestSelectionHasNoNeedlessBranchOrRange(t *testing.T) {
	const pairs = "int32 in (0, 1) and int64 in (0, 1, 2)"
	for _, test := range []struct {
		ask *messages.FindActors
		// ranges has the number for each branch.
		ranges []int
	}{
		{&messages.FindActors{Where: pairs}, []int{1, 1, 1, 1, 1, 1}},
		{&messages.FindActors{Where: pairs, OrderBy: "int64"}, []int{3, 3}},
		{&messages.FindActors{Where: pairs, OrderBy: "int32"}, []int{6}},
		{&messages.FindActors{Where: pairs, Count: true}, []int{6}},
		{&messages.FindActors{Where: "int32 > 1 and int32 != 0"}, []int{1}},
	} {
		var got []int
		for _, b := range must(Select(stateType, []*Index{newGrid().index}, test.ask, false)).Branches {
			got = append(got, len(b.Ranges))
		}
		if !slices.Equal(got, test.ranges) {
			t.Errorf("%v: the branches have %v ranges, want %v", test.ask, got, test.ranges)
		}
	}
}

// The product of three lists could fill the memory, so it is refused before the last list is read.
func TestTooManyCombinationsAreRefusedEarly(t *testing.T) {
	indexes := []*Index{must(New(stateType, "int32", "int64", "bool"))}
	where := "int32 in " + numbers(11) + " and int64 in " + numbers(91) + " and bool in ()"
	_, err := Select(stateType, indexes, &messages.FindActors{Where: where}, false)
	if err == nil || !strings.Contains(err.Error(), "more than 1000 ranges") {
		t.Errorf("got %v", err)
	}
}
