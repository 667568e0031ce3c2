// Code generated from the exported API of b8f22ad1 by internal/dev/released/generate. DO NOT EDIT.

package released

import (
	github_com_asynkron_protoactor_go_actor "github.com/asynkron/protoactor-go/actor"
	actors "github.com/ringmaster/ringmaster/actors"
	actors_fault "github.com/ringmaster/ringmaster/actors/fault"
	actors_ringowner "github.com/ringmaster/ringmaster/actors/ringowner"
	messages "github.com/ringmaster/ringmaster/messages"
	log_slog "log/slog"
	time "time"
)

const _ = actors_ringowner.Activated

var _ = &actors_ringowner.Approve
var _ = &actors_ringowner.AwaitUpgrade
var _ func() *actors.Behavior = actors_ringowner.Behavior

func _(v *actors_ringowner.Config) {
	var _ *string = &v.Self
	var _ *func(c *messages.Call, done func(*messages.Reply)) = &v.Submit
	var _ *actors_ringowner.Limits = &v.Limits
	var _ *bool = &v.Manual
	var _ *actors_fault.Points = &v.Faults
	var _ *func(actors_ringowner.Event) = &v.Observe
	var _ **log_slog.Logger = &v.Logger
}

const _ = actors_ringowner.Deactivated

func _(v *actors_ringowner.Event) {
	var _ *actors_ringowner.EventKind = &v.Kind
	var _ *uint64 = &v.Partition
	var _ *string = &v.Node
	var _ *uint64 = &v.Epoch
	var _ *string = &v.Detail
}
func _(v *actors_ringowner.EventKind) {
}

var _ = &actors_ringowner.Finalize
var _ = &actors_ringowner.Forget
var _ = &actors_ringowner.GetTable

const _ = actors_ringowner.GroupsSplit
const _ = actors_ringowner.Level
const _ = actors_ringowner.LevelRaised

func _(v *actors_ringowner.Limits) {
	var _ *time.Duration = &v.Interval
	var _ *time.Duration = &v.ReportAge
	var _ *int = &v.TransfersMax
	var _ *time.Duration = &v.TransferTimeout
	var _ *time.Duration = &v.BackoffMax
	var _ *int = &v.MovesMax
	var _ *int = &v.MovesPerNode
	var _ *int = &v.SplitBytes
	var _ *time.Duration = &v.SplitAfter
	var _ *time.Duration = &v.MoveGiveUp
	var _ *time.Duration = &v.ReplaceAfter
	var _ *time.Duration = &v.ForgetAfter
	var _ *time.Duration = &v.JoinStable
	var _ *time.Duration = &v.JoinStableMax
	var _ *int = &v.FailuresMax
	var _ *time.Duration = &v.FailurePeriod
	var _ *time.Duration = &v.LoadInterval
	var _ *time.Duration = &v.Reload
	var _ *time.Duration = &v.FinalizeAfter
	var _ *time.Duration = &v.CallTimeout
}

const _ = actors_ringowner.MasterChosen
const _ = actors_ringowner.MasterPreferred
const _ = actors_ringowner.MemberJoined
const _ = actors_ringowner.MemberRemoved
const _ = actors_ringowner.MemberStanding

var _ = &actors_ringowner.Move

const _ = actors_ringowner.MoveCalledOff
const _ = actors_ringowner.MoveSettled
const _ = actors_ringowner.MoveStarted
const _ = actors_ringowner.Name
const _ = actors_ringowner.NodeName
const _ = actors_ringowner.PartitionMoves
const _ = actors_ringowner.PartitionStays
const _ = actors_ringowner.PartitionThere

var _ = &actors_ringowner.PauseWork

const _ = actors_ringowner.PlanApproved
const _ = actors_ringowner.PlanDone
const _ = actors_ringowner.PlanEnded

var _ func(cfg actors_ringowner.Config) github_com_asynkron_protoactor_go_actor.Producer = actors_ringowner.Producer
var _ = &actors_ringowner.RaiseLevel
var _ = &actors_ringowner.Recover

const _ = actors_ringowner.Refused

var _ = &actors_ringowner.Register

const _ = actors_ringowner.RegisterRefused
const _ = actors_ringowner.Registered
const _ = actors_ringowner.RejectFormer
const _ = actors_ringowner.RejectHolds
const _ = actors_ringowner.RejectInvalid
const _ = actors_ringowner.RejectLevel
const _ = actors_ringowner.RejectNameTaken
const _ = actors_ringowner.RejectNotFormed
const _ = actors_ringowner.RejectOldProgram
const _ = actors_ringowner.RejectRestored
const _ = actors_ringowner.RejectStaleEpoch
const _ = actors_ringowner.RejectUnknown

var _ = &actors_ringowner.Remove

const _ = actors_ringowner.Removed

var _ = &actors_ringowner.Restore
var _ = &actors_ringowner.Settle
var _ = &actors_ringowner.Split

const _ = actors_ringowner.SplitSettled
const _ = actors_ringowner.SplitStarted

var _ = &actors_ringowner.Stand

const _ = actors_ringowner.Stood
const _ = actors_ringowner.TableLoaded
const _ = actors_ringowner.TransferAsked
const _ = actors_ringowner.TransferDone
const _ = actors_ringowner.TransferFailed
const _ = actors_ringowner.UpgradeFinalized
