package pointintime

import (
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors/replica/rows"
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
	order, debit := c.set(3, 3, "ordered"), c.set(1, 1, "debited")
	c.send(3, 1, order, debit)
	c.turns(3, 3, order)
	newTransaction(debit, c.set(2, 2, "credited")).commit(c, 1, 2, 1, 2, 4)
	c.segment(5, 1, 2, 3)
	c.expect(c.open(), map[float64]string{2.5: "", 3: "1?debited 2:credited 3>1 3:ordered "})
}

func TestPositionsWithoutTurns(t *testing.T) {
	c := newCluster(t, 2, 2)
	inBase, afterEmpty, afterSplit := c.set(3, 3, "first"), c.set(3, 3, "second"), c.set(3, 3, "third")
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
		stale, later := c.set(2, 2, "late send"), c.set(1, 1, "later")
		stale.After = &messages.LogPosition{Partition: 1, Index: 2}
		later.After = c.turns(2, 2, stale)
		c.turns(1, 3, later)
		c.segment(100, 1, 2)
		c.expect(c.open(), map[float64]string{10: "", 100: want})
	}
}
