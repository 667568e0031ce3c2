// Code generated from the exported API of b8f22ad1 by internal/dev/released/generate. DO NOT EDIT.

package released

import (
	context "context"
	actors "github.com/ringmaster/ringmaster/actors"
	cluster_client_directory "github.com/ringmaster/ringmaster/cluster/client/directory"
	messages "github.com/ringmaster/ringmaster/messages"
	time "time"
)

var _ func(o *messages.OutcomeOf, method string) error = cluster_client_directory.CheckMethod

func _(v *cluster_client_directory.Reader) {
	var _ *func(ctx context.Context, c *messages.Call) *messages.Reply = &v.Ask
	var _ *func(ctx context.Context, c *messages.Call, done func(*messages.Reply)) = &v.Submit
	var _ *func() uint32 = &v.Partitions
	var _ = &v.Budget
	var _ func(ctx context.Context, id actors.ActorID, fresh cluster_client_directory.Freshness, timeout time.Duration) (*messages.ActorState, *messages.Reply, error) = v.Actor
	var _ func(ctx context.Context, q actors.ListQuery, count bool, timeout time.Duration) (*cluster_client_directory.Listing, error) = v.Find
	var _ func(ctx context.Context, kind string, timeout time.Duration) ([]cluster_client_directory.Index, error) = v.Indexes
	var _ func(ctx context.Context, ask *messages.ListActors, fresh cluster_client_directory.Freshness, timeout time.Duration) (*cluster_client_directory.Listing, error) = v.List
	var _ func(ctx context.Context, id actors.ActorID, request *messages.RequestID, age time.Duration, timeout time.Duration) (*messages.OutcomeOf, *messages.Reply, error) = v.Outcome
	var _ func(ctx context.Context, q actors.ListQuery, fresh cluster_client_directory.Freshness, timeout time.Duration) (*cluster_client_directory.Listing, error) = v.Page
	var _ func(ctx context.Context, id actors.ActorID, from actors.Position, timeout time.Duration, visit func(e *messages.EventRow, at actors.Position) bool) (*cluster_client_directory.History, error) = v.ReadHistory
	var _ func(ctx context.Context, request *actors.Request, timeout time.Duration) (*messages.OutcomeOf, *messages.Reply, error) = v.Resolve
	var _ func(ctx context.Context, w cluster_client_directory.WatchRequest, emit func(*cluster_client_directory.WatchItem) error) error = v.Watch
}
