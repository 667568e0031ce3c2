package index

import (
	"errors"
	"strings"
	"testing"

	"github.com/ringmaster/ringmaster/messages"
)

func orderedIndexes() (indexes []*Index) {
	for _, fields := range []string{"tags int64", "string int32 bool", "string seen_at", "int32", "inner.int32"} {
		indexes = append(indexes, must(New(stateType, strings.Fields(fields)...)))
	}
	return indexes
}

func TestOrderSelectsTheIndex(t *testing.T) {
	for _, test := range []struct{ where, order, want string }{
		{"", "string", "string,int32,bool"},
		{"", " string , int32 ", "string,int32,bool"},
		{"", "string,seenAt", "string,seen_at"},
		{"", "int32", "int32"},
		{"", "inner.int32", "inner.int32"},
		{"string = a", "int32", "string,int32,bool"},
		{"string = a", "seen_at", "string,seen_at"},
		{"string = a", "string,seen_at", "string,seen_at"},
		{"string = a", "seen_at,string", "string,seen_at"},
		{"string = a", "string", "string,int32,bool"},
		{"string in (a, b)", "seen_at", "string,seen_at"},
		{"string in ()", "string,seen_at", "string,seen_at"},
		{"string > a", "string,seen_at", "string,seen_at"},
		{"string = a and int32 > 1", "int32,bool", "string,int32,bool"},
		{"string in (a, b) and int32 in (1, 2)", "bool", "string,int32,bool"},
		{"string in (a, b)", "string,seen_at", "string,seen_at"},
		{"string in (a, b) and int32 = 1", "string,bool", "string,int32,bool"},
		{"tags = a", "int64", "tags,int64"},
	} {
		s, err := Select(stateType, orderedIndexes(), &messages.FindActors{Where: test.where, OrderBy: test.order}, false)
		if err != nil {
			t.Errorf("%+v: %v", test, err)
		} else if s.Index.Name != test.want {
			t.Errorf("%+v: got the index on %s", test, s.Index.Name)
		}
	}
}

func TestOrderErrorsNameTheCause(t *testing.T) {
	for _, test := range []struct {
		where, order, want string
		noIndex            bool
	}{
		{"", "seen_at", "no index fits the order seen_at: the kind has indexes on (tags,int64), (string,int32,bool)", true},
		{"", "string,bool", "no index fits the order string,bool", true},
		{"", "int32,string", "no index fits the order", true},
		{"", "int32,int32", "no index fits the order", true},
		{"", "tags", "no index fits the order", true},
		{"string > a", "int32", "no index fits the order", true},
		{"string in (a, b) and int32 in (1, 2)", "string,bool", "no index fits the order", true},
		{"string = a or string = b", "int32", `has no "or"`, false},
		{"string = a and int32 > 1", "bool", "no index fits the order", true},
		{"bool = true", "int32", "compare the first fields", true},
		{"", "name", `no field "name"; the kind has indexes on (tags,int64)`, true},
		{"", "-int32", "is not an order", false},
		{"", "int32 desc", "is not an order", false},
		{"", "int32,", "is not an order", false},
		{"", " ", "is not an order", false},
		{" ", "int32", "expected a condition", false},
	} {
		_, err := Select(stateType, orderedIndexes(), &messages.FindActors{Where: test.where, OrderBy: test.order}, false)
		if err == nil || !strings.Contains(err.Error(), test.want) || errors.Is(err, ErrNoIndex) != test.noIndex {
			t.Errorf("%+v: got %v", test, err)
		}
	}
}

func TestKindWithoutIndexesSaysHowToDeclareOne(t *testing.T) {
	for want, ask := range map[string]*messages.FindActors{
		"no index fits the order int32: the kind has no indexes (see actors.Index);": {OrderBy: "int32"},
		"no index fits the filter: the kind has no indexes (see actors.Index)":       {Where: "int32 = 1"},
	} {
		_, err := Select(stateType, nil, ask, false)
		if err == nil || !strings.HasPrefix(err.Error(), want) || strings.Contains(err.Error(), "compare the first fields") {
			t.Errorf("%v: got %v, want %q", ask, err, want)
		}
	}
}

func TestOrderWithoutFilterSelectsAllEntriesOfItsIndex(t *testing.T) {
	indexes := orderedIndexes()
	s := must(Select(stateType, indexes, &messages.FindActors{OrderBy: "int32"}, false))
	if len(s.Branches) != 1 || len(s.Branches[0].Ranges) != 1 {
		t.Fatalf("got %+v, want one range", s.Branches)
	}
	for _, state := range []string{`{}`, `{"int32": -2147483648}`, `{"int32": 2147483647, "tags": ["a"], "inner": {}}`} {
		for _, x := range indexes {
			for entry := range Entries(x.ID, x.Fields, "key", stateOf(state)) {
				if got := s.Branches[0].Ranges[0].Contains(entry); got != (x == s.Index) {
					t.Errorf("%s in the index on %s: selected is %t", state, x.Name, got)
				}
			}
		}
	}
}

func TestCursorDoesNotOverrideTheOrder(t *testing.T) {
	indexes := orderedIndexes()
	after := Entry(indexes[1].ID, indexes[1].Fields, "key", stateOf(`{"string": "a"}`))
	_, err := Select(stateType, indexes, &messages.FindActors{Where: "string = a", OrderBy: "seen_at", After: after}, false)
	if !errors.Is(err, ErrForeignCursor) {
		t.Errorf("got %v, want %v", err, ErrForeignCursor)
	}
}
