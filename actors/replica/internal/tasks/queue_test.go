package tasks

import (
	"cmp"
	"math"
	"math/rand/v2"
	"slices"
	"testing"
	"unsafe"
)

func TestQueueMatchesAList(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	var q queue
	var list []entry
	for now := int64(1); now < 4000; now++ {
		if grows := now < 2000; len(list) == 0 || r.IntN(10) < 8 == grows {
			e := entry{hash: r.Uint64N(300), id: uint64(now), since: r.Uint32N(50), due: r.Int64N(2) * (now + r.Int64N(500))}
			q.add(e)
			list = append(list, e)
		} else {
			at := r.IntN(len(list))
			q.remove(list[at])
			list = slices.Delete(list, at, at+1)
		}
		q.advance(now)
		var oldest *entry
		ready := 0
		hash := r.Uint64N(300)
		matches := 0
		for i := range list {
			e := &list[i]
			if e.hash == hash || e.hash == hash+1 {
				matches++
			}
			if e.due > now {
				continue
			}
			ready++
			if oldest == nil || e.olderThan(oldest) {
				oldest = e
			}
		}
		if q.len != len(list) || q.ready != ready || (ready > 0 && q.oldest().id != oldest.id) {
			t.Fatalf("step %d: %d entries, %d ready; want %d, %d, and %v first", now, q.len, q.ready, len(list), ready, oldest)
		}
		if got := slices.Collect(q.between(hash, hash+1)); len(got) != matches {
			t.Fatalf("step %d: found %v, want %d entries", now, got, matches)
		}
	}
}

func TestQueueFindsTheOldestOfHashesThatSpanBlocks(t *testing.T) {
	const hashes, count = 3, 20 * blockMax
	r := rand.New(rand.NewPCG(1, 2))
	var q queue
	var list []entry
	for i, since := range r.Perm(count) {
		e := entry{hash: r.Uint64N(hashes), id: uint64(i), since: uint32(since)}
		if e.id%5 == 0 {
			e.due = 1
		} else {
			list = append(list, e)
		}
		q.add(e)
	}
	slices.SortFunc(list, func(a, b entry) int { return cmp.Compare(a.since, b.since) })
	for _, want := range list {
		if got, found := q.oldestOf(want.hash); !found || got != want || q.oldest() != want {
			t.Fatalf("the oldest entry is %v, and that of its hash %v; want %v", q.oldest(), got, want)
		}
		q.remove(want)
	}
	for hash := range uint64(hashes) {
		if got, found := q.oldestOf(hash); found {
			t.Errorf("found %v, which is not ready", got)
		}
	}
}

func TestQueueNeedsLittleMemory(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	var q queue
	check := func(limit int) {
		t.Helper()
		bytes := cap(q.blocks) * int(unsafe.Sizeof(block{}))
		q.oldest()
		bytes += cap(q.winners) * int(unsafe.Sizeof(winners{}))
		for _, b := range q.blocks {
			bytes += cap(b.entries) * int(unsafe.Sizeof(entry{}))
		}
		if bytes > limit*q.len {
			t.Errorf("%d entries take %d bytes each, want at most %d", q.len, bytes/q.len, limit)
		}
	}
	for id := range uint64(20_000) {
		q.add(entry{hash: r.Uint64(), id: id})
	}
	check(36)
	for _, e := range slices.Collect(q.between(0, math.MaxUint64)) {
		if e.id%4 != 0 {
			q.remove(e)
		}
	}
	check(64)
}
