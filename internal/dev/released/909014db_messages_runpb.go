// Code generated from the exported API of 909014db by internal/dev/released/generate. DO NOT EDIT.

package released

import (
	messages_runpb "github.com/ringmaster/ringmaster/messages/runpb"
	google_golang_org_protobuf_reflect_protoreflect "google.golang.org/protobuf/reflect/protoreflect"
	google_golang_org_protobuf_types_known_anypb "google.golang.org/protobuf/types/known/anypb"
	google_golang_org_protobuf_types_known_timestamppb "google.golang.org/protobuf/types/known/timestamppb"
)

func _(v *messages_runpb.ForkOrigin) {
	var _ *string = &v.Id
	var _ *string = &v.Step
	var _ *uint32 = &v.Steps
	var _ *bool = &v.Copying
	var _ *uint32 = &v.KeptItems
	var _ *[]string = &v.Warnings
	var _ func() ([]byte, []int) = v.Descriptor
	var _ func() bool = v.GetCopying
	var _ func() string = v.GetId
	var _ func() uint32 = v.GetKeptItems
	var _ func() string = v.GetStep
	var _ func() uint32 = v.GetSteps
	var _ func() []string = v.GetWarnings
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
	var _ *string = &v.OriginId
	var _ **messages_runpb.Items = &v.Resumed
	var _ *bool = &v.GuardsId
	var _ func() ([]byte, []int) = v.Descriptor
	var _ func() map[string]string = v.GetAttributes
	var _ func() bool = v.GetGuardsId
	var _ func() []byte = v.GetInput
	var _ func() []byte = v.GetNonce
	var _ func() *messages_runpb.ForkOrigin = v.GetOrigin
	var _ func() string = v.GetOriginId
	var _ func() *messages_runpb.Items = v.GetResumed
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
	var _ *bool = &v.RepeatItems
	var _ *bool = &v.DryRun
	var _ *bool = &v.AcceptNewId
	var _ func() ([]byte, []int) = v.Descriptor
	var _ func() bool = v.GetAcceptNewId
	var _ func() bool = v.GetDryRun
	var _ func() string = v.GetNewId
	var _ func() bool = v.GetRepeatItems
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
	var _ *bool = &v.RepeatItems
	var _ *bool = &v.DryRun
	var _ *bool = &v.AcceptNewId
	var _ func() ([]byte, []int) = v.Descriptor
	var _ func() bool = v.GetAcceptNewId
	var _ func() bool = v.GetDryRun
	var _ func() string = v.GetId
	var _ func() string = v.GetKind
	var _ func() string = v.GetNewId
	var _ func() bool = v.GetRepeatItems
	var _ func() string = v.GetStep
	var _ func() = v.ProtoMessage
	var _ func() google_golang_org_protobuf_reflect_protoreflect.Message = v.ProtoReflect
	var _ func() = v.Reset
	var _ func() string = v.String
}
func _(v *messages_runpb.Item) {
	var _ *[]byte = &v.Result
	var _ **messages_runpb.Failure = &v.Failure
	var _ *uint64 = &v.Mark
	var _ func() ([]byte, []int) = v.Descriptor
	var _ func() *messages_runpb.Failure = v.GetFailure
	var _ func() uint64 = v.GetMark
	var _ func() []byte = v.GetResult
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
	var _ *[]byte = &v.Digest
	var _ *uint64 = &v.Mark
	var _ **messages_runpb.Failure = &v.FirstFailure
	var _ func() ([]byte, []int) = v.Descriptor
	var _ func() uint64 = v.GetBase
	var _ func() uint64 = v.GetBytes
	var _ func() uint32 = v.GetCanceled
	var _ func() bool = v.GetCollectErrors
	var _ func() uint32 = v.GetConcurrency
	var _ func() []byte = v.GetDigest
	var _ func() uint32 = v.GetDone
	var _ func() uint32 = v.GetFailed
	var _ func() *messages_runpb.Failure = v.GetFirstFailure
	var _ func() uint64 = v.GetMark
	var _ func() uint32 = v.GetStarted
	var _ func() uint32 = v.GetTotal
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
	var _ *[]byte = &v.ParentSeed
	var _ func() ([]byte, []int) = v.Descriptor
	var _ func() []byte = v.GetInput
	var _ func() string = v.GetNotify
	var _ func() []byte = v.GetParentNonce
	var _ func() []byte = v.GetParentSeed
	var _ func() *google_golang_org_protobuf_types_known_timestamppb.Timestamp = v.GetParentStart
	var _ func() string = v.GetSchedule
	var _ func() bool = v.GetSkipOverlap
	var _ func() string = v.GetStepId
	var _ func() = v.ProtoMessage
	var _ func() google_golang_org_protobuf_reflect_protoreflect.Message = v.ProtoReflect
	var _ func() = v.Reset
	var _ func() string = v.String
}
func _(v *messages_runpb.NextRun) {
	var _ **google_golang_org_protobuf_types_known_anypb.Any = &v.Input
	var _ *uint64 = &v.AfterSignal
	var _ func() ([]byte, []int) = v.Descriptor
	var _ func() uint64 = v.GetAfterSignal
	var _ func() *google_golang_org_protobuf_types_known_anypb.Any = v.GetInput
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
	var _ *string = &v.OriginId
	var _ **messages_runpb.Items = &v.Resumed
	var _ *bool = &v.IdUnread
	var _ *[]byte = &v.ParentSeed
	var _ *bool = &v.GuardsId
	var _ *bool = &v.NoItems
	var _ *string = &v.BusyMap
	var _ *[]string = &v.Related
	var _ *bool = &v.MoreRelated
	var _ *bool = &v.RelatedKnown
	var _ **messages_runpb.NextRun = &v.Next
	var _ func() ([]byte, []int) = v.Descriptor
	var _ func() []string = v.GetAttributePairs
	var _ func() uint64 = v.GetAttributesRound
	var _ func() string = v.GetBusyMap
	var _ func() bool = v.GetForced
	var _ func() *google_golang_org_protobuf_types_known_timestamppb.Timestamp = v.GetForkTime
	var _ func() bool = v.GetFunctionEnded
	var _ func() bool = v.GetGuardsId
	var _ func() bool = v.GetIdUnread
	var _ func() *messages_runpb.Info = v.GetInfo
	var _ func() map[string]string = v.GetInheritedAttributes
	var _ func() *google_golang_org_protobuf_types_known_anypb.Any = v.GetInput
	var _ func() []byte = v.GetInputDigest
	var _ func() *google_golang_org_protobuf_types_known_timestamppb.Timestamp = v.GetLastReplay
	var _ func() string = v.GetLastScheduled
	var _ func() bool = v.GetLevel4
	var _ func() bool = v.GetMoreRelated
	var _ func() *messages_runpb.NextRun = v.GetNext
	var _ func() bool = v.GetNoItems
	var _ func() []byte = v.GetNonce
	var _ func() string = v.GetOriginId
	var _ func() string = v.GetOutcome
	var _ func() bool = v.GetOverdue
	var _ func() []byte = v.GetParentNonce
	var _ func() []byte = v.GetParentSeed
	var _ func() uint64 = v.GetReached
	var _ func() []string = v.GetRelated
	var _ func() bool = v.GetRelatedKnown
	var _ func() *messages_runpb.Items = v.GetResumed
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
