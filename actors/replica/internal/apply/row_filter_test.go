package apply

import (
	"strconv"
	"testing"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/messages"
)

// useKeys stores the answers of the idempotency keys with from <= number < to.
func (f *fixture) useKeys(from, to int) {
	for n := from; n < to; n++ {
		f.commit(answered("alice", strconv.Itoa(n), 0, 0))
	}
	f.flush()
}

func (f *fixture) lacksSession(client string) bool {
	return f.pt.filters.sessions.lacks(rows.SessionKey(f.pt.Space, client))
}

// lacking counts the keys that the filter excludes.
func (f *fixture) lacking(from, to int) (count int) {
	for n := from; n < to; n++ {
		if f.lacksSession(strconv.Itoa(n)) {
			count++
		}
	}
	return count
}

func TestFilterKeepsAllSessionsWhileItGrowsAndLoads(t *testing.T) {
	f := newFixture(t)
	f.commit(answered("alice", "numbered", 1, 1))
	f.flush()
	f.check("a filter without keys", "false", f.pt.filters.sessions != nil)
	for n := 0; n < 3000; n += 50 {
		if n == 1000 {
			f.Reset(f.Base)
			f.pt = f.partitions[0]
		}
		f.useKeys(n, n+50)
		f.check("stored keys that it lacks", "0,false", f.lacking(0, n+50), f.lacksSession("numbered"))
	}
	f.check("it excludes most new keys", "true", f.lacking(3000, 4000) > 980)
	f.time += 3 * f.limits.SessionTTL
	f.commit(&turn{})
	f.flush()
	f.check("a filter after the keys have expired", "false", f.pt.filters.sessions != nil)
}

func TestFilterStaysWithinItsMemory(t *testing.T) {
	f := newFixture(t)
	f.useKeys(0, 100)
	f.limits.SessionBytes = 10 * 8 * filterShare * len(f.partitions)
	f.useKeys(100, 200)
	f.useKeys(200, 300)
	f.check("words, loaded, lacking", "10,true,0", f.pt.filters.sessions.words, f.pt.filters.sessions.loaded, f.lacking(0, 300))
	f.limits.SessionBytes *= 100
	f.useKeys(300, 400)
	f.check("it excludes most new keys once memory is back", "true", f.lacking(1000, 2000) > 980)
}

func TestFilterWaitsForRepairs(t *testing.T) {
	f := newFixture(t)
	key := rows.SessionKey(f.pt.Space, "damaged")
	f.disk.Edit(rows.Op{Kind: rows.Lose, Key: key})
	f.useKeys(0, 100)
	f.check("the read fails", "true", fails(f.pt.StoredSession("damaged")))
	repair := f.pt.RangeOf(rows.RowDamage(key, ""))
	repair.Keys = [][]byte{rows.RelativeKey(key)}
	repair.Values = [][]byte{encoded(&messages.SessionRow{LowWater: 7})}
	f.Replace(&Replacement{Applied: f.Base, Ranges: []*messages.RowRange{repair}})
	f.flush()
	f.useKeys(100, 200)
	f.check("after the repair", "true,from 7", f.pt.filters.sessions.loaded, f.session("damaged"))
}

// createActors commits the actors with from <= key < to.
func (f *fixture) createActors(from, to int) {
	for n := from; n < to; n++ {
		f.commit(&turn{Key: strconv.Itoa(n), State: whole("new"), Version: 1})
	}
}

func (f *fixture) lackingActors(from, to int) (count int) {
	for n := from; n < to; n++ {
		if f.pt.LacksActor(rows.ActorKey(f.pt.Space, actors.ActorID{Kind: alice.Kind, Key: strconv.Itoa(n)})) {
			count++
		}
	}
	return count
}

// nextPiece returns nil if no number of misses makes a piece due.
func (f *fixture) nextPiece() *FilterPiece {
	for range actorPiece {
		if piece := f.MissedActor(f.pt); piece != nil {
			return piece
		}
	}
	return nil
}

func TestFilterKeepsActorsThatAreWrittenWhileItLoads(t *testing.T) {
	f := newFixture(t)
	count := 3000
	f.createActors(0, count)
	ops := f.Build(1)
	f.check("a piece during a pending write", "false", f.nextPiece() != nil)
	f.disk.Edit(ops...)
	f.Written(f.Base.GetIndex())
	f.flush()
	for piece := f.nextPiece(); piece != nil; piece = f.nextPiece() {
		piece.Read(f.disk)
		f.check("a second piece at once", "false", f.nextPiece() != nil)
		f.createActors(count, count+100)
		count += 100
		f.flush()
		piece.Deliver()
		f.check("stored actors that it lacks", "0", f.lackingActors(0, count))
	}
	f.check("it excludes most new actors", "true", f.lackingActors(count, count+1000) > 970)
}

func TestPieceOfADroppedFilterLoadsNothing(t *testing.T) {
	f := newFixture(t)
	old := f.nextPiece()
	old.Read(f.disk)
	f.DropActorFilters()
	f.createActors(0, 10)
	f.flush()
	f.nextPiece()
	old.Deliver()
	f.check("stored actors that it lacks", "0", f.lackingActors(0, 10))
}

func TestFilterGrowsToItsLimit(t *testing.T) {
	for _, limit := range []int{1, 100, 383, 384, 1279, 1280, 3000} {
		f := &rowFilter{wordsMax: limit}
		for n := range 2 * rowsPerWord * limit {
			f.written(&rows.Op{Kind: rows.Put, Key: []byte(strconv.Itoa(n))})
		}
		if f.words != limit {
			t.Errorf("the filter has %d words, want %d", f.words, limit)
		}
	}
}

func TestFiltersHideNoLostRange(t *testing.T) {
	f := newFixture(t)
	f.useKeys(0, 10)
	piece := f.nextPiece()
	piece.Read(f.disk)
	piece.Deliver()
	f.check("the filters lack bob", "true,true", f.pt.LacksActor(rows.ActorKey(f.pt.Space, bob)), f.lacksSession("bob"))
	f.disk.CorruptRange(rows.SpaceSpan(f.pt.Space))
	f.check("a stored session finds the damage", "true", fails(f.pt.StoredSession("0")))
	f.check("reads of missing rows fail", "true,true", fails(f.pt.StoredActor(bob)), fails(f.pt.StoredSession("bob")))
}
