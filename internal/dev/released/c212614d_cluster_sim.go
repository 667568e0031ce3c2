// Code generated from the exported API of c212614d by internal/dev/released/generate. DO NOT EDIT.

package released

import (
	cluster_consistency "github.com/ringmaster/ringmaster/cluster/consistency"
	cluster_sim "github.com/ringmaster/ringmaster/cluster/sim"
	messages "github.com/ringmaster/ringmaster/messages"
	time "time"
)

const _ = cluster_sim.NeedsArchive
const _ = cluster_sim.NeedsCrashingWork
const _ = cluster_sim.NeedsDamagedValues
const _ = cluster_sim.NeedsFeeds
const _ = cluster_sim.NeedsTransactions

func _(v *cluster_sim.World) {
	var _ func(a *cluster_sim.CrashPoint) = v.AddCrashPoint
	var _ func() int = v.AddNode
	var _ func(f func(c *cluster_sim.Client)) = v.AtEnd
	var _ func(limit time.Duration) (took time.Duration, placed bool) = v.AwaitPlaced
	var _ func(at int, limit time.Duration) bool = v.AwaitReady
	var _ func() *cluster_sim.Client = v.Client
	var _ func(node int) *cluster_sim.DiskCopy = v.CopyDisk
	var _ func(node int, partition uint64) = v.CorruptReplica
	var _ func(node int) = v.Crash
	var _ func(from int, to int) = v.Cut
	var _ func(node int) = v.Destroy
	var _ func(format string, args ...any) = v.Fail
	var _ func(name string, check func(c *cluster_sim.Client) error) = v.Finally
	var _ func(body func(c *cluster_sim.Client)) = v.Go
	var _ func(node int) bool = v.Gone
	var _ func() = v.Heal
	var _ func() *cluster_consistency.History = v.History
	var _ func(partition uint64) []int = v.Holders
	var _ func(name string, every time.Duration, check func(c *cluster_sim.Client) error) = v.Invariant
	var _ func(node int) = v.Isolate
	var _ func(kind string, partition uint64) string = v.KeyIn
	var _ func(c *cluster_sim.CrashPoint) = v.Lay
	var _ func(node int) = v.Lose
	var _ func(partition uint64) int = v.MasterOf
	var _ func(node int) []uint64 = v.Masters
	var _ func(name string, kind string) = v.Mirror
	var _ func(node int) string = v.NodeID
	var _ func(id string) int = v.NodeIndex
	var _ func() int = v.Nodes
	var _ func() time.Duration = v.Now
	var _ func(node int) = v.Pause
	var _ func() string = v.Placed
	var _ func(node int, name string, address string) = v.Rename
	var _ func(node int, c *cluster_sim.DiskCopy) = v.RestoreDisk
	var _ func(node int) = v.Resume
	var _ func(node int) = v.Retire
	var _ func() = v.RunWorkload
	var _ func(node int) bool = v.Running
	var _ func() = v.Settle
	var _ func(d time.Duration) = v.Sleep
	var _ func(node int, processor int64, disk float64) = v.Slow
	var _ func(kind string, d time.Duration) = v.SlowHandlers
	var _ func(from int, to int, by time.Duration) = v.SlowLink
	var _ func(node int, partition uint64) = v.Spoil
	var _ func(node int) = v.Start
	var _ func() []string = v.Steps
	var _ func(name string, kind string) = v.Subscribe
	var _ func() *messages.Table = v.Table
	var _ func(partition uint64, kind string, key string) *cluster_sim.Watcher = v.Watch
	var _ func(node int) = v.Wipe
}
