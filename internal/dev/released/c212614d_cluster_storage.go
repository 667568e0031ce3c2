// Code generated from the exported API of c212614d by internal/dev/released/generate. DO NOT EDIT.

package released

import (
	actors_replica_rows "github.com/ringmaster/ringmaster/actors/replica/rows"
	cluster_storage "github.com/ringmaster/ringmaster/cluster/storage"
	messages "github.com/ringmaster/ringmaster/messages"
	io "io"
	log_slog "log/slog"
	time "time"
)

func _(v *cluster_storage.Config) {
	var _ *string = &v.Dir
	var _ *cluster_storage.FS = &v.FS
	var _ *int = &v.MemTableBytes
	var _ *int = &v.CacheBytes
	var _ *int = &v.QueueBytesMax
	var _ *int = &v.BatchBytesMax
	var _ *int = &v.Pipeline
	var _ *bool = &v.DisableCompactions
	var _ *time.Duration = &v.CheckInterval
	var _ *int = &v.ValueFileBytes
	var _ *int = &v.ValueGroupBytes
	var _ *func(error) = &v.OnFatal
	var _ **log_slog.Logger = &v.Logger
	var _ *func() time.Time = &v.Now
	var _ *io.Reader = &v.Random
}

const _ = cluster_storage.DefaultCheckInterval

func _(v *cluster_storage.Engine) {
	var _ func() (passEnded bool, err error) = v.CheckStep
	var _ func() (err error) = v.Close
	var _ func() (err error) = v.CollectValues
	var _ func(writes []*actors_replica_rows.Write, sync bool) error = v.Commit
	var _ func() []actors_replica_rows.Damage = v.Damage
	var _ func() error = v.Err
	var _ func(key []byte) (value []byte, found bool, err error) = v.Get
	var _ func() *messages.Identity = v.Identity
	var _ func() cluster_storage.Metrics = v.Metrics
	var _ func(from []byte, to []byte, visit func(key []byte, value []byte) error) error = v.Scan
	var _ func(from []byte, to []byte, visit func(key []byte, value []byte) error) error = v.ScanBack
	var _ func() actors_replica_rows.Snapshot = v.Snapshot
	var _ func() uint64 = v.Synced
	var _ func() uint64 = v.SyncedAtStart
	var _ func(update func(*messages.Identity)) error = v.UpdateIdentity
}
func _(v *cluster_storage.Metrics) {
	var _ *uint64 = &v.Writes
	var _ *uint64 = &v.Groups
	var _ *uint64 = &v.LogBytes
	var _ *cluster_storage.Histogram = &v.GroupWrites
	var _ *cluster_storage.Histogram = &v.CommitSeconds
	var _ *cluster_storage.Histogram = &v.SyncSeconds
	var _ *int64 = &v.QueueBytes
	var _ *uint64 = &v.DiskBytes
	var _ *uint64 = &v.MemTableBytes
	var _ *int64 = &v.Compactions
	var _ *int64 = &v.Flushes
	var _ *uint64 = &v.CheckedBytes
	var _ *uint64 = &v.CheckPasses
	var _ *uint64 = &v.RepairedFiles
	var _ *int = &v.Damage
}
func _(v *cluster_storage.Reader) {
	var _ func() error = v.Close
	var _ func() []actors_replica_rows.Damage = v.Damage
	var _ func(key []byte) (value []byte, found bool, err error) = v.Get
	var _ func() *messages.Identity = v.Identity
	var _ func(from []byte, to []byte, visit func(key []byte, value []byte) error) error = v.Scan
	var _ func(from []byte, to []byte, visit func(key []byte, value []byte) error) error = v.ScanBack
	var _ func() actors_replica_rows.Snapshot = v.Snapshot
	var _ func(w *actors_replica_rows.Write) = v.Submit
}
func _(v *cluster_storage.Store) {
	var _ func() = v.AcceptsSplices
	var _ func() error = v.Close
	var _ func() string = v.ClusterID
	var _ func() []actors_replica_rows.Damage = v.Damage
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
