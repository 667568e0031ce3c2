package ringaudit

import (
	"bytes"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/messages"
)

// splitAudit checks the writes with which groups split.
type splitAudit struct {
	// groupOn is the group that has each partition on each disk.
	groupOn map[groupOnDisk]uint64
	// origins has the applied row with which the first replica of each new group started.
	origins map[uint64]*messages.AppliedRow
	// logged are the split entries in the replicas' logs.
	logged map[loggedSplit]bool
}

type loggedSplit struct{ replica, group, index, term uint64 }

func newSplitAudit() splitAudit {
	return splitAudit{groupOn: map[groupOnDisk]uint64{}, origins: map[uint64]*messages.AppliedRow{}, logged: map[loggedSplit]bool{}}
}

// hold records the partitions of a replica on a disk.
func (r *Audit) hold(h Machine, row *messages.ReplicaRow) {
	group := row.GetPartition()
	r.release(groupOnDisk{h.Store, group})
	for p := group; p <= group+uint64(row.GetOthers()); p++ {
		at := groupOnDisk{h.Store, p}
		if r.held[at] != 0 {
			r.cfg.Journal.Violate("a node has one replica of a partition", "node %d has partition %d in the groups %d and %d",
				h.Index, p, r.groupOn[at], group)
		}
		r.held[at] = row.GetReplicaId()
		r.groupOn[at] = group
	}
}

// release records that a disk no longer has the partitions of a group.
func (r *Audit) release(group groupOnDisk) {
	for at := group; r.held[at] != 0 && r.groupOn[at] == group.partition; at.partition++ {
		delete(r.held, at)
	}
}

// wroteSplits checks a write before its replicas are recorded.
func (r *Audit) wroteSplits(h Machine, w *rows.Write) {
	for _, op := range w.Ops {
		if op.Kind != rows.Put || len(op.Key) <= prefixSize {
			continue
		}
		at := groupOnDisk{h.Store, numberAt(op.Key)}
		switch {
		case op.Key[0] == prefixLog:
			if term, kind, data, err := rows.DecodeLogEntry(slices.Concat(op.Parts())); err == nil && kind == 0 && rows.HasSplit(data) {
				r.logged[loggedSplit{r.held[at], at.partition, rows.LogIndex(op.Key), term}] = true
			}
		case op.Key[0] == prefixReplica && op.Key[prefixSize] == rowApplied && r.held[at] != 0:
			applied := &messages.AppliedRow{}
			if err := proto.Unmarshal(op.Value, applied); err != nil {
				r.cfg.Journal.Violate("rows on disk are valid", "node %d, partition %d: %v", h.Index, at.partition, err)
			} else if r.groupOn[at] != at.partition {
				r.compareOrigin(h, at.partition, applied)
			} else if !h.Restored {
				r.checkSkipped(h, at, applied, w)
			}
		}
	}
}

// compareOrigin checks the applied row of a replica that a split creates.
func (r *Audit) compareOrigin(h Machine, group uint64, applied *messages.AppliedRow) {
	applied.Generation, applied.Peers = 0, nil // each replica has its own
	if first := r.origins[group]; first == nil {
		r.origins[group] = applied
	} else if !proto.Equal(first, applied) {
		r.cfg.Journal.Violate("all replicas of a new group start equal", "node %d, partition %d: %v, but another replica has %v",
			h.Index, group, applied, first)
	}
}

// checkSkipped checks that a replica creates the groups of each split that it has acknowledged.
// Otherwise a majority of disks might lack their rows.
func (r *Audit) checkSkipped(h Machine, at groupOnDisk, applied *messages.AppliedRow, w *rows.Write) {
	for _, s := range applied.GetSplits() {
		moved := groupOnDisk{h.Store, s.GetFirst()}
		key := rows.MetaKey(s.GetFirst(), rows.MetaReplica)
		if r.held[moved] != 0 && r.groupOn[moved] == at.partition &&
			r.logged[loggedSplit{r.held[at], at.partition, s.GetIndex(), s.GetTerm()}] &&
			!slices.ContainsFunc(w.Ops, func(op rows.Op) bool { return bytes.Equal(op.Key, key) }) {
			r.cfg.Journal.Violate("a replica keeps the partitions of a split that it has acknowledged",
				"node %d deletes the partitions %d-%d",
				h.Index, s.GetFirst(), s.GetLast())
		}
	}
}

// LoggedSplits returns the groups whose present replica on a disk has had a split in its log, sorted.
func (r *Audit) LoggedSplits(store string) (groups []uint64) {
	for s := range r.logged {
		if s.replica == r.Held(store, s.group) {
			groups = append(groups, s.group)
		}
	}
	slices.Sort(groups)
	return groups
}
