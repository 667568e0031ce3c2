package apply

import (
	"fmt"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/messages"
)

func TestReasonsToWriteRows(t *testing.T) {
	changes := func(version uint64) func(*fixture) {
		return func(f *fixture) {
			for i := range createdActors {
				f.commit(&turn{Key: fmt.Sprint(i), State: whole("a"), Version: version})
			}
			f.KeepUp()
		}
	}
	for name, c := range map[string]struct {
		prepare func(*fixture)
		want    string
	}{
		"busy":       {func(f *fixture) { f.Fold() }, "false,false"},
		"quiet":      {func(f *fixture) { f.FlushDue(0) }, "true,false"},
		"read":       {func(f *fixture) { f.pt.MayBeLocked(alice) }, "true,false"},
		"late":       {func(f *fixture) { f.env.Tick += f.limits.BusyFlushTicks }, "true,false"},
		"long log":   {func(f *fixture) { f.limits.LogBytesMax = 1 }, "true,false"},
		"urgent":     {func(f *fixture) { f.WriteSoon() }, "true,true"},
		"large":      {func(f *fixture) { f.limits.FlushBytes = 1 }, "true,true"},
		"new actors": {changes(1), "true,false"},
		"old actors": {changes(2), "false,false"},
		"half new":   {func(f *fixture) { changes(1)(f); f.Fold(); f.progress.coming.actors = 2 * (createdActors + 1) }, "false,false"},
	} {
		f := newFixture(t)
		f.env.Tick = 10*f.limits.FlushTicks - 1
		f.commit(&turn{})
		f.pt.MayBeLocked(alice)
		f.flush()
		f.commit(&turn{State: whole("a"), Version: 1})
		c.prepare(f)
		periodic := f.FlushDue(2)
		f.env.Tick++
		f.check(name+", at and after the periodic check", c.want, periodic, f.FlushDue(2))
	}
}

func TestShortMemoryDividesWrites(t *testing.T) {
	f := newFixture(t)
	for _, client := range []string{"a", "b", "c"} {
		f.commit(answered("alice", client, 1, 1))
	}
	f.check("with room", "false,false,0", f.KeepUp(), f.Backlogged(), f.progress.folded)
	f.limits.UnwrittenBytes, f.limits.ActivationBytes = 200, 1
	f.check("without", "true,true,true,[1 1 1]", f.KeepUp(), f.Behind(), f.Backlogged(), f.flush())
	f.check("afterwards", "false,false,0,0", f.Behind(), f.KeepUp(), f.env.Unwritten.Load(), f.progress.unfolded)
	f.commit(erasure())
	ahead := f.Prepare()
	f.KeepUp()
	f.check("the write ahead counts as unwritten", fmt.Sprint(sizeOf(ahead...)), f.env.Unwritten.Load()-f.progress.bytes)
	f.disk.Edit(ahead...)
	f.Written(3)
	f.limits.UnwrittenBytes = 1000
	f.commit(answered("alice", "d", 1, 1))
	f.check("a pass over the sessions takes no further entry", "true,false,4,[3 1]", f.KeepUp(), f.Backlogged(), f.NextIndex(), f.flush())
	f.Close()
	f.check("closed", "0", f.env.Unwritten.Load())
}

func TestReplacementIsWrittenAtItsOwnEntry(t *testing.T) {
	f := newFixture(t)
	key := rows.ActorKey(f.pt.Space, alice)
	f.disk.Edit(rows.Op{Kind: rows.Lose, Key: key})
	f.commit(emits("a", "1", "2", "3"), &turn{State: appended(1), Version: 2}, &turn{State: appended(2), Version: 3}, emits("a", "4"))
	f.Fold()
	state := f.pt.RangeOf(rows.RowDamage(key, ""))
	state.Keys = [][]byte{rows.RelativeKey(key)}
	state.Values = [][]byte{encoded(&messages.ActorRow{State: []byte("a+"), Version: 2})}
	f.Replace(&Replacement{
		Applied: &messages.AppliedRow{Index: 2, Events: 1, EventsCutIndex: 1, EventsCutNumber: 1},
		Ranges:  []*messages.RowRange{state, f.pt.RangeOf(rows.RowDamage(rows.EventKey(f.pt.Space, 1, 0), ""))},
	})
	f.check("due, writes", "true,[6 2]", f.KeepUp(), f.flush())
	f.check("state, events", "a++,[a:3 a:4],2", string(must(f.pt.Actor(alice)).GetState()), f.events(), f.Base.GetEvents())
	f.check("unfolded bytes", "0", f.progress.unfolded)
}

func TestUnwrittenKindsIncludeFoldedEntries(t *testing.T) {
	f := newFixture(t)
	kinds := func() []string { return f.UnwrittenKinds(func(kind string) bool { return kind != "other" }) }
	for _, kind := range []string{"k", "other", "k"} {
		f.commit(&turn{Kind: kind, State: whole("a"), Version: 1}, &turn{Kind: "unchanged"})
	}
	f.check("folded", "[k]", kinds())
	f.Build(1)
	f.check("during the write", "[k]", kinds())
}

func TestSplitDividesTheStateAtItsEntry(t *testing.T) {
	f := newFixture(t)
	f.add(&entry{Split: []uint64{3}})
	f.check("split of another group", "false", f.Splitting())
	f.commit(&turn{State: whole("a"), Offset: 1})
	f.add(&entry{Split: []uint64{2}})
	members := &messages.AppliedRow{
		Voters: []uint64{1}, VotersOutgoing: []uint64{2}, Learners: []uint64{3}, LearnersNext: []uint64{4}, AutoLeave: true, TableEpoch: 5,
	}
	f.splits[0].Members = members
	f.KeepOnly(1)
	f.commit(&turn{State: whole("a")})
	f.check("due, at the split, serves", "true,false,false", f.KeepUp(), f.AtSplit(), f.Serves(1))
	f.Build(1)
	a := f.Divide()[0].Applied
	f.check("index, turns", "3,1,0", a.GetIndex(), a.GetTurns(), f.Base.GetTurns())
	f.check("members", "[1],[2],[3],[4],true,5", a.Voters, a.VotersOutgoing, a.Learners, a.LearnersNext, a.AutoLeave, a.TableEpoch)
}

func TestClockRecordsJumpsAsLeaps(t *testing.T) {
	const second = int64(time.Second)
	f := newFixture(t)
	f.time, f.steady = 100*second, 5*second
	f.add(&entry{Leap: 30 * second})
	f.flush()
	c := NewClock(f.env, f.State)
	c.Load()
	f.check("session time of the rows", "70", c.SessionTime()/second)
	c.Advance(&entry{Time: 110 * second, Leap: 10 * second})
	c.Start()
	stamp := func(clock, passed int64) string {
		f.clock, f.steady = clock*second, f.steady+passed*second
		e := &entry{}
		c.Stamp(e)
		return fmt.Sprintf("%d%+d/%d/%d", e.GetTime()/second, e.GetLeap()/second, c.SessionTime()/second, c.Ahead()/second)
	}
	f.check("time, leap, session time, lead", "119+0/79/0,200+70/90/0,290-10/190/190", stamp(116, 10), stamp(200, 10), stamp(100, 100))
}

func TestErasAreWrittenOnceTheLevelAllowsIt(t *testing.T) {
	f := newFixture(t)
	for _, term := range []uint64{1, 1, 2} {
		f.Applied++
		f.Add(term, encoded(&entry{Term: term, Time: int64(f.Applied)}), nil)
	}
	f.check("eras, start of the second, time", "2,3,3", len(f.Eras), f.Eras[1].GetIndex(), f.End().GetTime())
	f.flush()
	f.check("at the first level", "0", len(f.Base.GetEras()))
	f.table = &messages.Table{Level: ring.Level5}
	f.add(&entry{})
	f.flush()
	f.check("later", "2", len(f.Base.GetEras()))
}

func TestStatesBehindDeltasCountAsUnwritten(t *testing.T) {
	f := newFixture(t)
	f.commit(&turn{State: whole("abc"), Version: 1})
	f.flush()
	f.commit(&turn{State: appended(3), Version: 2}, answered("a", "c", 1, 1), answered("a", "d", 1, 1), answered("a", "c", 2, 1))
	hidden := func() int {
		f.check("due", "false", f.KeepUp())
		return f.env.Unwritten.Load() - f.progress.bytes - 2*sessionOverhead
	}
	f.Fold()
	f.check("folded", "4", hidden())
	f.Build(1)
	f.check("during the write", "4", hidden())
}

func TestClockOfAnEmptyLogStartsWithoutALeap(t *testing.T) {
	f := newFixture(t)
	f.clock, f.steady = 20*LeapMin, 900*LeapMin
	c := NewClock(f.env, f.State)
	c.Start()
	e := &entry{}
	c.Stamp(e)
	f.env.Cfg.ClusterTime = func() (int64, bool) { return 0, false }
	f.check("time, leap, lead over unknown clocks", "20,0,0", e.GetTime()/LeapMin, e.GetLeap(), c.Ahead())
}

// scanCounter counts the scans of a store.
type scanCounter struct {
	rows.Store
	scans int
}

func (s *scanCounter) Scan(from, to []byte, visit func(key, value []byte) error) error {
	s.scans++
	return s.Store.Scan(from, to, visit)
}

func TestOrdinaryWriteScansNoRows(t *testing.T) {
	f := newFixture(t)
	store := &scanCounter{Store: f.disk}
	f.env.Cfg.Store = store
	f.commit(&turn{State: whole("a")}, answered("a", "c", 1, 1))
	f.flush()
	f.check("scans", "0", store.scans)
}
