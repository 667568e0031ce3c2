package sched

import (
	"testing"
	"testing/synctest"
)

func TestRequestsStartInOrderAsPlacesBecomeFree(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		type request struct {
			number int
			done   func()
		}
		g := NewGate(2)
		started := make(chan request, 10)
		for i := range 10 {
			g.Enter(func(done func()) { started <- request{i, done} })
		}
		for i := range 5 {
			synctest.Wait()
			if len(started) != 2 {
				t.Fatalf("%d requests are in flight, want 2", len(started))
			}
			r := <-started
			if r.number != i {
				t.Errorf("request %d started, want %d", r.number, i)
			}
			r.done()
			r.done() // frees no second place
		}
		for range 5 {
			<-started // requests that never end lose their places
		}
	})
}
