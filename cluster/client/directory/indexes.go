package directory

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/messages"
)

// The values of Index.State. Only a ready index answers lookups.
const (
	IndexReady    = "ready"
	IndexBuilding = "building"
	// IndexWaiting: the build waits until the upgrade of the cluster is finalized.
	IndexWaiting = "waiting"
	// IndexPartial: only the programs of some masters declare the index.
	IndexPartial = "partial"
	// IndexUnused: no master's program declares the index, so it will be dropped.
	IndexUnused = "unused"
)

// ErrIndexNotReady is the cause of a failed lookup whose index is not ready.
var ErrIndexNotReady = errors.New("the index is not ready")

// Index is the state of an index in all partitions.
type Index struct {
	Kind string `json:"kind"`
	// Name is the names of the fields, separated by commas.
	Name  string `json:"name"`
	State string `json:"state"`
	// Detail is a human-readable explanation of a state other than ready.
	Detail          string `json:"detail,omitempty"`
	ReadyPartitions int    `json:"ready_partitions"`
	Partitions      int    `json:"partitions"`
	// Built is the number of actors that the build has visited, of about Total. Total grows at
	// the start of a build, while the actors are counted.
	Built uint64 `json:"built"`
	Total uint64 `json:"total"`
}

// Indexes returns the indexes of a kind, by name.
func (r *Reader) Indexes(ctx context.Context, kind string, timeout time.Duration) ([]Index, error) {
	lists := make([]messages.IndexList, r.Partitions())
	if len(lists) == 0 {
		return nil, NoCluster()
	}
	ctx, cancel := context.WithTimeout(ctx, timeout+time.Second)
	defer cancel()
	err := eachPartition(uint64(len(lists)), func(i uint64) error {
		question := &messages.Question{Question: &messages.Question_Indexes{Indexes: &messages.ListIndexes{Kind: kind}}}
		_, err := r.ask(ctx, i+1, question, Freshness{}, timeout, &lists[i])
		return err
	}, cancel)
	if err != nil {
		return nil, err
	}
	byID := map[uint64][]*messages.IndexStatus{}
	for i := range lists {
		for _, status := range lists[i].GetIndexes() {
			byID[status.GetId()] = append(byID[status.GetId()], status)
		}
	}
	indexes := make([]Index, 0, len(byID))
	for _, statuses := range byID {
		indexes = append(indexes, summarize(kind, statuses, len(lists)))
	}
	slices.SortFunc(indexes, func(a, b Index) int { return cmp.Or(cmp.Compare(a.Name, b.Name), cmp.Compare(a.State, b.State)) })
	return indexes, nil
}

// summarize combines what partitions report about the index of the first status.
func summarize(kind string, statuses []*messages.IndexStatus, partitions int) Index {
	x := Index{Kind: kind, Name: statuses[0].GetName(), State: IndexReady, Partitions: partitions}
	declared, waiting := 0, false
	for _, s := range statuses {
		if s.GetId() != statuses[0].GetId() || !s.GetDeclared() {
			continue
		}
		declared++
		x.Built += s.GetBuilt()
		x.Total += s.GetTotal()
		waiting = waiting || s.GetAwaitsUpgrade()
		if s.GetReady() {
			x.ReadyPartitions++
		}
	}
	switch {
	case declared == 0:
		x.State, x.Detail = IndexUnused, "no master declares it; it will be dropped"
	case declared < partitions:
		x.State, x.Detail = IndexPartial, "the nodes declare different indexes; run the same program on every node"
	case waiting:
		x.State = IndexWaiting
		x.Detail = "it needs a finalized upgrade; run 'ringmaster upgrade finalize', or wait a moment if the cluster is new"
	case x.ReadyPartitions < partitions:
		x.State = IndexBuilding
		x.Detail = fmt.Sprintf("indexed %d of about %d actors", x.Built, x.Total)
	}
	return x
}

// notReady is the error of a lookup in the index.
func (x *Index) notReady() error {
	return &actors.Error{
		Code: actors.CodeUnavailable, RetryAfter: time.Second, Err: ErrIndexNotReady,
		Message: fmt.Sprintf("the index on %s of %s is not ready: %s", x.Name, x.Kind, x.Detail),
	}
}
