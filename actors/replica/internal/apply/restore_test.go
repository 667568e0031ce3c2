package apply

import (
	"fmt"
	"maps"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/messages"
)

// backupOf returns the steps that restore partition 1, with one row in each.
func backupOf(applied *messages.AppliedRow, ops ...rows.Op) (steps []*messages.RestoreStep) {
	total := uint64(0)
	for i, op := range ops {
		c := &messages.BackupChunk{Partition: 1, Number: uint64(i), Rows: []*messages.Row{{Key: rows.RelativeKey(op.Key), Value: op.Value}}}
		c.Checksum = rows.Checksum(c.GetRows())
		total = rows.RunningChecksum(total, c.GetChecksum())
		if i == len(ops)-1 {
			c.Last, c.Applied = true, applied
			c.TotalRows, c.TotalChecksum = uint64(len(ops)), total
		}
		steps = append(steps, &messages.RestoreStep{
			Backup: "b", Epoch: 3 + c.GetNumber(), Partition: 1, Number: c.GetNumber(), Last: c.GetLast(), Chunk: encoded(c), Later: 1000,
		})
	}
	return steps
}

func (f *fixture) restore(steps ...*messages.RestoreStep) {
	for _, s := range steps {
		f.add(&entry{Restore: s})
	}
}

func sessionRow(client string, touched int64, sequence uint64) rows.Op {
	return rows.PutMessage(rows.SessionKey(1, client), &messages.SessionRow{
		Touched: touched, LowWater: 1, Answers: []*messages.Answer{{Sequence: sequence, Index: 99, Reply: []byte(fmt.Sprint(touched))}},
	})
}

func sampleRows() []rows.Op {
	return []rows.Op{
		rows.PutMessage(rows.ActorKey(1, alice), &messages.ActorRow{State: []byte("a")}),
		rows.PutMessage(rows.EventKey(1, 77, 0), &messages.EventRow{Kind: "k", Key: "alice", Measured: 5, OriginIndex: 77}),
		sessionRow("c", 5, 1),
		rows.PutMessage(rows.WorkKey(1, 4), &messages.Work{Id: 4}),
		rows.PutMessage(rows.SendKey(1, 7, 6), &messages.Send{Partition: 7, Sequence: 6}),
	}
}

func TestRestoreBringsRowsAndCounters(t *testing.T) {
	atAnyPace(t, func(f *fixture) {
		f.commit(&turn{Timers: []*messages.TimerChange{{Name: "declared", Timer: &messages.Timer{Due: 5}}}})
		steps := backupOf(&messages.AppliedRow{
			Time: 50, Turns: 2, LastWork: 4, LastAtomic: 8, RecoveredIndex: 70, EventsCutIndex: 60,
			LastSends: []*messages.Delivered{{Partition: 7, Sequence: 6}}, Kinds: []*messages.KindVersion{{Kind: "k", Version: 3}},
		}, append(sampleRows(), rows.Op{Key: rows.BucketKey(1, bob, "b", []byte("e"))}, sessionRow("d", 1, 1))...)
		serves := func(epoch uint64) bool {
			f.table = &messages.Table{Epoch: epoch}
			return f.WaitsForRestore() == ""
		}
		f.check("before", "true", serves(4))
		f.restore(steps[0], steps[1], steps[1])
		f.aroundFlush(func() { f.check("with a part", "false", serves(4)) })
		f.restore(steps[2:]...)
		f.check("in the same epoch, once it is written", fmt.Sprint("false,", f.eager), serves(3), serves(4))
		s := stored[*messages.SessionRow](f)[0]
		a := f.Base
		f.check("rows, session", "7,1005,5", len(maps.Collect(f.disk.All())), s.GetTouched(), s.GetAnswers()[0].GetIndex())
		f.check("counters", "2,4,8,1,6,3", a.Turns, a.LastWork, a.LastAtomic, a.RecoveredIndex, a.LastSends[0].Sequence, a.Kinds[0].Version)
		f.check("time, leaps", "50,49", a.Time, a.Leaps)
		f.check("events", "1,{1 0},1,0", a.Events, EventsCut(a), len(a.Restore.EventEntries), stored[*messages.EventRow](f)[0].Measured)
	})
}

func TestRestoreRefusesAForeignChunk(t *testing.T) {
	type parts struct {
		before *messages.RestoreProgress
		step   *messages.RestoreStep
		chunk  *messages.BackupChunk
	}
	for name, edit := range map[string]func(parts){
		"nothing":           func(parts) {},
		"expected number":   func(p parts) { p.before.Next++ },
		"completeness":      func(p parts) { p.before.Complete = true },
		"backup":            func(p parts) { p.step.Backup = "other" },
		"step's partition":  func(p parts) { p.step.Partition++ },
		"chunk's partition": func(p parts) { p.chunk.Partition++ },
		"number":            func(p parts) { p.chunk.Number++ },
		"end":               func(p parts) { p.chunk.Last = false },
		"failure":           func(p parts) { p.chunk.Failure = "failed" },
		"value":             func(p parts) { p.chunk.Rows[0].Value = nil },
		"total rows":        func(p parts) { p.chunk.TotalRows++ },
		"total checksum":    func(p parts) { p.chunk.TotalChecksum++ },
		"applied row":       func(p parts) { p.chunk.Applied = nil },
	} {
		step := backupOf(&messages.AppliedRow{}, sampleRows()[0])[0]
		p := parts{&messages.RestoreProgress{Backup: "b"}, step, must(rows.DecodeChunk(step.GetChunk()))}
		edit(p)
		step.Chunk = encoded(p.chunk)
		if _, _, err := AdvanceRestore(p.before, step, 1, 1); (err == nil) != (name == "nothing") {
			t.Errorf("after a change of %s, the error is %v", name, err)
		}
	}
}

func TestAbortDeletesOnlyARestoreThatHasNotServed(t *testing.T) {
	for _, c := range []struct {
		steps  int
		backup string
		epoch  uint64
		want   string
	}{{4, "b", 3, "0,0,false"}, {5, "b", 4, "0,0,false"}, {5, "b", 3, "5,1,true"}, {4, "other", 4, "4,1,true"}} {
		atAnyPace(t, func(f *fixture) {
			f.restore(backupOf(&messages.AppliedRow{}, sampleRows()...)[:c.steps]...)
			f.restore(&messages.RestoreStep{Discard: true, Partition: 1, Backup: c.backup, Epoch: c.epoch})
			if !f.eager && f.pt.Restore == nil {
				f.check("before the write", "true,true", f.FlushDue(0), strings.Contains(f.WaitsForRestore(), "deleting"))
			}
			f.flush()
			f.check(fmt.Sprintf("%+v", c), c.want, len(maps.Collect(f.disk.All())), f.Base.GetEvents(), f.Base.GetRestore() != nil)
			f.check("time, recovery, gap", "1,0,0", f.Base.GetTime(), f.Base.GetRecoveredIndex(), f.Base.GetEventsCutIndex())
			f.check("progress as applied", "true", proto.Equal(f.pt.Restore, f.Base.GetRestore()))
		})
	}
}

func TestAbortDeletesOnlyItsPartitionsSendsAndAnswers(t *testing.T) {
	atAnyPace(t, func(f *fixture) {
		f.restore(backupOf(&messages.AppliedRow{}, sampleRows()...)[0])
		f.commit(sends(0, 7, 1), sends(1, 8, 1), sole("a", stream(7), 1))
		f.restore(&messages.RestoreStep{Discard: true, Partition: 1, Backup: "b", Epoch: 3})
		left := stored[*messages.Send](f)
		f.check("sends, the receiver, session", "1,8,none", len(left), left[0].GetPartition(), f.session(stream(7)))
	})
}

func TestRestoredSessionMergesWithEarlierArrivals(t *testing.T) {
	atAnyPace(t, func(f *fixture) {
		f.commit(sole("a", stream(7), 2))
		f.restore(backupOf(&messages.AppliedRow{}, sessionRow(stream(7), 1, 7))...)
		f.check("the session", "from 8", f.session(stream(7)))
	})
}

func TestMergedSessionsLetNoRequestRunAgain(t *testing.T) {
	atAnyPace(t, func(f *fixture) {
		f.restore(backupOf(&messages.AppliedRow{}, sessionRow("numbers", 1, 7), sessionRow("numbers", 2, 4),
			sessionRow("first", 9, 0), sessionRow("first", 8, 1), sessionRow("second", 8, 1), sessionRow("second", 9, 0))...)
		f.check("sessions", "from 8,from 1 0=9,from 1 0=9", f.session("numbers"), f.session("first"), f.session("second"))
	})
}

func TestRecoveredReplicaWaitsForItsTable(t *testing.T) {
	for _, c := range []struct {
		recovered, voters, epoch uint64
		waits                    bool
	}{{1, 1, 4, true}, {0, 1, 4, false}, {1, 2, 4, false}, {1, 1, 5, false}} {
		f := newFixture(t)
		f.table = &messages.Table{Epoch: c.epoch}
		f.Reset(&messages.AppliedRow{RecoveredIndex: c.recovered, Voters: make([]uint64, c.voters), TableEpoch: 5})
		f.check(fmt.Sprintf("%+v", c), fmt.Sprint(c.waits), f.WaitsForRestore() != "")
	}
}

func TestRestoreNeverTurnsTimeOrExpiryBack(t *testing.T) {
	f := newFixture(t)
	f.eager, f.time = true, 2*f.limits.EventTTL
	f.restore(backupOf(&messages.AppliedRow{Time: 5, EventsCutIndex: 60}, sampleRows()...)...)
	f.check("time, leaps, newest expired event", "0,0,{2 0}", f.Base.GetTime()-f.time, f.Base.GetLeaps(), EventsCut(f.Base))
}
