// Code generated from the exported API of d8fed1c by internal/dev/released/generate. DO NOT EDIT.

package released

import (
	actors_index "github.com/ringmaster/ringmaster/actors/index"
	messages "github.com/ringmaster/ringmaster/messages"
	google_golang_org_protobuf_reflect_protoreflect "google.golang.org/protobuf/reflect/protoreflect"
)

var _ func(filter string) error = actors_index.CheckFilter
var _ func(entry []byte) string = actors_index.Cursor
var _ func(id uint64, fields []*messages.IndexField, key string, state []byte) []byte = actors_index.Entry
var _ = &actors_index.ErrNoIndex

const _ = actors_index.FieldsMax
const _ = actors_index.FilterBytesMax

var _ func(fields []*messages.IndexField) uint64 = actors_index.ID

const _ = actors_index.IDBytes

func _(v *actors_index.Index) {
	var _ *string = &v.Name
	var _ *uint64 = &v.ID
	var _ *[]*messages.IndexField = &v.Fields
	var _ func(state []byte) []string = v.Values
}

var _ func(entry []byte) string = actors_index.Key
var _ func(state google_golang_org_protobuf_reflect_protoreflect.MessageDescriptor, paths ...string) (*actors_index.Index, error) = actors_index.New
var _ func(text string) ([]byte, error) = actors_index.ParseCursor
var _ func(state google_golang_org_protobuf_reflect_protoreflect.MessageDescriptor, indexes []*actors_index.Index, filter string, after []byte) (*actors_index.Range, error) = actors_index.Plan
var _ func(id uint64) []byte = actors_index.Prefix

func _(v *actors_index.Range) {
	var _ **actors_index.Index = &v.Index
	var _ *[]byte = &v.From
	var _ *[]byte = &v.To
	var _ func(entry []byte) bool = v.Contains
}

const _ = actors_index.TextBytesMax

var _ func(fields []*messages.IndexField, before []byte, after []byte) bool = actors_index.Unchanged
