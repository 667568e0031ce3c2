package pointintime

import (
	"fmt"
	"slices"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/internal/decisions"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// The partitions of a transaction's first and last actor, and of an actor that sends to the first. Each is a group of its own.
const payer, payee, shop = 1, 2, 3

// archivedAt is the time of a segment that follows all turns of a test. All times are seconds since the first backup.
const archivedAt = 5

func (c *cluster) debit() *messages.Turn  { return c.set(payer, payer, "debited") }
func (c *cluster) credit() *messages.Turn { return c.set(payee, payee, "credited") }

// stateRow, preparedRow and sendRow return the text of one row in the result of describe.
func stateRow(partition int, state string) string { return fmt.Sprintf("%d:%s ", partition, state) }

func preparedRow(partition int, state string) string { return fmt.Sprintf("%d?%s ", partition, state) }
func sendRow(from, to int) string                    { return fmt.Sprintf("%d>%d ", from, to) }

// transaction has the three turns that a transaction of two actors logs: the first actor prepares its turn, the last actor
// decides, and the first actor ends its prepared turn.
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

// commitTimes are the times of a transaction's turns, each by the clock of the group that logs it.
type commitTimes struct{ prepared, decided, ended float64 }

// commit logs the turns in the groups of payer and payee.
func (x transaction) commit(c *cluster, times commitTimes) {
	x.decision.After = c.turns(payer, times.prepared, x.prepared)
	x.end.After = c.turns(payee, times.decided, x.decision)
	c.turns(payer, times.ended, x.end)
}

// The last actor's clock is behind, so a cut by time alone would have the credit without the debit.
func TestDecisionFollowsPreparedTurn(t *testing.T) {
	c := newCluster(t, 2, 1)
	newTransaction(c.debit(), c.credit()).commit(c, commitTimes{prepared: 3, decided: 2, ended: 4})
	c.segment(archivedAt, payee, payer)
	c.expect(c.open(), map[float64]string{
		2.5: "",
		3:   preparedRow(payer, "debited") + stateRow(payee, "credited"),
		4:   stateRow(payer, "debited") + stateRow(payee, "credited"),
	})
}

// The last actor's clock is ahead, so a cut by time alone would have the debit without the credit.
func TestPreparedTurnEndsAfterDecision(t *testing.T) {
	c := newCluster(t, 2, 1)
	newTransaction(c.debit(), c.credit()).commit(c, commitTimes{prepared: 1, decided: 4, ended: 2})
	c.segment(archivedAt, payer, payee)
	c.expect(c.open(), map[float64]string{
		3: preparedRow(payer, "debited"),
		4: stateRow(payer, "debited") + stateRow(payee, "credited"),
	})
}

// Without its sender's turn, a send could start the transaction a second time.
func TestPreparedTurnFollowsItsSend(t *testing.T) {
	const orderedAt = 3
	c := newCluster(t, 3, 1)
	order := c.set(shop, shop, "ordered")
	debit := c.debit()
	c.send(shop, payer, order, debit)
	c.turns(shop, orderedAt, order)
	newTransaction(debit, c.credit()).commit(c, commitTimes{prepared: 1, decided: 2, ended: 4})
	c.segment(archivedAt, payer, payee, shop)
	c.expect(c.open(), map[float64]string{
		2.5:       "",
		orderedAt: preparedRow(payer, "debited") + stateRow(payee, "credited") + sendRow(shop, payer) + stateRow(shop, "ordered"),
	})
}

// A turn may depend on a position at which no archived turn stands: one in the base backup, or an empty entry. After a split, it
// depends on the new group that has the partition.
func TestPositionsWithoutTurns(t *testing.T) {
	const parent, child, dependent = 1, 2, 3 // groups, named by their first partitions
	c := newCluster(t, 2, 2)
	inBase := c.set(dependent, dependent, "first")
	afterEmpty := c.set(dependent, dependent, "second")
	afterSplit := c.set(dependent, dependent, "third")
	inBase.After = &messages.LogPosition{Partition: child, Index: 1}
	c.logs[parent].values = append(c.logs[parent].values, rows.EncodeLogEntry(2, 0, nil)) // the empty entry of a new term
	afterEmpty.After = &messages.LogPosition{Partition: child, Index: 2}

	c.commit(parent, 1, &messages.Entry{Split: []uint64{child}})
	c.segment(1.5, parent)
	c.logs[parent].count = 1
	c.logs[child] = &groupLog{count: 1, archived: c.logs[parent].archived}

	c.turns(parent, 2, c.set(parent, parent, "parent"))
	afterSplit.After = c.turns(child, 4, c.set(child, child, "child")) // the parent has the same index
	c.turns(dependent, 1, inBase, afterEmpty)
	c.turns(dependent, 3, afterSplit)
	c.segment(archivedAt, dependent, parent, child)
	c.expect(c.open(), map[float64]string{
		3: stateRow(parent, "parent") + stateRow(dependent, "second"),
		4: stateRow(parent, "parent") + stateRow(child, "child") + stateRow(dependent, "third"),
	})
}

// The first entry of group 2 names an index that group 1 has lost, and reuses for an entry that depends on group 2.
func TestLostPosition(t *testing.T) {
	for recovered, want := range map[bool]string{true: stateRow(1, "later") + stateRow(2, "late send"), false: ""} {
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
	id := c.actor(payer)
	last := c.credit()
	last.Kind = "till"
	newTransaction(c.debit(), last).commit(c, commitTimes{prepared: 1, decided: 2, ended: 3})
	c.segment(archivedAt, payer, payee)
	a := c.open()
	for _, only := range []actors.ActorID{id, {Kind: id.Kind}} {
		// The prepared turn counts as committed only after the decision.
		for seconds, wantCommitted := range map[float64]int{1.5: 0, 2.5: 1} {
			s := c.replay(a, Config{At: at(seconds), Only: only})
			has, err := s.Has(id)
			if got := c.committed(s); len(got) != wantCommitted || !has || err != nil || c.describe(s) != preparedRow(payer, "debited") {
				t.Errorf("%v at %v s: got %q with the committed turns %v, and Has is %v, %v", only, seconds, c.describe(s), got, has, err)
			}
		}
	}
	s := c.replay(a, Config{At: at(archivedAt), Only: actors.ActorID{Kind: last.GetKind()}})
	if c.describe(s) != stateRow(payee, "credited") {
		t.Errorf("got %q after the transaction", c.describe(s))
	}
}

// committed returns the prepared turns of a state whose transactions have committed.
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
	aborted := newTransaction(c.set(payer, payer, "aborted"), c.set(payee, payee, ""))
	conflict := &messages.Rejection{Abort: messages.Abort_ABORT_CONFLICT}
	aborted.decision.State = nil
	aborted.decision.Rejection = conflict
	aborted.end.State = nil
	aborted.end.Rejection = conflict
	aborted.commit(c, commitTimes{prepared: 1, decided: 1.1, ended: 1.2})
	newTransaction(c.debit(), c.credit()).commit(c, commitTimes{prepared: 2, decided: 3, ended: 4})
	c.segment(archivedAt, payer, payee)
	var got []string
	before := c.replay(c.open(), Config{At: at(archivedAt), Only: actors.ActorID{Kind: "account"}, Keep: func(turn Turn) (bool, error) {
		got = append(got, string(turn.GetState().GetWhole()))
		return turn.Time.Before(at(3.5)), nil
	}})
	if want := []string{"credited", "debited"}; !slices.Equal(got, want) || c.describe(before) != stateRow(payee, "credited") {
		t.Errorf("got the turns %q and the rows %q, want %q and no prepared turn", got, c.describe(before), want)
	}
}
