package query

import (
	"fmt"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// feedTable has a change feed whose backlog has the changes c1, c2 and c3. The offset and the time of each are its number.
type feedTable struct {
	*damageTable
	backlog *messages.FeedBacklog
}

const feedEpoch, newestChange = 100, 3

func newFeedTable(t *testing.T) *feedTable {
	tb := &feedTable{
		newDamageTable(t), &messages.FeedBacklog{Cursor: "feed", Kind: "k", Epoch: feedEpoch, Index: 1, Newest: newestChange},
	}
	tb.state.Partitions()[0].Base.Feeds = []*messages.FeedBacklog{tb.backlog}
	for offset := uint64(1); offset <= newestChange; offset++ {
		tb.store.Edit(rows.PutMessage(tb.changeRow(offset), &messages.Change{Key: fmt.Sprint("c", offset), Time: int64(offset)}))
	}
	return tb
}

func (tb *feedTable) changeRow(offset uint64) []byte {
	return rows.Key(tb.spaceOf("0a"), protocol.ChangeKey(tb.backlog, offset))
}

// changesAfter asks for the changes after an offset.
func changesAfter(offset uint64) *messages.ReadChanges {
	progress := &messages.FeedProgress{Epoch: feedEpoch, After: offset, Version: protocol.ChangeVersion(feedEpoch, offset, 0)}
	return &messages.ReadChanges{Cursor: "feed", Progress: progress, MaxBytes: 1 << 20}
}

// copyFrom asks for the changes after an offset, and then for the rest of the copy.
func copyFrom(offset uint64, at *messages.FeedCopy) *messages.ReadChanges {
	ask := changesAfter(offset)
	ask.Progress.Copy = at
	return ask
}

// wantBatch checks the answer to a read: an outcome, or the keys of a batch and its flags.
func (tb *feedTable) wantBatch(what string, ask *messages.ReadChanges, want string) *messages.ChangeBatch {
	tb.t.Helper()
	var reply *messages.Reply
	req := requestOf(&messages.Question{Question: &messages.Question_Changes{Changes: ask}})
	req.Done = func(r *messages.Reply) { reply = r }
	tb.Answer(req)
	batch := &messages.ChangeBatch{}
	got := outcomeOf(reply)
	if reply.GetCode() == actors.CodeOK && proto.Unmarshal(reply.GetPayload(), batch) == nil {
		got = describeBatch(batch)
	}
	if got != want {
		tb.t.Errorf("%s: got %q, want %q", what, got, want)
	}
	return batch
}

func describeBatch(batch *messages.ChangeBatch) string {
	var words []string
	for _, c := range batch.GetChanges() {
		switch c.GetType() {
		case messages.ChangeType_CHANGE_TYPE_COPY_ENDED:
			words = append(words, "copied")
		case messages.ChangeType_CHANGE_TYPE_ENTRY:
			words = append(words, c.GetBucket()+"/"+string(c.GetEntry()))
		default:
			words = append(words, c.GetKey())
		}
	}
	if batch.GetMore() {
		words = append(words, "more")
	}
	if batch.GetGap() {
		words = append(words, "gap")
	}
	if batch.GetDiverged() {
		words = append(words, "diverged")
	}
	return strings.Join(words, " ")
}

// A gap makes the feed start a new copy, which has the effects of the lost change.
func TestFeedWaitsForADamagedChangeAndGetsAGapForALostOne(t *testing.T) {
	tb := newFeedTable(t)
	tb.wantBatch("without damage", changesAfter(0), "c1 c2 c3")
	tb.damage(tb.changeRow(2))
	tb.wantBatch("before the damage", changesAfter(0), "c1 more")
	tb.wantBatch("at the damage", changesAfter(1), retryAfterRepair)
	tb.wantBatch("with a copy, which must not overtake the change", copyFrom(0, &messages.FeedCopy{}), "c1 more")

	tb.lose(tb.changeRow(2))
	tb.wantBatch("before the loss", changesAfter(0), "gap")
	tb.wantBatch("behind the loss", changesAfter(2), "c3")
}

func TestFeedReportsGarbledRows(t *testing.T) {
	tb := newFeedTable(t)
	tb.garble(tb.changeRow(2))
	tb.wantBatch("a change", changesAfter(0), storeUnreadable)
	tb.garble(tb.stateRow("0b"))
	tb.wantBatch("a state", copyFrom(newestChange, &messages.FeedCopy{}), storeUnreadable)
}

// A new copy would meet the same row, so a lost row is an error and not a gap.
func TestCopyStopsAtADamagedRow(t *testing.T) {
	intact := newFeedTable(t)
	intact.wantBatch("without damage", copyFrom(2, &messages.FeedCopy{}), "c3 0a 0b 0c items/x items/y copied")
	for want, row := range map[string][]byte{
		"c3 0a more":               intact.stateRow("0b"),
		"c3 0a 0b 0c items/x more": intact.bucketRow("items", "y"),
	} {
		tb := newFeedTable(t)
		tb.damage(row)
		batch := tb.wantBatch("before the damage", copyFrom(2, &messages.FeedCopy{}), want)
		rest := copyFrom(newestChange, batch.GetTo().GetCopy())
		tb.wantBatch("at the damage", rest, retryAfterRepair)

		tb.lose(row)
		tb.wantBatch("before the loss", copyFrom(2, &messages.FeedCopy{}), want)
		tb.wantBatch("at the loss", rest, failsForGood)
	}
}

// After a lost response, the endpoint is ahead of the feed's progress. The master then compares the endpoint's newest change.
func TestCheckpointAtADamagedChange(t *testing.T) {
	ask := changesAfter(0)
	ask.Checkpoint = &messages.FeedProgress{Epoch: feedEpoch, After: 2, Time: 2}
	tb := newFeedTable(t)
	tb.wantBatch("without damage", ask, "c1 c2 c3")
	tb.damage(tb.changeRow(2))
	tb.wantBatch("during the repair", ask, retryAfterRepair)
	tb.lose(tb.changeRow(2))
	tb.wantBatch("after the loss, which does not show that the endpoint has another history", ask, "gap")
	ask.Peek = true
	tb.wantBatch("a read that stops before the loss", ask, "gap")
}

// The endpoint has a change that this history has lost.
func TestCheckpointAtALostChangeHasDiverged(t *testing.T) {
	tb := newFeedTable(t)
	for what, checkpoint := range map[string]*messages.FeedProgress{
		"beyond the backlog":     {Epoch: feedEpoch, After: newestChange + 1, Time: newestChange + 1},
		"without a time":         {Epoch: feedEpoch, After: newestChange + 1},
		"at a reused offset":     {Epoch: feedEpoch, After: 2, Time: 9},
		"at the feed's progress": {Epoch: feedEpoch, After: 1, Time: 9},
		"in a later epoch":       {Epoch: feedEpoch + 1, After: 2, Time: 2},
	} {
		ask := changesAfter(1)
		ask.Checkpoint = checkpoint
		tb.wantBatch(what, ask, "gap diverged")
	}
}

func TestFullBatchEndsBeforeALostChange(t *testing.T) {
	tb := newFeedTable(t)
	tb.lose(tb.changeRow(3))
	ask := changesAfter(0)
	ask.MaxChanges = 1
	tb.wantBatch("a full batch", ask, "c1 more")
}

// A recovery has lost the end of the log, and may use the offsets of its changes again.
func TestFeedGetsAGapAfterLostEntries(t *testing.T) {
	tb := newFeedTable(t)
	tb.state.Base.RecoveredIndex = tb.backlog.GetIndex()
	tb.wantBatch("after the recovery", changesAfter(0), "gap")
}
