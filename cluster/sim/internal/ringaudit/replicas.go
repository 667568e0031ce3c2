package ringaudit

import (
	"encoding/binary"
	"maps"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors/replica"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/messages"
)

// The writes of a node show which replicas it has. A replica ID is created once, on one
// disk, above the newest tombstone there. After a replica's removal, nothing of it is
// written.

// rowTombstone is the row of a removed replica, under prefixReplica.
const rowTombstone = 'x'

// Wrote checks a write when it becomes visible.
func (r *Audit) Wrote(h Machine, w *rows.Write) {
	if r.cfg.SharedLogs {
		r.wroteSplits(h, w)
	}
	for _, op := range w.Ops {
		if len(op.Key) < prefixSize || op.Key[0] < prefixReplica || op.Key[0] > prefixRows {
			continue
		}
		at := groupOnDisk{h.Store, numberAt(op.Key) & (1<<partitionBits - 1)}
		switch {
		case op.Kind == rows.DeleteRange:
			r.cleared(at, op)
		case op.Key[0] == prefixReplica && len(op.Key) == prefixSize+1 && op.Key[prefixSize] == rowReplica:
			r.replicaRow(h, at, op)
		case op.Key[0] == prefixReplica && len(op.Key) == prefixSize+1 && op.Key[prefixSize] == rowTombstone:
			r.tombstone(h, at, op)
		case op.Kind == rows.Put && r.held[at] == 0:
			r.cfg.Journal.Violate("a removed replica writes nothing", "node %d, group %d: row %x of a replica that does not exist",
				h.Index, at.partition, op.Key)
		}
	}
}

// cleared records that all rows of a replica are deleted.
func (r *Audit) cleared(at groupOnDisk, op rows.Op) {
	from := append(binary.BigEndian.AppendUint64([]byte{prefixReplica}, at.partition), rowReplica)
	if string(op.Key) <= string(from) && string(op.Value) > string(from) {
		r.release(at)
	}
}

// replicaRow records that a replica is created or deleted.
func (r *Audit) replicaRow(h Machine, at groupOnDisk, op rows.Op) {
	if op.Kind == rows.Delete {
		r.release(at)
		return
	}
	row := &messages.ReplicaRow{}
	if err := proto.Unmarshal(op.Value, row); err != nil {
		r.cfg.Journal.Violate("rows on disk are valid", "node %d, partition %d: %v", h.Index, at.partition, err)
		return
	}
	id := row.GetReplicaId()
	if id <= r.tombstones[at] {
		r.cfg.Journal.Violate("a removed replica never comes back", "node %d, group %d: replica %d is created, but the tombstone is at %d",
			h.Index, at.partition, id, r.tombstones[at])
	}
	if store, born := r.births[id]; born && store != at.store {
		r.cfg.Journal.Violate("a replica id is used once", "replica %d of group %d is created on %s; it was on %s",
			id, at.partition, at.store, store)
	}
	if before := r.held[at]; before != 0 && before != id {
		r.cfg.Journal.Violate("a node has one replica of a partition", "node %d, group %d: replica %d is created next to replica %d",
			h.Index, at.partition, id, before)
	}
	r.births[id] = at.store
	r.hold(h, row)
}

// tombstone records that a replica was removed.
func (r *Audit) tombstone(h Machine, at groupOnDisk, op rows.Op) {
	row := &messages.TombstoneRow{}
	if op.Kind != rows.Put {
		r.cfg.Journal.Violate("a removed replica never comes back", "node %d deletes the tombstone of group %d", h.Index, at.partition)
		return
	}
	if err := proto.Unmarshal(op.Value, row); err != nil {
		r.cfg.Journal.Violate("rows on disk are valid", "node %d, partition %d: %v", h.Index, at.partition, err)
		return
	}
	if row.GetReplicaId() < r.tombstones[at] {
		r.cfg.Journal.Violate("a removed replica never comes back", "node %d, group %d: the tombstone goes back from %d to %d",
			h.Index, at.partition, r.tombstones[at], row.GetReplicaId())
	}
	r.tombstones[at] = row.GetReplicaId()
	if home, known := r.homes[row.GetReplicaId()]; known && home.node == h.ID {
		r.removed[[2]uint64{at.partition, row.GetReplicaId()}] = true
	}
	r.cfg.Journal.LogOf(at.partition, "node %d removed replica %d of group %d", h.Index, row.GetReplicaId(), at.partition)
	r.cfg.Journal.Probe(probeRemoved)
	r.stillNamed(h, at.partition, row.GetReplicaId())
}

// stillNamed checks that the ring's table does not name a removed replica.
func (r *Audit) stillNamed(h Machine, partition, id uint64) {
	if r.table == nil || partition >= uint64(len(r.table.GetAssignments())) {
		return
	}
	if replica.Wanted(r.table.GetAssignments()[partition], id) {
		r.cfg.Journal.Violate("replicas in the table are not removed", "node %d removed replica %d of group %d; table %d names it",
			h.Index, id, partition, r.table.GetEpoch())
	}
}

// Reread reads the replicas that a node finds on its disk when it starts: unsynced writes
// may be lost, and the disk may be an older copy.
func (r *Audit) Reread(h Machine) {
	onStore := func(at groupOnDisk, _ uint64) bool { return at.store == h.Store }
	maps.DeleteFunc(r.held, onStore)
	maps.DeleteFunc(r.tombstones, onStore)
	err := h.Rows.Scan([]byte{prefixReplica}, []byte{prefixReplica + 1}, func(key, value []byte) error {
		if len(key) != prefixSize+1 {
			return nil
		}
		at := groupOnDisk{h.Store, numberAt(key)}
		switch key[prefixSize] {
		case rowReplica:
			row := &messages.ReplicaRow{}
			if err := proto.Unmarshal(value, row); err != nil {
				return err
			}
			r.hold(h, row)
			r.births[row.GetReplicaId()] = at.store
			if h.Restored { // the copy predates the removal, so the node can't know about it
				delete(r.removed, [2]uint64{at.partition, row.GetReplicaId()})
			}
		case rowTombstone:
			row := &messages.TombstoneRow{}
			if err := proto.Unmarshal(value, row); err != nil {
				return err
			}
			r.tombstones[at] = row.GetReplicaId()
		}
		return nil
	})
	if err != nil {
		r.cfg.Journal.Violate("rows on disk are valid", "node %d: %v", h.Index, err)
	}
}
