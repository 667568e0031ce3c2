package master

import (
	"cmp"
	"fmt"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/messages"
)

// backupDriver pauses a probe, and keeps what the master tells it.
type backupDriver struct {
	*probe
	told []string
}

func newBackupDriver(t *testing.T) *backupDriver {
	d := &backupDriver{probe: newProbe(t)}
	d.flush()
	d.storeAppliedRow()
	return d
}

func (d *backupDriver) storeAppliedRow() {
	d.store.Edit(rows.PutMessage(rows.MetaKey(1, rows.MetaApplied), d.state.Base))
}

func (d *backupDriver) hold(partition uint64, id string, most time.Duration) (problem string) {
	return d.Hold(partition, id, most, func(h *messages.HeldPartition, view *rows.View) {
		d.told = append(d.told, cmp.Or(h.GetProblem(), fmt.Sprint("paused ", h.GetPartition())))
		if view != nil {
			d.want("index of the view", h.GetIndex(), d.log.LastIndex())
			d.want("error of Close", view.Close(), nil)
		}
	})
}

func (d *backupDriver) end(partition uint64, id string) {
	d.Release(partition, id, func(problem string) { d.told = append(d.told, cmp.Or(problem, "released")) })
}

// wantTold advances the pause, and checks the news since the last call.
func (d *backupDriver) wantTold(want ...string) {
	d.test.Helper()
	d.AdvancePause()
	d.passes()
	d.want("news", d.told, want)
	d.told = nil
}

func (d *backupDriver) postpone(calls ...probeCall) (replies probeReplies) {
	for _, c := range calls {
		r := &pending{}
		replies = append(replies, r)
		req := &call.Request{Partition: probePartition, Call: c.Call, Done: func(reply *messages.Reply) { r.Reply = reply }}
		d.want("postponed", d.Postpone(req), true)
	}
	return replies
}

func TestPauseNeedsACommitAWriteAndAMajority(t *testing.T) {
	d := newBackupDriver(t)
	d.log.holdEntries = true
	d.run(d.script("a"))
	d.want("problem", d.hold(1, "id", 0), "")
	d.want("woken and paused", d.env.Woken && d.mode.Is(shared.BlockPaused), true)
	d.wantTold()
	d.release()
	d.wantTold()
	d.want("requests to write rows", d.log.flushes, 1)
	d.store.Edit(d.state.Build(d.env.Term)...)
	d.wantTold()
	d.want("requests during the write", d.log.flushes, 2)
	d.state.Written(d.state.Applied)
	d.wantTold()
	d.storeAppliedRow()
	d.log.holdChecks = true
	d.wantTold()
	d.release()
	d.wantTold("paused 1")
	d.hold(2, "id", 0)
	d.AdvancePause()
	d.want("questions to the majority", d.ledger.pending, 1)
	d.wantTold("paused 2")

	got := d.postpone(d.script("b"), d.script("c"))
	d.end(1, "other")
	d.wantTold(PauseEnded)
	d.end(1, "id")
	d.wantTold("released")
	d.want("while a partition is paused", got, "- -")
	d.log.holdChecks = true
	d.end(2, "id")
	d.wantTold()
	d.want("after the pause", got, "ab abc")
	d.want("paused", d.mode.Is(shared.BlockPaused), false)
	d.End()
	d.wantTold("its master changed")
	d.want("pending requests", d.ledger.pending, 0)
}

func TestHoldIsRefused(t *testing.T) {
	d := newBackupDriver(t)
	d.want("another group", d.hold(3, "id", 0), NotMaster)
	for reason, want := range map[shared.BlockReason]string{
		shared.BlockLoading: NotMaster, shared.BlockTransferring: "its master cannot pause now",
	} {
		d.mode.Set(reason, true)
		d.want("blocked", d.hold(1, "id", 0), want)
		d.mode.Set(reason, false)
	}
	d.hold(1, "id", 0)
	d.want("the same partition", d.hold(1, "id", 0), "it is already paused, for the attempt id")
	d.want("another attempt", d.hold(2, "other", 0), "it is already paused, for the attempt id")
	d.end(1, "id")
	d.wantTold("it was released before it was paused", "it was released before it was paused")
}

func TestPauseEndsByItself(t *testing.T) {
	for most, ticks := range map[time.Duration]int{0: 5, 1: 1, 100 * time.Millisecond: 2, time.Hour: 5} {
		d := newBackupDriver(t)
		d.env.Cfg.Limits.HoldTicks = 5
		d.hold(1, "id", most)
		d.wantTold("paused 1")
		d.log.holdChecks = true
		d.hold(2, "id", 0)
		d.wantTold()
		got := d.postpone(d.script("a"))
		d.ticks(ticks - 1)
		d.want("before the end", got, "-")
		d.ticks(1)
		d.want("after it", got, "a")
		d.release()
		d.end(1, "id")
		d.wantTold("it took too long to pause: a handler, the disk or the network is slow", PauseEnded)
	}
}

func TestPausePostponesWhatMayChangeTheGroup(t *testing.T) {
	d := newBackupDriver(t)
	d.env.Cfg.Limits.QueuedRequests = 1 // for each of two partitions
	d.hold(1, "id", 0)
	d.want("question", d.Postpone(&call.Request{Call: d.inspection().Call}), false)
	d.want("wake-up", d.Postpone(&shared.Wakeup{}), false)
	d.want("result of a batch", d.Postpone(&turnRun{}), true)
	got := d.postpone(d.script("a"), probeCall{outcomeOf(d.script("").withKey(1).Call)}, d.script("b"))
	d.want("during the pause", got, "- - OVERLOADED")
	d.reset()
	d.wantTold("its master changed")
	d.want("after a reset", got, "NOT_MASTER NOT_MASTER OVERLOADED")
	d.want("runs", len(d.ran), 0)
}

func TestPostponedResultIsRecordedAfterThePause(t *testing.T) {
	d := newBackupDriver(t)
	worker := &probeWorker{}
	d.host.Turns.Workers = worker
	got := d.run(d.script("a"))
	d.hold(1, "id", 0)
	worker.job.Run()
	d.Postpone(d.activation().running)
	d.wantTold("paused 1")
	d.backups.endPause("")
	d.passes()
	d.want("reply", got, "a")
}

func TestOnlyAServingMasterIsConfirmed(t *testing.T) {
	p := newProbe(t)
	var got []bool
	for _, then := range []func(){p.passes, p.End, p.passes} {
		p.Confirm(func(confirmed bool) { got = append(got, confirmed) })
		then()
	}
	p.want("answers", got, "[true false false]")
}

func TestArchiveIsCompleteOnlyUpToAnUncommittedEntry(t *testing.T) {
	p := newProbe(t)
	p.log.holdEntries = true
	p.run(p.script("a"))
	proposed := p.lastEntry().GetTime()
	p.want("an earlier time", p.CommittedUntil(proposed-5), proposed-5)
	p.want("a later time", p.CommittedUntil(proposed+5), proposed-1)
	p.release()
	p.want("after the commit", p.CommittedUntil(proposed+5), proposed+5)
}

// viewCountingStore counts its open snapshots.
type viewCountingStore struct {
	rows.Store
	open int
}

type countedView struct {
	rows.Snapshot
	store *viewCountingStore
}

func (s *viewCountingStore) Snapshot() rows.Snapshot {
	s.open++
	return countedView{s.Store.Snapshot(), s}
}

func (v countedView) Close() error {
	v.store.open--
	return v.Snapshot.Close()
}

func TestUnconfirmedPauseClosesItsViews(t *testing.T) {
	d := newBackupDriver(t)
	store := &viewCountingStore{Store: d.store}
	d.env.Cfg.Store, d.log.holdChecks = store, true
	d.run(d.script("a"))
	d.flush()
	d.hold(1, "id", 0)
	d.wantTold()
	d.want("outdated views", store.open, 0)
	d.storeAppliedRow()
	d.backups.ticked()
	d.want("a tick continues the pause", d.env.Woken, true)
	d.wantTold()
	d.want("current views", store.open, 1)
	d.reads.reset()
	d.wantTold("its master changed")
	d.want("views in the end", store.open, 0)
}

func TestFirstEntryAfterAPauseNamesTheRelease(t *testing.T) {
	d := newBackupDriver(t)
	d.env.Cfg.Release = "v1.2.3"
	d.run(d.script("a"))
	d.hold(1, "id", 0)
	d.end(1, "id")
	d.run(d.script("b"))
	d.want("release", d.lastEntry().GetRelease(), "v1.2.3")
}
