// Code generated from the exported API of d8fed1c by internal/dev/released/generate. DO NOT EDIT.

package released

import (
	context "context"
	crypto_tls "crypto/tls"
	cluster_api "github.com/ringmaster/ringmaster/cluster/api"
	cluster_operator "github.com/ringmaster/ringmaster/cluster/operator"
	messages "github.com/ringmaster/ringmaster/messages"
	time "time"
)

func _(v *cluster_operator.AbortedRestore) {
	var _ *string = &v.Backup
	var _ *int = &v.Emptied
}
func _(v *cluster_operator.BackupConfig) {
	var _ *string = &v.Path
	var _ *int = &v.Rate
	var _ *time.Duration = &v.HoldMax
	var _ *int = &v.Attempts
}
func _(v *cluster_operator.ClusterStatus) {
	var _ *cluster_api.Verdict = &v.Verdict
	var _ *uint64 = &v.Epoch
	var _ *int = &v.NodesUp
	var _ *int = &v.Nodes
	var _ *int = &v.PartitionCount
	var _ *int = &v.ReplicationFactor
	var _ *int = &v.WithMaster
	var _ *int = &v.FullyReplicated
	var _ *uint64 = &v.LiveActors
	var _ *uint64 = &v.SendsWaiting
	var _ *uint64 = &v.WorksOpen
	var _ *[]cluster_api.HandlerStatus = &v.Handlers
	var _ *cluster_api.WorkersStatus = &v.Workers
	var _ *[]cluster_api.FailingActor = &v.Troubled
	var _ *[]cluster_api.MemberStatus = &v.Members
	var _ *[]cluster_operator.Partition = &v.Partitions
	var _ *string = &v.RingOwner
	var _ *string = &v.Rebalance
	var _ *int64 = &v.ReplaceAfterMillis
	var _ *uint32 = &v.Level
	var _ *string = &v.Upgrade
	var _ *[]cluster_operator.Missing = &v.Missing
	var _ *int = &v.MovesUnderWay
	var _ *int = &v.MovesToCome
	var _ *int = &v.MovesProposed
	var _ *string = &v.Waits
	var _ *[]string = &v.Problems
	var _ *[]cluster_operator.HotPartition = &v.Hot
	var _ *[]cluster_api.FormerStatus = &v.Former
	var _ *[]string = &v.Unserved
	var _ *[]string = &v.CertificateWarnings
	var _ *[]string = &v.AccessProblems
	var _ *[]string = &v.StillRun
	var _ **cluster_api.ApprovedStatus = &v.Approved
	var _ *[]cluster_api.OpenState = &v.OpenStates
	var _ func() []string = v.Cuts
	var _ func() string = v.Headline
}

const _ = cluster_operator.DefaultBackupAttempts
const _ = cluster_operator.DefaultBackupHold
const _ = cluster_operator.DefaultBackupRate
const _ = cluster_operator.DefaultRestoreParallel
const _ = cluster_operator.DefaultRestorePatience

func _(v *cluster_operator.HotPartition) {
	var _ *uint64 = &v.ID
	var _ *string = &v.Master
	var _ *float64 = &v.CallsPerSec
	var _ *float64 = &v.Times
}

var _ func(s *cluster_api.Status) *cluster_api.Verdict = cluster_operator.Judge

func _(v *cluster_operator.LostNode) {
	var _ *string = &v.ID
	var _ *string = &v.Name
}

var _ func(first *cluster_api.Status, views map[string]*cluster_api.Status) *cluster_operator.ClusterStatus = cluster_operator.Merge

func _(v *cluster_operator.Missing) {
	var _ *int = &v.Partitions
	var _ *int = &v.Has
	var _ *int = &v.Wants
	var _ *[]string = &v.Nodes
	var _ *bool = &v.System
	var _ *string = &v.Why
	var _ *string = &v.Then
	var _ func() string = v.String
}

var _ func(o cluster_operator.Operator) *cluster_operator.Operator = cluster_operator.New

func _(v *cluster_operator.NodeError) {
	var _ *string = &v.Address
	var _ *cluster_api.Problem = &v.Problem
	var _ func() string = v.Error
}
func _(v *cluster_operator.Operator) {
	var _ *[]string = &v.Addrs
	var _ **crypto_tls.Config = &v.TLS
	var _ *string = &v.Token
	var _ *string = &v.Program
	var _ *func(format string, args ...any) = &v.Say
	var _ func(ctx context.Context) (*cluster_operator.AbortedRestore, error) = v.AbortRestore
	var _ func(ctx context.Context, cfg cluster_operator.BackupConfig) (*messages.BackupManifest, error) = v.Backup
	var _ func() = v.Close
	var _ func(ctx context.Context) (*cluster_operator.RecoverPlan, error) = v.PlanRecovery
	var _ func(ctx context.Context, confirm string) (*cluster_operator.RecoverPlan, error) = v.Recover
	var _ func(ctx context.Context, cfg cluster_operator.RestoreConfig) (*cluster_operator.Restored, error) = v.Restore
}
func _(v *cluster_operator.Partition) {
	var _ *uint64 = &v.ID
	var _ *uint64 = &v.Term
	var _ *string = &v.Master
	var _ *uint64 = &v.Group
	var _ *string = &v.State
	var _ *uint64 = &v.Lag
	var _ *uint64 = &v.Commit
	var _ *uint64 = &v.Applied
	var _ *[]cluster_operator.Replica = &v.Replicas
	var _ *uint64 = &v.Bytes
	var _ *float64 = &v.CallsPerSec
	var _ *[]string = &v.Target
	var _ *string = &v.MoveReason
	var _ *time.Time = &v.MoveSince
	var _ *string = &v.Step
	var _ *[]cluster_api.CopyStatus = &v.Copying
	var _ *[]string = &v.Voters
}
func _(v *cluster_operator.PartitionRecovery) {
	var _ *uint64 = &v.Partition
	var _ *[]string = &v.Voters
	var _ *[]*messages.CopyReport = &v.Copies
	var _ *[]string = &v.Names
	var _ *bool = &v.Done
	var _ func() *messages.CopyReport = v.Best
}
func _(v *cluster_operator.RecoverPlan) {
	var _ *string = &v.ClusterID
	var _ **messages.Table = &v.Table
	var _ *[]string = &v.Asked
	var _ *[]cluster_operator.LostNode = &v.Lost
	var _ *[]cluster_operator.PartitionRecovery = &v.Partitions
	var _ *[]string = &v.Obstacles
	var _ *string = &v.Confirm
}
func _(v *cluster_operator.Replica) {
	var _ *string = &v.Node
	var _ *string = &v.Role
	var _ *bool = &v.Up
	var _ *uint64 = &v.Commit
	var _ *string = &v.Failure
	var _ *bool = &v.Arriving
	var _ *bool = &v.Leaving
}
func _(v *cluster_operator.RestoreConfig) {
	var _ *string = &v.Path
	var _ *int = &v.Parallel
	var _ *time.Duration = &v.Patience
	var _ *bool = &v.Check
}
func _(v *cluster_operator.Restored) {
	var _ **messages.BackupManifest = &v.Manifest
	var _ *uint64 = &v.Rows
	var _ *uint64 = &v.Bytes
	var _ *bool = &v.Resumed
	var _ *time.Duration = &v.Took
}

const _ = cluster_operator.StateBehind
const _ = cluster_operator.StateMissing
const _ = cluster_operator.StateMoving
const _ = cluster_operator.StateNoMajority
const _ = cluster_operator.StateNoMaster
const _ = cluster_operator.StateOK
