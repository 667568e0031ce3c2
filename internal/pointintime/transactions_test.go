package pointintime

import (
	"slices"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/internal/decisions"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// transaction has the turns that join two ordinary turns. Tests set their positions.
type transaction struct{ prepared, decision, end *messages.Turn }

func newTransaction(first, last *messages.Turn) transaction {
	id := &messages.RequestID{Client: protocol.AtomicSession(1, 1, 0), Sequence: 1, LowWater: 1}
	prepared := &messages.Turn{Kind: first.GetKind(), Key: first.GetKey(), Offset: first.GetOffset(), Prepared: &messages.PreparedTurn{
		Turn: proto.CloneOf(first), Request: id, Sends: []*messages.Send{{Kind: last.GetKind(), Key: last.GetKey()}},
	}}
	first.Decides = true
	last.Request, last.Cause = id, &messages.Cause{Cause: &messages.Cause_Atomic{Atomic: &messages.AtomicSend{}}}
	return transaction{prepared, last, first}
}

// commit logs all turns, in groups of one partition.
func (x transaction) commit(c *cluster, first, last uint64, prepared, decided, ended float64) {
	x.decision.After = c.turns(first, prepared, x.prepared)
	x.end.After = c.turns(last, decided, x.decision)
	c.turns(first, ended, x.end)
}

// The last actor's clock is behind, so a cut by time alone would have the credit without the debit.
func TestDecisionFollowsPreparedTurn(t *testing.T) {
	c := newCluster(t, 2, 1)
	newTransaction(c.set(1, 1, "debited"), c.set(2, 2, "credited")).commit(c, 1, 2, 3, 2, 4)
	c.segment(5, 2, 1)
	c.expect(c.open(), map[float64]string{2.5: "", 3: "1?debited 2:credited ", 4: "1:debited 2:credited "})
}

// The last actor's clock is ahead, so a cut by time alone would have the debit without the credit.
func TestPreparedTurnEndsAfterDecision(t *testing.T) {
	c := newCluster(t, 2, 1)
	newTransaction(c.set(1, 1, "debited"), c.set(2, 2, "credited")).commit(c, 1, 2, 1, 4, 2)
	c.segment(5, 1, 2)
	c.expect(c.open(), map[float64]string{3: "1?debited ", 4: "1:debited 2:credited "})
}

// Without its sender's turn, a send could start the transaction a second time.
func TestPreparedTurnFollowsItsSend(t *testing.T) {
	c := newCluster(t, 3, 1)
	order := c.set(3, 3, "ordered")
	debit := c.set(1, 1, "debited")
	c.send(3, 1, order, debit)
	c.turns(3, 3, order)
	newTransaction(debit, c.set(2, 2, "credited")).commit(c, 1, 2, 1, 2, 4)
	c.segment(5, 1, 2, 3)
	c.expect(c.open(), map[float64]string{2.5: "", 3: "1?debited 2:credited 3>1 3:ordered "})
}

func TestPositionsWithoutTurns(t *testing.T) {
	c := newCluster(t, 2, 2)
	inBase := c.set(3, 3, "first")
	afterEmpty := c.set(3, 3, "second")
	afterSplit := c.set(3, 3, "third")
	inBase.After = &messages.LogPosition{Partition: 2, Index: 1}
	c.logs[1].values = append(c.logs[1].values, rows.EncodeLogEntry(2, 0, nil))
	afterEmpty.After = &messages.LogPosition{Partition: 2, Index: 2}
	c.commit(1, 1, &messages.Entry{Split: []uint64{2}})
	c.segment(1.5, 1)
	c.logs[1].count, c.logs[2] = 1, &groupLog{count: 1, archived: c.logs[1].archived}
	c.turns(1, 2, c.set(1, 1, "parent"))
	afterSplit.After = c.turns(2, 4, c.set(2, 2, "child")) // the parent has the same index
	c.turns(3, 1, inBase, afterEmpty)
	c.turns(3, 3, afterSplit)
	c.segment(5, 3, 1, 2)
	c.expect(c.open(), map[float64]string{3: "1:parent 3:second ", 4: "1:parent 2:child 3:third "})
}

// The first entry of group 2 names an index that group 1 has lost, and reuses for an entry that depends on group 2.
func TestLostPosition(t *testing.T) {
	for recovered, want := range map[bool]string{true: "1:later 2:late send ", false: ""} {
		c := newCluster(t, 2, 1)
		c.recovered = recovered
		c.segment(0.5, 1, 2)
		c.emptyBackup(1)
		stale := c.set(2, 2, "late send")
		later := c.set(1, 1, "later")
		stale.After = &messages.LogPosition{Partition: 1, Index: 2}
		later.After = c.turns(2, 2, stale)
		c.turns(1, 3, later)
		c.segment(100, 1, 2)
		c.expect(c.open(), map[float64]string{10: "", 100: want})
	}
}

// The decision is in another partition, and at an actor of another kind.
func TestPartOfATransaction(t *testing.T) {
	c := newCluster(t, 2, 1)
	id := c.actor(1)
	last := c.set(2, 2, "credited")
	last.Kind = "till"
	newTransaction(c.set(1, 1, "debited"), last).commit(c, 1, 2, 1, 2, 3)
	c.segment(5, 1, 2)
	a := c.open()
	for _, only := range []actors.ActorID{id, {Kind: id.Kind}} {
		for seconds, want := range map[float64]int{1.5: 0, 2.5: 1} {
			s := c.replay(a, Config{At: at(seconds), Only: only})
			has, err := s.Has(id)
			if got := c.committed(s); len(got) != want || !has || err != nil || c.describe(s) != "1?debited " {
				t.Errorf("%v at %v s: got %q with the committed turns %v, and Has is %v, %v", only, seconds, c.describe(s), got, has, err)
			}
		}
	}
	if s := c.replay(a, Config{At: at(5), Only: actors.ActorID{Kind: last.GetKind()}}); c.describe(s) != "2:credited " {
		t.Errorf("got %q after the transaction", c.describe(s))
	}
}

func (c *cluster) committed(s *State) []*messages.Turn {
	var all decisions.Set
	for p := range uint64(c.table.GetPartitionCount()) {
		c.check(s.Chunks(p+1, func(chunk *messages.BackupChunk) error {
			for _, row := range chunk.GetRows() {
				parsed, err := rows.Parse(row)
				c.check(err)
				all.Add(parsed)
			}
			return nil
		}))
	}
	return all.CommittedTurns()
}

func TestKeepGetsOnlyResultsOfTransactions(t *testing.T) {
	c := newCluster(t, 2, 1)
	lost := newTransaction(c.set(1, 1, "aborted"), c.set(2, 2, ""))
	conflict := &messages.Rejection{Abort: messages.Abort_ABORT_CONFLICT}
	lost.decision.State = nil
	lost.decision.Rejection = conflict
	lost.end.State = nil
	lost.end.Rejection = conflict
	lost.commit(c, 1, 2, 1, 1.1, 1.2)
	newTransaction(c.set(1, 1, "debited"), c.set(2, 2, "credited")).commit(c, 1, 2, 2, 3, 4)
	c.segment(5, 1, 2)
	var got []string
	before := c.replay(c.open(), Config{At: at(5), Only: actors.ActorID{Kind: "account"}, Keep: func(turn Turn) (bool, error) {
		got = append(got, string(turn.GetState().GetWhole()))
		return turn.Time.Before(at(3.5)), nil
	}})
	if want := []string{"credited", "debited"}; !slices.Equal(got, want) || c.describe(before) != "2:credited " {
		t.Errorf("got the turns %q and the rows %q, want %q and no prepared turn", got, c.describe(before), want)
	}
}
