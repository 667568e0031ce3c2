package runlist_test

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/actorstest"
	"github.com/ringmaster/ringmaster/internal/runlist"
	"github.com/ringmaster/ringmaster/messages"
	"github.com/ringmaster/ringmaster/messages/runpb"
)

var put = actors.NewCommand[*runpb.Run, *runpb.Info]("job", "Put")

// runs stores runs with any status and start time.
type runs struct {
	*actorstest.World
	t *testing.T
}

func newRuns(t *testing.T) runs {
	return runs{t: t, World: actorstest.New(t, actors.Define("job", actors.Index("info.status", "reverse_start"),
		actors.Index("attribute_pairs", "info.status", "reverse_start"),
		actors.On(put, func(tx *actors.Tx[*runpb.Run], run *runpb.Run) (*runpb.Info, error) {
			tx.State.Info = run.GetInfo()
			tx.State.ReverseStart = run.GetReverseStart()
			tx.State.AttributePairs = run.GetAttributePairs()
			return run.GetInfo(), nil
		})))}
}

func (w runs) put(id, status string, second int64) {
	w.t.Helper()
	run := &runpb.Run{Info: &runpb.Info{Id: id, Status: status}, ReverseStart: math.MaxInt64 - second*1e9}
	if _, err := put.Call(w.t.Context(), w, id, run); err != nil {
		w.t.Fatal(err)
	}
}

// list returns up to limit IDs, and the cursor of the last one.
func (w runs) list(q runlist.Query, limit int) (ids []string, cursor string) {
	w.t.Helper()
	q.Kind = "job"
	for e, err := range q.Entries(w.t.Context(), w.ListActors) {
		if err != nil {
			w.t.Fatal(err)
		}
		ids = append(ids, e.ID)
		cursor = e.Cursor()
		if len(ids) == limit {
			break
		}
	}
	return ids, cursor
}

func TestFilters(t *testing.T) {
	w := newRuns(t)
	for i, status := range []string{"failed", "running", "completed", "parked", "running"} {
		w.put(fmt.Sprint(i+1), status, int64(i+1))
	}
	for want, q := range map[string]runlist.Query{
		"5 4 3 2 1": {Since: time.Date(1000, 1, 1, 0, 0, 0, 0, time.UTC), Before: time.Date(9999, 1, 1, 0, 0, 0, 0, time.UTC)},
		"5 4 2":     {Statuses: []string{"open", "running"}},
		"3 1":       {Statuses: []string{"completed", "failed"}},
		"3 2":       {Since: time.Unix(2, 0), Before: time.Unix(4, 0)},
		"":          {Since: time.Unix(4, 0), Before: time.Unix(2, 0)},
	} {
		if ids, _ := w.list(q, 0); strings.Join(ids, " ") != want {
			t.Errorf("%+v: got %v, want %s", q, ids, want)
		}
	}
	for want, q := range map[string]runlist.Query{"no status": {Statuses: []string{"running or x"}}, "previous page": {After: "o-17"}} {
		var last error
		for _, last = range q.Entries(t.Context(), w.ListActors) { // only the last element counts
		}
		if actors.CodeOf(last) != actors.CodeInvalid || !strings.Contains(last.Error(), want) {
			t.Errorf("%+v: %v", q, last)
		}
	}
}

// The children of one turn start at the same time.
func TestPagesWithEqualStartTimes(t *testing.T) {
	w := newRuns(t)
	var want []string
	for i := range 30 {
		want = append(want, fmt.Sprintf("run/%02d", i))
		w.put(want[i], []string{"running", "running", "completed"}[i%3], int64(100-i/12))
	}
	for _, size := range []int{1, 4, 12} {
		var got []string
		for q := (runlist.Query{PageSize: size}); len(got) <= len(want); {
			var ids []string
			ids, q.After = w.list(q, size)
			if len(ids) == 0 {
				break
			}
			got = append(got, ids...)
		}
		if !slices.Equal(got, want) {
			t.Errorf("pages of %d: %v", size, got)
		}
	}
}

func TestRunThatEndsDuringAListAppearsOnce(t *testing.T) {
	w := newRuns(t)
	w.put("a", "completed", 4)
	w.put("b", "running", 3)
	w.put("c", "completed", 2)
	w.put("d", "running", 1)
	var got []string
	for e, err := range (runlist.Query{Kind: "job", PageSize: 1}).Entries(t.Context(), w.ListActors) {
		got = append(got, e.ID+" "+e.Status)
		if err != nil {
			t.Fatal(err)
		}
		w.put("b", "completed", 3)
	}
	if want := []string{"a completed", "b completed", "c completed", "d running"}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestCurrentLeavesOutChangedRuns(t *testing.T) {
	w := newRuns(t)
	w.put("a", "parked", 1)
	q := runlist.Query{Kind: "job", Statuses: []string{"open"}}
	for e := range q.Entries(t.Context(), w.ListActors) {
		current := func(status string, second int64, readErr error) string {
			state, _ := proto.Marshal(&runpb.Run{Info: &runpb.Info{Status: status}, ReverseStart: math.MaxInt64 - second*1e9})
			info, err := q.Current(e, &messages.ActorState{State: state}, readErr)
			return fmt.Sprintf("%s,%v", info.GetStatus(), err != nil)
		}
		got := []string{
			current("running", 1, nil), current("failed", 1, nil), current("running", 2, nil),
			current("running", 1, &actors.Error{Code: actors.CodeNotFound}),
			current("running", 1, &actors.Error{Code: actors.CodeUnavailable}),
		}
		if want := []string{"running,false", ",false", ",false", ",false", ",true"}; !slices.Equal(got, want) {
			t.Errorf("got %v, want %v", got, want)
		}
		return
	}
	t.Error("the run is not listed")
}
