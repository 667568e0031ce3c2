package admin

import (
	"context"
	"fmt"
	"slices"

	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/cluster/api/internal/dispatch"
	"github.com/ringmaster/ringmaster/cluster/api/internal/httpio"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/messages"
)

// Ring reads the ring's table and sends requests to its owner; see api.Engine.
type Ring interface {
	Route() *messages.Route
	Table() *messages.Table
	Newest(ctx context.Context) (*messages.Table, error)
	Owner(ctx context.Context, plan bool) (*messages.OwnerView, error)
	Approve(ctx context.Context, m *messages.ApproveRequest) (*messages.RingChange, error)
	Stand(ctx context.Context, m *messages.StandRequest) (*messages.RingChange, error)
}

// newestTable reads the ring's table from its master.
func newestTable(ctx context.Context, engine Ring, names *httpio.Names) (*messages.Table, *httpio.Problem) {
	if engine.Table().GetEpoch() == 0 {
		return nil, httpio.ProblemOf(httpio.ErrorOf(dispatch.NoCluster()), names)
	}
	table, err := engine.Newest(ctx)
	if err != nil {
		return nil, httpio.ProblemOf(err, names)
	}
	return table, nil
}

// memberOf finds a member by name or ID. Its problem lists the members.
func memberOf(table *messages.Table, name string) (*messages.Member, *httpio.Problem) {
	if m := ring.MemberByName(table, name); m != nil {
		return m, nil
	}
	if m := ring.MemberByID(table, name); m != nil {
		return m, nil
	}
	var names []string
	for _, m := range table.GetMembers() {
		names = append(names, m.GetName())
	}
	slices.Sort(names)
	p := httpio.NotFound(httpio.Unknown("member", name, "the cluster has", names))
	for _, f := range table.GetFormer() {
		if f.GetName() == name || f.GetNodeId() == name {
			p.Message = fmt.Sprintf("%s is no longer a member: %s. To bring it back, restart it: it joins as a new node",
				f.GetName(), apitypes.ReasonOrUnknown(f.GetReason()))
			p.DidYouMean = ""
		}
	}
	return nil, p
}
