package node

import (
	"maps"
	"slices"

	"github.com/ringmaster/ringmaster/actors/replica/rows"
)

// deleteUnusedDamage ends the damage that belongs to no replica. The replicas repair their own.
func (r *root) deleteUnusedDamage() {
	if len(rows.RecordedDamage(r.cfg.Store)) > 0 && r.table != nil && !r.checking() && !r.local.changing() {
		r.host.DeleteUnusedDamage(slices.Collect(maps.Values(r.local.rows)))
	}
}
