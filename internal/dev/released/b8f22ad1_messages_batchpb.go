// Code generated from the exported API of b8f22ad1 by internal/dev/released/generate. DO NOT EDIT.

package released

import (
	messages_batchpb "github.com/ringmaster/ringmaster/messages/batchpb"
	google_golang_org_protobuf_reflect_protoreflect "google.golang.org/protobuf/reflect/protoreflect"
)

func _(v *messages_batchpb.Call) {
	var _ *uint64 = &v.Id
	var _ *string = &v.Kind
	var _ *string = &v.Key
	var _ *string = &v.Method
	var _ *[]byte = &v.Payload
	var _ *string = &v.IdempotencyKey
	var _ *uint32 = &v.TimeoutMs
	var _ *uint32 = &v.MaxLagMs
	var _ *uint64 = &v.MinIndex
	var _ *bool = &v.Delete
	var _ *string = &v.Traceparent
	var _ *string = &v.Tracestate
	var _ func() ([]byte, []int) = v.Descriptor
	var _ func() bool = v.GetDelete
	var _ func() uint64 = v.GetId
	var _ func() string = v.GetIdempotencyKey
	var _ func() string = v.GetKey
	var _ func() string = v.GetKind
	var _ func() uint32 = v.GetMaxLagMs
	var _ func() string = v.GetMethod
	var _ func() uint64 = v.GetMinIndex
	var _ func() []byte = v.GetPayload
	var _ func() uint32 = v.GetTimeoutMs
	var _ func() string = v.GetTraceparent
	var _ func() string = v.GetTracestate
	var _ func() = v.ProtoMessage
	var _ func() google_golang_org_protobuf_reflect_protoreflect.Message = v.ProtoReflect
	var _ func() = v.Reset
	var _ func() string = v.String
}
func _(v *messages_batchpb.Error) {
	var _ *string = &v.Code
	var _ *string = &v.Message
	var _ *string = &v.Explain
	var _ **messages_batchpb.Rejection = &v.Rejection
	var _ *bool = &v.Committed
	var _ *uint32 = &v.RetryAfterMs
	var _ *[]string = &v.Missing
	var _ func() ([]byte, []int) = v.Descriptor
	var _ func() string = v.GetCode
	var _ func() bool = v.GetCommitted
	var _ func() string = v.GetExplain
	var _ func() string = v.GetMessage
	var _ func() []string = v.GetMissing
	var _ func() *messages_batchpb.Rejection = v.GetRejection
	var _ func() uint32 = v.GetRetryAfterMs
	var _ func() = v.ProtoMessage
	var _ func() google_golang_org_protobuf_reflect_protoreflect.Message = v.ProtoReflect
	var _ func() = v.Reset
	var _ func() string = v.String
}

var _ = &messages_batchpb.File_ringmaster_batch_proto

func _(v *messages_batchpb.InvokeRequest) {
	var _ *[]*messages_batchpb.Call = &v.Calls
	var _ func() ([]byte, []int) = v.Descriptor
	var _ func() []*messages_batchpb.Call = v.GetCalls
	var _ func() = v.ProtoMessage
	var _ func() google_golang_org_protobuf_reflect_protoreflect.Message = v.ProtoReflect
	var _ func() = v.Reset
	var _ func() string = v.String
}
func _(v *messages_batchpb.InvokeResponse) {
	var _ *[]*messages_batchpb.Result = &v.Results
	var _ func() ([]byte, []int) = v.Descriptor
	var _ func() []*messages_batchpb.Result = v.GetResults
	var _ func() = v.ProtoMessage
	var _ func() google_golang_org_protobuf_reflect_protoreflect.Message = v.ProtoReflect
	var _ func() = v.Reset
	var _ func() string = v.String
}
func _(v *messages_batchpb.Rejection) {
	var _ *string = &v.Code
	var _ *string = &v.Message
	var _ func() ([]byte, []int) = v.Descriptor
	var _ func() string = v.GetCode
	var _ func() string = v.GetMessage
	var _ func() = v.ProtoMessage
	var _ func() google_golang_org_protobuf_reflect_protoreflect.Message = v.ProtoReflect
	var _ func() = v.Reset
	var _ func() string = v.String
}
func _(v *messages_batchpb.Result) {
	var _ *uint64 = &v.Id
	var _ **messages_batchpb.Error = &v.Error
	var _ *[]byte = &v.Payload
	var _ *uint64 = &v.Partition
	var _ *uint64 = &v.Term
	var _ *uint64 = &v.Index
	var _ *string = &v.Node
	var _ *bool = &v.Replayed
	var _ *uint32 = &v.LagMs
	var _ *uint64 = &v.Version
	var _ *string = &v.Traceparent
	var _ func() ([]byte, []int) = v.Descriptor
	var _ func() *messages_batchpb.Error = v.GetError
	var _ func() uint64 = v.GetId
	var _ func() uint64 = v.GetIndex
	var _ func() uint32 = v.GetLagMs
	var _ func() string = v.GetNode
	var _ func() uint64 = v.GetPartition
	var _ func() []byte = v.GetPayload
	var _ func() bool = v.GetReplayed
	var _ func() uint64 = v.GetTerm
	var _ func() string = v.GetTraceparent
	var _ func() uint64 = v.GetVersion
	var _ func() = v.ProtoMessage
	var _ func() google_golang_org_protobuf_reflect_protoreflect.Message = v.ProtoReflect
	var _ func() = v.Reset
	var _ func() string = v.String
}
func _(v *messages_batchpb.StreamRequest) {
	var _ *[]*messages_batchpb.Call = &v.Calls
	var _ func() ([]byte, []int) = v.Descriptor
	var _ func() []*messages_batchpb.Call = v.GetCalls
	var _ func() = v.ProtoMessage
	var _ func() google_golang_org_protobuf_reflect_protoreflect.Message = v.ProtoReflect
	var _ func() = v.Reset
	var _ func() string = v.String
}
func _(v *messages_batchpb.StreamResponse) {
	var _ *[]*messages_batchpb.Result = &v.Results
	var _ func() ([]byte, []int) = v.Descriptor
	var _ func() []*messages_batchpb.Result = v.GetResults
	var _ func() = v.ProtoMessage
	var _ func() google_golang_org_protobuf_reflect_protoreflect.Message = v.ProtoReflect
	var _ func() = v.Reset
	var _ func() string = v.String
}
