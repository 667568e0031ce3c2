package dispatch

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

func TestEvictorEvictsTheEntryWithTheOldestProgress(t *testing.T) {
	p := NewEvictor(100)
	var evicted []string
	track := func(name string) *Entry { return p.Track(func() { evicted = append(evicted, name) }) }
	slow := track("slow")
	stalled := track("stalled")
	fast := track("fast")
	slow.Progress(30)
	stalled.Progress(30)
	slow.Progress(40)
	stalled.Resize(40) // growth is no progress
	if !fast.Progress(30) || !slices.Equal(evicted, []string{"stalled"}) {
		t.Fatalf("evicted %v", evicted)
	}
	if stalled.Progress(10) || stalled.End() || !slow.End() || !fast.End() {
		t.Error("only the evicted entry must report it")
	}
	fast.Progress(1000) // after its end
	if p.bytes != 0 || p.order.Len() != 0 || len(evicted) != 1 {
		t.Errorf("%d bytes and %d entries remain; evicted %v", p.bytes, p.order.Len(), evicted)
	}
}

func TestOnlySlowArrivalsCount(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := NewEvictor(100)
		var fast, slow Arrival
		fast.Start(p, 10, nil)
		slow.Start(p, 1000, nil)
		fast.End()
		time.Sleep(2 * countDelay)
		if bytes, _ := p.stats(); fast.Counted() || !slow.Counted() || bytes != 25 {
			t.Errorf("%v bytes count, want a quarter of the limit for the slow request", bytes)
		}
		slow.End()
		if bytes, _ := p.stats(); bytes != 0 {
			t.Errorf("%v bytes remain", bytes)
		}
	})
}
