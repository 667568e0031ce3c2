// Code generated from the exported API of b8f22ad1 by internal/dev/released/generate. DO NOT EDIT.

package released

import (
	context "context"
	actors "github.com/ringmaster/ringmaster/actors"
	cluster_client "github.com/ringmaster/ringmaster/cluster/client"
	cluster_client_directory "github.com/ringmaster/ringmaster/cluster/client/directory"
	messages "github.com/ringmaster/ringmaster/messages"
	iter "iter"
)

func _(v *cluster_client.Client) {
	var _ func() = v.Close
	var _ func() (id string, partitions uint32) = v.Cluster
	var _ func(ctx context.Context, kind string, prefix string) (uint64, error) = v.CountActors
	var _ func(ctx context.Context, id actors.ActorID) error = v.DeleteActor
	var _ func(call *messages.Call, done func(*messages.Reply)) = v.Go
	var _ func(call *messages.Call, done func(*messages.Reply)) = v.GoFirst
	var _ func(ctx context.Context, kind string) ([]cluster_client_directory.Index, error) = v.Indexes
	var _ func(ctx context.Context, inv actors.Invocation) ([]byte, error) = v.Invoke
	var _ func(ctx context.Context, q actors.ListQuery) (*actors.ListPage, error) = v.ListActors
	var _ func(ctx context.Context, r actors.Request) (*messages.OutcomeOf, error) = v.Outcome
	var _ func(ctx context.Context, id actors.ActorID) (*messages.ActorState, error) = v.ReadActor
	var _ func(ctx context.Context, kind string, key string, from actors.Position) iter.Seq2[actors.Event, error] = v.WatchEvents
}
