package runlist_test

import (
	"context"
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/runlist"
	"github.com/ringmaster/ringmaster/messages/runpb"
)

func TestAttributesSelectRuns(t *testing.T) {
	const count = 900
	w := newRuns(t)
	// Run i has an attribute for each divisor, and three runs start in each second.
	for i := 1; i <= count; i++ {
		run := &runpb.Run{Info: &runpb.Info{Status: []string{"running", "failed"}[i%2]}, ReverseStart: math.MaxInt64 - int64(i/3)*1e9}
		for _, divisor := range []int{1, 2, 3, 7, 10, 899} {
			if i%divisor == 0 {
				run.AttributePairs = append(run.AttributePairs, fmt.Sprint(divisor, "=yes"))
			}
		}
		if _, err := put.Call(t.Context(), w, fmt.Sprint(i), run); err != nil {
			t.Fatal(err)
		}
	}
	query := func(divisors ...int) runlist.Query {
		q := runlist.Query{Kind: "job", Attributes: map[string]string{}, PageSize: 50}
		for _, divisor := range divisors {
			q.Attributes[fmt.Sprint(divisor)] = "yes"
		}
		return q
	}
	limited := query(3, 7)
	limited.Statuses = []string{"failed"}
	limited.Since = time.Unix(7, 0)
	limited.Before = time.Unix(35, 0)
	if got, _ := w.list(limited, 0); !slices.Equal(got, []string{"63", "21"}) {
		t.Errorf("with a status and times: got %v", got)
	}
	all, _ := w.list(runlist.Query{}, 0)
	for product, q := range map[int]runlist.Query{7: query(7), 6: query(1, 2, 3), 210: query(3, 7, 10), 1798: query(2, 899)} {
		want := slices.DeleteFunc(slices.Clone(all), func(id string) bool {
			i := 0
			_, _ = fmt.Sscan(id, &i)
			return i%product != 0
		})
		got, cursor := w.list(q, 2)
		q.After = cursor
		if rest, _ := w.list(q, 0); !slices.Equal(append(got, rest...), want) {
			t.Errorf("%v: got %v and %v, want %v", q.Attributes, got, rest, want)
		}
	}

	// The frequent attribute jumps to the only run of the rare one.
	run := &runpb.Run{Info: &runpb.Info{Status: "running"}, ReverseStart: math.MaxInt64 - 1, AttributePairs: []string{"1=yes", "5=yes"}}
	if _, err := put.Call(t.Context(), w, "old", run); err != nil {
		t.Fatal(err)
	}
	q := query(1, 5)
	lookups := 0
	for e, err := range q.Entries(t.Context(), func(ctx context.Context, ask actors.ListQuery) (*actors.ListPage, error) {
		lookups++
		return w.ListActors(ctx, ask)
	}) {
		if err != nil || e.ID != "old" {
			t.Errorf("got %v, %v", e, err)
		}
	}
	if lookups != 3 {
		t.Errorf("the list took %d lookups, want 3", lookups)
	}
}

func TestInvalidAttributes(t *testing.T) {
	for pairs, want := range map[string]string{"a": "NAME=VALUE", "a=": "empty value", "=b": "1 to 64 bytes", "a=1 a=2": "two values"} {
		if _, err := runlist.ParseAttributes(strings.Fields(pairs)); actors.CodeOf(err) != actors.CodeInvalid ||
			!strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", pairs, err, want)
		}
	}
}
