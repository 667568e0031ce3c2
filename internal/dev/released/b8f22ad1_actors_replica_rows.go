// Code generated from the exported API of b8f22ad1 by internal/dev/released/generate. DO NOT EDIT.

package released

import (
	actors_replica_rows "github.com/ringmaster/ringmaster/actors/replica/rows"
	messages "github.com/ringmaster/ringmaster/messages"
	google_golang_org_protobuf_proto "google.golang.org/protobuf/proto"
	time "time"
)

var _ func(space uint64) (from []byte, to []byte) = actors_replica_rows.DueSpan
var _ func(now time.Time, receivers []uint64) *messages.AppliedRow = actors_replica_rows.Emptied
var _ func(data []byte) bool = actors_replica_rows.HasLargeTurn
var _ func(key []byte) bool = actors_replica_rows.IsIndexEntry
var _ func(group uint64, index uint64) []byte = actors_replica_rows.LogKey
var _ func(group uint64) (from []byte, to []byte) = actors_replica_rows.LogSpan
var _ func(group uint64, row actors_replica_rows.Meta) []byte = actors_replica_rows.MetaKey
var _ func(group uint64) (from []byte, to []byte) = actors_replica_rows.MetaSpan

func _(v *actors_replica_rows.Op) {
	var _ *actors_replica_rows.OpKind = &v.Kind
	var _ *[]byte = &v.Key
	var _ *[]byte = &v.Value
	var _ **actors_replica_rows.Splice = &v.Splice
	var _ func() (head []byte, data []byte, tail []byte) = v.Parts
}

var _ func(s actors_replica_rows.Store, group uint64, row actors_replica_rows.Meta, into google_golang_org_protobuf_proto.Message) error = actors_replica_rows.ReadMeta

func _(v *actors_replica_rows.Scope) {
	var _ *[]uint64 = &v.Partitions
	var _ func(smallest []byte, largest []byte) bool = v.Overlaps
}

var _ func(relative []byte) (partition uint64, ok bool) = actors_replica_rows.SenderOf

func _(v *actors_replica_rows.Source) {
	var _ *[]byte = &v.Key
	var _ *[]byte = &v.Head
	var _ *[]byte = &v.Data
}
func _(v *actors_replica_rows.Splice) {
	var _ *int = &v.At
	var _ *[]byte = &v.Data
	var _ **actors_replica_rows.Source = &v.Source
	var _ *int = &v.From
}

const _ = actors_replica_rows.SpliceBytes

func _(v actors_replica_rows.Splicer) {
	var _ func() = v.AcceptsSplices
	var _ actors_replica_rows.Splicer = interface {
		AcceptsSplices()
	}(nil)
}
func _(v *actors_replica_rows.View) {
	var _ func() error = v.Close
	var _ func() uint64 = v.Index
	var _ func(kind string) = v.LimitToKind
	var _ func() (*messages.BackupChunk, error) = v.Next
}

var _ func(applied *messages.AppliedRow) bool = actors_replica_rows.WasEmptied
