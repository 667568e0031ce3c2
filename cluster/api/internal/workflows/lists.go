package workflows

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/access"
	"github.com/ringmaster/ringmaster/cluster/api/internal/auth"
	"github.com/ringmaster/ringmaster/cluster/api/internal/dispatch"
	"github.com/ringmaster/ringmaster/cluster/client/directory"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/runlist"
	"github.com/ringmaster/ringmaster/internal/sched"
	"github.com/ringmaster/ringmaster/messages"
	"github.com/ringmaster/ringmaster/messages/runpb"
)

const (
	// countMax ends a count, because counting reads each entry of the index.
	countMax = 10_000
	// readersMax limits the concurrent reads of one request.
	readersMax = 8
)

// Lists lists and counts runs, whichever protocol carried the request.
type Lists struct {
	Reader    *directory.Reader
	Questions *dispatch.Questions
	Callers   auth.Callers
}

// page returns up to limit runs. The client may view the workflow.
func (ls *Lists) page(ctx context.Context, q runlist.Query, limit int, timeout time.Duration) (*runpb.ListRunsResponse, error) {
	if limit < 1 || limit > directory.ListLimitMax {
		return nil, &actors.Error{
			Code: actors.CodeInvalid, Message: fmt.Sprintf("the limit is %d; a page has 1 to %d runs", limit, directory.ListLimitMax),
		}
	}
	caller := ls.Callers.Of(ctx)
	readsStates := caller.Allows(access.ReadState, q.Kind, "")
	if len(q.Attributes) > 0 && !readsStates { // even the number of matches tells about the values
		return nil, actors.FromReply(ls.Callers.Forbid(caller, access.ReadState, actors.ActorID{Kind: q.Kind}, ""))
	}
	ctx, cancel := context.WithTimeout(ctx, timeout+time.Second)
	defer cancel()
	lookup := func(ctx context.Context, ask actors.ListQuery) (*actors.ListPage, error) {
		list, err := ls.Questions.List(ctx, ask.Kind, timeout, func(left time.Duration) (*directory.Listing, error) {
			return ls.Reader.Find(ctx, ask, false, left)
		})
		if err != nil {
			return nil, err
		}
		return &actors.ListPage{Actors: list.Actors, Next: list.Next}, nil
	}
	page := &runpb.ListRunsResponse{}
	var entries []runlist.Entry
	q.PageSize = min(limit+2, directory.ListLimitMax) // also the run at the cursor, and one that shows that there are more
	for e, err := range q.Entries(ctx, lookup) {
		if err != nil {
			return nil, err
		}
		if len(entries) == limit {
			page.Next = entries[limit-1].Cursor()
			break
		}
		entries = append(entries, e)
		page.Runs = append(page.Runs, e.Info())
	}
	if !readsStates {
		return page, nil
	}
	err := each(len(entries), func(i int) error {
		state, _, err := ls.Reader.Actor(ctx, actors.ActorID{Kind: q.Kind, Key: entries[i].ID}, directory.Freshness{}, timeout)
		page.Runs[i], err = q.Current(entries[i], state, err)
		if page.Runs[i] != nil {
			page.Runs[i].Result = nil // a thousand results could have 256 MiB
		}
		return err
	})
	page.Runs = slices.DeleteFunc(page.Runs, func(info *runpb.Info) bool { return info == nil })
	return page, err
}

// addCounts adds the counts of some statuses to a workflow. A failure is no error of the request,
// because a new workflow has no complete index during a rolling upgrade.
func (ls *Lists) addCounts(ctx context.Context, v *apitypes.WorkflowView, statuses []string, timeout time.Duration) {
	counts := make([]uint64, len(statuses))
	if err := each(len(statuses), func(i int) (err error) {
		_, err = ls.Questions.Paced(ctx, v.Kind, timeout, func(left time.Duration) (_ *directory.Listing, err error) {
			counts[i], err = ls.count(ctx, v.Kind, statuses[i], left)
			return nil, err
		})
		return err
	}); err != nil {
		v.CountError = err.Error()
		return
	}
	v.Counts = map[string]uint64{}
	for i, status := range statuses {
		v.Counts[status] = min(counts[i], countMax)
		if counts[i] > countMax {
			v.More = append(v.More, status)
		}
	}
}

// count counts the runs with a status. It stops once they are more than countMax.
func (ls *Lists) count(ctx context.Context, kind, status string, timeout time.Duration) (count uint64, err error) {
	partitions := uint64(ls.Reader.Partitions())
	if partitions == 0 {
		return 0, directory.NoCluster()
	}
	var after []byte
	for partition := uint64(1); partition <= partitions && count <= countMax; {
		ask := &messages.FindActors{Kind: kind, Where: runlist.Where(status), Count: true, After: after}
		if len(after) == 0 { // a position would also apply to the others
			ask.Others = uint32(partitions - partition)
		}
		found := &messages.FoundActors{}
		reply := ls.Reader.Ask(ctx, &messages.Call{
			Question: &messages.Question{Question: &messages.Question_Find{Find: ask}}, Partition: partition, Query: true,
			TimeoutMs: uint32(max(timeout.Milliseconds(), 1)),
		})
		if err := cmp.Or(actors.FromReply(reply), proto.Unmarshal(reply.GetPayload(), found)); err != nil {
			return 0, err
		}
		if !found.GetIndex().GetReady() {
			return 0, fmt.Errorf("the index of %s is not ready; see 'ringmaster indexes'", kind)
		}
		for _, part := range slices.Insert(found.GetOthers(), 0, found) {
			count += part.GetCount()
			after = part.GetNext()
			if len(after) > 0 {
				break
			}
			partition++
		}
	}
	return count, nil
}

// each calls do with 0 to n-1, a few at a time, and returns the first error.
func each(n int, do func(i int) error) error {
	errs := make([]error, min(n, readersMax))
	sched.Limited(len(errs), readersMax, func(first int) {
		for i := first; i < n && errs[first] == nil; i += len(errs) {
			errs[first] = do(i)
		}
	})
	return cmp.Or(errs...)
}
