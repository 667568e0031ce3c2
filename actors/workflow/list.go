package workflow

import (
	"context"
	"iter"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/runlist"
	"github.com/ringmaster/ringmaster/messages/runpb"
)

// listPageSize is how many runs of one status a list looks up at a time.
const listPageSize = 100

// Filter selects runs. The zero value selects all.
type Filter struct {
	// Statuses selects the runs with any of these statuses, such as [StatusParked]. An empty list selects all.
	Statuses []string
	// Since and Before select the runs that started at or after Since, and earlier than Before. A
	// zero time is no limit.
	Since, Before time.Time
	// Attributes selects the runs that have all these attributes; see [Run.SetAttribute].
	Attributes map[string]string
}

// List iterates over the runs that match a filter, newest first. It reads one state for each run,
// and activates none. No run appears twice, but a run whose status changes meanwhile may be missing.
// An error is the last element.
func (w Workflow[In, Out]) List(ctx context.Context, d actors.Directory, f Filter) iter.Seq2[*runpb.Info, error] {
	q := runlist.Query{
		Kind: w.Kind(), Statuses: f.Statuses, Since: f.Since, Before: f.Before, Attributes: f.Attributes, PageSize: listPageSize,
	}
	return func(yield func(*runpb.Info, error) bool) {
		for entry, err := range q.Entries(ctx, d.ListActors) {
			var info *runpb.Info
			if err == nil {
				state, readErr := d.ReadActor(ctx, actors.ActorID{Kind: q.Kind, Key: entry.ID})
				info, err = q.Current(entry, state, readErr)
			}
			if err != nil {
				yield(nil, err)
				return
			}
			if info != nil && !yield(info, nil) {
				return
			}
		}
	}
}
