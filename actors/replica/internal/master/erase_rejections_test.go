package master

import (
	"bytes"
	"slices"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/messages"
)

// closedText is the message with which moveTo rejects.
const closedText = "it is closed"

// wantErasedRejection checks that neither a retry nor a row shows closedText.
func (f *fixture) wantErasedRejection(t *testing.T, retry *messages.Call) {
	t.Helper()
	for _, next := range []func(){f.failOver, f.flush, f.failOver} {
		if got := f.call(retry).GetRejection(); got.GetCode() != "closed" || got.GetMessage() == closedText {
			t.Errorf("a retry got %v, want the code without its message", got)
		}
		next()
	}
	from, to := rows.SpaceSpan(f.state.Partitions()[0].Space)
	f.store.Scan(from, to, func(key, value []byte) error {
		if bytes.Contains(value, []byte(closedText)) {
			t.Errorf("the row %q has the message", key)
		}
		return nil
	})
}

func TestErasureReachesRejectionsAtEarlierActors(t *testing.T) {
	for _, flushed := range []bool{false, true} {
		f := newLevel5Fixture(t)
		pay := keyed(moveOf("a", "b rejects", 0), 1)
		f.call(pay)
		f.deliverAll()
		if flushed {
			f.flush()
		}
		f.failOver()
		f.call(eraseOf("other"))
		if got := f.call(pay); got.GetRejection().GetMessage() != closedText || len(f.inNetwork) > 0 {
			t.Errorf("after another erasure, a retry got %v, and %d sends left", got.Reply, len(f.inNetwork))
		}
		f.call(eraseOf("rejects"))
		f.deliverAll()
		f.wantErasedRejection(t, pay)
	}
}

// The answer of an atomic send stays until its sender's next one, and that of a client while the client uses its session.
func TestErasureReachesOldRejections(t *testing.T) {
	f := newLevel5Fixture(t)
	pay := moveOf("a", "b rejects", 1)
	f.call(pay)
	f.deliverAll()
	for sequence := range uint64(12) {
		f.now += f.env.Cfg.Limits.SessionTTL / 4
		f.ticks(1)
		next := command("c", "Add", 1, sequence+2)
		next.Request.LowWater = 1
		f.call(next)
		f.flush()
	}
	f.failOver()
	f.call(eraseOf("rejects"))
	f.deliverAll()
	f.wantErasedRejection(t, pay)
}

func TestErasureWaitsForRejectionOnItsWay(t *testing.T) {
	f := newLevel5Fixture(t)
	pay := keyed(moveOf("a", "rejects", 0), 1)
	f.call(pay)
	var rejection *messages.Reply
	arrive := f.inNetwork[0].Done
	f.inNetwork[0].Done = func(r *messages.Reply) { rejection = r }
	f.deliverAll()
	f.call(eraseOf("rejects"))
	f.deliverAll()
	arrive(rejection)
	f.ticks(3)
	f.deliverAll()
	f.wantErasedRejection(t, pay)
}

// upgradeToLevel5 gives the fixture a table at level 5 that the cluster was not created with.
func (f *fixture) upgradeToLevel5() {
	f.setTable(&messages.Table{PartitionCount: 1, Level: ring.Level5, Upgrade: &messages.Upgrade{Finalized: ring.Level5}})
}

// restoreAtLevel5 gives the fixture the table of a new cluster with a restored backup.
func (f *fixture) restoreAtLevel5() {
	f.setTable(&messages.Table{
		PartitionCount: 1, RestoredBackup: "old", Upgrade: &messages.Upgrade{Finalized: ring.Level5, FromStart: true},
	})
}

func TestErasureReachesRejectionsFromBeforeLevel5(t *testing.T) {
	for name, reachLevel5 := range map[string]func(*fixture){"upgrade": (*fixture).upgradeToLevel5, "restore": (*fixture).restoreAtLevel5} {
		t.Run(name, func(t *testing.T) {
			f := newTransactionFixture(t)
			pay := keyed(moveOf("a", "b rejects", 0), 1)
			f.call(pay)
			f.deliverAll()
			f.flush()
			reachLevel5(f)
			f.call(eraseOf("rejects"))
			f.deliverAll()
			f.wantErasedRejection(t, pay)
		})
	}
}

func TestOnlyTheFirstErasureRemovesOtherRejections(t *testing.T) {
	f := newTransactionFixture(t)
	f.upgradeToLevel5()
	accepted := keyed(moveOf("c", "", 0), 2)
	f.call(accepted)
	f.call(eraseOf("first"))
	first := f.inNetwork[0].Call
	f.deliverAll()
	pay := keyed(moveOf("a", "rejects", 0), 1)
	f.call(pay)
	f.deliverAll()
	f.flush()
	f.failOver()

	f.call(eraseOf("second"))
	if len(f.inNetwork) > 0 {
		t.Errorf("the partition's second erasure sent %v", f.inNetwork[0].Call)
	}
	erasures := f.state.Erasures(f.state.Partitions()[0])
	ofOtherPartition := proto.CloneOf(first)
	ofOtherPartition.Request.Client = rows.SendSession(2)
	if got := f.call(ofOtherPartition); got.GetCode() != messages.Code_CODE_OK || got.GetReplayed() {
		t.Errorf("the first erasure of another partition got %v", got.Reply)
	}
	if after := f.state.Erasures(f.state.Partitions()[0]); !proto.Equal(after, erasures) {
		t.Errorf("the first erasure of another partition started a purge: %v", after)
	}
	if got := f.call(pay); got.GetRejection().GetMessage() != closedText {
		t.Errorf("a later rejection became %v", got.Reply)
	}
	if got := f.call(accepted); got.value() != 1 {
		t.Errorf("a reply became %v", got.Reply)
	}
}

func TestRejectionsHaveNoOriginBeforeLevel5(t *testing.T) {
	f := newTransactionFixture(t)
	got := f.call(moveOf("a", "rejects", 1))
	f.deliverAll()
	f.call(eraseOf("rejects"))
	sent := slices.ContainsFunc(f.delivered, func(c *messages.Call) bool { return c.GetCause().GetDelivery() != nil })
	if got.GetRejection().GetCode() != "closed" || got.GetRejection().GetOrigin() != 0 || sent {
		t.Errorf("got %v; the erasure has a send: %v", got.Reply, sent)
	}
}
