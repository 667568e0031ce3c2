package index

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

func TestListHasOneEntryForEachElement(t *testing.T) {
	x := must(New(stateType, "inner.tags", "int32"))
	long := strings.Repeat("x", TextBytesMax+1)
	state := stateOf(fmt.Sprintf(`{"int32": 5, "inner": {"tags": ["b", "a", "b", "", "%s1", "%[1]s2"]}}`, long))
	entries := slices.Collect(Entries(x.ID, x.Fields, "key", state))
	if len(entries) != 4 {
		t.Errorf("got the entries %.20q, want 4", entries)
	}
	for filter, want := range map[string]string{
		"inner.tags = a": "a 5", "inner.tags = b and int32 > 4": "b 5", "inner.tags = ''": " 5",
		"inner.tags = c": "", "inner.tags = a and int32 > 5": "",
	} {
		r := must(Plan(stateType, []*Index{x}, filter, nil))
		got := ""
		for _, entry := range entries {
			if r.Contains(entry) {
				got += strings.Join(r.Index.Values(state), " ")
			}
		}
		if got != want {
			t.Errorf("%s: got %q, want %q", filter, got, want)
		}
	}
	var many []string
	for i := range elementsMax + 1 {
		many = append(many, fmt.Sprintf(`"%d"`, i))
	}
	for tags, want := range map[string]int{"": 0, strings.Join(many, ","): elementsMax} {
		if got := len(slices.Collect(Entries(x.ID, x.Fields, "key", stateOf(`{"inner": {"tags": [`+tags+`]}}`)))); got != want {
			t.Errorf("the list [%.20s] has %d entries, want %d", tags, got, want)
		}
	}
}

func TestFilterNamesOneElementOfAList(t *testing.T) {
	indexes := []*Index{must(New(stateType, "tags"))}
	for _, filter := range []string{"tags > a", "tags != a", "tags in (a, b)", "tags = a and tags = b", "tags starts with a"} {
		if _, err := Plan(stateType, indexes, filter, nil); err == nil || !strings.Contains(err.Error(), "one element") {
			t.Errorf("%s: got %v", filter, err)
		}
	}
}

func TestUnchangedLists(t *testing.T) {
	fields := must(New(stateType, "tags", "int32")).Fields
	for _, test := range []struct {
		before, after string
		want          bool
	}{
		{`{"int32": 1}`, `{"int32": 2}`, true},
		{`{"tags": ["a", "b"]}`, `{"tags": ["b", "a"]}`, true},
		{`{"tags": ["a", "b"]}`, `{"tags": ["a", "c"]}`, false},
		{`{"tags": ["a"]}`, `{"tags": ["a"], "int32": 1}`, false},
		{`{"tags": ["a"]}`, `{}`, false},
	} {
		if got := Unchanged(fields, stateOf(test.before), stateOf(test.after)); got != test.want {
			t.Errorf("from %s to %s: got %v", test.before, test.after, got)
		}
	}
	before := stateOf(`{"int32": 1}`)
	after := stateOf(`{"int32": 2}`)
	if n := testing.AllocsPerRun(10, func() { Unchanged(fields, before, after) }); n > 0 {
		t.Errorf("empty lists cost %v allocations", n)
	}
}
