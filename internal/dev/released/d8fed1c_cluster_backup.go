// Code generated from the exported API of d8fed1c by internal/dev/released/generate. DO NOT EDIT.

package released

import (
	bufio "bufio"
	cluster_backup "github.com/ringmaster/ringmaster/cluster/backup"
	messages "github.com/ringmaster/ringmaster/messages"
)

var _ func(path string) (*cluster_backup.Writer, error) = cluster_backup.Create

const _ = cluster_backup.Format

var _ func(path string) (*cluster_backup.Reader, error) = cluster_backup.Open

func _(v *cluster_backup.PartitionWriter) {
	var _ func(c *messages.BackupChunk) error = v.Add
	var _ func() (*messages.BackupFile, error) = v.Close
}

var _ func(in *bufio.Reader) (raw []byte, c *messages.BackupChunk, err error) = cluster_backup.ReadChunk

func _(v *cluster_backup.Reader) {
	var _ func(partition uint64) error = v.Check
	var _ func(partition uint64, visit func(*messages.BackupChunk) error) error = v.Chunks
	var _ func() = v.Close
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
	var _ *[]string = &v.Problems
}
func _(v cluster_backup.Source) {
	var _ func(partition uint64, visit func(*messages.BackupChunk) error) error = v.Chunks
	var _ func() *messages.BackupManifest = v.Manifest
	var _ cluster_backup.Source = interface {
		Chunks(partition uint64, visit func(*messages.BackupChunk) error) error
		Manifest() *messages.BackupManifest
	}(nil)
}

var _ func(s cluster_backup.Source) (*cluster_backup.Report, error) = cluster_backup.Verify

func _(v *cluster_backup.Writer) {
	var _ func() error = v.Abort
	var _ func(m *messages.BackupManifest) error = v.Finish
	var _ func(partition uint64) (*cluster_backup.PartitionWriter, error) = v.Partition
	var _ func() string = v.Path
}
