// Code generated from the exported API of d8fed1c by internal/dev/released/generate. DO NOT EDIT.

package released

import (
	actors_ringowner "github.com/ringmaster/ringmaster/actors/ringowner"
	time "time"
)

var _ = &actors_ringowner.AwaitUpgrade
var _ = &actors_ringowner.Finalize
var _ = &actors_ringowner.Forget

const _ = actors_ringowner.GroupsSplit

func _(v *actors_ringowner.Limits) {
	var _ *time.Duration = &v.Interval
	var _ *time.Duration = &v.ReportAge
	var _ *int = &v.TransfersMax
	var _ *time.Duration = &v.TransferTimeout
	var _ *time.Duration = &v.BackoffMax
	var _ *int = &v.MovesMax
	var _ *int = &v.MovesPerNode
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

const _ = actors_ringowner.RejectLevel
const _ = actors_ringowner.RejectOldProgram

var _ = &actors_ringowner.Split

const _ = actors_ringowner.SplitSettled
const _ = actors_ringowner.SplitStarted
const _ = actors_ringowner.UpgradeFinalized
