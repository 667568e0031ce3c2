// Code generated from the exported API of b8f22ad1 by internal/dev/released/generate. DO NOT EDIT.

package released

import (
	github_com_cockroachdb_pebble_v2_vfs "github.com/cockroachdb/pebble/v2/vfs"
	actors_replica_rows "github.com/ringmaster/ringmaster/actors/replica/rows"
	cluster_storage "github.com/ringmaster/ringmaster/cluster/storage"
	messages "github.com/ringmaster/ringmaster/messages"
	io "io"
	log_slog "log/slog"
	math_rand_v2 "math/rand/v2"
	os "os"
	time "time"
)

func _(v *cluster_storage.Ailing) {
	var _ *github_com_cockroachdb_pebble_v2_vfs.FS = &v.FS
	var _ func(name string, category github_com_cockroachdb_pebble_v2_vfs.DiskWriteCategory) (github_com_cockroachdb_pebble_v2_vfs.File, error) = v.Create
	var _ func(path string) (github_com_cockroachdb_pebble_v2_vfs.DiskUsage, error) = v.GetDiskUsage
	var _ func(oldname string, newname string) error = v.Link
	var _ func(dir string) ([]string, error) = v.List
	var _ func(name string) (io.Closer, error) = v.Lock
	var _ func(dir string, perm os.FileMode) error = v.MkdirAll
	var _ func(name string, opts ...github_com_cockroachdb_pebble_v2_vfs.OpenOption) (github_com_cockroachdb_pebble_v2_vfs.File, error) = v.Open
	var _ func(name string) (github_com_cockroachdb_pebble_v2_vfs.File, error) = v.OpenDir
	var _ func(name string, category github_com_cockroachdb_pebble_v2_vfs.DiskWriteCategory, opts ...github_com_cockroachdb_pebble_v2_vfs.OpenOption) (github_com_cockroachdb_pebble_v2_vfs.File, error) = v.OpenReadWrite
	var _ func(path string) string = v.PathBase
	var _ func(path string) string = v.PathDir
	var _ func(elem ...string) string = v.PathJoin
	var _ func(name string) error = v.Remove
	var _ func(name string) error = v.RemoveAll
	var _ func(oldname string, newname string) error = v.Rename
	var _ func(oldname string, newname string, category github_com_cockroachdb_pebble_v2_vfs.DiskWriteCategory) (github_com_cockroachdb_pebble_v2_vfs.File, error) = v.ReuseForWrite
	var _ func(to cluster_storage.DiskFaults) = v.Set
	var _ func(name string) (github_com_cockroachdb_pebble_v2_vfs.FileInfo, error) = v.Stat
	var _ func() github_com_cockroachdb_pebble_v2_vfs.FS = v.Unwrap
}
func _(v *cluster_storage.Ailment) {
	var _ *bool = &v.Full
	var _ *bool = &v.Failing
	var _ *time.Duration = &v.Slow
}
func _(v *cluster_storage.Config) {
	var _ *string = &v.Dir
	var _ *cluster_storage.FS = &v.FS
	var _ *int = &v.MemTableBytes
	var _ *int = &v.CacheBytes
	var _ *int = &v.QueueBytesMax
	var _ *int = &v.BatchBytesMax
	var _ *int = &v.Pipeline
	var _ *bool = &v.DisableCompactions
	var _ *func(error) = &v.OnFatal
	var _ **log_slog.Logger = &v.Logger
	var _ *func() time.Time = &v.Now
	var _ *io.Reader = &v.Random
}

const _ = cluster_storage.Corrupt
const _ = cluster_storage.DefaultBatchBytesMax
const _ = cluster_storage.DefaultCacheBytes
const _ = cluster_storage.DefaultMemTableBytes
const _ = cluster_storage.DefaultPipeline
const _ = cluster_storage.DefaultQueueBytesMax

func _(v *cluster_storage.Disk) {
	var _ func(keepPercent int, rng *math_rand_v2.Rand) *cluster_storage.Disk = v.Crash
	var _ func() cluster_storage.FS = v.FS
}
func _(v *cluster_storage.DiskFaults) {
	var _ *bool = &v.Full
	var _ *bool = &v.Failing
	var _ *time.Duration = &v.Slow
}

const _ = cluster_storage.DiskFull

func _(v *cluster_storage.Engine) {
	var _ func() (err error) = v.Close
	var _ func(writes []*actors_replica_rows.Write, sync bool) error = v.Commit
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

var _ = &cluster_storage.ErrClosed

func _(v *cluster_storage.Error) {
	var _ *cluster_storage.Kind = &v.Kind
	var _ *string = &v.Dir
	var _ *string = &v.What
	var _ *string = &v.Next
	var _ *error = &v.Err
	var _ func() string = v.Error
	var _ func() error = v.Unwrap
}
func _(v cluster_storage.FS) {
	var _ func(name string, category github_com_cockroachdb_pebble_v2_vfs.DiskWriteCategory) (github_com_cockroachdb_pebble_v2_vfs.File, error) = v.Create
	var _ func(path string) (github_com_cockroachdb_pebble_v2_vfs.DiskUsage, error) = v.GetDiskUsage
	var _ func(oldname string, newname string) error = v.Link
	var _ func(dir string) ([]string, error) = v.List
	var _ func(name string) (io.Closer, error) = v.Lock
	var _ func(dir string, perm os.FileMode) error = v.MkdirAll
	var _ func(name string, opts ...github_com_cockroachdb_pebble_v2_vfs.OpenOption) (github_com_cockroachdb_pebble_v2_vfs.File, error) = v.Open
	var _ func(name string) (github_com_cockroachdb_pebble_v2_vfs.File, error) = v.OpenDir
	var _ func(name string, category github_com_cockroachdb_pebble_v2_vfs.DiskWriteCategory, opts ...github_com_cockroachdb_pebble_v2_vfs.OpenOption) (github_com_cockroachdb_pebble_v2_vfs.File, error) = v.OpenReadWrite
	var _ func(path string) string = v.PathBase
	var _ func(path string) string = v.PathDir
	var _ func(elem ...string) string = v.PathJoin
	var _ func(name string) error = v.Remove
	var _ func(name string) error = v.RemoveAll
	var _ func(oldname string, newname string) error = v.Rename
	var _ func(oldname string, newname string, category github_com_cockroachdb_pebble_v2_vfs.DiskWriteCategory) (github_com_cockroachdb_pebble_v2_vfs.File, error) = v.ReuseForWrite
	var _ func(name string) (github_com_cockroachdb_pebble_v2_vfs.FileInfo, error) = v.Stat
	var _ func() github_com_cockroachdb_pebble_v2_vfs.FS = v.Unwrap
	var _ cluster_storage.FS = interface {
		Create(name string, category github_com_cockroachdb_pebble_v2_vfs.DiskWriteCategory) (github_com_cockroachdb_pebble_v2_vfs.File, error)
		GetDiskUsage(path string) (github_com_cockroachdb_pebble_v2_vfs.DiskUsage, error)
		Link(oldname string, newname string) error
		List(dir string) ([]string, error)
		Lock(name string) (io.Closer, error)
		MkdirAll(dir string, perm os.FileMode) error
		Open(name string, opts ...github_com_cockroachdb_pebble_v2_vfs.OpenOption) (github_com_cockroachdb_pebble_v2_vfs.File, error)
		OpenDir(name string) (github_com_cockroachdb_pebble_v2_vfs.File, error)
		OpenReadWrite(name string, category github_com_cockroachdb_pebble_v2_vfs.DiskWriteCategory, opts ...github_com_cockroachdb_pebble_v2_vfs.OpenOption) (github_com_cockroachdb_pebble_v2_vfs.File, error)
		PathBase(path string) string
		PathDir(path string) string
		PathJoin(elem ...string) string
		Remove(name string) error
		RemoveAll(name string) error
		Rename(oldname string, newname string) error
		ReuseForWrite(oldname string, newname string, category github_com_cockroachdb_pebble_v2_vfs.DiskWriteCategory) (github_com_cockroachdb_pebble_v2_vfs.File, error)
		Stat(name string) (github_com_cockroachdb_pebble_v2_vfs.FileInfo, error)
		Unwrap() github_com_cockroachdb_pebble_v2_vfs.FS
	}(nil)
}

const _ = cluster_storage.Failed

func _(v *cluster_storage.FaultyDisk) {
	var _ *github_com_cockroachdb_pebble_v2_vfs.FS = &v.FS
	var _ func(name string, category github_com_cockroachdb_pebble_v2_vfs.DiskWriteCategory) (github_com_cockroachdb_pebble_v2_vfs.File, error) = v.Create
	var _ func(path string) (github_com_cockroachdb_pebble_v2_vfs.DiskUsage, error) = v.GetDiskUsage
	var _ func(oldname string, newname string) error = v.Link
	var _ func(dir string) ([]string, error) = v.List
	var _ func(name string) (io.Closer, error) = v.Lock
	var _ func(dir string, perm os.FileMode) error = v.MkdirAll
	var _ func(name string, opts ...github_com_cockroachdb_pebble_v2_vfs.OpenOption) (github_com_cockroachdb_pebble_v2_vfs.File, error) = v.Open
	var _ func(name string) (github_com_cockroachdb_pebble_v2_vfs.File, error) = v.OpenDir
	var _ func(name string, category github_com_cockroachdb_pebble_v2_vfs.DiskWriteCategory, opts ...github_com_cockroachdb_pebble_v2_vfs.OpenOption) (github_com_cockroachdb_pebble_v2_vfs.File, error) = v.OpenReadWrite
	var _ func(path string) string = v.PathBase
	var _ func(path string) string = v.PathDir
	var _ func(elem ...string) string = v.PathJoin
	var _ func(name string) error = v.Remove
	var _ func(name string) error = v.RemoveAll
	var _ func(oldname string, newname string) error = v.Rename
	var _ func(oldname string, newname string, category github_com_cockroachdb_pebble_v2_vfs.DiskWriteCategory) (github_com_cockroachdb_pebble_v2_vfs.File, error) = v.ReuseForWrite
	var _ func(to cluster_storage.DiskFaults) = v.Set
	var _ func(name string) (github_com_cockroachdb_pebble_v2_vfs.FileInfo, error) = v.Stat
	var _ func() github_com_cockroachdb_pebble_v2_vfs.FS = v.Unwrap
}

const _ = cluster_storage.FormatVersion

func _(v *cluster_storage.Histogram) {
	var _ *[]float64 = &v.Bounds
	var _ *[]uint64 = &v.Counts
	var _ *uint64 = &v.Count
	var _ *float64 = &v.Sum
}

const _ = cluster_storage.InUse

func _(v *cluster_storage.Kind) {
}

var _ func() cluster_storage.FS = cluster_storage.Memory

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
}

var _ func() *cluster_storage.FaultyDisk = cluster_storage.NewAiling
var _ func() *cluster_storage.Disk = cluster_storage.NewDisk
var _ func() *cluster_storage.FaultyDisk = cluster_storage.NewFaultyDisk

const _ = cluster_storage.NotOurs

var _ func(cfg cluster_storage.Config) (*cluster_storage.Store, error) = cluster_storage.Open
var _ func(cfg cluster_storage.Config) (*cluster_storage.Engine, error) = cluster_storage.OpenEngine
var _ func(cfg cluster_storage.Config) (*cluster_storage.Reader, error) = cluster_storage.OpenReader

func _(v *cluster_storage.Reader) {
	var _ func() error = v.Close
	var _ func(key []byte) (value []byte, found bool, err error) = v.Get
	var _ func() *messages.Identity = v.Identity
	var _ func(from []byte, to []byte, visit func(key []byte, value []byte) error) error = v.Scan
	var _ func(from []byte, to []byte, visit func(key []byte, value []byte) error) error = v.ScanBack
	var _ func() actors_replica_rows.Snapshot = v.Snapshot
	var _ func(w *actors_replica_rows.Write) = v.Submit
}

var _ func(fsys cluster_storage.FS, from string, to string) error = cluster_storage.SetAside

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

const _ = cluster_storage.TooNew
const _ = cluster_storage.Unreadable
