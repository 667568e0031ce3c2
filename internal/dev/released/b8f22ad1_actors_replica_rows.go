// Code generated from the exported API of b8f22ad1 by internal/dev/released/generate. DO NOT EDIT.

package released

import (
	actors "github.com/ringmaster/ringmaster/actors"
	actors_replica_rows "github.com/ringmaster/ringmaster/actors/replica/rows"
	messages "github.com/ringmaster/ringmaster/messages"
	google_golang_org_protobuf_proto "google.golang.org/protobuf/proto"
	time "time"
)

var _ func(space uint64, id actors.ActorID) []byte = actors_replica_rows.ActorKey
var _ func(kind string, key string, state []byte) *messages.Row = actors_replica_rows.ActorStateRow
var _ func(key string, row []byte) (*messages.ListedActor, error) = actors_replica_rows.ActorSummary
var _ func(before []byte, d *messages.StateDelta) ([]byte, error) = actors_replica_rows.ApplyDelta

func _(v *actors_replica_rows.Arena) {
	var _ func(space uint64, id actors.ActorID) []byte = v.ActorKey
	var _ func(state []byte, behaviorVersion uint64, version uint64) []byte = v.ActorRow
	var _ func(space uint64, relative []byte) []byte = v.Key
}
func _(v *actors_replica_rows.BackupCheck) {
	var _ func(partition uint64, c *messages.BackupChunk) error = v.Add
	var _ func() uint64 = v.Chunks
	var _ func() bool = v.Done
	var _ func() uint64 = v.Rows
}

var _ func(space uint64, id actors.ActorID, bucket string, entry []byte) []byte = actors_replica_rows.BucketKey
var _ func(space uint64, id actors.ActorID) []byte = actors_replica_rows.BucketPrefix

func _(v *actors_replica_rows.Buckets) {
	var _ func(bucket string, visit func(key []byte, value []byte) bool) error = v.Each
	var _ func(bucket string, key []byte) ([]byte, bool, error) = v.Get
	var _ func(limit int) ([]string, error) = v.Names
	var _ func(bucket string, from []byte, to []byte, reverse bool, visit func(key []byte, value []byte) bool) error = v.Scan
}
func _(v actors_replica_rows.Bulk) {
	var _ func(puts []actors_replica_rows.Op, done func(error)) = v.Add
	var _ func() = v.Discard
	var _ func() = v.Submit
	var _ actors_replica_rows.Bulk = interface {
		Add(puts []actors_replica_rows.Op, done func(error))
		Discard()
		Submit()
	}(nil)
}

var _ func(piece []*messages.Row) uint64 = actors_replica_rows.Checksum
var _ func(a actors.ActorID, b actors.ActorID) int = actors_replica_rows.CompareActors
var _ func(what string, key []byte, err error) error = actors_replica_rows.Corrupt
var _ func(group *messages.AppliedRow) int = actors_replica_rows.Count
var _ func(key []byte) (partition uint64, relative []byte) = actors_replica_rows.CutPartition
var _ func(data []byte) (*messages.BackupChunk, error) = actors_replica_rows.DecodeChunk
var _ func(data []byte) (*messages.Entry, error) = actors_replica_rows.DecodeEffects
var _ func(b []byte) (term uint64, kind byte, data []byte, err error) = actors_replica_rows.DecodeLogEntry

func _(v *actors_replica_rows.Decoder) {
	var _ func(data []byte) (*messages.Entry, error) = v.Decode
}

const _ = actors_replica_rows.Delete
const _ = actors_replica_rows.DeleteRange

var _ func(space uint64, due int64, id actors.ActorID, name string) []byte = actors_replica_rows.DueKey
var _ func(space uint64, due int64) []byte = actors_replica_rows.DuePrefix
var _ func(space uint64) (from []byte, to []byte) = actors_replica_rows.DueSpan
var _ func(effects []byte) (term uint64, time int64, err error) = actors_replica_rows.EffectsTime
var _ func(now time.Time, receivers []uint64) *messages.AppliedRow = actors_replica_rows.Emptied
var _ func(term uint64, kind byte, data []byte) []byte = actors_replica_rows.EncodeLogEntry
var _ = &actors_replica_rows.ErrNewerVersion
var _ = &actors_replica_rows.ErrStop
var _ func(row []byte) (kind []byte, key []byte, err error) = actors_replica_rows.EventActor
var _ func(space uint64, index uint64, number uint32) []byte = actors_replica_rows.EventKey
var _ func(space uint64) (from []byte, to []byte) = actors_replica_rows.EventSpan
var _ func(row []byte) (time int64, measured int64, err error) = actors_replica_rows.EventTimes
var _ func(generation uint32, first uint64, count int) (from []byte, to []byte) = actors_replica_rows.GroupSpan
var _ func(data []byte) bool = actors_replica_rows.HasLargeTurn
var _ func(effects []byte) bool = actors_replica_rows.HasRestore
var _ func(data []byte) (has bool) = actors_replica_rows.HasSplit

func _(v *actors_replica_rows.IndexCheck) {
	var _ func(key []byte, p *actors_replica_rows.Parsed) = v.Add
	var _ func() error = v.Err
}

var _ func(row *messages.IndexRow, key string) bool = actors_replica_rows.IndexCovers
var _ func(kind string, entry []byte) []byte = actors_replica_rows.IndexEntryKey
var _ func(kind string, id uint64) []byte = actors_replica_rows.IndexKey
var _ func(kind ...string) []byte = actors_replica_rows.IndexPrefix
var _ func(key []byte) bool = actors_replica_rows.IsIndexEntry
var _ func(client string) bool = actors_replica_rows.IsSendSession
var _ func(relative []byte) bool = actors_replica_rows.IsSession
var _ func(space uint64, relative []byte) []byte = actors_replica_rows.Key
var _ func(space uint64, kind string) []byte = actors_replica_rows.KindTimerPrefix
var _ func(s actors_replica_rows.Store) ([]*messages.ReplicaRow, error) = actors_replica_rows.List
var _ func(key []byte) uint64 = actors_replica_rows.LogIndex
var _ func(group uint64, index uint64) []byte = actors_replica_rows.LogKey
var _ func(group uint64) (from []byte, to []byte) = actors_replica_rows.LogSpan

func _(v *actors_replica_rows.Meta) {
	var _ func() string = v.String
}

const _ = actors_replica_rows.MetaApplied
const _ = actors_replica_rows.MetaHardState
const _ = actors_replica_rows.MetaIncoming

var _ func(group uint64, row actors_replica_rows.Meta) []byte = actors_replica_rows.MetaKey

const _ = actors_replica_rows.MetaReplica

var _ func(group uint64) (from []byte, to []byte) = actors_replica_rows.MetaSpan

const _ = actors_replica_rows.MetaTombstone
const _ = actors_replica_rows.MetaTruncated

var _ func(s actors_replica_rows.Store, space uint64, id actors.ActorID, over *actors_replica_rows.Overlay) *actors_replica_rows.Buckets = actors_replica_rows.NewBuckets
var _ func(s actors_replica_rows.Store) actors_replica_rows.Bulk = actors_replica_rows.NewBulk
var _ func(partition uint64, s actors_replica_rows.Snapshot, applied *messages.AppliedRow, size int) *actors_replica_rows.View = actors_replica_rows.NewView
var _ func(generation uint32) uint32 = actors_replica_rows.NextGeneration
var _ func(p *messages.RestoreProgress, row *actors_replica_rows.Parsed) = actors_replica_rows.NoteRestoredEvent

func _(v *actors_replica_rows.Op) {
	var _ *actors_replica_rows.OpKind = &v.Kind
	var _ *[]byte = &v.Key
	var _ *[]byte = &v.Value
	var _ **actors_replica_rows.Splice = &v.Splice
	var _ func() (head []byte, data []byte, tail []byte) = v.Parts
}
func _(v *actors_replica_rows.OpKind) {
}
func _(v *actors_replica_rows.Overlay) {
	var _ func(writes []*messages.BucketWrite, at *uint64) = v.Add
	var _ func(at *uint64) = v.Clear
	var _ func(index uint64) bool = v.Flushed
}

var _ func(row *messages.Row) (*actors_replica_rows.Parsed, error) = actors_replica_rows.Parse

func _(v *actors_replica_rows.Parsed) {
	var _ *string = &v.Sort
	var _ *string = &v.Kind
	var _ *string = &v.Key
	var _ *string = &v.Name
	var _ *string = &v.Client
	var _ *bool = &v.Stream
	var _ *uint64 = &v.Source
	var _ *uint64 = &v.Partition
	var _ *uint64 = &v.Number
	var _ **messages.EventPosition = &v.At
	var _ *int64 = &v.Due
	var _ *google_golang_org_protobuf_proto.Message = &v.Value
}

var _ func(group *messages.AppliedRow, offset int) (*messages.AppliedRow, error) = actors_replica_rows.PartOf

const _ = actors_replica_rows.PartitionBits

var _ func(key []byte) uint64 = actors_replica_rows.PartitionOf
var _ func(prefix []byte) []byte = actors_replica_rows.PrefixEnd

const _ = actors_replica_rows.Put

var _ func(key []byte, m google_golang_org_protobuf_proto.Message) actors_replica_rows.Op = actors_replica_rows.PutMessage
var _ func(err error) error = actors_replica_rows.ReadError
var _ func(s actors_replica_rows.Snapshot, from []byte, to []byte, limit int) (piece []*messages.Row, size int, next []byte, err error) = actors_replica_rows.ReadGroupPiece
var _ func(s actors_replica_rows.Store, group uint64, row actors_replica_rows.Meta, into google_golang_org_protobuf_proto.Message) error = actors_replica_rows.ReadMeta
var _ func(s actors_replica_rows.Snapshot, from []byte, to []byte, limit int) (piece []*messages.Row, size int, next []byte, err error) = actors_replica_rows.ReadPiece
var _ func(key []byte) []byte = actors_replica_rows.RelativeKey
var _ func(s *messages.RestoreStep, group uint64) uint32 = actors_replica_rows.RestoreOffset
var _ func(p *messages.RestoreProgress, at *messages.EventPosition) *messages.EventPosition = actors_replica_rows.RestoredPosition
var _ func(before uint64, piece uint64) uint64 = actors_replica_rows.RunningChecksum

func _(v *actors_replica_rows.Scope) {
	var _ *[]uint64 = &v.Partitions
	var _ func(smallest []byte, largest []byte) bool = v.Overlaps
}

var _ func(space uint64, partition uint64, number uint64) []byte = actors_replica_rows.SendKey
var _ func(source uint64) []byte = actors_replica_rows.SendSession
var _ func(space uint64) (from []byte, to []byte) = actors_replica_rows.SendSpan
var _ func(relative []byte) (partition uint64, ok bool) = actors_replica_rows.SenderOf
var _ func(e *messages.Entry, group uint64, count int) []*messages.Entry = actors_replica_rows.SeparateEffects
var _ func(space uint64, client string) []byte = actors_replica_rows.SessionKey
var _ func(space uint64) (from []byte, to []byte) = actors_replica_rows.SessionSpan

func _(v actors_replica_rows.Snapshot) {
	var _ func() error = v.Close
	var _ func(key []byte) (value []byte, found bool, err error) = v.Get
	var _ func(from []byte, to []byte, visit func(key []byte, value []byte) error) error = v.Scan
	var _ actors_replica_rows.Snapshot = interface {
		Close() error
		Get(key []byte) (value []byte, found bool, err error)
		Scan(from []byte, to []byte, visit func(key []byte, value []byte) error) error
	}(nil)
}
func _(v *actors_replica_rows.Source) {
	var _ *[]byte = &v.Key
	var _ *[]byte = &v.Head
	var _ *[]byte = &v.Data
}

var _ func(generation uint32, partition uint64) uint64 = actors_replica_rows.Space
var _ func(space uint64) (from []byte, to []byte) = actors_replica_rows.SpaceSpan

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

var _ func(group *messages.AppliedRow, partition uint64) *messages.LogSplit = actors_replica_rows.SplitOf
var _ func(group *messages.AppliedRow, part *messages.AppliedRow) *messages.AppliedRow = actors_replica_rows.Standalone
var _ func(before []byte, after []byte) *messages.StateChange = actors_replica_rows.StateChange

func _(v actors_replica_rows.Store) {
	var _ func(key []byte) (value []byte, found bool, err error) = v.Get
	var _ func(from []byte, to []byte, visit func(key []byte, value []byte) error) error = v.Scan
	var _ func(from []byte, to []byte, visit func(key []byte, value []byte) error) error = v.ScanBack
	var _ func() actors_replica_rows.Snapshot = v.Snapshot
	var _ func(w *actors_replica_rows.Write) = v.Submit
	var _ actors_replica_rows.Store = interface {
		Get(key []byte) (value []byte, found bool, err error)
		Scan(from []byte, to []byte, visit func(key []byte, value []byte) error) error
		ScanBack(from []byte, to []byte, visit func(key []byte, value []byte) error) error
		Snapshot() actors_replica_rows.Snapshot
		Submit(w *actors_replica_rows.Write)
	}(nil)
}

var _ func(space uint64, id actors.ActorID, name string) []byte = actors_replica_rows.TimerKey
var _ func(space uint64, id actors.ActorID) []byte = actors_replica_rows.TimerPrefix
var _ func(space uint64) (from []byte, to []byte) = actors_replica_rows.TimerSpan

func _(v *actors_replica_rows.View) {
	var _ func() error = v.Close
	var _ func() uint64 = v.Index
	var _ func(kind string) = v.LimitToKind
	var _ func() (*messages.BackupChunk, error) = v.Next
}

var _ func(applied *messages.AppliedRow) bool = actors_replica_rows.WasEmptied
var _ func(space uint64, id uint64) []byte = actors_replica_rows.WorkKey
var _ func(space uint64) (from []byte, to []byte) = actors_replica_rows.WorkSpan

func _(v *actors_replica_rows.Write) {
	var _ *[]actors_replica_rows.Op = &v.Ops
	var _ *bool = &v.Sync
	var _ *func(error) = &v.Done
}
