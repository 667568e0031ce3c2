package actors_test

import (
	"context"
	"slices"
	"strings"
	"testing"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/messages"
)

func TestWhereExpandsSlices(t *testing.T) {
	for _, test := range []struct {
		filter string
		value  any
		want   string
	}{
		{"a in ?", []string{"x", `y") and b = ("z`}, `a in ("x", "y\") and b = (\"z")`},
		{"a IN( ? )", []int{1, 2}, `a IN( "1", "2" )`},
		{"a in ?", []messages.Code{messages.Code_CODE_OK}, `a in ("CODE_OK")`},
		{"a in ?", [][]byte{{1}}, `a in ("AQ==")`},
		{"a in ?", []any{"x", 1.5}, `a in ("x", "1.5")`},
		{"a in ?", []string(nil), `a in ()`},
		{"a in (x, ?)", "y, z", `a in (x, "y, z")`},
	} {
		if got, err := actors.Where(test.filter, test.value); err != nil || got != test.want {
			t.Errorf("%s with %v: got %q, %v; want %s", test.filter, test.value, got, err, test.want)
		}
	}
}

func TestWhereRejectsUnsuitableValues(t *testing.T) {
	for _, test := range []struct {
		filter  string
		value   any
		wantErr string
	}{
		{"a in ?", "(x)", "in parentheses"},
		{"a = ?", []string{"x and b = y"}, `is a []string; use`},
		{"a in ?", [][]string{{"x"}}, "contains a []string"},
		{"a in ?", make([]int, 1001), "more than 1000 values"},
		{"a in ?", nil, "is a <nil>"},
	} {
		got, err := actors.Where(test.filter, test.value)
		if err == nil || actors.CodeOf(err) != actors.CodeInvalid || !strings.Contains(err.Error(), test.wantErr) {
			t.Errorf("%s with %v: got %q, %v; want an invalid call with %q", test.filter, test.value, got, err, test.wantErr)
		}
	}
}

// plainDirectory knows none of the options of a list.
type plainDirectory struct{ actors.Directory }

func (plainDirectory) ListActors(context.Context, actors.ListQuery) (*actors.ListPage, error) {
	return &actors.ListPage{Actors: []*messages.ListedActor{{Key: "a", StateBytes: 2}}}, nil
}

func TestIgnoredOptionsAreErrors(t *testing.T) {
	page, err := actors.ListStates[*messages.Reply](t.Context(), plainDirectory{}, actors.ListQuery{Kind: "k"})
	if want := "must support ListQuery.States"; err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("ListStates = %v, %v; want an error with %q", page, err, want)
	}
	n, err := actors.CountWhere(t.Context(), plainDirectory{}, "k", "a = 1")
	if want := "must support ListQuery.CountOnly"; err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("CountWhere = %d, %v; want an error with %q", n, err, want)
	}
}

func TestQuestionChecksTheOptions(t *testing.T) {
	for _, test := range []struct {
		q       actors.ListQuery
		wantErr string
	}{
		{actors.ListQuery{First: "a", Last: "a", Prefix: "b", Offset: 1, WithTotal: true, States: true}, ""},
		{actors.ListQuery{First: "b", After: "c", WithTotal: true}, ""},
		{actors.ListQuery{OrderBy: "a", CountOnly: true}, ""},
		{actors.ListQuery{CountOnly: true, States: true}, "a count has no states"},
		{actors.ListQuery{Limit: 1000}, ""},
		{actors.ListQuery{Prefix: "caf\xe9"}, "not valid UTF-8"},
		{actors.ListQuery{Limit: 1001}, "at most 1000 actors"},
		{actors.ListQuery{Limit: -1, Where: "a = 1"}, "at most 1000 actors"},
		{actors.ListQuery{Offset: -1}, "is negative"},
		{actors.ListQuery{Offset: 1, CountOnly: true}, "a count has no offset"},
		{actors.ListQuery{Offset: 1, After: "a"}, "leave out the offset"},
		{actors.ListQuery{First: "b", Last: "a", Descending: true}, "sorts after the last key"},
		{actors.ListQuery{First: "a\x00"}, "a zero byte"},
		{actors.ListQuery{Last: "a\x00"}, "a zero byte"},
		{actors.ListQuery{First: "\xff"}, "UTF-8"},
		{actors.ListQuery{Last: "\xff"}, "UTF-8"},
		{actors.ListQuery{Where: "a = 1", Prefix: "a"}, "starts with"},
		{actors.ListQuery{Where: "a = 1", First: "a"}, "cannot select keys"},
		{actors.ListQuery{OrderBy: "a", Last: "a"}, "cannot select keys"},
		{actors.ListQuery{OrderBy: "a", Prefix: "a"}, "cannot select keys"},
		{actors.ListQuery{OrderBy: "a", Where: "a"}, "expected"},
		{actors.ListQuery{OrderBy: "\xff"}, "is not an order"},
		{actors.ListQuery{OrderBy: strings.Repeat("a", 513)}, "is not an order"},
	} {
		ask, err := test.q.Question()
		switch {
		case test.wantErr != "":
			if actors.CodeOf(err) != actors.CodeInvalid || !strings.Contains(err.Error(), test.wantErr) {
				t.Errorf("%+v: got %v, want an invalid call with %q", test.q, err, test.wantErr)
			}
		case err != nil:
			t.Errorf("%+v: %v", test.q, err)
		case ask.GetList().GetFirst() != test.q.First || ask.GetList().GetLast() != test.q.Last:
			t.Errorf("%+v: the question %v has other keys", test.q, ask)
		case ask.GetFind().GetOrderBy() != test.q.OrderBy:
			t.Errorf("%+v: the question %v has another order", test.q, ask)
		}
	}
}

func TestWhereTakesAThousandUUIDs(t *testing.T) {
	const uuid = "123e4567-e89b-42d3-a456-426614174000"
	where, err := actors.Where("a in ?", slices.Repeat([]string{uuid}, 1000))
	if n := strings.Count(where, uuid); err != nil || n != 1000 {
		t.Errorf("got %d values, %v", n, err)
	}
}
