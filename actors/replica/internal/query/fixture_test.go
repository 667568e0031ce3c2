package query

import (
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors/replica/internal/apply"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/actors/replica/rows/memstore"
	"github.com/ringmaster/ringmaster/messages"
)

// fixture is a replica without raft: the test commits its entries, and writes their rows step by
// step.
type fixture struct {
	*Reader
	t     *testing.T
	store *memstore.Store
	now   int64
	// submitted are the rows of a write that is not visible yet; notified is set once the replica
	// knows that the newest write is done.
	submitted []rows.Op
	notified  bool
	// leap is the leap of time in the next entry.
	leap int64
}

func newFixture(t *testing.T, limits shared.Limits) *fixture {
	k := &fixture{t: t, store: memstore.New(), now: 1e18, notified: true}
	env := shared.NewEnv(shared.NewNode(shared.Config{
		NodeID: "N1", Store: k.store, Clock: func() int64 { return k.now }, Limits: limits,
	}), 7, 1)
	env.Term, env.Woken = 2, true
	state := apply.New(env, &apply.Buffers{})
	state.Reset(&messages.AppliedRow{Index: 10, Term: 1})
	k.Reader = New(env, state, noMaster{}, nil)
	return k
}

// noMaster is the log of a replica that knows no master.
type noMaster struct{ Log }

func (noMaster) MasterNode() string { return "" }

// commit applies an entry.
func (k *fixture) commit(turns ...*messages.Turn) {
	k.t.Helper()
	k.state.Applied++
	data, err := proto.Marshal(&messages.Entry{Term: k.env.Term, Time: k.now, Leap: k.leap, Turns: turns})
	if err != nil {
		k.t.Fatal(err)
	}
	k.leap = 0
	k.state.Add(k.env.Term, data, nil)
	k.state.Fold()
	k.Applied()
}

// step takes the next step of a write of rows: it is submitted, the store shows it, the replica
// learns that.
func (k *fixture) step() {
	switch {
	case k.submitted != nil:
		k.store.Edit(k.submitted...)
		k.submitted = nil
	case !k.notified:
		k.notified = k.state.Written(k.state.Base.GetIndex())
	case k.state.Applied > k.state.Base.GetIndex():
		k.submitted, k.notified = append(k.state.Build(k.env.Term), rows.Op{Kind: rows.Delete, Key: []byte{0}}), false
	}
}

// flush writes all rows.
func (k *fixture) flush() {
	for k.submitted != nil || !k.notified || k.state.Applied > k.state.Base.GetIndex() {
		k.step()
	}
}
