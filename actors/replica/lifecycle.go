package replica

import (
	"fmt"

	pb "go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors/replica/internal/consensus"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// Tombstone returns the newest replica of a group that was removed from a store; 0 if none was. No
// replica with an ID up to it may be created there again: other replicas rely on the promises that
// it made.
func Tombstone(s rows.Store, partition uint64) (uint64, error) {
	row := &messages.TombstoneRow{}
	key := rows.MetaKey(partition, rows.MetaTombstone)
	value, found, err := s.Get(key)
	if err != nil {
		return 0, fmt.Errorf("group %d: read the tombstone: %w", partition, err)
	}
	if !found {
		return 0, nil
	}
	if err := proto.Unmarshal(value, row); err != nil {
		return 0, rows.Corrupt("tombstone", key, err)
	}
	return row.GetReplicaId(), nil
}

// CheckOf returns the message that asks whether a replica may be removed, for a replica whose actor does not
// run. node is its node, and epoch is the epoch of the newest table there.
func CheckOf(s rows.Store, row *messages.ReplicaRow, node string, epoch uint64) (*messages.ReplicaCheck, error) {
	hs := &pb.HardState{}
	if err := rows.ReadMeta(s, row.GetPartition(), rows.MetaHardState, hs); err != nil {
		return nil, err
	}
	return &messages.ReplicaCheck{
		Partition: row.GetPartition(), ReplicaId: row.GetReplicaId(), NodeId: node, Term: hs.GetTerm(), TableEpoch: epoch,
	}, nil
}

// Submit queues a write after the first loop's writes of this pass. Submit must be called on that loop, and the
// write's Done is called there too.
func (h *Host) Submit(w *rows.Write) { h.submit(w) }

// Remove deletes a replica whose actor has ended and whose removal a master confirmed: its
// rows, its log and its own metadata. Only the tombstone stays. done is called on the group's loop
// when that is durable.
func (h *Host) Remove(row *messages.ReplicaRow, done func()) (err error) {
	h.visit(h.loopOf(protocol.GroupOf(row)), func(l *loopHost) { err = l.remove(row, done) })
	return err
}

func (h *loopHost) remove(row *messages.ReplicaRow, done func()) error {
	p := row.GetPartition()
	shared.Invariant(h.present[protocol.GroupID(p)] == nil, "group %d: cannot remove a running replica", p)
	before, err := Tombstone(h.node.Cfg.Store, p)
	if err != nil {
		return err
	}
	applied := h.ended[protocol.GroupID(p)]
	if applied == nil {
		applied = &messages.AppliedRow{}
		if err := rows.ReadMeta(h.node.Cfg.Store, p, rows.MetaApplied, applied); err != nil {
			return err
		}
	}
	w := &rows.Write{Sync: true, Done: func(error) { done() }}
	deleteRange := func(from, to []byte) {
		w.Ops = append(w.Ops, rows.Op{Kind: rows.DeleteRange, Key: from, Value: to})
	}
	deleteRange(rows.GroupSpan(applied.GetGeneration(), p, rows.Count(applied)))
	deleteRange(rows.GroupSpan(rows.NextGeneration(applied.GetGeneration()), p, rows.Count(applied)))
	deleteRange(rows.LogSpan(p))
	deleteRange(rows.MetaSpan(p))
	tombstone := &messages.TombstoneRow{ReplicaId: max(before, row.GetReplicaId())}
	w.Ops = append(w.Ops, rows.PutMessage(rows.MetaKey(p, rows.MetaTombstone), tombstone))
	if h.node.Planted("no-tombstone") {
		w.Ops = w.Ops[:len(w.Ops)-1]
	}
	delete(h.ended, protocol.GroupID(p))
	h.node.At("replica.beforeRemove")
	h.submit(w)
	h.node.At("replica.afterRemove")
	return nil
}

// Wanted reports whether an assignment names a replica, as a current or a future member. A replica that is to
// be replaced on its own node does not count: a node has one replica of a group at a time.
func Wanted(a *messages.Assignment, id uint64) bool { return consensus.Wanted(a, id) }
