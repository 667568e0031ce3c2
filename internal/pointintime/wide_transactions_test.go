package pointintime

import (
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// largeReply is stored apart from its session.
var largeReply = strings.Repeat("reply", 1000)

// commitWide logs a transaction of the accounts in the partitions 1 to 4, of which each group has two. The first one forwards to the
// last one.
func (c *cluster) commitWide(times commitTimes) {
	var turns []*messages.Turn
	var sends []*messages.Send
	var locked []*messages.ActorName
	number := func(n int) *messages.RequestID {
		return &messages.RequestID{Client: protocol.AtomicSession(1, 2, 0), Sequence: uint64(n), LowWater: 1}
	}
	for i, state := range []string{"a", "b", "c", "d"} {
		t := c.set(uint64(i/2*2+1), uint64(i+1), state)
		if i > 0 {
			t.Cause = &messages.Cause{Cause: &messages.Cause_Atomic{Atomic: &messages.AtomicSend{Locked: slices.Clone(locked)}}}
			t.Request = number(i)
			sends = append(sends, &messages.Send{Kind: t.GetKind(), Key: t.GetKey(), Forward: state == "d"})
		}
		turns = append(turns, t)
		locked = append(locked, &messages.ActorName{Kind: t.GetKind(), Key: t.GetKey()})
	}
	var prepared []*messages.Turn
	for i, t := range turns[:2] {
		row := &messages.PreparedTurn{Turn: proto.CloneOf(t), Request: number(i + 1), Sends: sends[i:]}
		prepared = append(prepared, &messages.Turn{Kind: t.GetKind(), Key: t.GetKey(), Offset: t.GetOffset(), Prepared: row})
		t.Decides = true
	}
	for _, inner := range []*messages.Turn{turns[1], turns[3]} {
		inner.Unanswered = inner.GetRequest()
		inner.Request = nil
	}
	turns[3].Local = &messages.LocalPart{Transaction: 5}
	turns[2].Local = &messages.LocalPart{Transaction: 5, Sends: sends[2:]}
	turns[2].Reply = []byte(largeReply)
	turns[2].ReplyOrigin, turns[2].ReplyApart = 7, true

	turns[2].After = c.turns(1, times.prepared, prepared...)
	turns[1].After = c.turns(3, times.decided, turns[3], turns[2])
	c.turns(1, times.ended, turns[1], turns[0])
	c.segment(archivedAt, 3, 1)
}

// Only one turn of each entry names the entry that it depends on, and it need not be the first.
func TestSegmentsPassTogether(t *testing.T) {
	const prepared, last = "1?a 2?b ", "3:c 4:d "
	const complete = "1:a 2:b " + last
	for times, want := range map[commitTimes]map[float64]string{
		{prepared: 3, decided: 2, ended: 4}: {2.5: "", 3: prepared + last, 4: complete},
		{prepared: 1, decided: 4, ended: 2}: {3: prepared, 4: complete},
	} {
		c := newCluster(t, 2, 2)
		c.commitWide(times)
		c.expect(c.open(), want)
	}
}

func TestDecisionOfALastSegment(t *testing.T) {
	c := newCluster(t, 2, 2)
	c.commitWide(commitTimes{prepared: 1, decided: 2, ended: 3})
	a := c.open()
	for _, only := range []actors.ActorID{{}, c.actor(1)} {
		for seconds, want := range map[float64]int{1.5: 0, 2.5: 2} {
			if got := c.committed(c.replay(a, Config{At: at(seconds), Only: only})); len(got) != want {
				t.Errorf("%v at %v s: got the committed turns %v, want %d", only, seconds, got, want)
			}
		}
	}
	replies := 0
	c.check(c.replay(a, Config{At: at(2.5)}).Chunks(3, func(chunk *messages.BackupChunk) error {
		for _, row := range chunk.GetRows() {
			if parsed, _ := rows.Parse(row); parsed.Sort == "reply" && string(row.GetValue()) == largeReply {
				replies++
			}
		}
		return nil
	}))
	if replies != 1 {
		t.Errorf("got %d rows with the forwarded reply, want 1", replies)
	}
}

// The turns of the last segment look like those of a local transaction.
func TestSegmentsAreOneTransaction(t *testing.T) {
	c := newCluster(t, 2, 2)
	c.commitWide(commitTimes{prepared: 1, decided: 2, ended: 3})
	var all []*Transaction
	c.replay(c.open(), Config{
		At: at(archivedAt), Only: actors.ActorID{Kind: "account"}, Transactions: func(tx *Transaction) { all = append(all, tx) },
	})
	if len(all) != 1 || len(all[0].Parts) != 4 || !all[0].Decided.Equal(at(2)) {
		t.Fatalf("got %+v, want one transaction of four actors", all)
	}
	for i, seconds := range []float64{3, 3, 2, 2} {
		if p := all[0].Parts[i]; p.Actor != c.actor(uint64(i+1)) || !p.Time.Equal(at(seconds)) {
			t.Errorf("part %d is %+v", i, p)
		}
	}
}
