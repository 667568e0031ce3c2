// Code generated from the exported API of c212614d by internal/dev/released/generate. DO NOT EDIT.

package released

import (
	messages_runpb "github.com/ringmaster/ringmaster/messages/runpb"
	google_golang_org_protobuf_reflect_protoreflect "google.golang.org/protobuf/reflect/protoreflect"
	google_golang_org_protobuf_types_known_anypb "google.golang.org/protobuf/types/known/anypb"
	google_golang_org_protobuf_types_known_timestamppb "google.golang.org/protobuf/types/known/timestamppb"
)

func _(v *messages_runpb.CancelChild) {
	var _ *bool = &v.Overdue
	var _ func() ([]byte, []int) = v.Descriptor
	var _ func() bool = v.GetOverdue
	var _ func() = v.ProtoMessage
	var _ func() google_golang_org_protobuf_reflect_protoreflect.Message = v.ProtoReflect
	var _ func() = v.Reset
	var _ func() string = v.String
}
func _(v *messages_runpb.EraseRequest) {
	var _ func() ([]byte, []int) = v.Descriptor
	var _ func() = v.ProtoMessage
	var _ func() google_golang_org_protobuf_reflect_protoreflect.Message = v.ProtoReflect
	var _ func() = v.Reset
	var _ func() string = v.String
}

var _ = &messages_runpb.File_ringmaster_workflow_progress_proto

func _(v *messages_runpb.FollowProgressRequest) {
	var _ *string = &v.Kind
	var _ *string = &v.Id
	var _ *uint64 = &v.After
	var _ *uint32 = &v.Last
	var _ func() ([]byte, []int) = v.Descriptor
	var _ func() uint64 = v.GetAfter
	var _ func() string = v.GetId
	var _ func() string = v.GetKind
	var _ func() uint32 = v.GetLast
	var _ func() = v.ProtoMessage
	var _ func() google_golang_org_protobuf_reflect_protoreflect.Message = v.ProtoReflect
	var _ func() = v.Reset
	var _ func() string = v.String
}
func _(v *messages_runpb.ForkOrigin) {
	var _ *string = &v.Id
	var _ *string = &v.Step
	var _ *uint32 = &v.Steps
	var _ *bool = &v.Copying
	var _ func() ([]byte, []int) = v.Descriptor
	var _ func() bool = v.GetCopying
	var _ func() string = v.GetId
	var _ func() string = v.GetStep
	var _ func() uint32 = v.GetSteps
	var _ func() = v.ProtoMessage
	var _ func() google_golang_org_protobuf_reflect_protoreflect.Message = v.ProtoReflect
	var _ func() = v.Reset
	var _ func() string = v.String
}
func _(v *messages_runpb.ForkPlan) {
	var _ **messages_runpb.ForkOrigin = &v.Origin
	var _ *[]byte = &v.Nonce
	var _ *[]byte = &v.Seed
	var _ *uint64 = &v.Round
	var _ **google_golang_org_protobuf_types_known_timestamppb.Timestamp = &v.RoundTime
	var _ *[]byte = &v.Input
	var _ *uint64 = &v.Revision
	var _ **google_golang_org_protobuf_types_known_timestamppb.Timestamp = &v.StepTime
	var _ *map[string]string = &v.Attributes
	var _ func() ([]byte, []int) = v.Descriptor
	var _ func() map[string]string = v.GetAttributes
	var _ func() []byte = v.GetInput
	var _ func() []byte = v.GetNonce
	var _ func() *messages_runpb.ForkOrigin = v.GetOrigin
	var _ func() uint64 = v.GetRevision
	var _ func() uint64 = v.GetRound
	var _ func() *google_golang_org_protobuf_types_known_timestamppb.Timestamp = v.GetRoundTime
	var _ func() []byte = v.GetSeed
	var _ func() *google_golang_org_protobuf_types_known_timestamppb.Timestamp = v.GetStepTime
	var _ func() = v.ProtoMessage
	var _ func() google_golang_org_protobuf_reflect_protoreflect.Message = v.ProtoReflect
	var _ func() = v.Reset
	var _ func() string = v.String
}
func _(v *messages_runpb.ForkRequest) {
	var _ *string = &v.NewId
	var _ *string = &v.Step
	var _ func() ([]byte, []int) = v.Descriptor
	var _ func() string = v.GetNewId
	var _ func() string = v.GetStep
	var _ func() = v.ProtoMessage
	var _ func() google_golang_org_protobuf_reflect_protoreflect.Message = v.ProtoReflect
	var _ func() = v.Reset
	var _ func() string = v.String
}
func _(v *messages_runpb.ForkRunRequest) {
	var _ *string = &v.Kind
	var _ *string = &v.Id
	var _ *string = &v.NewId
	var _ *string = &v.Step
	var _ func() ([]byte, []int) = v.Descriptor
	var _ func() string = v.GetId
	var _ func() string = v.GetKind
	var _ func() string = v.GetNewId
	var _ func() string = v.GetStep
	var _ func() = v.ProtoMessage
	var _ func() google_golang_org_protobuf_reflect_protoreflect.Message = v.ProtoReflect
	var _ func() = v.Reset
	var _ func() string = v.String
}
func _(v *messages_runpb.ForkStarted) {
	var _ **messages_runpb.Info = &v.Info
	var _ func() ([]byte, []int) = v.Descriptor
	var _ func() *messages_runpb.Info = v.GetInfo
	var _ func() = v.ProtoMessage
	var _ func() google_golang_org_protobuf_reflect_protoreflect.Message = v.ProtoReflect
	var _ func() = v.Reset
	var _ func() string = v.String
}
func _(v *messages_runpb.GetTimelineRequest) {
	var _ *string = &v.Kind
	var _ *string = &v.Id
	var _ *uint32 = &v.Offset
	var _ *uint32 = &v.Before
	var _ *uint32 = &v.Limit
	var _ *bool = &v.OmitInput
	var _ func() ([]byte, []int) = v.Descriptor
	var _ func() uint32 = v.GetBefore
	var _ func() string = v.GetId
	var _ func() string = v.GetKind
	var _ func() uint32 = v.GetLimit
	var _ func() uint32 = v.GetOffset
	var _ func() bool = v.GetOmitInput
	var _ func() = v.ProtoMessage
	var _ func() google_golang_org_protobuf_reflect_protoreflect.Message = v.ProtoReflect
	var _ func() = v.Reset
	var _ func() string = v.String
}
func _(v *messages_runpb.Info) {
	var _ *string = &v.Id
	var _ *string = &v.Status
	var _ *bool = &v.Ended
	var _ *uint32 = &v.Version
	var _ *uint64 = &v.Round
	var _ **google_golang_org_protobuf_types_known_timestamppb.Timestamp = &v.StartTime
	var _ **google_golang_org_protobuf_types_known_timestamppb.Timestamp = &v.EndTime
	var _ **google_golang_org_protobuf_types_known_timestamppb.Timestamp = &v.Deadline
	var _ *uint32 = &v.Steps
	var _ *[]*messages_runpb.Step = &v.Waiting
	var _ **google_golang_org_protobuf_types_known_anypb.Any = &v.Result
	var _ **messages_runpb.Failure = &v.Failure
	var _ **messages_runpb.Parked = &v.Parked
	var _ *string = &v.Parent
	var _ *uint32 = &v.SignalsUnreceived
	var _ *map[string]string = &v.Attributes
	var _ **messages_runpb.ForkOrigin = &v.ForkedFrom
	var _ func() ([]byte, []int) = v.Descriptor
	var _ func() map[string]string = v.GetAttributes
	var _ func() *google_golang_org_protobuf_types_known_timestamppb.Timestamp = v.GetDeadline
	var _ func() *google_golang_org_protobuf_types_known_timestamppb.Timestamp = v.GetEndTime
	var _ func() bool = v.GetEnded
	var _ func() *messages_runpb.Failure = v.GetFailure
	var _ func() *messages_runpb.ForkOrigin = v.GetForkedFrom
	var _ func() string = v.GetId
	var _ func() string = v.GetParent
	var _ func() *messages_runpb.Parked = v.GetParked
	var _ func() *google_golang_org_protobuf_types_known_anypb.Any = v.GetResult
	var _ func() uint64 = v.GetRound
	var _ func() uint32 = v.GetSignalsUnreceived
	var _ func() *google_golang_org_protobuf_types_known_timestamppb.Timestamp = v.GetStartTime
	var _ func() string = v.GetStatus
	var _ func() uint32 = v.GetSteps
	var _ func() uint32 = v.GetVersion
	var _ func() []*messages_runpb.Step = v.GetWaiting
	var _ func() = v.ProtoMessage
	var _ func() google_golang_org_protobuf_reflect_protoreflect.Message = v.ProtoReflect
	var _ func() = v.Reset
	var _ func() string = v.String
}
func _(v *messages_runpb.Item) {
	var _ *[]byte = &v.Result
	var _ **messages_runpb.Failure = &v.Failure
	var _ func() ([]byte, []int) = v.Descriptor
	var _ func() *messages_runpb.Failure = v.GetFailure
	var _ func() []byte = v.GetResult
	var _ func() = v.ProtoMessage
	var _ func() google_golang_org_protobuf_reflect_protoreflect.Message = v.ProtoReflect
	var _ func() = v.Reset
	var _ func() string = v.String
}
func _(v *messages_runpb.ItemEnded) {
	var _ *string = &v.StepId
	var _ *uint32 = &v.Index
	var _ **messages_runpb.Item = &v.Item
	var _ func() ([]byte, []int) = v.Descriptor
	var _ func() uint32 = v.GetIndex
	var _ func() *messages_runpb.Item = v.GetItem
	var _ func() string = v.GetStepId
	var _ func() = v.ProtoMessage
	var _ func() google_golang_org_protobuf_reflect_protoreflect.Message = v.ProtoReflect
	var _ func() = v.Reset
	var _ func() string = v.String
}
func _(v *messages_runpb.Items) {
	var _ *uint32 = &v.Total
	var _ *uint32 = &v.Started
	var _ *uint32 = &v.Done
	var _ *uint32 = &v.Failed
	var _ *uint32 = &v.Canceled
	var _ *uint32 = &v.Concurrency
	var _ *bool = &v.CollectErrors
	var _ *uint64 = &v.Base
	var _ *uint64 = &v.Bytes
	var _ func() ([]byte, []int) = v.Descriptor
	var _ func() uint64 = v.GetBase
	var _ func() uint64 = v.GetBytes
	var _ func() uint32 = v.GetCanceled
	var _ func() bool = v.GetCollectErrors
	var _ func() uint32 = v.GetConcurrency
	var _ func() uint32 = v.GetDone
	var _ func() uint32 = v.GetFailed
	var _ func() uint32 = v.GetStarted
	var _ func() uint32 = v.GetTotal
	var _ func() = v.ProtoMessage
	var _ func() google_golang_org_protobuf_reflect_protoreflect.Message = v.ProtoReflect
	var _ func() = v.Reset
	var _ func() string = v.String
}
func _(v *messages_runpb.JournalEntry) {
	var _ *uint32 = &v.Part
	var _ *[]byte = &v.Key
	var _ *[]byte = &v.Value
	var _ func() ([]byte, []int) = v.Descriptor
	var _ func() []byte = v.GetKey
	var _ func() uint32 = v.GetPart
	var _ func() []byte = v.GetValue
	var _ func() = v.ProtoMessage
	var _ func() google_golang_org_protobuf_reflect_protoreflect.Message = v.ProtoReflect
	var _ func() = v.Reset
	var _ func() string = v.String
}
func _(v *messages_runpb.JournalPage) {
	var _ *string = &v.Kind
	var _ *[]byte = &v.Nonce
	var _ *uint64 = &v.Round
	var _ **google_golang_org_protobuf_types_known_timestamppb.Timestamp = &v.Time
	var _ *[]byte = &v.State
	var _ *[]*messages_runpb.JournalEntry = &v.Entries
	var _ **messages_runpb.JournalRequest = &v.Next
	var _ func() ([]byte, []int) = v.Descriptor
	var _ func() []*messages_runpb.JournalEntry = v.GetEntries
	var _ func() string = v.GetKind
	var _ func() *messages_runpb.JournalRequest = v.GetNext
	var _ func() []byte = v.GetNonce
	var _ func() uint64 = v.GetRound
	var _ func() []byte = v.GetState
	var _ func() *google_golang_org_protobuf_types_known_timestamppb.Timestamp = v.GetTime
	var _ func() = v.ProtoMessage
	var _ func() google_golang_org_protobuf_reflect_protoreflect.Message = v.ProtoReflect
	var _ func() = v.Reset
	var _ func() string = v.String
}
func _(v *messages_runpb.JournalRequest) {
	var _ *uint32 = &v.Part
	var _ *[]byte = &v.From
	var _ *[]byte = &v.To
	var _ func() ([]byte, []int) = v.Descriptor
	var _ func() []byte = v.GetFrom
	var _ func() uint32 = v.GetPart
	var _ func() []byte = v.GetTo
	var _ func() = v.ProtoMessage
	var _ func() google_golang_org_protobuf_reflect_protoreflect.Message = v.ProtoReflect
	var _ func() = v.Reset
	var _ func() string = v.String
}
func _(v *messages_runpb.Launch) {
	var _ *[]byte = &v.Input
	var _ *string = &v.Notify
	var _ *string = &v.StepId
	var _ *string = &v.Schedule
	var _ *bool = &v.SkipOverlap
	var _ *[]byte = &v.ParentNonce
	var _ **google_golang_org_protobuf_types_known_timestamppb.Timestamp = &v.ParentStart
	var _ func() ([]byte, []int) = v.Descriptor
	var _ func() []byte = v.GetInput
	var _ func() string = v.GetNotify
	var _ func() []byte = v.GetParentNonce
	var _ func() *google_golang_org_protobuf_types_known_timestamppb.Timestamp = v.GetParentStart
	var _ func() string = v.GetSchedule
	var _ func() bool = v.GetSkipOverlap
	var _ func() string = v.GetStepId
	var _ func() = v.ProtoMessage
	var _ func() google_golang_org_protobuf_reflect_protoreflect.Message = v.ProtoReflect
	var _ func() = v.Reset
	var _ func() string = v.String
}
func _(v *messages_runpb.ListRunsRequest) {
	var _ *string = &v.Kind
	var _ *[]string = &v.Statuses
	var _ **google_golang_org_protobuf_types_known_timestamppb.Timestamp = &v.Since
	var _ **google_golang_org_protobuf_types_known_timestamppb.Timestamp = &v.Before
	var _ *uint32 = &v.Limit
	var _ *string = &v.After
	var _ *map[string]string = &v.Attributes
	var _ func() ([]byte, []int) = v.Descriptor
	var _ func() string = v.GetAfter
	var _ func() map[string]string = v.GetAttributes
	var _ func() *google_golang_org_protobuf_types_known_timestamppb.Timestamp = v.GetBefore
	var _ func() string = v.GetKind
	var _ func() uint32 = v.GetLimit
	var _ func() *google_golang_org_protobuf_types_known_timestamppb.Timestamp = v.GetSince
	var _ func() []string = v.GetStatuses
	var _ func() = v.ProtoMessage
	var _ func() google_golang_org_protobuf_reflect_protoreflect.Message = v.ProtoReflect
	var _ func() = v.Reset
	var _ func() string = v.String
}
func _(v *messages_runpb.MapWorker) {
	var _ *string = &v.Run
	var _ *string = &v.StepId
	var _ *string = &v.Step
	var _ *string = &v.Task
	var _ *[]uint32 = &v.Open
	var _ func() ([]byte, []int) = v.Descriptor
	var _ func() []uint32 = v.GetOpen
	var _ func() string = v.GetRun
	var _ func() string = v.GetStep
	var _ func() string = v.GetStepId
	var _ func() string = v.GetTask
	var _ func() = v.ProtoMessage
	var _ func() google_golang_org_protobuf_reflect_protoreflect.Message = v.ProtoReflect
	var _ func() = v.Reset
	var _ func() string = v.String
}
func _(v *messages_runpb.ProgressPage) {
	var _ *[]*messages_runpb.Report = &v.Reports
	var _ *bool = &v.Ended
	var _ func() ([]byte, []int) = v.Descriptor
	var _ func() bool = v.GetEnded
	var _ func() []*messages_runpb.Report = v.GetReports
	var _ func() = v.ProtoMessage
	var _ func() google_golang_org_protobuf_reflect_protoreflect.Message = v.ProtoReflect
	var _ func() = v.Reset
	var _ func() string = v.String
}
func _(v *messages_runpb.ProgressRequest) {
	var _ *uint64 = &v.After
	var _ *uint32 = &v.Last
	var _ func() ([]byte, []int) = v.Descriptor
	var _ func() uint64 = v.GetAfter
	var _ func() uint32 = v.GetLast
	var _ func() = v.ProtoMessage
	var _ func() google_golang_org_protobuf_reflect_protoreflect.Message = v.ProtoReflect
	var _ func() = v.Reset
	var _ func() string = v.String
}
func _(v *messages_runpb.ReplayReport) {
	var _ *string = &v.Kind
	var _ **messages_runpb.Info = &v.Recorded
	var _ *string = &v.Outcome
	var _ *string = &v.Step
	var _ **google_golang_org_protobuf_types_known_anypb.Any = &v.Result
	var _ **messages_runpb.Failure = &v.Failure
	var _ **messages_runpb.Parked = &v.Parked
	var _ *bool = &v.Same
	var _ func() ([]byte, []int) = v.Descriptor
	var _ func() *messages_runpb.Failure = v.GetFailure
	var _ func() string = v.GetKind
	var _ func() string = v.GetOutcome
	var _ func() *messages_runpb.Parked = v.GetParked
	var _ func() *messages_runpb.Info = v.GetRecorded
	var _ func() *google_golang_org_protobuf_types_known_anypb.Any = v.GetResult
	var _ func() bool = v.GetSame
	var _ func() string = v.GetStep
	var _ func() = v.ProtoMessage
	var _ func() google_golang_org_protobuf_reflect_protoreflect.Message = v.ProtoReflect
	var _ func() = v.Reset
	var _ func() string = v.String
}
func _(v *messages_runpb.Report) {
	var _ *uint64 = &v.Number
	var _ *string = &v.Step
	var _ *uint64 = &v.Round
	var _ *uint32 = &v.Attempt
	var _ **google_golang_org_protobuf_types_known_timestamppb.Timestamp = &v.Time
	var _ **google_golang_org_protobuf_types_known_anypb.Any = &v.Message
	var _ func() ([]byte, []int) = v.Descriptor
	var _ func() uint32 = v.GetAttempt
	var _ func() *google_golang_org_protobuf_types_known_anypb.Any = v.GetMessage
	var _ func() uint64 = v.GetNumber
	var _ func() uint64 = v.GetRound
	var _ func() string = v.GetStep
	var _ func() *google_golang_org_protobuf_types_known_timestamppb.Timestamp = v.GetTime
	var _ func() = v.ProtoMessage
	var _ func() google_golang_org_protobuf_reflect_protoreflect.Message = v.ProtoReflect
	var _ func() = v.Reset
	var _ func() string = v.String
}
func _(v *messages_runpb.ReportRange) {
	var _ *uint64 = &v.Dropped
	var _ *uint64 = &v.Newest
	var _ *uint64 = &v.Bytes
	var _ *uint32 = &v.HighestAttempt
	var _ func() ([]byte, []int) = v.Descriptor
	var _ func() uint64 = v.GetBytes
	var _ func() uint64 = v.GetDropped
	var _ func() uint32 = v.GetHighestAttempt
	var _ func() uint64 = v.GetNewest
	var _ func() = v.ProtoMessage
	var _ func() google_golang_org_protobuf_reflect_protoreflect.Message = v.ProtoReflect
	var _ func() = v.Reset
	var _ func() string = v.String
}
func _(v *messages_runpb.Run) {
	var _ **messages_runpb.Info = &v.Info
	var _ *int64 = &v.ReverseStart
	var _ **google_golang_org_protobuf_types_known_anypb.Any = &v.Input
	var _ *[]byte = &v.InputDigest
	var _ *[]byte = &v.Nonce
	var _ *uint64 = &v.Revision
	var _ *uint64 = &v.StepBase
	var _ **google_golang_org_protobuf_types_known_timestamppb.Timestamp = &v.RoundTime
	var _ *uint64 = &v.SignalsSeen
	var _ *uint32 = &v.SignalsQueued
	var _ *string = &v.Outcome
	var _ *bool = &v.FunctionEnded
	var _ *bool = &v.Forced
	var _ *int64 = &v.Wake
	var _ *[]*messages_runpb.Watcher = &v.Watchers
	var _ *string = &v.Stack
	var _ *bool = &v.Level4
	var _ *bool = &v.Overdue
	var _ **google_golang_org_protobuf_types_known_timestamppb.Timestamp = &v.LastReplay
	var _ *bool = &v.Returned
	var _ *uint32 = &v.StaleSteps
	var _ *uint64 = &v.StaleItems
	var _ *[]byte = &v.ParentNonce
	var _ **messages_runpb.MapWorker = &v.Worker
	var _ *string = &v.LastScheduled
	var _ *uint64 = &v.Reached
	var _ *[]byte = &v.Trace
	var _ *[]string = &v.AttributePairs
	var _ *uint64 = &v.AttributesRound
	var _ *map[string]string = &v.InheritedAttributes
	var _ *[]byte = &v.SourceNonce
	var _ *[]byte = &v.Seed
	var _ **google_golang_org_protobuf_types_known_timestamppb.Timestamp = &v.ForkTime
	var _ func() ([]byte, []int) = v.Descriptor
	var _ func() []string = v.GetAttributePairs
	var _ func() uint64 = v.GetAttributesRound
	var _ func() bool = v.GetForced
	var _ func() *google_golang_org_protobuf_types_known_timestamppb.Timestamp = v.GetForkTime
	var _ func() bool = v.GetFunctionEnded
	var _ func() *messages_runpb.Info = v.GetInfo
	var _ func() map[string]string = v.GetInheritedAttributes
	var _ func() *google_golang_org_protobuf_types_known_anypb.Any = v.GetInput
	var _ func() []byte = v.GetInputDigest
	var _ func() *google_golang_org_protobuf_types_known_timestamppb.Timestamp = v.GetLastReplay
	var _ func() string = v.GetLastScheduled
	var _ func() bool = v.GetLevel4
	var _ func() []byte = v.GetNonce
	var _ func() string = v.GetOutcome
	var _ func() bool = v.GetOverdue
	var _ func() []byte = v.GetParentNonce
	var _ func() uint64 = v.GetReached
	var _ func() bool = v.GetReturned
	var _ func() int64 = v.GetReverseStart
	var _ func() uint64 = v.GetRevision
	var _ func() *google_golang_org_protobuf_types_known_timestamppb.Timestamp = v.GetRoundTime
	var _ func() []byte = v.GetSeed
	var _ func() uint32 = v.GetSignalsQueued
	var _ func() uint64 = v.GetSignalsSeen
	var _ func() []byte = v.GetSourceNonce
	var _ func() string = v.GetStack
	var _ func() uint64 = v.GetStaleItems
	var _ func() uint32 = v.GetStaleSteps
	var _ func() uint64 = v.GetStepBase
	var _ func() []byte = v.GetTrace
	var _ func() int64 = v.GetWake
	var _ func() []*messages_runpb.Watcher = v.GetWatchers
	var _ func() *messages_runpb.MapWorker = v.GetWorker
	var _ func() = v.ProtoMessage
	var _ func() google_golang_org_protobuf_reflect_protoreflect.Message = v.ProtoReflect
	var _ func() = v.Reset
	var _ func() string = v.String
}
func _(v *messages_runpb.Signal) {
	var _ *string = &v.Name
	var _ **google_golang_org_protobuf_types_known_anypb.Any = &v.Message
	var _ **google_golang_org_protobuf_types_known_timestamppb.Timestamp = &v.Time
	var _ *uint64 = &v.Arrival
	var _ func() ([]byte, []int) = v.Descriptor
	var _ func() uint64 = v.GetArrival
	var _ func() *google_golang_org_protobuf_types_known_anypb.Any = v.GetMessage
	var _ func() string = v.GetName
	var _ func() *google_golang_org_protobuf_types_known_timestamppb.Timestamp = v.GetTime
	var _ func() = v.ProtoMessage
	var _ func() google_golang_org_protobuf_reflect_protoreflect.Message = v.ProtoReflect
	var _ func() = v.Reset
	var _ func() string = v.String
}
func _(v *messages_runpb.StartItem) {
	var _ *string = &v.StepId
	var _ *string = &v.Step
	var _ *string = &v.Task
	var _ *uint32 = &v.Index
	var _ *[]byte = &v.Request
	var _ *bool = &v.AwaitReturn
	var _ func() ([]byte, []int) = v.Descriptor
	var _ func() bool = v.GetAwaitReturn
	var _ func() uint32 = v.GetIndex
	var _ func() []byte = v.GetRequest
	var _ func() string = v.GetStep
	var _ func() string = v.GetStepId
	var _ func() string = v.GetTask
	var _ func() = v.ProtoMessage
	var _ func() google_golang_org_protobuf_reflect_protoreflect.Message = v.ProtoReflect
	var _ func() = v.Reset
	var _ func() string = v.String
}
func _(v *messages_runpb.Step) {
	var _ *string = &v.Name
	var _ *string = &v.Type
	var _ *string = &v.Status
	var _ *string = &v.Kind
	var _ *string = &v.Key
	var _ *string = &v.Method
	var _ **google_golang_org_protobuf_types_known_timestamppb.Timestamp = &v.StartTime
	var _ **google_golang_org_protobuf_types_known_timestamppb.Timestamp = &v.EndTime
	var _ **google_golang_org_protobuf_types_known_timestamppb.Timestamp = &v.DueTime
	var _ **google_golang_org_protobuf_types_known_anypb.Any = &v.Request
	var _ **google_golang_org_protobuf_types_known_anypb.Any = &v.Result
	var _ **messages_runpb.Failure = &v.Failure
	var _ *uint32 = &v.Attempts
	var _ *string = &v.Winner
	var _ **messages_runpb.Action = &v.Undo
	var _ *string = &v.Compensates
	var _ *string = &v.Id
	var _ *bool = &v.CancelSent
	var _ *bool = &v.Query
	var _ *string = &v.ResultType
	var _ *uint64 = &v.Arrival
	var _ *bool = &v.OverdueSent
	var _ **messages_runpb.Items = &v.Items
	var _ *uint32 = &v.StepsAtEnd
	var _ *bool = &v.Copied
	var _ func() ([]byte, []int) = v.Descriptor
	var _ func() uint64 = v.GetArrival
	var _ func() uint32 = v.GetAttempts
	var _ func() bool = v.GetCancelSent
	var _ func() string = v.GetCompensates
	var _ func() bool = v.GetCopied
	var _ func() *google_golang_org_protobuf_types_known_timestamppb.Timestamp = v.GetDueTime
	var _ func() *google_golang_org_protobuf_types_known_timestamppb.Timestamp = v.GetEndTime
	var _ func() *messages_runpb.Failure = v.GetFailure
	var _ func() string = v.GetId
	var _ func() *messages_runpb.Items = v.GetItems
	var _ func() string = v.GetKey
	var _ func() string = v.GetKind
	var _ func() string = v.GetMethod
	var _ func() string = v.GetName
	var _ func() bool = v.GetOverdueSent
	var _ func() bool = v.GetQuery
	var _ func() *google_golang_org_protobuf_types_known_anypb.Any = v.GetRequest
	var _ func() *google_golang_org_protobuf_types_known_anypb.Any = v.GetResult
	var _ func() string = v.GetResultType
	var _ func() *google_golang_org_protobuf_types_known_timestamppb.Timestamp = v.GetStartTime
	var _ func() string = v.GetStatus
	var _ func() uint32 = v.GetStepsAtEnd
	var _ func() string = v.GetType
	var _ func() *messages_runpb.Action = v.GetUndo
	var _ func() string = v.GetWinner
	var _ func() = v.ProtoMessage
	var _ func() google_golang_org_protobuf_reflect_protoreflect.Message = v.ProtoReflect
	var _ func() = v.Reset
	var _ func() string = v.String
}
func _(v *messages_runpb.StopItems) {
	var _ *bool = &v.Abandon
	var _ func() ([]byte, []int) = v.Descriptor
	var _ func() bool = v.GetAbandon
	var _ func() = v.ProtoMessage
	var _ func() google_golang_org_protobuf_reflect_protoreflect.Message = v.ProtoReflect
	var _ func() = v.Reset
	var _ func() string = v.String
}
func _(v *messages_runpb.Timeline) {
	var _ **messages_runpb.Info = &v.Info
	var _ **google_golang_org_protobuf_types_known_anypb.Any = &v.Input
	var _ *[]*messages_runpb.Step = &v.Steps
	var _ *uint32 = &v.NextOffset
	var _ *[]*messages_runpb.Signal = &v.Queued
	var _ *uint32 = &v.QueuedCount
	var _ *[]string = &v.Signals
	var _ *uint32 = &v.Offset
	var _ func() ([]byte, []int) = v.Descriptor
	var _ func() *messages_runpb.Info = v.GetInfo
	var _ func() *google_golang_org_protobuf_types_known_anypb.Any = v.GetInput
	var _ func() uint32 = v.GetNextOffset
	var _ func() uint32 = v.GetOffset
	var _ func() []*messages_runpb.Signal = v.GetQueued
	var _ func() uint32 = v.GetQueuedCount
	var _ func() []string = v.GetSignals
	var _ func() []*messages_runpb.Step = v.GetSteps
	var _ func() = v.ProtoMessage
	var _ func() google_golang_org_protobuf_reflect_protoreflect.Message = v.ProtoReflect
	var _ func() = v.Reset
	var _ func() string = v.String
}
func _(v *messages_runpb.TimelineRequest) {
	var _ *uint32 = &v.Offset
	var _ *uint32 = &v.Before
	var _ *uint32 = &v.Limit
	var _ *bool = &v.OmitInput
	var _ func() ([]byte, []int) = v.Descriptor
	var _ func() uint32 = v.GetBefore
	var _ func() uint32 = v.GetLimit
	var _ func() uint32 = v.GetOffset
	var _ func() bool = v.GetOmitInput
	var _ func() = v.ProtoMessage
	var _ func() google_golang_org_protobuf_reflect_protoreflect.Message = v.ProtoReflect
	var _ func() = v.Reset
	var _ func() string = v.String
}
