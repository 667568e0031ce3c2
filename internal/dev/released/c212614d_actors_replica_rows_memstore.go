// Code generated from the exported API of c212614d by internal/dev/released/generate. DO NOT EDIT.

package released

import (
	actors_replica_rows "github.com/ringmaster/ringmaster/actors/replica/rows"
	actors_replica_rows_memstore "github.com/ringmaster/ringmaster/actors/replica/rows/memstore"
	iter "iter"
)

func _(v *actors_replica_rows_memstore.Rows) {
	var _ func() error = v.Close
	var _ func(writes []*actors_replica_rows.Write, sync bool) error = v.Commit
	var _ func(key []byte) = v.Corrupt
	var _ func(from []byte, to []byte) = v.CorruptRange
	var _ func(lose int) *actors_replica_rows_memstore.Rows = v.Crash
	var _ func() (list []actors_replica_rows.Damage) = v.Damage
	var _ func(key []byte) ([]byte, bool, error) = v.Get
	var _ func(from []byte, to []byte, visit func(key []byte, value []byte) error) error = v.Scan
	var _ func(from []byte, to []byte, visit func(key []byte, value []byte) error) error = v.ScanBack
	var _ func() actors_replica_rows.Snapshot = v.Snapshot
	var _ func() int = v.Unsynced
}
func _(v *actors_replica_rows_memstore.Store) {
	var _ **actors_replica_rows_memstore.Rows = &v.Rows
	var _ *uint64 = &v.Batches
	var _ func() iter.Seq2[string, []byte] = v.All
	var _ func() *actors_replica_rows_memstore.Store = v.Clone
	var _ func() error = v.Close
	var _ func(writes []*actors_replica_rows.Write, sync bool) error = v.Commit
	var _ func(key []byte) = v.Corrupt
	var _ func(from []byte, to []byte) = v.CorruptRange
	var _ func(keep int) int = v.Crash
	var _ func() (list []actors_replica_rows.Damage) = v.Damage
	var _ func(ops ...actors_replica_rows.Op) = v.Edit
	var _ func(key []byte) ([]byte, bool, error) = v.Get
	var _ func(from []byte, to []byte, visit func(key []byte, value []byte) error) error = v.Scan
	var _ func(from []byte, to []byte, visit func(key []byte, value []byte) error) error = v.ScanBack
	var _ func() actors_replica_rows.Snapshot = v.Snapshot
	var _ func(w *actors_replica_rows.Write) = v.Submit
	var _ func() bool = v.Sync
	var _ func() int = v.Unsynced
}
