package replica

import (
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// EachErasure visits the partitions of the loaded replicas that have erased an actor, in no order. It
// sees the rows that were submitted to the store.
func (h *Host) EachErasure(visit func(partition uint64, e *messages.Erasures)) {
	for _, r := range h.replicas {
		for _, pt := range r.state.Partitions() {
			if e := pt.Base.GetErasures(); e != nil {
				visit(pt.Number, e)
			}
		}
	}
}

// PurgeLog deletes the entries of a group that may have erased data of a partition. False means that
// the replica cannot do so yet.
func (h *Host) PurgeLog(first, partition uint64) bool {
	r := h.replicas[protocol.GroupID(first)]
	return r != nil && r.member.PurgeLog(partition)
}
