// Code generated from the exported API of d8fed1c by internal/dev/released/generate. DO NOT EDIT.

package released

import (
	github_com_cockroachdb_pebble_v2_vfs "github.com/cockroachdb/pebble/v2/vfs"
	actors_replica_rows "github.com/ringmaster/ringmaster/actors/replica/rows"
	cluster_storage "github.com/ringmaster/ringmaster/cluster/storage"
	messages "github.com/ringmaster/ringmaster/messages"
	io "io"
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
func _(v *cluster_storage.DiskFaults) {
	var _ *bool = &v.Full
	var _ *bool = &v.Failing
	var _ *time.Duration = &v.Slow
}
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

var _ func() *cluster_storage.FaultyDisk = cluster_storage.NewAiling
var _ func() *cluster_storage.FaultyDisk = cluster_storage.NewFaultyDisk

func _(v *cluster_storage.Reader) {
	var _ func() error = v.Close
	var _ func(key []byte) (value []byte, found bool, err error) = v.Get
	var _ func() *messages.Identity = v.Identity
	var _ func(from []byte, to []byte, visit func(key []byte, value []byte) error) error = v.Scan
	var _ func(from []byte, to []byte, visit func(key []byte, value []byte) error) error = v.ScanBack
	var _ func() actors_replica_rows.Snapshot = v.Snapshot
	var _ func(w *actors_replica_rows.Write) = v.Submit
}
func _(v *cluster_storage.Store) {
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
	var _ func(from []byte, to []byte, visit func(key []byte, value []byte) error) error = v.Scan
	var _ func(from []byte, to []byte, visit func(key []byte, value []byte) error) error = v.ScanBack
	var _ func() actors_replica_rows.Snapshot = v.Snapshot
	var _ func(w *actors_replica_rows.Write) = v.Submit
	var _ func(writes []*actors_replica_rows.Write) = v.SubmitAll
	var _ func(update func(*messages.Identity), done func(error), with ...actors_replica_rows.Op) = v.SubmitIdentity
	var _ func() uint64 = v.Synced
	var _ func() uint64 = v.SyncedAtStart
	var _ func(update func(*messages.Identity)) error = v.UpdateIdentity
}
