package actors_test

import (
	"context"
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
		{"a in ?", make([]int, 101), "more than 100 values"},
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
