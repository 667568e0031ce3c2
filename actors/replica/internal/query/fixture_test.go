package query

import (
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors/replica/internal/apply"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/actors/replica/rows/memstore"
	"github.com/ringmaster/ringmaster/actors/replica/turns"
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
	f := &fixture{t: t, store: memstore.New(), now: 1e18, notified: true}
	env := shared.NewEnv(shared.NewNode(shared.Config{
		NodeID: "N1", Store: f.store, Clock: func() int64 { return f.now }, Limits: limits,
	}), 7, 1)
	env.Term, env.Woken = 2, true
	state := apply.New(env, &apply.Buffers{})
	state.Reset(&messages.AppliedRow{Index: 10, Term: 1})
	f.Reader = New(env, state, noMaster{}, &turns.Config{Results: &turns.ResultMemory{Limit: func() int { return 1 << 20 }}})
	return f
}

// noMaster is the log of a replica that knows no master.
type noMaster struct{ Log }

func (noMaster) MasterNode() string { return "" }

// commit applies an entry.
func (f *fixture) commit(turns ...*messages.Turn) {
	f.t.Helper()
	f.commitIndexed(nil, turns...)
}

// commitIndexed applies an entry that changes indexes.
func (f *fixture) commitIndexed(changes []*messages.IndexChange, turns ...*messages.Turn) {
	f.t.Helper()
	f.state.Applied++
	data, err := proto.Marshal(&messages.Entry{Term: f.env.Term, Time: f.now, Leap: f.leap, Turns: turns, Indexes: changes})
	if err != nil {
		f.t.Fatal(err)
	}
	f.leap = 0
	f.state.Add(f.env.Term, data, nil)
	f.state.Fold()
	f.Applied()
}

// step takes the next step of a write of rows: it is submitted, the store shows it, the replica
// learns that.
func (f *fixture) step() {
	switch {
	case f.submitted != nil:
		f.store.Edit(f.submitted...)
		f.submitted = nil
	case !f.notified:
		f.notified = f.state.Written(f.state.Base.GetIndex())
	case f.state.Applied > f.state.Base.GetIndex():
		f.submitted = append(f.state.Build(f.env.Term), rows.Op{Kind: rows.Delete, Key: []byte{0}})
		f.notified = false
	}
}

// flush writes all rows.
func (f *fixture) flush() {
	for f.submitted != nil || !f.notified || f.state.Applied > f.state.Base.GetIndex() {
		f.step()
	}
}
