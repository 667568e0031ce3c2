package node

import (
	"maps"
	"slices"

	"github.com/ringmaster/ringmaster/actors/replica/rows"
)

// deleteUnusedDamage removes the damage that belongs to no replica. Each replica repairs its own damage.
func (r *root) deleteUnusedDamage() {
	if len(rows.RecordedDamage(r.cfg.Store)) > 0 && r.table != nil && !r.checking() && !r.local.changing() {
		r.host.DeleteUnusedDamage(slices.Collect(maps.Values(r.local.rows)))
	}
}
