package consensus

import (
	"cmp"
	"fmt"
	"log/slog"
	"strings"
	"testing"

	pb "go.etcd.io/raft/v3/raftpb"

	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/actors/replica/rows/memstore"
	"github.com/ringmaster/ringmaster/messages"
)

// newDamaged returns a slave at entry 12, with rows up to entry 10, that has asked for its damaged row.
func newDamaged(t *testing.T) *fixture {
	f := newSlave(t)
	f.hear(appendOf(2, origin, 12, blanks(2)...))
	f.put(0, "a")
	key := rows.Key(rows.Space(0, 1), []byte("a"))
	f.disk.Corrupt(key)
	f.disk.Get(key)
	f.repairs.ticked()
	return f
}

func copyOfRow(id, index uint64) *messages.RepairResponse {
	return &messages.RepairResponse{Id: id, Applied: &messages.AppliedRow{Index: index, Term: 2}, Ranges: []*messages.RowRange{
		{Partition: 1, From: []byte("a"), To: []byte("a\x00"), Keys: [][]byte{[]byte("a")}, Values: [][]byte{[]byte("good")}},
	}}
}

func TestRepairTakesOnlyACopyThatFits(t *testing.T) {
	for name, edit := range map[string]func(*fixture, *messages.RepairResponse){
		"fits":            func(*fixture, *messages.RepairResponse) {},
		"other round":     func(_ *fixture, m *messages.RepairResponse) { m.Id++ },
		"other term":      func(_ *fixture, m *messages.RepairResponse) { m.Applied.Term++ },
		"older":           func(_ *fixture, m *messages.RepairResponse) { m.Applied.Index = 9 },
		"not applied yet": func(_ *fixture, m *messages.RepairResponse) { m.Applied.Index = 13 },
		"larger group":    func(_ *fixture, m *messages.RepairResponse) { twoPartitions(m.Applied) },
		"other partition": func(_ *fixture, m *messages.RepairResponse) { m.Ranges[0].Partition = 2 },
		"missing value":   func(_ *fixture, m *messages.RepairResponse) { m.Ranges[0].Values = nil },
		"overtaken":       func(f *fixture, _ *messages.RepairResponse) { f.flush() },
		"second answer":   func(f *fixture, _ *messages.RepairResponse) { f.Receive(&messages.RepairResponse{Id: 1}) },
		"other members":   func(f *fixture, _ *messages.RepairResponse) { f.roster.conf.changedAt = 12 },
	} {
		f := newDamaged(t)
		m := copyOfRow(1, 11)
		edit(f, m)
		f.Receive(m)
		f.flush()
		f.check(name, map[bool]string{true: "0,11", false: "1,12"}[name == "fits"], len(f.disk.Damage()), f.state.Stored)
	}
}

func TestRepairAsksTheVotersInTurn(t *testing.T) {
	f := newDamaged(t)
	asked := func(ticks uint64) string {
		f.env.Tick += ticks
		f.repairs.ticked()
		return cmp.Or(f.repairs.round, &repairRound{node: "nobody"}).node
	}
	f.check("without an answer", "B,C", asked(roundTicks), asked(1))
	f.Receive(&messages.RepairResponse{Id: 2})
	f.check("after a refusal", "B", asked(1))
	f.Receive(copyOfRow(3, 9))
	f.check("after an old copy", "C", asked(1))
	f.flush()
	f.Receive(copyOfRow(4, 11))
	f.check("after an overtaken copy, the rows wait", "C,false", asked(1), f.repairs.allowsFlush())
	f.Receive(&messages.RepairResponse{Id: 5, Applied: f.state.Base})
	f.check("one lacks it", "B,true,true", asked(1), f.repairs.allowsFlush(), f.sender.damaged())
	f.Receive(&messages.RepairResponse{Id: 6, Applied: f.state.Base})
	f.check("both lack it", "nobody,false", asked(1), f.sender.damaged())
	f.link("C", false)
	f.check("later, without C", "nobody,B", asked(recheckTicks-1), asked(1))
}

func TestKeptEntriesAreDroppedOnlyOnceTheGroupHasAMaster(t *testing.T) {
	f := withKeptLog(t)
	f.disk.Edit(rows.Op{Kind: rows.Lose, Key: rows.LogKey(1, 12)}, rows.Op{Kind: rows.Lose, Key: rows.LogKey(1, 16)})
	damaged := func() int {
		f.env.Tick += recheckTicks
		f.repairs.ticked()
		f.settle()
		return len(f.disk.Damage())
	}
	f.link("B", false)
	f.check("without a master", "1", damaged())
	f.hear(message(pb.MsgHeartbeat, 3, 17))
	f.check("before its first entry", "1", damaged())
	f.hear(appendOf(17, entryID{16, 16}, 17, blanks(1)...))
	f.check("afterwards", "0,[15 16 17]", damaged(), f.storedLog())
}

func TestRepairIsLoggedOnceAtEachStage(t *testing.T) {
	f := newSlave(t)
	var log strings.Builder
	f.env.Logger = slog.New(slog.NewTextHandler(&log, nil))
	lines := func() (counts []int) {
		for range 100 {
			f.env.Tick++
			f.repairs.ticked()
		}
		for _, text := range []string{"found damaged", "RM-0108", "was repaired"} {
			counts = append(counts, strings.Count(log.String(), text))
		}
		return counts
	}
	f.link("B", false)
	f.link("C", false)
	f.disk.Edit(rows.Op{Kind: rows.Lose, Key: rows.Key(rows.Space(0, 1), []byte("a"))})
	f.check("stalled", "[1 1 0],[1 1 0]", lines(), lines())
	f.put(0, "a")
	f.check("replaced", "[1 1 1]", lines())
}

// checkedStore has damaged rows whose checksums match only the value "good".
type checkedStore struct{ *memstore.Store }

func (checkedStore) Get(key []byte) ([]byte, bool, error) {
	d := rows.RowDamage(key, "")
	d.Matches = func(value []byte) bool { return string(value) == "good" }
	return nil, false, &rows.DamageError{Damage: d}
}

func TestOlderCopyRepairsOnlyARowThatHasNotChanged(t *testing.T) {
	for _, c := range []struct {
		value   string
		writing bool
		damaged string
	}{{"good", false, "0"}, {"older", false, "1"}, {"good", true, "1"}} {
		f := newDamaged(t)
		f.env.Cfg.Store = checkedStore{f.disk}
		f.env.Tick += 100
		if c.writing {
			f.hear(appendOf(2, entryID{12, 2}, 13, &pb.Entry{Data: encoded(&messages.Entry{Term: 2})}))
			f.Flush()
		}
		m := copyOfRow(1, 9)
		m.Ranges[0].Values[0] = []byte(c.value)
		f.Receive(m)
		f.settle()
		f.check(fmt.Sprintf("%+v", c), c.damaged, len(f.disk.Damage()))
	}
}
