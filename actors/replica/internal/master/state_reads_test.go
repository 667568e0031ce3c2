package master

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/messages"
)

// slowReads is a master with stored, inactive actors, and a disk that reads on demand.
type slowReads struct {
	*fixture
	waiting []func()
	// replies are those to two commands for each actor.
	replies map[string][]*pending
}

func newSlowReads(t *testing.T, count int) *slowReads {
	s := &slowReads{fixture: newFixture(t, shared.Limits{}), replies: map[string][]*pending{}}
	for i := range count {
		s.call(command(fmt.Sprint(i), "Add", 1, 0))
	}
	s.flush()
	for _, a := range s.active.pool.Sorted() {
		s.active.passivate(a)
	}
	s.call(command("active", "Add", 1, 0))
	s.env.Cfg.Background = func(f func()) { s.waiting = append(s.waiting, f) }
	s.send(command("active", "Add", 1, 0)) // a lone request would read on the loop
	for i := range 2 * count {
		key := fmt.Sprint(i % count)
		s.replies[key] = append(s.replies[key], s.send(command(key, "Add", 1, 0)))
	}
	s.passes()
	return s
}

func (s *slowReads) read() {
	for range s.while("states are still being read", func() bool { return len(s.waiting) > 0 }) {
		s.waiting[0]()
		s.waiting = s.waiting[1:]
		s.passes()
	}
}

func TestSlowReadsDelayOnlyTheirActors(t *testing.T) {
	s := newSlowReads(t, stateBatchesMax*statesPerBatch+1)
	s.ticks(50)
	if got := s.call(command("active", "Add", 1, 0)); got.value() != 3 {
		t.Errorf("an active actor answers %v, want 3", got)
	}
	if len(s.waiting) != stateBatchesMax || s.replies["0"][0].Reply != nil {
		t.Fatalf("%d batches are being read, want %d; first reply: %v", len(s.waiting), stateBatchesMax, s.replies["0"][0])
	}
	s.read()
	for key, replies := range s.replies {
		for i, got := range replies {
			if got.value() != int64(2+i) || got.GetVersion() != uint64(2+i) {
				t.Fatalf("command %d of actor %s: %v, want value and version %d", i, key, got, 2+i)
			}
		}
	}
}

func TestReadsAfterAResetRunNoTurn(t *testing.T) {
	s := newSlowReads(t, 2)
	s.reset()
	s.load()
	if got := s.replies["0"][0]; got.GetCode() != messages.Code_CODE_NOT_MASTER {
		t.Errorf("a waiting command got %v", got)
	}
	s.call(command("0", "Add", 1, 0))
	s.read()
	a := s.call(getOf("0"))
	if b := s.call(getOf("1")); a.value() != 2 || b.value() != 1 {
		t.Errorf("got %v and %v, want 2 and 1", a, b)
	}
	if running := s.runner.stateReads.running; running != 0 {
		t.Errorf("%d batches count as running", running)
	}
}

// holdStateReads starts a term with all rows written. It returns a function that runs and counts the batches of reads that have started.
func (p *probe) holdStateReads() (read func() int) {
	p.flush()
	p.failOver()
	var started []func()
	p.env.Cfg.Background = func(f func()) { started = append(started, f) }
	return func() int {
		batches := started
		started = nil
		for _, f := range batches {
			f()
		}
		p.passes()
		return len(batches)
	}
}

func TestBackgroundReadNeverBringsBackAnOldState(t *testing.T) {
	p := newProbe(t)
	p.run(p.script("a"))
	read := p.holdStateReads()
	got, finish := p.occupy(p.query().to("busy"))
	got = append(got, p.run(p.script("b"), p.script("panic"), p.script("c"))...)
	p.want("batches", read(), 1)
	p.want("replies", got, "- ab FAILED abc")
	finish()
	p.wantSettled()
}

func TestLargeStatesEndABatchOfReads(t *testing.T) {
	p := newProbe(t)
	queries := []probeCall{p.query()}
	for _, key := range []string{"a", "b", "c"} {
		p.run(p.script(strings.Repeat(key, stateBatchBytes/2)).to(key))
		queries = append(queries, p.script("reject").to(key))
	}
	read := p.holdStateReads()
	got := p.run(queries...)
	for _, want := range []string{"OK REJECTED REJECTED -", "OK REJECTED REJECTED REJECTED"} {
		p.want("batches", read(), 1)
		p.want("replies", got, want)
	}
}

func TestReadsOfStatesWaitForMemory(t *testing.T) {
	p := newProbe(t)
	read := p.holdStateReads()
	p.run(p.script("a"))
	p.wantSettled()
	p.env.Cfg.Limits.UnwrittenBytes = 1
	got := p.run(p.query(), p.query().to("cold"))
	p.want("batches", read(), 0)
	p.want("the master asks for a write", p.log.flushes > 0, true)
	p.flush()
	p.ticks(1)
	p.want("batches after it", read(), 1)
	p.want("replies", got, "a OK")
}

func TestLoopDoesNotRepeatABackgroundRead(t *testing.T) {
	p := newProbe(t)
	p.run(p.script("a"))
	p.holdStateReads()
	key := rows.ActorKey(p.partition().Space, p.actorID())
	p.env.Cfg.Background = func(read func()) {
		read()
		p.env.Cfg.Store = probeStore{p.store, key, errors.New("a second read")}
	}
	p.want("replies", p.run(p.query().to("other"), p.query()), "OK a")
}

func TestReadAfterTheTermCountsForNoMemory(t *testing.T) {
	p := newProbe(t)
	read := p.holdStateReads()
	p.run(p.query().to("other"), p.query())
	p.End()
	p.want("batches", read(), 1)
	p.want("memory", p.env.Active.Load(), 0)
}

func TestNewActorsWaitForNoRead(t *testing.T) {
	p := newProbe(t)
	p.run(p.script("a"))
	read := p.holdStateReads()
	for i := range 10 {
		p.run(p.query().to(fmt.Sprint(i)))
	}
	p.want("pieces of the filter", read(), 1)
	got := p.run(p.script("x").to("new"), p.script("y").to("newer"), p.query())
	p.want("replies", got, "x y -")
	p.want("batches", read(), 1)
	p.want("replies after the read", got, "x y a")
}
