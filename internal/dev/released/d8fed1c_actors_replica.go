// Code generated from the exported API of d8fed1c by internal/dev/released/generate. DO NOT EDIT.

package released

import (
	github_com_asynkron_protoactor_go_actor "github.com/asynkron/protoactor-go/actor"
	actors "github.com/ringmaster/ringmaster/actors"
	actors_fault "github.com/ringmaster/ringmaster/actors/fault"
	actors_loop "github.com/ringmaster/ringmaster/actors/loop"
	actors_replica "github.com/ringmaster/ringmaster/actors/replica"
	actors_replica_rows "github.com/ringmaster/ringmaster/actors/replica/rows"
	actors_replica_turns "github.com/ringmaster/ringmaster/actors/replica/turns"
	messages "github.com/ringmaster/ringmaster/messages"
	log_slog "log/slog"
	math_rand_v2 "math/rand/v2"
	time "time"
)

func _(v *actors_replica.Campaign) {
}

var _ func(s actors_replica_rows.Store, row *messages.ReplicaRow, node string, epoch uint64) (*messages.ReplicaCheck, error) = actors_replica.CheckOf

func _(v *actors_replica.Config) {
	var _ **github_com_asynkron_protoactor_go_actor.ActorSystem = &v.System
	var _ **actors_loop.Loop = &v.Loop
	var _ *string = &v.NodeID
	var _ *actors_replica_rows.Store = &v.Store
	var _ *func() int64 = &v.Clock
	var _ *func() int64 = &v.Steady
	var _ *func() (now int64, known bool) = &v.ClusterTime
	var _ *func() uint64 = &v.Tick
	var _ **math_rand_v2.Rand = &v.Rand
	var _ *map[string]*actors.Behavior = &v.Behaviors
	var _ *func(key string) = &v.Subscription
	var _ *func(id actors.ActorID, stack []byte) = &v.Panicked
	var _ *func(node string) []string = &v.KindsOf
	var _ *actors_fault.Points = &v.Faults
	var _ **log_slog.Logger = &v.Logger
	var _ *func(actors_replica.Event) = &v.Observe
	var _ *actors.Tracer = &v.Tracer
	var _ *func(partition uint64, index uint64, term uint64, data []byte) = &v.Applied
	var _ *func(d time.Duration, f func()) = &v.After
	var _ *func(kind string, key string) uint64 = &v.PartitionOf
	var _ *func(c *messages.Call, done func(*messages.Reply)) = &v.Submit
	var _ *func(f func()) = &v.Work
	var _ *func(f func()) = &v.Background
	var _ *actors_replica_turns.Workers = &v.Workers
	var _ *func() *messages.Table = &v.Table
	var _ **github_com_asynkron_protoactor_go_actor.PID = &v.Parent
	var _ *func(*messages.RaftBatch) = &v.Mark
	var _ *func(node string, frame *messages.RaftBatch) (drop bool) = &v.Heard
	var _ *func(partition uint64, master string, last uint64, known uint64) (ends bool) = &v.Forgot
	var _ *func(error) = &v.Fatal
	var _ *actors_replica.Limits = &v.Limits
}

var _ func(s actors_replica_rows.Store, row *messages.ReplicaRow, node string, failure string) (*messages.CopyReport, error) = actors_replica.CopyInStore
var _ func(row *messages.ReplicaRow, state []*messages.Row) *actors_replica_rows.Write = actors_replica.Create
var _ func(row *messages.ReplicaRow) *actors_replica_rows.Write = actors_replica.CreateLearner

const _ = actors_replica.EventSplit

func _(v *actors_replica.Hold) {
	var _ *uint64 = &v.Partition
	var _ *string = &v.ID
	var _ *time.Duration = &v.Most
	var _ *func(*messages.HeldPartition, *actors_replica_rows.View) = &v.Reply
}
func _(v *actors_replica.Host) {
	var _ func() *actors_replica_turns.Costs = v.Costs
	var _ func() = v.EndOfPass
	var _ func() *github_com_asynkron_protoactor_go_actor.Props = v.Inbox
	var _ func(row *messages.ReplicaRow) *github_com_asynkron_protoactor_go_actor.Props = v.Props
	var _ func(row *messages.ReplicaRow, m *messages.RecoverCopy, done func(*messages.ReplicaRow, error)) = v.Recover
	var _ func(row *messages.ReplicaRow, done func()) error = v.Remove
	var _ func(is bool) = v.Rest
	var _ func() uint64 = v.RestTicks
	var _ func() bool = v.Resting
	var _ func() = v.Silence
	var _ func(w *actors_replica_rows.Write) = v.Submit
}
func _(v *actors_replica.Limits) {
	var _ *int = &v.ElectionTicks
	var _ *int = &v.HeartbeatTicks
	var _ *int = &v.RoundsInFlight
	var _ *time.Duration = &v.GatherAbove
	var _ *time.Duration = &v.GatherMax
	var _ *int = &v.EntryBytes
	var _ *int = &v.QueuedRequests
	var _ *int = &v.Activations
	var _ *int = &v.ActivationBytes
	var _ *time.Duration = &v.IdleAfter
	var _ *time.Duration = &v.Tick
	var _ *uint64 = &v.TurnTicks
	var _ *uint64 = &v.AgeTicks
	var _ *uint64 = &v.FlushTicks
	var _ *uint64 = &v.BusyFlushTicks
	var _ *int = &v.FlushBytes
	var _ *int = &v.LogBytes
	var _ *int = &v.LogBytesMax
	var _ *int = &v.KeptLogBytes
	var _ *int = &v.StoredReplyBytes
	var _ *int64 = &v.SessionTTL
	var _ *int64 = &v.EventTTL
	var _ *int = &v.EventsKept
	var _ *int = &v.Watches
	var _ *int = &v.ScanRows
	var _ *int = &v.ScanBytes
	var _ *uint64 = &v.UnusedIndexTicks
	var _ *int = &v.AnswerBytes
	var _ *int = &v.Readers
	var _ *int = &v.SnapshotChunkBytes
	var _ *int = &v.SnapshotWindow
	var _ *int = &v.SnapshotBulkPieces
	var _ *int = &v.SnapshotRate
	var _ *int = &v.SnapshotsSent
	var _ *int = &v.SnapshotsReceived
	var _ *uint64 = &v.SnapshotRepeatTicks
	var _ *uint64 = &v.SnapshotStallTicks
	var _ *uint64 = &v.SnapshotAwayTicks
	var _ *int = &v.SnapshotLogBytes
	var _ *int = &v.PanicsBeforeBackoff
	var _ *int = &v.SendsWaiting
	var _ *int = &v.SendWindow
	var _ *int = &v.SendsToOne
	var _ *int = &v.SendFailures
	var _ *int = &v.SendUnknown
	var _ *uint64 = &v.TellTicks
	var _ *int = &v.PoisonAfter
	var _ *uint64 = &v.TransferTicks
	var _ *uint64 = &v.TransferPauseTicks
	var _ *uint64 = &v.PromoteLag
	var _ *uint64 = &v.CheckTicks
	var _ *int = &v.HoldTicks
}
func _(v *actors_replica.Op) {
	var _ *actors_replica_rows.OpKind = &v.Kind
	var _ *[]byte = &v.Key
	var _ *[]byte = &v.Value
}

var _ func(s actors_replica_rows.Store, row *messages.ReplicaRow) (*actors_replica.Shelved, error) = actors_replica.ReadShelved

func _(v *actors_replica.Release) {
	var _ *uint64 = &v.Partition
	var _ *string = &v.ID
	var _ *func(*messages.HeldPartition) = &v.Reply
}
func _(v *actors_replica.Report) {
	var _ *bool = &v.Totals
	var _ *func(*messages.ReplicaReport) = &v.Reply
}
func _(v *actors_replica.Resized) {
	var _ **messages.ReplicaRow = &v.Row
	var _ *[]*messages.ReplicaRow = &v.Created
	var _ *bool = &v.Master
}
func _(v *actors_replica.Restore) {
	var _ *uint64 = &v.Partition
	var _ **messages.RestoreStep = &v.Step
	var _ *func(*messages.RestoreState) = &v.Reply
}
func _(v *actors_replica.Shelved) {
	var _ *uint64 = &v.Partition
	var _ *uint64 = &v.ReplicaID
	var _ **messages.AppliedRow = &v.Applied
	var _ *uint64 = &v.Term
	var _ *uint64 = &v.Commit
	var _ *uint64 = &v.Truncated
	var _ *uint64 = &v.First
	var _ *uint64 = &v.Last
	var _ *uint64 = &v.LastTerm
	var _ func(from uint64, to uint64, visit func(*actors_replica.ShelvedEntry) error) error = v.Entries
	var _ func(entries []*actors_replica.ShelvedEntry, count int, visit func(partition uint64, key []byte, value []byte) error) (applied *messages.AppliedRow, err error) = v.GroupRows
	var _ func(entries []*actors_replica.ShelvedEntry, visit func(key []byte, value []byte) error) (applied *messages.AppliedRow, err error) = v.Rows
}
func _(v actors_replica.Store) {
	var _ func(key []byte) (value []byte, found bool, err error) = v.Get
	var _ func(from []byte, to []byte, visit func(key []byte, value []byte) error) error = v.Scan
	var _ func(from []byte, to []byte, visit func(key []byte, value []byte) error) error = v.ScanBack
	var _ func() actors_replica_rows.Snapshot = v.Snapshot
	var _ func(w *actors_replica_rows.Write) = v.Submit
	var _ actors_replica.Store = interface {
		Get(key []byte) (value []byte, found bool, err error)
		Scan(from []byte, to []byte, visit func(key []byte, value []byte) error) error
		ScanBack(from []byte, to []byte, visit func(key []byte, value []byte) error) error
		Snapshot() actors_replica_rows.Snapshot
		Submit(w *actors_replica_rows.Write)
	}(nil)
}

var _ func(s actors_replica_rows.Store, partition uint64) (uint64, error) = actors_replica.Tombstone

func _(v *actors_replica.Write) {
	var _ *[]actors_replica_rows.Op = &v.Ops
	var _ *bool = &v.Sync
	var _ *func(error) = &v.Done
}
