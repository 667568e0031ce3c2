// Code generated from the exported API of b8f22ad1 by internal/dev/released/generate. DO NOT EDIT.

package released

import (
	actors_replica_rows "github.com/ringmaster/ringmaster/actors/replica/rows"
	cluster_storage "github.com/ringmaster/ringmaster/cluster/storage"
	messages "github.com/ringmaster/ringmaster/messages"
)

func _(v *cluster_storage.Space) {
	var _ *uint64 = &v.Free
	var _ *uint64 = &v.Total
	var _ *uint64 = &v.Reserve
	var _ *bool = &v.Low
	var _ *bool = &v.Full
}
func _(v *cluster_storage.Store) {
	var _ func() = v.AcceptsSplices
	var _ func() error = v.Close
	var _ func() string = v.ClusterID
	var _ func() error = v.Err
	var _ func(from []byte, to []byte) (bytes uint64, err error) = v.EstimateBytes
	var _ func(key []byte) (value []byte, found bool, err error) = v.Get
	var _ func() *messages.Identity = v.Identity
	var _ func() error = v.Kill
	var _ func() cluster_storage.Metrics = v.Metrics
	var _ func() actors_replica_rows.Bulk = v.NewBulk
	var _ func() float64 = v.Pressure
	var _ func(scope actors_replica_rows.Scope, done func()) = v.Purge
	var _ func(from []byte, to []byte, visit func(key []byte, value []byte) error) error = v.Scan
	var _ func(from []byte, to []byte, visit func(key []byte, value []byte) error) error = v.ScanBack
	var _ func() actors_replica_rows.Snapshot = v.Snapshot
	var _ func() cluster_storage.Space = v.Space
	var _ func(w *actors_replica_rows.Write) = v.Submit
	var _ func(writes []*actors_replica_rows.Write) = v.SubmitAll
	var _ func(update func(*messages.Identity), done func(error), with ...actors_replica_rows.Op) = v.SubmitIdentity
	var _ func() uint64 = v.Synced
	var _ func() uint64 = v.SyncedAtStart
	var _ func(update func(*messages.Identity)) error = v.UpdateIdentity
}
