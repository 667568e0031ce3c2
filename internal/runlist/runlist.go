// Package runlist finds the runs of workflows, for the Go library and for the API of nodes. It
// merges the ranges of the index on info.status and reverse_start, or intersects those of the index on attributes. It
// activates no run.
package runlist

import (
	"cmp"
	"context"
	"encoding/base64"
	"encoding/binary"
	"fmt"
	"iter"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/errtext"
	"github.com/ringmaster/ringmaster/messages"
	"github.com/ringmaster/ringmaster/messages/runpb"
)

// statuses are in the order in which runs pass them, and are read in that order. So a run that
// advances during a list is still found.
var statuses = []string{"running", "parked", "compensating", "completed", "failed", "canceled", "timed_out"}

const (
	// openStatuses is the number of statuses, from the first on, of runs that have not ended.
	openStatuses = 3
	// open stands for these statuses in a filter.
	open = "open"
)

// IsWorkflow reports whether the actors of a behavior are runs.
func IsWorkflow(b *actors.Behavior) bool {
	return b.State().Descriptor().FullName() == (*runpb.Run)(nil).ProtoReflect().Descriptor().FullName()
}

// Signals returns the commands of a workflow that are signals.
func Signals(b *actors.Behavior) []*actors.Method {
	return slices.DeleteFunc(slices.Clone(b.Methods()), func(m *actors.Method) bool {
		return m.Query || m.Internal || m.Name == "Start" || m.Name == "Cancel" || m.Name == "Retry" ||
			m.Reply.Descriptor().FullName() != (*runpb.Info)(nil).ProtoReflect().Descriptor().FullName()
	})
}

// RunningItems counts the items of a map that have started and not ended.
func RunningItems(items *runpb.Items) uint32 {
	return items.GetStarted() - items.GetDone() - items.GetFailed() - items.GetCanceled()
}

// FunctionFailure returns the code with which a run would have been parked, had it not been past its deadline; or "".
func FunctionFailure(info *runpb.Info) string {
	if code := errtext.FunctionFailure(info.GetFailure().GetMessage()); code != actors.FailureTimeout {
		return code
	}
	return ""
}

// Statuses checks the statuses of a filter, and returns those that it selects, each once. An empty
// filter selects all.
func Statuses(filter []string) ([]string, error) {
	for _, s := range filter {
		if s != open && !slices.Contains(statuses, s) {
			return nil, invalid("there is no status %.40q; use %s or %s", s, strings.Join(statuses, ", "), open)
		}
	}
	var selected []string
	for i, s := range statuses {
		if len(filter) == 0 || slices.Contains(filter, s) || (i < openStatuses && slices.Contains(filter, open)) {
			selected = append(selected, s)
		}
	}
	return selected, nil
}

// Where returns the filter of the runs with one of the statuses that Statuses returns.
func Where(status string) string { return "info.status = " + status }

// Query selects runs.
type Query struct {
	Kind     string
	Statuses []string
	// Since and Before limit the start time, unless they are zero. Since is inclusive.
	Since, Before time.Time
	// Attributes selects the runs that have all of them.
	Attributes map[string]string
	// After is the Cursor of an entry. Only later entries are returned.
	After string
	// PageSize is how many entries one lookup reads.
	PageSize int
}

// Entry is what the index knows about a run.
type Entry struct {
	ID, Status   string
	reverseStart int64
}

func (e Entry) compare(other Entry) int {
	return cmp.Or(cmp.Compare(e.reverseStart, other.reverseStart), strings.Compare(e.ID, other.ID))
}

// Cursor returns the entry's position in a list. It stays valid if the run changes or is deleted.
func (e Entry) Cursor() string {
	return base64.RawURLEncoding.EncodeToString(append(binary.BigEndian.AppendUint64(nil, uint64(e.reverseStart)), e.ID...))
}

func parseCursor(text string) (Entry, error) {
	if text == "" {
		return Entry{}, nil
	}
	data, err := base64.RawURLEncoding.DecodeString(text)
	if err != nil || len(data) <= 8 {
		return Entry{}, invalid("after is %.40q; it must be the next of the previous page", text)
	}
	return Entry{ID: string(data[8:]), reverseStart: int64(binary.BigEndian.Uint64(data))}, nil
}

// Info returns the fields of the run's status that the index has.
func (e Entry) Info() *runpb.Info {
	return &runpb.Info{
		Id: e.ID, Status: e.Status, Ended: slices.Index(statuses, e.Status) >= openStatuses,
		StartTime: timestamppb.New(time.Unix(0, math.MaxInt64-e.reverseStart)),
	}
}

// Current takes the result of reading the entry's actor, and returns the run's status. It returns
// nil if the run is gone, or no longer matches the query.
func (q Query) Current(e Entry, state *messages.ActorState, readErr error) (*runpb.Info, error) {
	if actors.CodeOf(readErr) == actors.CodeNotFound {
		return nil, nil
	}
	if readErr != nil {
		return nil, readErr
	}
	run := &runpb.Run{}
	if err := proto.Unmarshal(state.GetState(), run); err != nil {
		return nil, &actors.Error{
			Code: actors.CodeFailed, Err: err, Message: fmt.Sprintf("the state of %s/%.80s is not a run: %v", q.Kind, e.ID, err),
		}
	}
	selected, err := Statuses(q.Statuses)
	if run.GetReverseStart() != e.reverseStart || !slices.Contains(selected, run.GetInfo().GetStatus()) || !q.hasAttributes(run.GetInfo()) {
		return nil, err
	}
	return run.GetInfo(), nil
}

// Lookup returns one page of the actors that match a filter.
type Lookup func(context.Context, actors.ListQuery) (*actors.ListPage, error)

// Entries iterates over the runs, newest first, each at most once. An error is the last element.
func (q Query) Entries(ctx context.Context, lookup Lookup) iter.Seq2[Entry, error] {
	return func(yield func(Entry, error) bool) {
		last, ranges, err := q.ranges()
		next := advance
		if len(q.Attributes) > 0 {
			next = intersect
		}
		for err == nil {
			var newest *runRange
			newest, err = next(ctx, lookup, ranges, last)
			if newest == nil {
				break
			}
			last = newest.entries[0]
			if !yield(last, nil) {
				return
			}
		}
		if err != nil {
			yield(Entry{}, err)
		}
	}
}

// ranges returns the position of After, and one range for each attribute, or else for each status.
func (q Query) ranges() (after Entry, ranges []*runRange, err error) {
	selected, err := Statuses(q.Statuses)
	if err := cmp.Or(err, checkAttributes(q.Attributes)); err != nil {
		return Entry{}, nil, err
	}
	after, err = parseCursor(q.After)
	if err != nil {
		return Entry{}, nil, err
	}
	from, to := after.reverseStart, int64(math.MaxInt64)
	if !q.Since.IsZero() {
		to = reverse(q.Since)
	}
	if !q.Before.IsZero() {
		from = max(from, reverse(q.Before.Add(-time.Nanosecond)))
	}
	if len(q.Attributes) > 0 {
		return after, q.attributeRanges(selected, from, to), nil
	}
	for _, status := range selected {
		r := &runRange{filter: Where(status), to: to, next: actors.ListQuery{Kind: q.Kind, Limit: q.PageSize}}
		r.startAt(from)
		ranges = append(ranges, r)
	}
	return after, ranges, nil
}

// reverse converts a time to a reverse_start. Unlike UnixNano, Sub does not overflow.
func reverse(t time.Time) int64 { return math.MaxInt64 - int64(max(t.Sub(time.Unix(0, 0)), 0)) }

// advance moves all ranges past an entry, and returns the one with the newest run; nil at the end.
func advance(ctx context.Context, lookup Lookup, ranges []*runRange, past Entry) (newest *runRange, err error) {
	for _, r := range ranges {
		if err := r.skip(ctx, lookup, past); err != nil {
			return nil, err
		}
		// A run that is in two ranges has advanced to the later status.
		if len(r.entries) > 0 && (newest == nil || r.entries[0].compare(newest.entries[0]) <= 0) {
			newest = r
		}
	}
	return newest, nil
}

// runRange reads the entries of one status or attribute.
type runRange struct {
	// filter has the conditions on the fields before reverse_start, and to is the last reverse_start.
	filter string
	to     int64
	// statusColumn is the place of info.status in the index. reverse_start follows it.
	statusColumn int

	entries []Entry
	next    actors.ListQuery
	read    bool
}

// startAt makes the range start anew, at a reverse_start.
func (r *runRange) startAt(from int64) {
	r.next.Where = fmt.Sprintf("%s and reverse_start >= %d and reverse_start <= %d", r.filter, from, r.to)
	r.next.After, r.entries, r.read = "", nil, false
}

// skip drops the entries up to past. If none is left, the range has ended.
func (r *runRange) skip(ctx context.Context, lookup Lookup, past Entry) error {
	for {
		for len(r.entries) > 0 && r.entries[0].compare(past) <= 0 {
			r.entries = r.entries[1:]
		}
		if len(r.entries) > 0 || (r.read && r.next.After == "") {
			return nil
		}
		page, err := lookup(ctx, r.next)
		if err != nil {
			return err
		}
		r.next.After, r.read = page.Next, true
		for _, a := range page.Actors {
			values := append(a.GetValues(), "", "", "")[r.statusColumn:]
			reverseStart, err := strconv.ParseInt(values[1], 10, 64)
			if err != nil {
				return invalid("%s has no index of runs", r.next.Kind)
			}
			r.entries = append(r.entries, Entry{ID: a.GetKey(), Status: values[0], reverseStart: reverseStart})
		}
	}
}

func invalid(format string, args ...any) error {
	return &actors.Error{Code: actors.CodeInvalid, Message: fmt.Sprintf(format, args...)}
}
