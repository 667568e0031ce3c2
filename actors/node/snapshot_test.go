package node

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/asynkron/protoactor-go/actor"
	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors/replica"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/examples/counter/counterpb"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
	"github.com/ringmaster/ringmaster/messages"
)

// held is the content of a disk for one partition.
type held struct {
	applied   *messages.AppliedRow
	truncated *messages.TruncatedRow
	// rows are those of the current generation, without its prefix; stray are all others.
	rows  map[string]string
	stray int
	log   int
}

// holds reads a disk.
func (m *memory) holds(t *testing.T, partition uint64) *held {
	t.Helper()
	h := &held{applied: &messages.AppliedRow{}, truncated: &messages.TruncatedRow{}, rows: map[string]string{}}
	meta := string(binary.BigEndian.AppendUint64([]byte{0x02}, partition))
	for row, into := range map[string]proto.Message{"a": h.applied, "t": h.truncated} {
		value, _, _ := m.Get([]byte(meta + row))
		if err := proto.Unmarshal(value, into); err != nil {
			t.Fatal(err)
		}
	}
	for key, value := range m.All() {
		number := uint64(0)
		if len(key) > 9 {
			number = binary.BigEndian.Uint64([]byte(key[1:9]))
		}
		switch {
		case key[0] == 0x03 && number == partition:
			h.log++
		case key[0] == 0x04 && number == uint64(h.applied.GetGeneration())<<48|partition:
			h.rows[key[9:]] = string(value)
		case key[0] == 0x04 && number&(1<<48-1) == partition:
			h.stray++
		}
	}
	return h
}

// behind returns a world in which N1 needs a snapshot of each partition.
func behind(t *testing.T, limits replica.Limits) *world {
	t.Helper()
	limits.LogBytes, limits.LogBytesMax, limits.FlushTicks = 2000, 4000, 2
	w := newWorldOf(t, 3, 2, limits)
	w.until("a formed cluster with a master for each partition", w.mastered)
	for i := range 40 {
		w.call("N2", fmt.Sprintf("k%d", i), "Add", &counterpb.AddRequest{Delta: 1}, nil)
	}
	w.ticks(10)
	w.down("N1")
	for i := range 150 {
		w.call("N2", fmt.Sprintf("k%d", i%40), "Add", &counterpb.AddRequest{Delta: 1}, nil)
	}
	w.ticks(40)
	w.start("N1", 3)
	return w
}

// equal reports whether N1 has the same data as N2, and nothing else.
func (w *world) equal(t *testing.T) bool {
	for p := range uint64(w.parts + 1) {
		a := w.nodes["N1"].disk.holds(t, p)
		b := w.nodes["N2"].disk.holds(t, p)
		if a.applied.GetIndex() != b.applied.GetIndex() || !maps.Equal(a.rows, b.rows) || a.stray+b.stray > 0 {
			return false
		}
	}
	return true
}

// runTo runs until N1 has made n writes since its restart, and stops it there. It reports whether
// N1 made them within a few seconds.
func (w *world) runTo(n int) bool {
	m := w.nodes["N1"]
	for range 60 {
		w.now += 50e6
		for _, id := range w.order {
			w.nodes[id].node.Tick()
		}
		for busy := true; busy; {
			busy = false
			for _, id := range w.order {
				w.nodes[id].loop.Drain(nil)
				if id != "N1" {
					busy = w.nodes[id].disk.Sync() || busy
					continue
				}
				n -= m.disk.Crash(n)
				last := n == 0
				busy = m.disk.Sync() || busy
				if last {
					w.down("N1")
					return true
				}
			}
		}
	}
	return false
}

// TestSnapshotCrashAtEveryWrite stops the slave after every single write while it
// receives snapshots. Its disk then has either the complete old or the complete new
// state, and in the end it equals the others.
func TestSnapshotCrashAtEveryWrite(t *testing.T) {
	testkit.Slow(t)
	step := 1
	if testing.Short() {
		step = 5
	}
	old, switched, partly := 0, 0, 0
	for n := 1; ; n += step {
		w := behind(t, replica.Limits{SnapshotChunkBytes: 100, SnapshotWindow: 1, SnapshotBulkPieces: 8})
		before := map[uint64]*held{}
		for p := range uint64(w.parts + 1) {
			before[p] = w.nodes["N1"].disk.holds(t, p)
		}
		w.up("N1")
		crashed := w.runTo(n)
		for p := range uint64(w.parts + 1) {
			now := w.nodes["N1"].disk.holds(t, p)
			if now.applied.GetGeneration() != before[p].applied.GetGeneration() {
				switched++
				if now.log > 0 && now.truncated.GetIndex() < before[p].truncated.GetIndex() {
					t.Errorf("write %d: partition %d has a new generation and an old log", n, p)
				}
				continue
			}
			old++
			if now.stray > 0 {
				partly++
			}
			stayed := now.applied.GetIndex() == before[p].applied.GetIndex()
			if (stayed && (!maps.Equal(now.rows, before[p].rows) || now.log < before[p].log)) ||
				now.truncated.GetIndex() > now.applied.GetIndex() {
				t.Errorf("write %d: partition %d lost a part of the old state: %d of %d rows, %d of %d entries",
					n, p, len(now.rows), len(before[p].rows), now.log, before[p].log)
			}
		}
		if crashed {
			w.ticks(5)
			w.start("N1", 3)
			w.up("N1")
		}
		w.until(fmt.Sprintf("N1 to equal N2 after a crash at write %d", n), func() bool { return w.equal(t) })
		if !crashed {
			t.Logf("%d writes; after the crashes %d partitions were old, %d of them with a partial snapshot, and %d new",
				n-1, old, partly, switched)
			break
		}
	}
	if old == 0 || switched == 0 || partly == 0 {
		t.Error("the test did not reach all states")
	}
}

// chunkOf returns the piece of a snapshot in a message, or nil.
func chunkOf(message any) *messages.SnapshotChunk {
	_, body, _ := actor.UnwrapEnvelope(message)
	c, _ := body.(*messages.SnapshotChunk)
	return c
}

// A fifth of the pieces and of their answers are lost.
func TestSnapshotResendsLostPieces(t *testing.T) {
	w := behind(t, replica.Limits{SnapshotChunkBytes: 60, SnapshotWindow: 4, SnapshotRepeatTicks: 2})
	lost, repeated, seen := 0, 0, map[string]bool{}
	random := rand.New(rand.NewPCG(1, 2))
	w.lose = func(_ string, message any) bool {
		_, body, _ := actor.UnwrapEnvelope(message)
		switch m := body.(type) {
		case *messages.SnapshotChunk:
			id := fmt.Sprint(m.GetPartition(), m.GetFromReplica(), m.GetTerm(), m.GetAttempt(), m.GetNumber())
			if seen[id] {
				repeated++
			}
			seen[id] = true
		case *messages.SnapshotAck:
			if m.GetRefused() {
				return false
			}
		default:
			return false
		}
		if random.IntN(5) > 0 {
			return false
		}
		lost++
		return true
	}
	w.up("N1")
	w.until("N1 to equal N2", func() bool { return w.equal(t) })
	if lost < 5 || repeated < 5 {
		t.Errorf("%d messages were lost and %d pieces repeated, want some of both", lost, repeated)
	}
}

// The first pieces have a flipped bit. They are refused, and another attempt succeeds.
func TestSnapshotRefusesCorruptPieces(t *testing.T) {
	w := behind(t, replica.Limits{SnapshotChunkBytes: 400})
	damaged := 0
	w.lose = func(_ string, message any) bool {
		if c := chunkOf(message); c != nil && damaged < 6 && len(c.GetRows()) > 0 && len(c.GetRows()[0].GetValue()) > 0 {
			damaged++
			c.Rows[0].Value = bytes.Clone(c.Rows[0].GetValue())
			c.Rows[0].Value[0] ^= 1
		}
		return false
	}
	w.up("N1")
	w.until("N1 to equal N2", func() bool { return w.equal(t) })
	if damaged < 6 {
		t.Errorf("%d pieces were corrupted, want some", damaged)
	}
}

// The number of concurrent snapshots to a node, and the data sent per tick, are limited.
func TestSnapshotsAreLimited(t *testing.T) {
	limits := replica.Limits{SnapshotChunkBytes: 60, SnapshotRate: 20 * 100, SnapshotsReceived: 1, SnapshotsSent: 2}
	w := behind(t, limits)
	open, most := map[uint64]bool{}, 0
	spent, mostSpent, at := map[uint64]int{}, 0, w.now
	refused := 0
	w.lose = func(_ string, message any) bool {
		_, body, _ := actor.UnwrapEnvelope(message)
		switch m := body.(type) {
		case *messages.SnapshotChunk:
			if at != w.now {
				clear(spent)
				at = w.now
			}
			for _, row := range m.GetRows() {
				spent[m.GetPartition()] += len(row.GetKey()) + len(row.GetValue())
			}
			mostSpent = max(mostSpent, spent[m.GetPartition()])
			if m.GetLast() {
				delete(open, m.GetPartition())
			}
		case *messages.SnapshotAck:
			if m.GetRefused() {
				refused++
			} else if m.GetNumber() == 0 {
				open[m.GetPartition()] = true
				most = max(most, len(open))
			}
		}
		return false
	}
	w.up("N1")
	w.until("N1 to equal N2", func() bool { return w.equal(t) })
	if most != 1 || refused == 0 {
		t.Errorf("%d concurrent snapshots to a node, want at most 1; %d refused, want some", most, refused)
	}
	if allowed := limits.SnapshotRate/20 + 2*limits.SnapshotChunkBytes; mostSpent > allowed || mostSpent == 0 {
		t.Errorf("%d bytes of a snapshot were sent in a tick, want at most %d", mostSpent, allowed)
	}
}

// A node that received a snapshot returns the stored reply to an earlier request, without
// running it again.
func TestSnapshotBringsSessions(t *testing.T) {
	w := newWorld(t, 3, replica.Limits{LogBytes: 2000, LogBytesMax: 4000, FlushTicks: 2, SnapshotChunkBytes: 300})
	w.until("a formed cluster with a master for each partition", w.mastered)
	masters := func(partition uint64) string { return w.nodes["N2"].node.Route().GetMasters()[partition] }
	w.until("a master on N1", func() bool { return slices.Contains(w.nodes["N2"].node.Route().GetMasters()[1:], "N1") })
	key, partition := "", uint64(0)
	for i := 0; key == ""; i++ {
		r := w.call("N2", fmt.Sprintf("alice%d", i), "Add", &counterpb.AddRequest{Delta: 1}, nil)
		if masters(r.GetPartition()) == "N1" {
			key = fmt.Sprintf("alice%d", i)
			partition = r.GetPartition()
		}
	}
	w.down("N1")
	id := &messages.RequestID{Client: []byte("0123456789abcdef"), Sequence: 1, LowWater: 1}
	first := w.call("N2", key, "Add", &counterpb.AddRequest{Delta: 5}, id)
	for i := range 300 {
		w.call("N2", fmt.Sprintf("k%d", i%40), "Add", &counterpb.AddRequest{Delta: 1}, nil)
	}
	w.ticks(40)
	w.start("N1", 3)
	w.up("N1")
	w.until("N1 to equal N2", func() bool { return w.equal(t) })
	if got := w.nodes["N1"].disk.holds(t, partition).applied.GetGeneration(); got != 1 {
		t.Fatalf("the rows on N1 have generation %d, want 1: no snapshot arrived", got)
	}
	for range 20 {
		w.until("masters everywhere", w.mastered)
		master := w.nodes["N1"].node.Route().GetMasters()[partition]
		if master == "N1" {
			break
		}
		w.down(master)
		w.until("another master", func() bool {
			now := w.nodes["N1"].node.Route().GetMasters()[partition]
			return now != "" && now != master
		})
		w.start(master, 3)
		w.up(master)
	}
	again := w.call("N1", key, "Add", &counterpb.AddRequest{Delta: 5}, proto.CloneOf(id))
	if !again.GetReplayed() || w.value(again) != w.value(first) {
		t.Errorf("the second answer is %v, the first was %v", again, first)
	}
	if w.nodes["N1"].node.Route().GetMasters()[partition] != "N1" {
		t.Error("N1 did not become the master")
	}
}

// The links to the slave break for a moment during a snapshot, which then continues.
func TestSnapshotSurvivesBrokenLink(t *testing.T) {
	w := behind(t, replica.Limits{SnapshotChunkBytes: 60, SnapshotRate: 20 * 100})
	// newest is the newest piece of each partition's stream that was received.
	newest := map[uint64]uint64{}
	broken := false
	again := 0
	ended := false
	w.lose = func(to string, message any) bool {
		if c := chunkOf(message); c != nil && !ended {
			if c.GetNumber() == 0 && newest[c.GetPartition()] > 0 {
				again++
			}
			newest[c.GetPartition()] = max(newest[c.GetPartition()], c.GetNumber())
			ended = c.GetLast()
		}
		return broken && to == "N1"
	}
	w.up("N1")
	amid := func() bool {
		for _, n := range newest {
			if n >= 4 && !ended {
				return true
			}
		}
		return false
	}
	w.until("pieces in flight", amid)
	links := func(up bool) {
		for _, id := range []string{"N2", "N3"} {
			w.nodes[id].node.PeerEvent("N1", up)
			w.nodes["N1"].node.PeerEvent(id, up)
		}
	}
	broken = true
	links(false)
	w.ticks(10)
	if !amid() {
		t.Fatal("the snapshot ended without a link")
	}
	broken = false
	links(true)
	w.until("N1 to equal N2", func() bool { return w.equal(t) })
	if again > 0 || !ended {
		t.Errorf("the stream was restarted %d times", again)
	}
}

// The slave restarts three times during a snapshot. The stream continues where the
// slave's store ends, even if the master has received a confirmation for later pieces.
func TestSnapshotContinuesAfterRestart(t *testing.T) {
	w := behind(t, replica.Limits{SnapshotChunkBytes: 30, SnapshotRate: 20 * 60, SnapshotAwayTicks: 200})
	type stream struct{ partition, term, attempt uint64 }
	newest, most, ended := map[stream]uint64{}, map[uint64]uint64{}, map[uint64]bool{}
	streams, resumed := map[uint64]map[stream]bool{}, 0
	w.lose = func(_ string, message any) bool {
		if c := chunkOf(message); c != nil {
			s := stream{c.GetPartition(), c.GetTerm(), c.GetAttempt()}
			newest[s] = max(newest[s], c.GetNumber())
			most[s.partition] = max(most[s.partition], c.GetNumber())
			ended[s.partition] = ended[s.partition] || c.GetLast()
			if newest[s] > 0 {
				if streams[s.partition] == nil {
					streams[s.partition] = map[stream]bool{}
				}
				streams[s.partition][s] = true
			}
		}
		_, body, _ := actor.UnwrapEnvelope(message)
		if a, ok := body.(*messages.SnapshotAck); ok {
			if a.GetResume() {
				resumed++
			}
		}
		return false
	}
	w.up("N1")
	for processID := range uint64(3) {
		amid := func() bool {
			for p, n := range most {
				if n >= 6+4*processID && !ended[p] {
					return true
				}
			}
			return false
		}
		var before []map[string][]byte // at the end of each tick
		w.until("pieces in flight", func() bool {
			before = append(before, w.nodes["N1"].disk.staged())
			return amid()
		})
		w.down("N1")
		back := before[max(0, len(before)-4):]
		for !begun(back[0], back[len(back)-1]) { // otherwise it would be another stream
			back = back[1:]
		}
		w.nodes["N1"].disk.unstage(back[0])
		w.ticks(110) // longer than a stall
		w.start("N1", 3)
		w.up("N1")
	}
	w.until("N1 to equal N2", func() bool { return w.equal(t) })
	for p, s := range streams {
		if len(s) > 1 {
			t.Errorf("partition %d needed %d streams, want one that continues: %v", p, len(s), s)
		}
	}
	if resumed == 0 {
		t.Error("no master was asked to continue at an earlier piece")
	}
	if left := w.nodes["N1"].disk.incomings(); left > 0 {
		t.Errorf("%d rows of incoming snapshots remain", left)
	}
}

// staged returns the rows of incomplete snapshots, and their status rows.
func (m *memory) staged() map[string][]byte {
	found := map[string][]byte{}
	for key, value := range m.All() {
		if (key[0] == 0x02 && key[len(key)-1] == 'i') || (key[0] == 0x04 && !m.hasChild(key)) {
			found[key] = value
		}
	}
	return found
}

// hasChild reports whether a replicated row belongs to the current generation.
func (m *memory) hasChild(key string) bool {
	space := binary.BigEndian.Uint64([]byte(key[1:9]))
	applied := &messages.AppliedRow{}
	value, _, _ := m.Get(append(binary.BigEndian.AppendUint64([]byte{0x02}, space&(1<<48-1)), 'a'))
	_ = proto.Unmarshal(value, applied)
	return space>>48 == uint64(applied.GetGeneration())
}

// begun reports whether all streams in progress in later were already in progress in
// before.
func begun(before, later map[string][]byte) bool {
	for key := range later {
		if _, found := before[key]; !found && key[0] == 0x02 {
			return false
		}
	}
	return true
}

// unstage removes the newest pieces from the disk: they were written but not synced.
func (m *memory) unstage(before map[string][]byte) {
	for key := range m.staged() {
		m.Edit(rows.Op{Kind: rows.Delete, Key: []byte(key)})
	}
	for key, value := range before {
		m.Edit(rows.Op{Kind: rows.Put, Key: []byte(key), Value: value})
	}
}

// incomings counts the status rows of incomplete snapshots.
func (m *memory) incomings() int {
	n := 0
	for key := range m.All() {
		if key[0] == 0x02 && key[len(key)-1] == 'i' {
			n++
		}
	}
	return n
}

// The master of a snapshot stops during it. The next master starts another one, and the
// data of the first is removed.
func TestSnapshotOfAnotherMaster(t *testing.T) {
	w := behind(t, replica.Limits{SnapshotChunkBytes: 60, SnapshotRate: 20 * 100})
	sender, pieces, other := "", 0, 0
	w.lose = func(to string, message any) bool {
		if c := chunkOf(message); c != nil && to == "N1" && c.GetPartition() > 0 {
			switch m := w.nodes["N2"].node.Route().GetMasters(); {
			case sender == "":
				pieces++
				if pieces > 6 {
					sender = m[c.GetPartition()]
				}
			case !w.nodes[sender].down:
			default:
				other++
			}
		}
		return false
	}
	w.up("N1")
	w.until("pieces in flight", func() bool { return sender != "" })
	w.down(sender)
	w.until("pieces of another master", func() bool { return other > 0 })
	w.ticks(20)
	w.start(sender, 3)
	w.up(sender)
	w.until("N1 to equal N2", func() bool { return w.equal(t) })
	if left := w.nodes["N1"].disk.incomings(); left > 0 {
		t.Errorf("%d rows of incoming snapshots remain", left)
	}
}
