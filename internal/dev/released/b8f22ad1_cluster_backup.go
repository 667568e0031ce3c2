// Code generated from the exported API of b8f22ad1 by internal/dev/released/generate. DO NOT EDIT.

package released

import (
	context "context"
	cluster_backup "github.com/ringmaster/ringmaster/cluster/backup"
	messages "github.com/ringmaster/ringmaster/messages"
)

var _ func(ctx context.Context, location string, recipients ...string) (*cluster_backup.Writer, error) = cluster_backup.CreateAt
var _ func(ctx context.Context, location string, identities ...string) (*cluster_backup.Reader, error) = cluster_backup.OpenFrom

func _(v *cluster_backup.Reader) {
	var _ func(partition uint64) error = v.Check
	var _ func(partition uint64, visit func(*messages.BackupChunk) error) error = v.Chunks
	var _ func() = v.Close
	var _ func() string = v.Location
	var _ func() *messages.BackupManifest = v.Manifest
	var _ func(partition uint64, visit func(raw []byte, c *messages.BackupChunk) error) error = v.RawChunks
}
func _(v *cluster_backup.Report) {
	var _ *int = &v.Partitions
	var _ *uint64 = &v.Rows
	var _ *uint64 = &v.Actors
	var _ *uint64 = &v.Sessions
	var _ *uint64 = &v.Streams
	var _ *uint64 = &v.Entries
	var _ *uint64 = &v.Timers
	var _ *uint64 = &v.Works
	var _ *uint64 = &v.Events
	var _ *uint64 = &v.Sends
	var _ *uint64 = &v.Arrived
	var _ *[]uint64 = &v.Lost
	var _ *[]string = &v.Problems
}
func _(v *cluster_backup.Writer) {
	var _ func() error = v.Abort
	var _ func(m *messages.BackupManifest) error = v.Finish
	var _ func(partition uint64) (*cluster_backup.PartitionWriter, error) = v.Partition
	var _ func() string = v.Path
	var _ func(m *messages.BackupManifest) (*cluster_backup.Reader, error) = v.ReadBack
}
