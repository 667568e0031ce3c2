package apply

import (
	"slices"
	"testing"

	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// apart is answered for a reply with a row of its own.
func apart(key, client string, sequence, lowWater uint64) *turn {
	t := answered(key, client, sequence, lowWater)
	t.ReplyApart = true
	return t
}

// replies writes the rows, and returns the sorted replies that have their own.
func (f *fixture) replies() (list []string) {
	f.flush()
	for key, value := range f.disk.All() {
		if rows.RelativeKey([]byte(key))[0] == protocol.ReplyRow {
			list = append(list, string(value))
		}
	}
	slices.Sort(list)
	return list
}

func TestReplyApartEndsWithItsAnswer(t *testing.T) {
	atAnyPace(t, func(f *fixture) {
		f.commit(apart("a", "c", 1, 1), apart("b", "c", 2, 1), apart("c", "c", 3, 2), apart("d", "key", 0, 0), apart("e", "idle", 0, 0))
		f.commit(apart("alice", "key2", 0, 0), apart("alice", "c", 4, 2))
		f.check("stored", "[alice alice b c d e]", f.replies())
		f.commit(answered("x", "c", 5, 3))
		f.check("confirmed", "[alice alice c d e]", f.replies())
		f.commit(answered("x", "c", 6, 3), erasure())
		f.check("erased", "[c d e]", f.replies())
		f.time += 2*f.limits.SessionTTL + sessionSweep
		f.add(&entry{})
		sole := answered("small", "key", 0, 0)
		sole.SoleAnswer = true // its master has swept the key
		f.commit(sole, apart("new", "c", 1, 1))
		f.check("expired", "[new]", f.replies())
	})
}

func TestReplyApartIsReadFromTheLogOrItsRow(t *testing.T) {
	f := newFixture(t)
	state := apart("a", "c", 2, 1)
	state.State = whole("state")
	state.Reply, state.ReplyIsState = nil, true
	f.commit(apart("a", "c", 1, 1), state)
	read := func(n uint64) string { return string(must(f.pt.ReplyApart("c", &Answer{Sequence: n, Index: n}))) }
	f.aroundFlush(func() { f.check("replies", "a,state,", read(1), read(2), read(3)) })
}

func TestRepairOfASessionRemovesItsEndedReplies(t *testing.T) {
	atAnyPace(t, func(f *fixture) {
		f.commit(apart("before", "b", 1, 1), apart("1", "c", 1, 1), apart("behind", "d", 1, 1))
		f.flush()
		key := rows.SessionKey(f.pt.Space, "c")
		f.disk.Edit(rows.Op{Kind: rows.Lose, Key: key})
		f.commit(apart("2", "c", 2, 1), apart("3", "c", 3, 3))
		repair := f.pt.RangeOf(rows.RowDamage(key, ""))
		repair.Keys = [][]byte{rows.RelativeKey(key)}
		repair.Values = [][]byte{encoded(&messages.SessionRow{LowWater: 3, Answers: []*messages.Answer{{Sequence: 3, ReplyApart: true}}})}
		f.Replace(&Replacement{Applied: &messages.AppliedRow{Index: f.Applied}, Ranges: []*messages.RowRange{repair}})
		f.check("replies", "[3 before behind]", f.replies())
	})
}

func TestMergedSessionsKeepOnlyTheRepliesOfTheirAnswers(t *testing.T) {
	f := newFixture(t)
	f.commit(apart("older", "key", 0, 0), apart("numbered", "c", 1, 1))
	f.flush()
	c := f.coming().of(0)
	for client, sequence := range map[string]uint64{"key": 0, "c": 1} {
		key := rows.Key(c.space, protocol.ReplyKey(client, sequence, 7))
		c.ops.add(rows.Op{Kind: rows.Put, Key: key, Value: []byte("restored " + client)})
		row := &messages.SessionRow{Touched: 9, Answers: []*messages.Answer{{Sequence: sequence, Digest: 7, ReplyApart: true}}}
		c.sessions[client] = c.mergeSession(sessionOf(client, row))
	}
	f.add(&entry{})
	f.check("replies", "[restored key]", f.replies())
}
