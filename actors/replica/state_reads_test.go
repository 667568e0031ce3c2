package replica

import (
	"fmt"
	"testing"

	"github.com/ringmaster/ringmaster/messages"
)

// slowReads is a group whose master has stored, inactive actors, and a disk that reads on demand.
type slowReads struct {
	*testGroup
	pending []func()
	// replies are those to two commands for each actor.
	replies map[string][]func() *messages.Reply
}

func newSlowReads(t *testing.T, count int) *slowReads {
	t.Helper()
	s := &slowReads{testGroup: newGroup(t, 3, 3, Limits{}), replies: map[string][]func() *messages.Reply{}}
	for i := range count {
		s.add(fmt.Sprint(i))
	}
	r := s.master()
	s.until("the rows are written", func() bool { return len(r.master.rows.all()) == 0 })
	for _, a := range r.master.active.Sorted() {
		r.master.passivate(a)
	}
	s.add("active")
	r.env.Cfg.Background = func(f func()) { s.pending = append(s.pending, f) }
	s.call(t, "active") // a lone request would read on the loop
	for i := range 2 * count {
		key := fmt.Sprint(i % count)
		s.replies[key] = append(s.replies[key], s.call(t, key))
	}
	s.passes()
	s.added["active"]++
	return s
}

func (s *slowReads) call(t *testing.T, key string) func() *messages.Reply {
	t.Helper()
	c := command(t, key, "Add", 1, 0)
	c.Request = nil
	return s.try(c)
}

func (s *slowReads) read() {
	for len(s.pending) > 0 {
		s.pending[0]()
		s.pending = s.pending[1:]
		s.passes()
	}
}

func TestSlowReadsDelayOnlyTheirActors(t *testing.T) {
	s := newSlowReads(t, stateBatchesMax*statesPerBatch+1)
	s.ticks(50)
	s.add("active")
	if len(s.pending) != stateBatchesMax || s.replies["0"][0]() != nil {
		t.Fatalf("%d batches are being read, want %d; first reply: %v", len(s.pending), stateBatchesMax, s.replies["0"][0]())
	}
	s.read()
	for key, replies := range s.replies {
		for i, reply := range replies {
			if got := reply(); got.GetCode() != messages.Code_CODE_OK || got.GetVersion() != uint64(2+i) {
				t.Fatalf("command %d of actor %s: %v, want version %d", i, key, got, 2+i)
			}
			s.added[key]++
		}
	}
	s.verify()
}

func TestReadsAfterAResetRunNoTurn(t *testing.T) {
	s := newSlowReads(t, 2)
	m := s.master().master
	m.reset()
	m.becomeReady()
	if got := s.replies["0"][0](); got.GetCode() != messages.Code_CODE_NOT_MASTER {
		t.Errorf("a waiting command got %v", got)
	}
	s.add("0")
	s.read()
	s.verify()
	if m.stateReads.running != 0 {
		t.Errorf("%d batches count as running", m.stateReads.running)
	}
}
