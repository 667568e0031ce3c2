package replica

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/messages"
)

// CreateEmpty returns the write that creates the only voter of a group that lost all its
// replicas. Like a recovered replica, it follows no table before the given epoch.
func CreateEmpty(row *messages.ReplicaRow, m *messages.EmptyGroup, epoch uint64) *rows.Write {
	receivers := map[uint32][]uint64{}
	for _, s := range m.GetStreams() {
		receivers[s.GetOffset()] = append(receivers[s.GetOffset()], s.GetPartition())
	}
	part := func(offset uint32) *messages.AppliedRow {
		return rows.Emptied(time.Unix(0, m.GetTime()), slices.Sorted(slices.Values(receivers[offset])))
	}
	applied := part(0)
	applied.Voters, applied.Peers, applied.TableEpoch = []uint64{row.GetReplicaId()}, row.GetPeers(), epoch
	for i := range row.GetOthers() {
		other := part(i + 1)
		other.Index, other.Term = 0, 0 // those of the group apply
		applied.Others = append(applied.Others, rows.PutMessage(nil, other).Value)
	}
	return &rows.Write{Sync: true, Ops: creation(row, applied.GetTerm(), applied)}
}

// senders returns the partitions whose sends this one has committed.
func (pt *partition) senders() (*messages.Senders, error) {
	found := map[uint64]bool{}
	from := rows.SessionKey(pt.space(), string(rows.SendSession(0)))
	to := rows.SessionKey(pt.space(), string(rows.SendSession(1<<rows.PartitionBits)))
	err := pt.r.env.Cfg.Store.Scan(from, to, func(key, _ []byte) error {
		if p, ok := rows.SenderOf(rows.RelativeKey(key)); ok {
			found[p] = true
		}
		return nil
	})
	if err != nil {
		return nil, fmt.Errorf("partition %d: read the sessions of sends: %w", pt.number, err)
	}
	pt.r.rows.eachWaiting(func(e *messages.Entry, _ uint64) {
		for _, t := range e.GetTurns() {
			if d := t.GetCause().GetDelivery(); d != nil && t.GetOffset() == pt.offset {
				found[d.GetSource()] = true
			}
		}
	})
	return &messages.Senders{Partitions: slices.Sorted(maps.Keys(found))}, nil
}
