package consensus

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"

	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/messages"
)

func TestReplacedEntriesDoNotReturnAfterARestart(t *testing.T) {
	f := newSlave(t)
	f.hear(appendOf(2, origin, 10, &pb.Entry{}, &pb.Entry{}, changeOf(pb.ConfChangeRemoveNode, 3)))
	f.hear(appendOf(3, entryID{11, 2}, 10, blanks(1)...))
	f.check("pending changes", "[]", f.roster.conf.changes)
	f.must(f.restart())
	f.check("log, last term", "[11 12],3", f.storedLog(), f.Log().TermOf(12))
}

func TestIncompleteReplicaDoesNotLoad(t *testing.T) {
	for _, op := range []rows.Op{
		{Kind: rows.Delete, Key: rows.LogKey(1, 12)},
		{Kind: rows.Lose, Key: rows.LogKey(1, 13)},
		{Kind: rows.Put, Key: rows.LogKey(1, 13)},
		{Kind: rows.Put, Key: rows.LogKey(1, 13), Value: rows.EncodeLogEntry(2, 9, nil)},
		{Kind: rows.Lose, Key: rows.MetaKey(1, rows.MetaHardState)},
		{Kind: rows.Lose, Key: rows.MetaKey(1, rows.MetaApplied)},
		{Kind: rows.Lose, Key: rows.MetaKey(1, rows.MetaTruncated)},
		{Kind: rows.Lose, Key: rows.MetaKey(1, rows.MetaIncoming)},
		{Kind: rows.Put, Key: rows.MetaKey(1, rows.MetaIncoming), Value: []byte{0xff}},
	} {
		f := newSlave(t)
		f.hear(appendOf(2, origin, 10, blanks(3)...))
		f.disk.Edit(op)
		if err := f.restart(); err == nil || f.Loaded() {
			t.Errorf("the replica loads after %+v", op)
		}
	}
}

// withKeptLog returns a slave whose entries 11 to 16 have the terms 11 to 16. Only the last two are in memory.
func withKeptLog(t *testing.T) *fixture {
	f := newSlave(t)
	for last := origin; last.index < 16; last = (entryID{last.index + 1, last.index + 1}) {
		f.hear(appendOf(last.index+1, last, last.index+1, blanks(1)...))
	}
	f.flush()
	for _, index := range []uint64{12, 14} {
		ops, _ := f.Log().Cut(index, 1000)
		f.disk.Edit(ops...)
	}
	return f
}

func TestKeptEntriesAreServedFromTheStore(t *testing.T) {
	f := withKeptLog(t)
	count := func(from, to, size uint64) int {
		entries, err := f.Log().Entries(from, to, size)
		if errors.Is(err, raft.ErrCompacted) {
			return -1
		}
		return len(entries)
	}
	f.check("by range", "-1,4,2,2", count(10, 17, 999), count(11, 17, 999), count(11, 13, 999), count(15, 17, 999))
	f.check("by size", "1,2", count(11, 17, 0), count(11, 17, 240))
	f.check("bytes", "720,480,240", f.Log().BytesAfter(11), f.Log().BytesAfter(12), f.Log().BytesAfter(14))
	f.must(f.restart())
	f.check("after a restart", "-1,3,false,true", count(11, 17, 999), count(12, 17, 999), f.Log().Has(10), f.Log().Has(11))
	f.disk.Corrupt(rows.LogKey(1, 14))
	f.check("before and at damage", "2,-1", count(12, 17, 999), count(14, 17, 999))
	f.disk.Edit(rows.Op{Kind: rows.Delete, Key: rows.LogKey(1, 12)})
	f.check("a gap panics", "true", panicOf(func() { count(12, 17, 999) }) != nil)
}

func TestDeletionsKeepTheLogContiguous(t *testing.T) {
	trim := func(f *fixture) []rows.Op {
		ops, _ := f.Log().Trim(240)
		return ops
	}
	repair := func(index uint64) func(*fixture) []rows.Op {
		return func(f *fixture) []rows.Op { return f.Log().Repair(rows.RowDamage(rows.LogKey(1, index), "")) }
	}
	for name, c := range map[string]struct {
		change func(*fixture) []rows.Op
		want   string
	}{
		"trim":             {trim, "[13 14 15 16],{12 12},480"},
		"trim at damage":   {func(f *fixture) []rows.Op { f.disk.Corrupt(rows.LogKey(1, 12)); return trim(f) }, "[15 16],{14 14},240"},
		"purge of kept":    {func(f *fixture) []rows.Op { return f.Log().Purge(13) }, "[14 15 16],{13 13},480"},
		"purge in memory":  {func(f *fixture) []rows.Op { return f.Log().Purge(15) }, "[16],{15 15},120"},
		"repair of kept":   {repair(13), "[15 16],{14 14},240"},
		"repair in memory": {repair(15), "[11 12 13 14 15 16],{10 1},720"},
	} {
		f := withKeptLog(t)
		f.disk.Edit(c.change(f)...)
		f.check(name, c.want, f.storedLog(), f.Log().floor, f.Log().BytesAfter(0))
		f.must(f.restart())
	}
}

func TestLogIsCutToHalfItsLimitBehindTheRows(t *testing.T) {
	f := newSlave(t)
	f.hear(appendOf(2, origin, 16, blanks(8)...))
	f.flush()
	for limit, want := range map[int]string{960: "0", 720: "15", 120: "16"} {
		f.env.Cfg.Limits.LogBytes = limit
		f.check(fmt.Sprint("cut with the limit ", limit), want, f.Log().Cuttable())
	}
}

func TestLogIsKeptForThoseWhoNeedIt(t *testing.T) {
	f := newMaster(t)
	f.commit(&messages.Entry{}, 2)
	f.check("MiB for a lagging slave", "0,16", f.logToKeep(11), f.logToKeep(12)>>20)
	f.check("MiB for a learner", "1024", newSlave(t, withLearner).logToKeep(10)>>20)
	f = newSlave(t)
	f.link("C", false)
	f.check("MiB for an absent voter", "16", f.logToKeep(10)>>20)
}

func TestPurgeWaitsForRowsSlavesAndArchive(t *testing.T) {
	for name, release := range map[string]func(f *fixture, archived *uint64){
		"slave catches up":   func(f *fixture, _ *uint64) { f.confirm(12, 3) },
		"slave stays away":   func(f *fixture, _ *uint64) { f.env.Tick += f.limits.SnapshotAwayTicks },
		"archive catches up": func(_ *fixture, archived *uint64) { *archived = 12 },
		"archive stays away": func(f *fixture, _ *uint64) { f.env.Tick += f.limits.ArchiveWaitTicks },
	} {
		f := newMaster(t)
		archived := uint64(11)
		f.env.Cfg.Archived = func(_, _ uint64) uint64 { return archived }
		purge := func(what, want string) {
			t.Helper()
			upTo := f.PurgeLog(1)
			f.settle()
			f.check(name+", "+what, want, min(upTo, 99), f.storedLog())
		}
		erase := func(at int64, ids ...uint64) {
			f.commit(&messages.Entry{Time: at, Turns: []*messages.Turn{{Kind: "k", Key: "a", Erasure: &messages.Erasure{}}}}, ids...)
			f.Flush()
		}
		purge("nothing erased", "99,[11]")
		erase(5, 2)
		waitsForArchive := strings.HasPrefix(name, "archive")
		if waitsForArchive {
			f.table = &messages.Table{Archive: 1}
			f.confirm(12, 3)
		}
		purge("at once", "0,[11 12]")
		purge("waiting", "0,[11 12]")
		release(f, &archived)
		if waitsForArchive {
			erase(6, 2, 3)
			purge("a later erasure does not delay it", "5,[13]")
			archived = 13
		}
		purge("released", "99,[]")
		erase(7, 2, 3)
		archived = 14
		f.check("while the rows are written", "0", f.PurgeLog(1))
	}
}
