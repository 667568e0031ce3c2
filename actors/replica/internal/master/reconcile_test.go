package master

import (
	"log/slog"
	"strconv"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

func TestUnfinishedSweepIsReported(t *testing.T) {
	r := newRooms(t, shared.Limits{})
	for i := range 2 * reconcileOpenMax {
		r.do(strconv.Itoa(i), "subscribe")
	}
	r.flush()
	table := proto.CloneOf(r.env.Table())
	table.Recovered = 7
	r.setTable(table)
	var reports uint64
	for range 100 {
		r.ticks(1)
		r.flush()
		reports += r.backlog().GetReconcilingGroups()
	}
	if reports == 0 || r.backlog().GetReconcilingGroups() != 0 || r.state.Base.GetReconciled() != 7 {
		t.Errorf("after %d reports, epoch %d is reconciled, and the backlog is %v", reports, r.state.Base.GetReconciled(), r.backlog())
	}
}

// recoveredGroup is a master after a recovery at epoch 7.
type recoveredGroup struct {
	*rooms
	// checked counts the entries that wantLogged has seen.
	checked int
	output  strings.Builder
}

func newRecoveredGroup(t *testing.T, subscribers ...string) *recoveredGroup {
	g := &recoveredGroup{rooms: newRooms(t, shared.Limits{})}
	g.env.Logger = slog.New(slog.NewTextHandler(&g.output, nil))
	g.table.Recovered = 7
	g.flush()
	for _, key := range subscribers {
		g.storeEntry("room", key, protocol.TopicsBucket)
	}
	return g
}

// storeEntry writes an entry of a bucket, and returns the key of its row.
func (g *recoveredGroup) storeEntry(kind, key, bucket string) []byte {
	row := rows.BucketKey(rows.Space(0, g.env.Cfg.PartitionOf(kind, key)), actors.ActorID{Kind: kind, Key: key}, bucket, []byte("news"))
	g.store.Edit(rows.PutMessage(row, &messages.Relation{Id: 1}))
	return row
}

// wantLogged passes some ticks, and checks the new turns of sweeps, and the epochs of those that have ended.
func (g *recoveredGroup) wantLogged(ticks int, want string) {
	g.t.Helper()
	g.ticks(ticks)
	methods := map[string]string{"room": protocol.ReconcileMethod, protocol.TopicKind: protocol.TopicReconcile}
	var got []string
	for _, data := range g.log.entries[g.checked:] {
		entry := &messages.Entry{}
		if err := proto.Unmarshal(data, entry); err != nil {
			g.t.Fatal(err)
		}
		for _, t := range entry.GetTurns() {
			if t.GetMethod() == methods[t.GetKind()] {
				got = append(got, t.GetKey())
			}
		}
		if epoch := entry.GetReconciled(); epoch > 0 {
			got = append(got, strconv.FormatUint(epoch, 10))
		}
	}
	g.checked = len(g.log.entries)
	if strings.Join(got, " ") != want {
		g.t.Fatalf("the log has %q, want %q", got, want)
	}
}

func TestSweepVisitsEachActorWithRelationsOnce(t *testing.T) {
	g := newRecoveredGroup(t, "a", "c")
	g.storeEntry("room", "a", "data")
	g.storeEntry("room", "a", protocol.CountsBucket)
	g.storeEntry("room", "b", "data")
	g.storeEntry("room", "d", protocol.CountsBucket)
	g.storeEntry(protocol.TopicKind, "news", protocol.MessagesBucket)
	g.wantLogged(5, "news a c d 7")
	if !strings.Contains(g.output.String(), "actors=4") {
		t.Errorf("the node has logged %q", g.output.String())
	}
	g.failOver()
	g.flush()
	g.wantLogged(5, "")

	g.state.Partitions()[0].Restore = &messages.RestoreProgress{Epoch: 9}
	g.wantLogged(5, "news a c d 9")
}

func TestSweepCoversAllPartitionsOfItsGroup(t *testing.T) {
	g := newRecoveredGroup(t)
	g.env.Cfg.PartitionOf = func(_, key string) uint64 { return uint64(len(key)) }
	g.state.Reset(&messages.AppliedRow{Others: [][]byte{nil}})
	g.failOver()
	g.flush()
	g.storeEntry("room", "z", protocol.TopicsBucket)
	g.storeEntry("room", "aa", protocol.TopicsBucket)
	// This state lies between the buckets of the two partitions.
	g.store.Edit(rows.PutMessage(rows.ActorKey(rows.Space(0, 1), actors.ActorID{Kind: "room", Key: "y"}), &messages.ActorRow{}))
	g.wantLogged(3, "z aa 7")
}

func TestSweepWithoutRelationsIsQuiet(t *testing.T) {
	g := newRecoveredGroup(t)
	for i := range g.env.Throttle.Window() {
		g.storeEntry("room", strconv.Itoa(i), "data")
	}
	g.wantLogged(1, "")
	reported := g.backlog().GetReconcilingGroups()
	g.wantLogged(2, "7")
	if reported > 0 || g.output.Len() > 0 {
		t.Errorf("the node has reported %d groups, and logged %q", reported, g.output.String())
	}
}

func TestGroupsThatNeedNoSweep(t *testing.T) {
	g := newRecoveredGroup(t, "a")
	g.table.Upgrade.Finalized = ring.Level5
	g.wantLogged(3, "")

	g = newRecoveredGroup(t)
	g.env.Group = 0
	if got := g.reconciler.wantedEpoch(); got != 0 {
		t.Errorf("the system partition wants a sweep for epoch %d", got)
	}
}

func TestSweepWaitsForTheRowsOfEarlierTurns(t *testing.T) {
	g := newRecoveredGroup(t)
	g.do("a", "subscribe")
	before := g.log.flushes
	g.wantLogged(3, "")
	if g.log.flushes == before {
		t.Error("the sweep has not asked for the rows")
	}
	g.flush()
	g.wantLogged(3, "news a 7")
}

func TestSweepEndsOnceAfterItsTurnsAreCommitted(t *testing.T) {
	g := newRecoveredGroup(t, "a")
	for _, want := range []string{"a", "7"} {
		g.log.holdEntries = true
		g.ticks(5)
		g.log.holdEntries = false
		g.passes()
		g.wantLogged(0, want)
	}
	g.wantLogged(3, "")
}

func TestUnfinishedSweepStartsAgain(t *testing.T) {
	g := newRecoveredGroup(t, "a")
	g.wantLogged(1, "a")
	g.failOver()
	g.flush()
	g.wantLogged(1, "a")
	g.table.Recovered = 8
	g.flush()
	g.wantLogged(3, "a 8")
}

func TestSweepLimitsItsOpenTurns(t *testing.T) {
	for _, congested := range []bool{false, true} {
		g := newRecoveredGroup(t)
		for i := range reconcileOpenMax + 1 {
			g.storeEntry("room", strconv.Itoa(i), protocol.CountsBucket)
		}
		perTick := g.env.Throttle.Window()
		if congested {
			guardCell{fixture: g.fixture, act: &activation{}}.addSends(6000)
			perTick = 8
		}
		g.log.holdEntries = true
		for tick := 1; tick <= 3; tick++ {
			g.ticks(1)
			if want := min(tick*perTick, reconcileOpenMax); g.Pending() != want {
				t.Errorf("congested = %t: %d turns are open after tick %d, want %d", congested, g.Pending(), tick, want)
			}
		}
	}
}

func TestSweepRetriesFailedTurnsAfterAPause(t *testing.T) {
	g := newRecoveredGroup(t, "b")
	g.store.Corrupt(g.storeEntry("room", "a", protocol.TopicsBucket))
	g.wantLogged(reconcileRetryTicks, "b")
	if g.backlog().GetReconcilingGroups() > 0 {
		t.Error("the group is still reported, although each actor has had an attempt")
	}
	g.storeEntry("room", "a", protocol.TopicsBucket)
	g.wantLogged(reconcileRetryTicks-2, "")
	g.wantLogged(3, "a 7")
}

func TestSweepKeepsRetriesThatTheThrottleDelays(t *testing.T) {
	g := newRecoveredGroup(t, "a", "b")
	g.wantLogged(1, "a b")
	g.reconciler.sweep.due = []actors.ActorID{{Kind: "room", Key: "a"}}
	g.wantLogged(1, "a")
	g.reconciler.sweep.due = []actors.ActorID{{Kind: "room", Key: "a"}}
	g.reconciler.sweep.failed = []actors.ActorID{{Kind: "room", Key: "b"}}
	g.env.Tick = reconcileRetryTicks - 2
	g.wantLogged(reconcileRetryTicks+2, "a b 7")
}

func TestSweepOverADamagedRangeIsRepeated(t *testing.T) {
	g := newRecoveredGroup(t, "a", "b")
	repaired := g.store.Clone()
	prefix := rows.BucketPrefix(g.state.Partitions()[0].Space, actors.ActorID{Kind: "room", Key: "a"})
	g.store.CorruptRange(prefix, rows.PrefixEnd(prefix))
	g.wantLogged(2*reconcileRetryTicks, "b")
	*g.store = *repaired
	g.env.Tick = reconcileDamagedTicks - 2
	g.wantLogged(3, "a b 7")
}

func TestRestoreOfAnyPartitionNeedsASweep(t *testing.T) {
	g := newRecoveredGroup(t)
	g.state.Reset(&messages.AppliedRow{Others: [][]byte{nil}})
	g.state.Partitions()[1].Restore = &messages.RestoreProgress{Epoch: 9}
	wantExactly(t, "epoch", g.reconciler.wantedEpoch(), 9)
}

func TestSweepIsReportedFromItsFirstActor(t *testing.T) {
	g := newRecoveredGroup(t)
	g.reconciler.sweep = &relationSweep{found: 1}
	wantExactly(t, "groups", g.backlog().GetReconcilingGroups(), 1)
}

func TestSweepOverOneActorIsLogged(t *testing.T) {
	g := newRecoveredGroup(t, "a")
	g.wantLogged(3, "a 7")
	wantExactly(t, "logged", strings.Contains(g.output.String(), "actors=1"), true)
}

func TestSweepRetriesEachFailedTurn(t *testing.T) {
	g := newRecoveredGroup(t, "a", "b")
	repaired := g.store.Clone()
	for _, key := range []string{"a", "b"} {
		g.store.Corrupt(g.storeEntry("room", key, protocol.TopicsBucket))
	}
	g.wantLogged(2, "")
	*g.store = *repaired
	g.wantLogged(reconcileRetryTicks+1, "a b 7")
}
