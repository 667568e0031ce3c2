package apply

import (
	"strconv"
	"testing"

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

// lacking counts the keys that the filter excludes.
func (f *fixture) lacking(from, to int) (count int) {
	for n := from; n < to; n++ {
		if f.pt.filter.lacks(strconv.Itoa(n)) {
			count++
		}
	}
	return count
}

func TestFilterKeepsAllSessionsWhileItGrowsAndLoads(t *testing.T) {
	f := newFixture(t)
	f.commit(answered("alice", "numbered", 1, 1))
	f.flush()
	f.check("words without keys", "0", len(f.pt.filter.words))
	for n := 0; n < 3000; n += 50 {
		if n == 1000 {
			f.Reset(f.Base)
			f.pt = f.partitions[0]
		}
		f.useKeys(n, n+50)
		f.check("stored keys that it lacks", "0,false", f.lacking(0, n+50), f.pt.filter.lacks("numbered"))
	}
	f.check("it excludes most new keys", "true", f.lacking(3000, 4000) > 980)
	f.time += 3 * f.limits.SessionTTL
	f.commit(&turn{})
	f.flush()
	f.check("words after the keys have expired", "0", len(f.pt.filter.words))
}

func TestFilterStaysWithinItsMemory(t *testing.T) {
	f := newFixture(t)
	f.useKeys(0, 100)
	f.limits.SessionBytes = 10 * 8 * filterShare * len(f.partitions)
	f.useKeys(100, 200)
	f.useKeys(200, 300)
	f.check("words, loaded, lacking", "10,true,0", len(f.pt.filter.words), f.pt.filter.loaded, f.lacking(0, 300))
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
	f.check("after the repair", "true,from 7", f.pt.filter.loaded, f.session("damaged"))
}
