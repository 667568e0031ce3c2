// Code generated from the exported API of b8f22ad1 by internal/dev/released/generate. DO NOT EDIT.

package released

import (
	messages_runpb "github.com/ringmaster/ringmaster/messages/runpb"
	google_golang_org_protobuf_reflect_protoreflect "google.golang.org/protobuf/reflect/protoreflect"
	google_golang_org_protobuf_types_known_anypb "google.golang.org/protobuf/types/known/anypb"
	google_golang_org_protobuf_types_known_durationpb "google.golang.org/protobuf/types/known/durationpb"
	google_golang_org_protobuf_types_known_timestamppb "google.golang.org/protobuf/types/known/timestamppb"
)

func _(v *messages_runpb.Action) {
	var _ *string = &v.Kind
	var _ *string = &v.Key
	var _ *string = &v.Method
	var _ **google_golang_org_protobuf_types_known_anypb.Any = &v.Request
	var _ *string = &v.ResultType
	var _ func() ([]byte, []int) = v.Descriptor
	var _ func() string = v.GetKey
	var _ func() string = v.GetKind
	var _ func() string = v.GetMethod
	var _ func() *google_golang_org_protobuf_types_known_anypb.Any = v.GetRequest
	var _ func() string = v.GetResultType
	var _ func() = v.ProtoMessage
	var _ func() google_golang_org_protobuf_reflect_protoreflect.Message = v.ProtoReflect
	var _ func() = v.Reset
	var _ func() string = v.String
}
func _(v *messages_runpb.CancelRequest) {
	var _ *string = &v.Reason
	var _ *bool = &v.Force
	var _ func() ([]byte, []int) = v.Descriptor
	var _ func() bool = v.GetForce
	var _ func() string = v.GetReason
	var _ func() = v.ProtoMessage
	var _ func() google_golang_org_protobuf_reflect_protoreflect.Message = v.ProtoReflect
	var _ func() = v.Reset
	var _ func() string = v.String
}
func _(v *messages_runpb.CancelRunRequest) {
	var _ *string = &v.Kind
	var _ *string = &v.Id
	var _ *string = &v.Reason
	var _ *bool = &v.Force
	var _ func() ([]byte, []int) = v.Descriptor
	var _ func() bool = v.GetForce
	var _ func() string = v.GetId
	var _ func() string = v.GetKind
	var _ func() string = v.GetReason
	var _ func() = v.ProtoMessage
	var _ func() google_golang_org_protobuf_reflect_protoreflect.Message = v.ProtoReflect
	var _ func() = v.Reset
	var _ func() string = v.String
}
func _(v *messages_runpb.Failure) {
	var _ *string = &v.Code
	var _ *string = &v.Message
	var _ *string = &v.Step
	var _ func() ([]byte, []int) = v.Descriptor
	var _ func() string = v.GetCode
	var _ func() string = v.GetMessage
	var _ func() string = v.GetStep
	var _ func() = v.ProtoMessage
	var _ func() google_golang_org_protobuf_reflect_protoreflect.Message = v.ProtoReflect
	var _ func() = v.Reset
	var _ func() string = v.String
}

var _ = &messages_runpb.File_ringmaster_workflow_proto
var _ = &messages_runpb.File_ringmaster_workflow_service_proto

func _(v *messages_runpb.FollowRunRequest) {
	var _ *string = &v.Kind
	var _ *string = &v.Id
	var _ func() ([]byte, []int) = v.Descriptor
	var _ func() string = v.GetId
	var _ func() string = v.GetKind
	var _ func() = v.ProtoMessage
	var _ func() google_golang_org_protobuf_reflect_protoreflect.Message = v.ProtoReflect
	var _ func() = v.Reset
	var _ func() string = v.String
}
func _(v *messages_runpb.GetRunRequest) {
	var _ *string = &v.Kind
	var _ *string = &v.Id
	var _ **google_golang_org_protobuf_types_known_durationpb.Duration = &v.Wait
	var _ func() ([]byte, []int) = v.Descriptor
	var _ func() string = v.GetId
	var _ func() string = v.GetKind
	var _ func() *google_golang_org_protobuf_types_known_durationpb.Duration = v.GetWait
	var _ func() = v.ProtoMessage
	var _ func() google_golang_org_protobuf_reflect_protoreflect.Message = v.ProtoReflect
	var _ func() = v.Reset
	var _ func() string = v.String
}
func _(v *messages_runpb.GetTimelineRequest) {
	var _ *string = &v.Kind
	var _ *string = &v.Id
	var _ *uint32 = &v.Offset
	var _ func() ([]byte, []int) = v.Descriptor
	var _ func() string = v.GetId
	var _ func() string = v.GetKind
	var _ func() uint32 = v.GetOffset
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
	var _ func() ([]byte, []int) = v.Descriptor
	var _ func() *google_golang_org_protobuf_types_known_timestamppb.Timestamp = v.GetDeadline
	var _ func() *google_golang_org_protobuf_types_known_timestamppb.Timestamp = v.GetEndTime
	var _ func() bool = v.GetEnded
	var _ func() *messages_runpb.Failure = v.GetFailure
	var _ func() string = v.GetId
	var _ func() string = v.GetParent
	var _ func() *messages_runpb.Parked = v.GetParked
	var _ func() *google_golang_org_protobuf_types_known_anypb.Any = v.GetResult
	var _ func() uint64 = v.GetRound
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
func _(v *messages_runpb.Launch) {
	var _ *[]byte = &v.Input
	var _ *string = &v.Notify
	var _ *string = &v.StepId
	var _ *string = &v.Schedule
	var _ func() ([]byte, []int) = v.Descriptor
	var _ func() []byte = v.GetInput
	var _ func() string = v.GetNotify
	var _ func() string = v.GetSchedule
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
	var _ func() ([]byte, []int) = v.Descriptor
	var _ func() string = v.GetAfter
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
func _(v *messages_runpb.ListRunsResponse) {
	var _ *[]*messages_runpb.Info = &v.Runs
	var _ *string = &v.Next
	var _ func() ([]byte, []int) = v.Descriptor
	var _ func() string = v.GetNext
	var _ func() []*messages_runpb.Info = v.GetRuns
	var _ func() = v.ProtoMessage
	var _ func() google_golang_org_protobuf_reflect_protoreflect.Message = v.ProtoReflect
	var _ func() = v.Reset
	var _ func() string = v.String
}
func _(v *messages_runpb.Parked) {
	var _ *string = &v.Code
	var _ *string = &v.Reason
	var _ *string = &v.Step
	var _ **google_golang_org_protobuf_types_known_timestamppb.Timestamp = &v.Since
	var _ **google_golang_org_protobuf_types_known_timestamppb.Timestamp = &v.RetryTime
	var _ *string = &v.Stack
	var _ func() ([]byte, []int) = v.Descriptor
	var _ func() string = v.GetCode
	var _ func() string = v.GetReason
	var _ func() *google_golang_org_protobuf_types_known_timestamppb.Timestamp = v.GetRetryTime
	var _ func() *google_golang_org_protobuf_types_known_timestamppb.Timestamp = v.GetSince
	var _ func() string = v.GetStack
	var _ func() string = v.GetStep
	var _ func() = v.ProtoMessage
	var _ func() google_golang_org_protobuf_reflect_protoreflect.Message = v.ProtoReflect
	var _ func() = v.Reset
	var _ func() string = v.String
}
func _(v *messages_runpb.RetryRequest) {
	var _ *string = &v.Step
	var _ *bool = &v.Skip
	var _ func() ([]byte, []int) = v.Descriptor
	var _ func() bool = v.GetSkip
	var _ func() string = v.GetStep
	var _ func() = v.ProtoMessage
	var _ func() google_golang_org_protobuf_reflect_protoreflect.Message = v.ProtoReflect
	var _ func() = v.Reset
	var _ func() string = v.String
}
func _(v *messages_runpb.RetryRunRequest) {
	var _ *string = &v.Kind
	var _ *string = &v.Id
	var _ *string = &v.Step
	var _ *bool = &v.Skip
	var _ *string = &v.IdempotencyKey
	var _ func() ([]byte, []int) = v.Descriptor
	var _ func() string = v.GetId
	var _ func() string = v.GetIdempotencyKey
	var _ func() string = v.GetKind
	var _ func() bool = v.GetSkip
	var _ func() string = v.GetStep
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
	var _ *[]byte = &v.Trace
	var _ func() ([]byte, []int) = v.Descriptor
	var _ func() bool = v.GetForced
	var _ func() bool = v.GetFunctionEnded
	var _ func() *messages_runpb.Info = v.GetInfo
	var _ func() *google_golang_org_protobuf_types_known_anypb.Any = v.GetInput
	var _ func() []byte = v.GetInputDigest
	var _ func() []byte = v.GetNonce
	var _ func() string = v.GetOutcome
	var _ func() int64 = v.GetReverseStart
	var _ func() uint64 = v.GetRevision
	var _ func() *google_golang_org_protobuf_types_known_timestamppb.Timestamp = v.GetRoundTime
	var _ func() uint32 = v.GetSignalsQueued
	var _ func() uint64 = v.GetSignalsSeen
	var _ func() string = v.GetStack
	var _ func() uint64 = v.GetStepBase
	var _ func() []byte = v.GetTrace
	var _ func() int64 = v.GetWake
	var _ func() []*messages_runpb.Watcher = v.GetWatchers
	var _ func() = v.ProtoMessage
	var _ func() google_golang_org_protobuf_reflect_protoreflect.Message = v.ProtoReflect
	var _ func() = v.Reset
	var _ func() string = v.String
}
func _(v *messages_runpb.Signal) {
	var _ *string = &v.Name
	var _ **google_golang_org_protobuf_types_known_anypb.Any = &v.Message
	var _ **google_golang_org_protobuf_types_known_timestamppb.Timestamp = &v.Time
	var _ func() ([]byte, []int) = v.Descriptor
	var _ func() *google_golang_org_protobuf_types_known_anypb.Any = v.GetMessage
	var _ func() string = v.GetName
	var _ func() *google_golang_org_protobuf_types_known_timestamppb.Timestamp = v.GetTime
	var _ func() = v.ProtoMessage
	var _ func() google_golang_org_protobuf_reflect_protoreflect.Message = v.ProtoReflect
	var _ func() = v.Reset
	var _ func() string = v.String
}
func _(v *messages_runpb.SignalRunRequest) {
	var _ *string = &v.Kind
	var _ *string = &v.Id
	var _ *string = &v.Name
	var _ **google_golang_org_protobuf_types_known_anypb.Any = &v.Message
	var _ *string = &v.IdempotencyKey
	var _ func() ([]byte, []int) = v.Descriptor
	var _ func() string = v.GetId
	var _ func() string = v.GetIdempotencyKey
	var _ func() string = v.GetKind
	var _ func() *google_golang_org_protobuf_types_known_anypb.Any = v.GetMessage
	var _ func() string = v.GetName
	var _ func() = v.ProtoMessage
	var _ func() google_golang_org_protobuf_reflect_protoreflect.Message = v.ProtoReflect
	var _ func() = v.Reset
	var _ func() string = v.String
}
func _(v *messages_runpb.StartRunRequest) {
	var _ *string = &v.Kind
	var _ *string = &v.Id
	var _ **google_golang_org_protobuf_types_known_anypb.Any = &v.Input
	var _ **google_golang_org_protobuf_types_known_durationpb.Duration = &v.Wait
	var _ func() ([]byte, []int) = v.Descriptor
	var _ func() string = v.GetId
	var _ func() *google_golang_org_protobuf_types_known_anypb.Any = v.GetInput
	var _ func() string = v.GetKind
	var _ func() *google_golang_org_protobuf_types_known_durationpb.Duration = v.GetWait
	var _ func() = v.ProtoMessage
	var _ func() google_golang_org_protobuf_reflect_protoreflect.Message = v.ProtoReflect
	var _ func() = v.Reset
	var _ func() string = v.String
}
func _(v *messages_runpb.StatusRequest) {
	var _ *bool = &v.EndedOnly
	var _ func() ([]byte, []int) = v.Descriptor
	var _ func() bool = v.GetEndedOnly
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
	var _ func() ([]byte, []int) = v.Descriptor
	var _ func() uint32 = v.GetAttempts
	var _ func() bool = v.GetCancelSent
	var _ func() string = v.GetCompensates
	var _ func() *google_golang_org_protobuf_types_known_timestamppb.Timestamp = v.GetDueTime
	var _ func() *google_golang_org_protobuf_types_known_timestamppb.Timestamp = v.GetEndTime
	var _ func() *messages_runpb.Failure = v.GetFailure
	var _ func() string = v.GetId
	var _ func() string = v.GetKey
	var _ func() string = v.GetKind
	var _ func() string = v.GetMethod
	var _ func() string = v.GetName
	var _ func() bool = v.GetQuery
	var _ func() *google_golang_org_protobuf_types_known_anypb.Any = v.GetRequest
	var _ func() *google_golang_org_protobuf_types_known_anypb.Any = v.GetResult
	var _ func() string = v.GetResultType
	var _ func() *google_golang_org_protobuf_types_known_timestamppb.Timestamp = v.GetStartTime
	var _ func() string = v.GetStatus
	var _ func() string = v.GetType
	var _ func() *messages_runpb.Action = v.GetUndo
	var _ func() string = v.GetWinner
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
	var _ func() ([]byte, []int) = v.Descriptor
	var _ func() *messages_runpb.Info = v.GetInfo
	var _ func() *google_golang_org_protobuf_types_known_anypb.Any = v.GetInput
	var _ func() uint32 = v.GetNextOffset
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
	var _ func() ([]byte, []int) = v.Descriptor
	var _ func() uint32 = v.GetOffset
	var _ func() = v.ProtoMessage
	var _ func() google_golang_org_protobuf_reflect_protoreflect.Message = v.ProtoReflect
	var _ func() = v.Reset
	var _ func() string = v.String
}
func _(v *messages_runpb.Watcher) {
	var _ *string = &v.Kind
	var _ *string = &v.Key
	var _ *string = &v.Method
	var _ *string = &v.StepId
	var _ func() ([]byte, []int) = v.Descriptor
	var _ func() string = v.GetKey
	var _ func() string = v.GetKind
	var _ func() string = v.GetMethod
	var _ func() string = v.GetStepId
	var _ func() = v.ProtoMessage
	var _ func() google_golang_org_protobuf_reflect_protoreflect.Message = v.ProtoReflect
	var _ func() = v.Reset
	var _ func() string = v.String
}
