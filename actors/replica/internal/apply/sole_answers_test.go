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

func TestAppliedRowHasTheNewestNumberOfEachStream(t *testing.T) {
	atAnyPace(t, func(f *fixture) {
		send := func(to, sequence uint64) *turn {
			return &turn{Offset: 1, Sends: []*messages.Send{{Partition: to, Sequence: sequence}}}
		}
		f.commit(send(9, 1), send(2, 1), send(5, 1))
		f.flush()
		before := f.partitions[1].Base
		f.commit(send(5, 2), send(7, 1), send(5, 3), send(1, 1))
		f.flush()
		numbers := func(row *messages.AppliedRow) (list []sendNumber) {
			for _, d := range row.GetLastSends() {
				list = append(list, sendNumber{d.GetPartition(), d.GetSequence()})
			}
			return list
		}
		f.check("the new row", "[{1 1} {2 1} {5 3} {7 1} {9 1}]", numbers(f.partitions[1].Base))
		f.check("the old row", "[{2 1} {5 1} {9 1}]", numbers(before))
	})
}
