// Code generated from the exported API of c212614d by internal/dev/released/generate. DO NOT EDIT.

package released

import (
	messages_batchpb "github.com/ringmaster/ringmaster/messages/batchpb"
	google_golang_org_protobuf_reflect_protoreflect "google.golang.org/protobuf/reflect/protoreflect"
)

func _(v *messages_batchpb.ReadTogetherRequest) {
	var _ *[]*messages_batchpb.Call = &v.Calls
	var _ func() ([]byte, []int) = v.Descriptor
	var _ func() []*messages_batchpb.Call = v.GetCalls
	var _ func() = v.ProtoMessage
	var _ func() google_golang_org_protobuf_reflect_protoreflect.Message = v.ProtoReflect
	var _ func() = v.Reset
	var _ func() string = v.String
}
func _(v *messages_batchpb.ReadTogetherResponse) {
	var _ *[]*messages_batchpb.Result = &v.Results
	var _ func() ([]byte, []int) = v.Descriptor
	var _ func() []*messages_batchpb.Result = v.GetResults
	var _ func() = v.ProtoMessage
	var _ func() google_golang_org_protobuf_reflect_protoreflect.Message = v.ProtoReflect
	var _ func() = v.Reset
	var _ func() string = v.String
}
