// Code generated from the exported API of c212614d by internal/dev/released/generate. DO NOT EDIT.

package released

import (
	actors "github.com/ringmaster/ringmaster/actors"
	actors_replica_rows "github.com/ringmaster/ringmaster/actors/replica/rows"
	messages "github.com/ringmaster/ringmaster/messages"
)

var _ func(err error) (actors_replica_rows.Damage, bool) = actors_replica_rows.AsDamage

func _(v *actors_replica_rows.Buckets) {
	var _ func(bucket string, visit func(key []byte, value []byte) bool) error = v.Each
	var _ func(bucket string, key []byte) ([]byte, bool, error) = v.Get
	var _ func() actors.Buckets = v.Masked
	var _ func(limit int) ([]string, error) = v.Names
	var _ func(bucket string, from []byte, to []byte, reverse bool, visit func(key []byte, value []byte) bool) error = v.Scan
}
func _(v *actors_replica_rows.Damage) {
	var _ *[]byte = &v.From
	var _ *[]byte = &v.To
	var _ *string = &v.Cause
	var _ *func(value []byte) bool = &v.Matches
	var _ func() (id actors.ActorID, ok bool) = v.Actor
	var _ func() actors_replica_rows.Op = v.Deletion
	var _ func() bool = v.IsRow
	var _ func(from []byte, to []byte) bool = v.Overlaps
	var _ func() string = v.Subject
}

const _ = actors_replica_rows.DamageAdvice

func _(v *actors_replica_rows.DamageError) {
	var _ *actors_replica_rows.Damage = &v.Damage
	var _ func() (id actors.ActorID, ok bool) = v.Actor
	var _ func() actors_replica_rows.Op = v.Deletion
	var _ func() string = v.Error
	var _ func() bool = v.IsRow
	var _ func(from []byte, to []byte) bool = v.Overlaps
	var _ func() string = v.Subject
}

var _ func(list []actors_replica_rows.Damage, from []byte, to []byte) (parts []actors_replica_rows.Damage) = actors_replica_rows.DamageIn

func _(v actors_replica_rows.DamageRecorder) {
	var _ func() []actors_replica_rows.Damage = v.Damage
	var _ actors_replica_rows.DamageRecorder = interface {
		Damage() []actors_replica_rows.Damage
	}(nil)
}

var _ func(scan actors_replica_rows.ScanFunc, from []byte, to []byte) (found []actors_replica_rows.Damage, err error) = actors_replica_rows.FindDamage
var _ func(err error) bool = actors_replica_rows.IsDamage

const _ = actors_replica_rows.Lose

var _ func(s actors_replica_rows.Store) []actors_replica_rows.Damage = actors_replica_rows.RecordedDamage
var _ func() (from []byte, to []byte) = actors_replica_rows.ReplicatedSpan
var _ func(key []byte, cause string) actors_replica_rows.Damage = actors_replica_rows.RowDamage
var _ func(scan actors_replica_rows.ScanFunc, from []byte, to []byte, back bool, visit func(key []byte, value []byte) error, skip func(actors_replica_rows.Damage) error) error = actors_replica_rows.ScanAround

func _(v *actors_replica_rows.ScanFunc) {
}

var _ func(actors_replica_rows.Damage) error = actors_replica_rows.Skip

func _(v *actors_replica_rows.View) {
	var _ func() error = v.Close
	var _ func() uint64 = v.Index
	var _ func(kind string) = v.LimitToKind
	var _ func() (*messages.BackupChunk, error) = v.Next
	var _ func(unrepaired func(actors_replica_rows.Damage) bool) = v.SetUnrepaired
	var _ func() = v.SkipDamaged
}
