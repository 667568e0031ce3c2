// Code generated from the exported API of d8fed1c by internal/dev/released/generate. DO NOT EDIT.

package released

import (
	context "context"
	flag "flag"
	github_com_anishathalye_porcupine "github.com/anishathalye/porcupine"
	actors "github.com/ringmaster/ringmaster/actors"
	actors_coordinator "github.com/ringmaster/ringmaster/actors/coordinator"
	actors_replica "github.com/ringmaster/ringmaster/actors/replica"
	actors_replica_rows "github.com/ringmaster/ringmaster/actors/replica/rows"
	actors_ringowner "github.com/ringmaster/ringmaster/actors/ringowner"
	cluster_consistency "github.com/ringmaster/ringmaster/cluster/consistency"
	cluster_coverage "github.com/ringmaster/ringmaster/cluster/coverage"
	cluster_sim "github.com/ringmaster/ringmaster/cluster/sim"
	messages "github.com/ringmaster/ringmaster/messages"
	google_golang_org_protobuf_proto "google.golang.org/protobuf/proto"
	iter "iter"
	log_slog "log/slog"
	math_rand_v2 "math/rand/v2"
	testing "testing"
	time "time"
)

func _(v *cluster_sim.Ambush) {
	var _ *string = &v.Step
	var _ *cluster_sim.Role = &v.Role
	var _ *int = &v.Nth
	var _ *time.Duration = &v.After
	var _ *bool = &v.Silent
	var _ func() bool = v.Fired
	var _ func() bool = v.Sprung
}
func _(v *cluster_sim.Checker) {
	var _ *time.Duration = &v.Timeout
	var _ func(ops []*cluster_consistency.Op) (cluster_consistency.Verdict, error) = v.Check
	var _ func(ops []*cluster_consistency.Op, timeout time.Duration) (cluster_consistency.Verdict, error) = v.CheckWithin
	var _ func(actor actors.ActorID, state *cluster_consistency.ActorState) = v.SetInitial
	var _ func() time.Duration = v.Spent
}

var _ func() []string = cluster_sim.ChurnFaults

func _(v *cluster_sim.Client) {
	var _ func(partition uint64, q *messages.Question, answer google_golang_org_protobuf_proto.Message) error = v.Ask
	var _ func() context.Context = v.Context
	var _ func(_ context.Context, kind string, prefix string) (n uint64, err error) = v.CountActors
	var _ func(id actors.ActorID) error = v.Delete
	var _ func(_ context.Context, id actors.ActorID) error = v.DeleteActor
	var _ func() int = v.Index
	var _ func(_ context.Context, inv actors.Invocation) ([]byte, error) = v.Invoke
	var _ func(_ context.Context, q actors.ListQuery) (*actors.ListPage, error) = v.ListActors
	var _ func(node int, id actors.ActorID, method string, request google_golang_org_protobuf_proto.Message, limit time.Duration) cluster_sim.Attempt = v.Once
	var _ func(node int) = v.Only
	var _ func(_ context.Context, r actors.Request) (*messages.OutcomeOf, error) = v.Outcome
	var _ func(d time.Duration) = v.Patience
	var _ func(kind string, n int) actors.ActorID = v.Pick
	var _ func() *math_rand_v2.Rand = v.Rand
	var _ func(_ context.Context, id actors.ActorID) (*messages.ActorState, error) = v.ReadActor
	var _ func(method string, request google_golang_org_protobuf_proto.Message) error = v.Ring
	var _ func() bool = v.Running
	var _ func(d time.Duration) = v.Sleep
	var _ func() = v.Think
	var _ func() = v.Typical
	var _ func(ctx context.Context, kind string, key string, from actors.Position) iter.Seq2[actors.Event, error] = v.WatchEvents
}
func _(v *cluster_sim.Config) {
	var _ *uint64 = &v.Seed
	var _ *uint64 = &v.Shuffle
	var _ *int = &v.Nodes
	var _ *int = &v.Expect
	var _ *int = &v.Partitions
	var _ *bool = &v.SharedLogs
	var _ *int = &v.Replicas
	var _ *time.Duration = &v.Duration
	var _ *int = &v.Clients
	var _ *int = &v.Actors
	var _ *[]*actors.Behavior = &v.Behaviors
	var _ *[]string = &v.Unjudged
	var _ *func(c *cluster_sim.Client) = &v.Workload
	var _ *[]string = &v.Hints
	var _ *bool = &v.AllowOverflow
	var _ *bool = &v.Strict
	var _ *string = &v.Requests
	var _ *cluster_sim.Faults = &v.Faults
	var _ *bool = &v.Moves
	var _ *[]string = &v.Plant
	var _ *actors_replica.Limits = &v.Limits
	var _ *actors_coordinator.Limits = &v.CoordinatorLimits
	var _ *actors_ringowner.Limits = &v.OwnerLimits
	var _ *cluster_sim.Backup = &v.Backup
	var _ *bool = &v.Manual
	var _ *func(node int) (cluster_sim.Engine, error) = &v.Engine
	var _ *time.Duration = &v.Tick
	var _ *int = &v.OpsMax
	var _ *time.Duration = &v.Deadline
	var _ *string = &v.Dir
	var _ **log_slog.Logger = &v.Logger
	var _ *func(line string) = &v.Trace
	var _ func() error = v.Validate
}
func _(v *cluster_sim.CrashPoint) {
	var _ *string = &v.Step
	var _ *cluster_sim.Role = &v.Role
	var _ *int = &v.Nth
	var _ *time.Duration = &v.After
	var _ *bool = &v.Silent
	var _ func() bool = v.Fired
	var _ func() bool = v.Sprung
}

var _ func(t *testing.T, n int, test func(t *testing.T, cfg cluster_sim.Config)) = cluster_sim.EachSeed

func _(v cluster_sim.Engine) {
	var _ func() error = v.Close
	var _ func(writes []*actors_replica_rows.Write, sync bool) error = v.Commit
	var _ func(lose int) (cluster_sim.Engine, error) = v.Crash
	var _ func(key []byte) (value []byte, found bool, err error) = v.Get
	var _ func(from []byte, to []byte, visit func(key []byte, value []byte) error) error = v.Scan
	var _ func(from []byte, to []byte, visit func(key []byte, value []byte) error) error = v.ScanBack
	var _ func() actors_replica_rows.Snapshot = v.Snapshot
	var _ func() int = v.Unsynced
	var _ cluster_sim.Engine = interface {
		Close() error
		Commit(writes []*actors_replica_rows.Write, sync bool) error
		Crash(lose int) (cluster_sim.Engine, error)
		Get(key []byte) (value []byte, found bool, err error)
		Scan(from []byte, to []byte, visit func(key []byte, value []byte) error) error
		ScanBack(from []byte, to []byte, visit func(key []byte, value []byte) error) error
		Snapshot() actors_replica_rows.Snapshot
		Unsynced() int
	}(nil)
}

var _ func(c *cluster_sim.Client) = cluster_sim.Explore

const _ = cluster_sim.FaultMoveCrash

func _(v *cluster_sim.Flags) {
	var _ *int = &v.Seeds
	var _ *uint64 = &v.First
	var _ *uint64 = &v.Seed
	var _ *string = &v.Plant
	var _ *string = &v.Dir
	var _ *string = &v.Only
	var _ *uint64 = &v.Shuffle
	var _ *time.Duration = &v.Duration
	var _ *int = &v.Nodes
	var _ *int = &v.Clients
	var _ *string = &v.Requests
	var _ func(cfg cluster_sim.Config) cluster_sim.Config = v.Apply
	var _ func(first uint64, n int) []uint64 = v.List
	var _ func(set *flag.FlagSet) = v.Register
}
func _(v *cluster_sim.History) {
	var _ func(op *cluster_consistency.Op) = v.AddInternal
	var _ func() [][]*cluster_consistency.Op = v.AllByActor
	var _ func(client int, actor actors.ActorID, m *actors.Method, payload []byte, now int64) *cluster_consistency.Op = v.Begin
	var _ func() [][]*cluster_consistency.Op = v.ByActor
	var _ func(op *cluster_consistency.Op, outcome cluster_consistency.Outcome, now int64) = v.End
	var _ func() []*cluster_consistency.Op = v.Internal
	var _ func() []*cluster_consistency.Op = v.Ops
	var _ func(kind string, method string, amount func(op *cluster_consistency.Op) int64) map[actors.ActorID]cluster_consistency.Range = v.Sum
	var _ func() int64 = v.Tick
}

const _ = cluster_sim.NeedsIndexChanges
const _ = cluster_sim.NeedsIndexes
const _ = cluster_sim.NeedsSchedules
const _ = cluster_sim.NeedsSplits
const _ = cluster_sim.NeedsSubscriptions

func _(v *cluster_sim.Op) {
	var _ *int = &v.Client
	var _ *actors.ActorID = &v.Actor
	var _ **actors.Method = &v.Method
	var _ *[]byte = &v.Payload
	var _ *int64 = &v.Call
	var _ *int64 = &v.Return
	var _ *int64 = &v.CallTime
	var _ *int64 = &v.ReturnTime
	var _ *cluster_consistency.Outcome = &v.Outcome
	var _ *[]byte = &v.Reply
	var _ **messages.Rejection = &v.Rejection
	var _ *bool = &v.Failed
	var _ *int = &v.Attempts
	var _ *uint64 = &v.Partition
	var _ *uint64 = &v.Term
	var _ *uint64 = &v.Index
	var _ **messages.Cause = &v.Cause
	var _ *[]*messages.RequestID = &v.Requests
	var _ *bool = &v.Deletes
	var _ func() string = v.Answer
	var _ func() uint64 = v.Digest
	var _ func() actors.Input = v.Input
	var _ func(s cluster_consistency.Step) bool = v.Matches
	var _ func() string = v.MethodName
	var _ func() string = v.String
}

var _ func(c *cluster_sim.Client) = cluster_sim.RandomCalls

func _(v *cluster_sim.Result) {
	var _ *uint64 = &v.Seed
	var _ *int = &v.Ops
	var _ *int = &v.Acked
	var _ *int = &v.Refused
	var _ *int = &v.Unknown
	var _ *map[string]int = &v.Faults
	var _ *[]cluster_sim.FaultRecord = &v.Schedule
	var _ *map[string]int = &v.Points
	var _ *map[string]int = &v.Failed
	var _ *map[string]int = &v.Probes
	var _ *int = &v.Replayed
	var _ **cluster_coverage.Report = &v.Coverage
	var _ *int = &v.Requests
	var _ *uint64 = &v.Trace
	var _ *int = &v.Events
	var _ *time.Duration = &v.Virtual
	var _ *time.Duration = &v.Wall
	var _ *[]string = &v.Violations
	var _ *string = &v.Repeat
	var _ *[]string = &v.Log
	var _ **cluster_consistency.History = &v.History
	var _ *[]cluster_sim.Mastership = &v.Masterships
	var _ func() []cluster_sim.Gap = v.Gaps
	var _ func() []string = v.Involved
	var _ func() bool = v.OK
	var _ func() string = v.Picture
	var _ func() string = v.String
	var _ func() []string = v.Timeline
	var _ func(dir string) (string, error) = v.Write
}

const _ = cluster_sim.SettleTime

func _(v *cluster_sim.Verdict) {
	var _ *actors.ActorID = &v.Actor
	var _ *bool = &v.OK
	var _ *bool = &v.Undecided
	var _ *int = &v.Ops
	var _ *github_com_anishathalye_porcupine.LinearizationInfo = &v.Info
	var _ func(path string) error = v.Draw
	var _ func(ops []*cluster_consistency.Op) (last *cluster_consistency.Op, unexplained []*cluster_consistency.Op) = v.Stuck
}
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
	var _ func(from int, to int, by time.Duration) = v.SlowLink
	var _ func(node int, partition uint64) = v.Spoil
	var _ func(node int) = v.Start
	var _ func() []string = v.Steps
	var _ func(name string, kind string) = v.Subscribe
	var _ func() *messages.Table = v.Table
	var _ func(partition uint64, kind string, key string) *cluster_sim.Watcher = v.Watch
	var _ func(node int) = v.Wipe
}
