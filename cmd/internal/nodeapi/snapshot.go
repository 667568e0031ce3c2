package nodeapi

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"github.com/ringmaster/ringmaster/cluster/operator"
	"github.com/ringmaster/ringmaster/internal/apitypes"
)

// Snapshot is what the nodes reported.
type Snapshot struct {
	Client *Client
	// First is the status of the node that answered first.
	First *apitypes.Status
	// Views maps the ID of each node that answered to its status. Status merges these views.
	Views  map[string]*apitypes.Status
	Status *operator.ClusterStatus
	// Err is why no node answered. First, Views and Status are nil then.
	Err error
}

// TakeSnapshot reads the status of all nodes.
func TakeSnapshot(ctx context.Context, r Remote) *Snapshot {
	s := &Snapshot{}
	s.Client, s.Err = r.NewClient()
	if s.Err != nil {
		return s
	}
	s.First, s.Views, s.Err = s.Client.NodeViews(ctx)
	if s.Err == nil {
		s.Status = operator.Merge(s.First, s.Views)
	}
	return s
}

// Members returns the members that should run.
func (s *Snapshot) Members() []*apitypes.MemberStatus {
	var members []*apitypes.MemberStatus
	for i := range s.Status.Members {
		if m := &s.Status.Members[i]; m.State != "left" && m.Standing != apitypes.StandingFormer {
			members = append(members, m)
		}
	}
	return members
}

// ByName returns the views of all nodes that answered.
func (s *Snapshot) ByName() []*apitypes.Status {
	return slices.SortedFunc(maps.Values(s.Views), func(a, b *apitypes.Status) int { return cmp.Compare(a.Name, b.Name) })
}
