package replica

import (
	"log/slog"
	"math/rand/v2"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/actors/replica/rows/memstore"
	"github.com/ringmaster/ringmaster/messages"
)

// keeper is a replica without raft: entries are committed to it by hand, and their
// rows are written in the three steps in which that happens.
type keeper struct {
	*Replica
	t     *testing.T
	store *memstore.Store
	now   int64
	// submitted are the rows of a write that is not visible yet; heard says that the
	// replica knows of the newest one.
	submitted []rows.Op
	heard     bool
	// leap is by how much the time of the next entry leaps.
	leap int64
}

func newKeeper(t *testing.T, limits Limits) *keeper {
	k := &keeper{t: t, store: memstore.New(), now: 1e18, heard: true}
	h := NewHost(Config{
		NodeID: "N1", Store: k.store, Clock: func() int64 { return k.now }, Rand: rand.New(rand.NewPCG(1, 2)),
		Logger: slog.New(slog.DiscardHandler), Limits: limits,
	})
	k.Replica = newReplica(h, &messages.ReplicaRow{Partition: 7, ReplicaId: 1, Peers: []*messages.ReplicaAddress{{ReplicaId: 1, NodeId: "N1"}}})
	k.env.Term, k.env.Woken = 2, true
	k.rows.Reset(&messages.AppliedRow{Index: originIndex, Term: originTerm})
	return k
}

// commit applies an entry.
func (k *keeper) commit(turns ...*messages.Turn) {
	k.t.Helper()
	k.rows.Applied++
	data, err := proto.Marshal(&messages.Entry{Term: k.env.Term, Time: k.now, Leap: k.leap, Turns: turns})
	if err != nil {
		k.t.Fatal(err)
	}
	k.leap = 0
	k.rows.Add(k.env.Term, data, nil)
	k.rows.Fold()
	k.stale.applied()
	k.events.applied()
}

// step takes the next step of a write of rows: it is submitted, the store shows it, the replica
// learns that.
func (k *keeper) step() {
	switch {
	case k.submitted != nil:
		k.store.Edit(k.submitted...)
		k.submitted = nil
	case !k.heard:
		k.heard = k.rows.Written(k.rows.Base.GetIndex())
	case k.rows.Applied > k.rows.Base.GetIndex():
		k.submitted, k.heard = append(k.rows.Build(k.env.Term), rows.Op{Kind: rows.Delete, Key: []byte{0}}), false
	}
}

// flush writes all rows.
func (k *keeper) flush() {
	for k.submitted != nil || !k.heard || k.rows.Applied > k.rows.Base.GetIndex() {
		k.step()
	}
}
