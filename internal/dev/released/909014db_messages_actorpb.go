// Code generated from the exported API of 909014db by internal/dev/released/generate. DO NOT EDIT.

package released

import (
	messages_actorpb "github.com/ringmaster/ringmaster/messages/actorpb"
	google_golang_org_protobuf_reflect_protoreflect "google.golang.org/protobuf/reflect/protoreflect"
)

func _(v *messages_actorpb.Departure) {
	var _ *messages_actorpb.Departure_Reason = &v.Reason
	var _ func() ([]byte, []int) = v.Descriptor
	var _ func() messages_actorpb.Departure_Reason = v.GetReason
	var _ func() = v.ProtoMessage
	var _ func() google_golang_org_protobuf_reflect_protoreflect.Message = v.ProtoReflect
	var _ func() = v.Reset
	var _ func() string = v.String
}

const _ = messages_actorpb.Departure_REASON_CLOSED
const _ = messages_actorpb.Departure_REASON_DISMISSED
const _ = messages_actorpb.Departure_REASON_REVOKED
const _ = messages_actorpb.Departure_REASON_TIMED_OUT
const _ = messages_actorpb.Departure_REASON_UNSPECIFIED

func _(v *messages_actorpb.Departure_Reason) {
	var _ func() google_golang_org_protobuf_reflect_protoreflect.EnumDescriptor = v.Descriptor
	var _ func() *messages_actorpb.Departure_Reason = v.Enum
	var _ func() ([]byte, []int) = v.EnumDescriptor
	var _ func() google_golang_org_protobuf_reflect_protoreflect.EnumNumber = v.Number
	var _ func() string = v.String
	var _ func() google_golang_org_protobuf_reflect_protoreflect.EnumType = v.Type
}

var _ = &messages_actorpb.Departure_Reason_name
var _ = &messages_actorpb.Departure_Reason_value

func _(v *messages_actorpb.Notice) {
	var _ *messages_actorpb.Notice_Change = &v.Change
	var _ *string = &v.Cause
	var _ func() ([]byte, []int) = v.Descriptor
	var _ func() string = v.GetCause
	var _ func() messages_actorpb.Notice_Change = v.GetChange
	var _ func() = v.ProtoMessage
	var _ func() google_golang_org_protobuf_reflect_protoreflect.Message = v.ProtoReflect
	var _ func() = v.Reset
	var _ func() string = v.String
}

const _ = messages_actorpb.Notice_CHANGE_FAILING
const _ = messages_actorpb.Notice_CHANGE_GONE
const _ = messages_actorpb.Notice_CHANGE_RECOVERED
const _ = messages_actorpb.Notice_CHANGE_REFUSED
const _ = messages_actorpb.Notice_CHANGE_UNSPECIFIED

func _(v *messages_actorpb.Notice_Change) {
	var _ func() google_golang_org_protobuf_reflect_protoreflect.EnumDescriptor = v.Descriptor
	var _ func() *messages_actorpb.Notice_Change = v.Enum
	var _ func() ([]byte, []int) = v.EnumDescriptor
	var _ func() google_golang_org_protobuf_reflect_protoreflect.EnumNumber = v.Number
	var _ func() string = v.String
	var _ func() google_golang_org_protobuf_reflect_protoreflect.EnumType = v.Type
}

var _ = &messages_actorpb.Notice_Change_name
var _ = &messages_actorpb.Notice_Change_value

func _(v *messages_actorpb.Rights) {
	var _ *[]string = &v.Send
	var _ *[]string = &v.Listen
	var _ func() ([]byte, []int) = v.Descriptor
	var _ func() []string = v.GetListen
	var _ func() []string = v.GetSend
	var _ func() = v.ProtoMessage
	var _ func() google_golang_org_protobuf_reflect_protoreflect.Message = v.ProtoReflect
	var _ func() = v.Reset
	var _ func() string = v.String
}
