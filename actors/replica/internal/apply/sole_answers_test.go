package apply

import (
	"testing"

	"github.com/ringmaster/ringmaster/messages"
)

func sole(key, client string, sequence uint64) *turn {
	t := answered(key, client, sequence, sequence)
	t.SoleAnswer = true
	return t
}

func TestSoleAnswerReplacesItsSession(t *testing.T) {
	atAnyPace(t, func(f *fixture) {
		// No master would mark this turn. The loss of answer 9 shows that the row was not read.
		f.commit(answered("a", "c", 9, 1), sole("b", "c", 2))
		f.check("the session", "from 2 2=b", f.session("c"))
		f.commit(answered("x", "c", 3, 2), sole("y", "c", 4), answered("z", "c", 5, 4))
		f.check("with a later answer", "from 4 4=y 5=z", f.session("c"))
	})
}

func TestSoleAnswerHasTheUsualRow(t *testing.T) {
	f := newFixture(t)
	f.add(&entry{Turns: []*turn{sole("a", "key1", 0), answered("a", "key2", 0, 0)}})
	both := stored[*messages.SessionRow](f)
	f.check("the row", string(encoded(both[1])), string(encoded(both[0])))
}

func TestErasureReachesOnlyEarlierSoleAnswers(t *testing.T) {
	atAnyPace(t, func(f *fixture) {
		f.commit(sole("alice", "again", 1))
		f.flush()
		f.commit(sole("alice", "before", 1), erasure(), sole("alice", "again", 2))
		f.check("the sessions", "from 1 1=,from 2 2=alice", f.session("before"), f.session("again"))
	})
}

func TestSoleAnswersExpire(t *testing.T) {
	atAnyPace(t, func(f *fixture) {
		f.commit(sole("a", "old", 0))
		f.time += 2*f.limits.SessionTTL + 2*sessionSweep
		f.commit(sole("b", "new", 0))
		f.check("the sessions", "none,from 1 0=b", f.session("old"), f.session("new"))
	})
}
