// Code generated from the exported API of d8fed1c by internal/dev/released/generate. DO NOT EDIT.

package released

import (
	context "context"
	actors "github.com/ringmaster/ringmaster/actors"
	cluster_client_directory "github.com/ringmaster/ringmaster/cluster/client/directory"
	messages "github.com/ringmaster/ringmaster/messages"
	time "time"
)

var _ = &cluster_client_directory.ErrIndexNotReady

func _(v *cluster_client_directory.Freshness) {
	var _ *uint32 = &v.MaxLagMillis
	var _ *uint64 = &v.MinIndex
}

var _ func(q actors.ListQuery) cluster_client_directory.Freshness = cluster_client_directory.FreshnessOf

func _(v *cluster_client_directory.History) {
	var _ *actors.Position = &v.Next
	var _ *bool = &v.More
	var _ *bool = &v.Gap
}
func _(v *cluster_client_directory.Index) {
	var _ *string = &v.Kind
	var _ *string = &v.Name
	var _ *string = &v.State
	var _ *string = &v.Detail
	var _ *int = &v.ReadyPartitions
	var _ *int = &v.Partitions
	var _ *uint64 = &v.Built
	var _ *uint64 = &v.Total
}

const _ = cluster_client_directory.IndexBuilding
const _ = cluster_client_directory.IndexPartial
const _ = cluster_client_directory.IndexReady
const _ = cluster_client_directory.IndexUnused
const _ = cluster_client_directory.IndexWaiting
const _ = cluster_client_directory.ListLimitMax

func _(v *cluster_client_directory.Listing) {
	var _ *actors.ListPage = &v.ListPage
	var _ *uint64 = &v.Count
	var _ *uint32 = &v.LagMillis
	var _ *string = &v.Index
}

var _ func() *actors.Error = cluster_client_directory.NoCluster

func _(v *cluster_client_directory.Reader) {
	var _ *func(ctx context.Context, c *messages.Call) *messages.Reply = &v.Ask
	var _ *func() uint32 = &v.Partitions
	var _ func(ctx context.Context, id actors.ActorID, fresh cluster_client_directory.Freshness, timeout time.Duration) (*messages.ActorState, *messages.Reply, error) = v.Actor
	var _ func(ctx context.Context, q actors.ListQuery, count bool, timeout time.Duration) (*cluster_client_directory.Listing, error) = v.Find
	var _ func(ctx context.Context, kind string, timeout time.Duration) ([]cluster_client_directory.Index, error) = v.Indexes
	var _ func(ctx context.Context, ask *messages.ListActors, fresh cluster_client_directory.Freshness, timeout time.Duration) (*cluster_client_directory.Listing, error) = v.List
	var _ func(ctx context.Context, id actors.ActorID, request *messages.RequestID, age time.Duration, timeout time.Duration) (*messages.OutcomeOf, *messages.Reply, error) = v.Outcome
	var _ func(ctx context.Context, id actors.ActorID, from actors.Position, timeout time.Duration, visit func(e *messages.EventRow, at actors.Position) bool) (*cluster_client_directory.History, error) = v.ReadHistory
	var _ func(ctx context.Context, w cluster_client_directory.WatchRequest, emit func(*cluster_client_directory.WatchItem) error) error = v.Watch
}
func _(v *cluster_client_directory.WatchItem) {
	var _ **messages.EventRow = &v.Event
	var _ *bool = &v.Gap
	var _ *string = &v.Note
	var _ *uint64 = &v.Partition
	var _ *actors.Position = &v.Position
	var _ *bool = &v.More
}
func _(v *cluster_client_directory.WatchRequest) {
	var _ *string = &v.Kind
	var _ *string = &v.Key
	var _ *actors.Position = &v.From
	var _ *time.Duration = &v.Wait
	var _ *time.Duration = &v.Beat
	var _ *bool = &v.Patient
}

const _ = cluster_client_directory.WatchWait
