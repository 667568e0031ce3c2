// Code generated from the exported API of b8f22ad1 by internal/dev/released/generate. DO NOT EDIT.

package released

import (
	actors_index "github.com/ringmaster/ringmaster/actors/index"
	messages "github.com/ringmaster/ringmaster/messages"
	google_golang_org_protobuf_reflect_protoreflect "google.golang.org/protobuf/reflect/protoreflect"
)

func _(v *actors_index.Branch) {
	var _ *[]actors_index.Range = &v.Ranges
	var _ func(entry []byte) []byte = v.Position
}
func _(v *actors_index.Filter) {
	var _ func(message []byte) bool = v.Matches
}

var _ func(message google_golang_org_protobuf_reflect_protoreflect.MessageDescriptor, filter string) (*actors_index.Filter, error) = actors_index.NewFilter

const _ = actors_index.RangesMax

var _ func(state google_golang_org_protobuf_reflect_protoreflect.MessageDescriptor, indexes []*actors_index.Index, ask *messages.FindActors, descending bool) (*actors_index.Selection, error) = actors_index.Select

func _(v *actors_index.Selection) {
	var _ **actors_index.Index = &v.Index
	var _ *[]actors_index.Branch = &v.Branches
}
