package node

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors/replica"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/actors/ringowner"
	"github.com/ringmaster/ringmaster/examples/counter/counterpb"
	"github.com/ringmaster/ringmaster/messages"
)

// stillness records the hold of one partition.
type stillness struct {
	held     *messages.HeldPartition
	view     *rows.View
	released *messages.HeldPartition
}

func (w *world) hold(p uint64) *stillness {
	s := &stillness{}
	w.nodes[w.masterOf(p)].node.Hold(p,
		&replica.Hold{ID: "one", Reply: func(h *messages.HeldPartition, v *rows.View) { s.held, s.view = h, v }})
	w.settle()
	return s
}

func (w *world) release(at string, p uint64, s *stillness) {
	w.nodes[at].node.Release(p, &replica.Release{ID: "one", Reply: func(h *messages.HeldPartition) { s.released = h }})
	w.settle()
}

// chunks reads a view to its end.
func chunks(t testing.TB, v *rows.View) (list []*messages.BackupChunk) {
	t.Helper()
	check := &rows.BackupCheck{}
	for {
		c, err := v.Next()
		if err != nil {
			t.Fatal(err)
		}
		if c == nil {
			break
		}
		if err := check.Add(c.GetPartition(), c); err != nil {
			t.Fatal(err)
		}
		list = append(list, c)
	}
	if !check.Done() {
		t.Fatal("the view has no last chunk")
	}
	return list
}

func addTo(at string, w *world, key string) *reply {
	payload, err := proto.Marshal(&counterpb.AddRequest{Delta: 1})
	if err != nil {
		w.t.Fatal(err)
	}
	return w.submit(at, &messages.Call{Id: 1, Kind: "counter", Key: key, Method: "Add", Payload: payload})
}

// While a master is paused, nothing happens in its partition. After the release it
// processes all waiting requests.
func TestHold(t *testing.T) {
	for _, defect := range []string{"", "backup-without-hold"} {
		t.Run("defect="+defect, func(t *testing.T) {
			w := newWorld(t, 3, replica.Limits{})
			w.settled()
			w.defect = defect
			p := ring.Partition("counter", "alice", w.parts)
			w.call("N1", "alice", "Add", &counterpb.AddRequest{Delta: 7}, nil)
			s := w.hold(p)
			w.until("an answer to the hold", func() bool { return s.held != nil })
			if s.held.GetProblem() != "" || s.view == nil {
				t.Fatalf("held %v", s.held)
			}
			waiting := addTo("N2", w, "alice")
			w.ticks(5)
			if still := waiting.Reply == nil; still != (defect == "") {
				t.Errorf("a command waits while the master is paused: %t", still)
			}
			w.release(w.masterOf(p), p, s)
			w.until("the release", func() bool { return s.released != nil })
			if s.released.GetProblem() != "" {
				t.Errorf("the release: %v", s.released)
			}
			if got := w.value(w.await(waiting)); got != 8 {
				t.Errorf("the waiting command returned %d, want 8", got)
			}
			if got := stateIn(t, chunks(t, s.view), "alice"); got != 7 {
				t.Errorf("the view has %d, want 7", got)
			}
		})
	}
}

// stateIn returns the counter's value in a backup.
func stateIn(t *testing.T, list []*messages.BackupChunk, key string) int64 {
	t.Helper()
	for _, c := range list {
		for _, row := range c.GetRows() {
			parsed, err := rows.Parse(row)
			if err != nil {
				t.Fatal(err)
			}
			if a, ok := parsed.Value.(*messages.ActorRow); ok && parsed.Key == key {
				state := &counterpb.Counter{}
				if err := proto.Unmarshal(a.GetState(), state); err != nil {
					t.Fatal(err)
				}
				return state.GetValue()
			}
		}
	}
	return 0
}

// A pause ends by itself if the backup's driver is gone.
func TestHoldExpires(t *testing.T) {
	w := newWorld(t, 3, replica.Limits{HoldTicks: 10})
	w.settled()
	p := ring.Partition("counter", "alice", w.parts)
	s := w.hold(p)
	w.until("an answer to the hold", func() bool { return s.held != nil })
	waiting := addTo("N2", w, "alice")
	w.ticks(20)
	if waiting.Reply == nil {
		t.Error("a command still waits after the time limit of the pause")
	}
	w.release(w.masterOf(p), p, s)
	w.until("the release", func() bool { return s.released != nil })
	if s.released.GetProblem() == "" {
		t.Error("releasing an expired pause reported no problem")
	}
}

// An isolated master cannot confirm that it was the master until the end of the pause.
func TestHoldOfIsolatedMaster(t *testing.T) {
	for _, defect := range []string{"", "backup-unconfirmed"} {
		t.Run("defect="+defect, func(t *testing.T) {
			w := newWorld(t, 3, replica.Limits{HoldTicks: 400})
			w.settled()
			w.defect = defect
			p := ring.Partition("counter", "alice", w.parts)
			master := w.masterOf(p)
			s := w.hold(p)
			w.until("an answer to the hold", func() bool { return s.held != nil })
			w.lose = func(to string, message any) bool {
				_, body, _ := actor.UnwrapEnvelope(message)
				_, frame := body.(*messages.RaftBatch)
				return frame && to == master
			}
			w.release(master, p, s)
			sound := s.released == nil || s.released.GetProblem() != ""
			if sound != (defect == "") {
				t.Errorf("the isolated master reports %v", s.released)
			}
			w.ticks(60)
			if s.released == nil {
				t.Fatal("the release was never answered")
			}
			if defect == "" && s.released.GetProblem() == "" {
				t.Errorf("later it reports %v", s.released)
			}
		})
	}
}

// saved is a backup in memory.
type saved map[uint64][]*messages.BackupChunk

// save creates a backup of a world.
func (w *world) save() saved {
	w.t.Helper()
	list := make([]*stillness, w.parts+1)
	for p := range uint64(w.parts) + 1 {
		list[p] = w.hold(p)
	}
	w.until("all masters to pause", func() bool {
		for _, s := range list {
			if s.held == nil {
				return false
			}
		}
		return true
	})
	out := saved{}
	for p, s := range list {
		if s.held.GetProblem() != "" {
			w.t.Fatalf("partition %d: %s", p, s.held.GetProblem())
		}
		w.release(w.masterOf(uint64(p)), uint64(p), s)
		w.until("the release", func() bool { return s.released != nil })
		out[uint64(p)] = chunks(w.t, s.view)
	}
	return out
}

// restoring sends a restore command to the ring's table and returns the epoch.
func (w *world) restoring(at string, m *messages.RestoreRequest) uint64 {
	w.t.Helper()
	payload, err := proto.Marshal(m)
	if err != nil {
		w.t.Fatal(err)
	}
	r := w.await(w.submit(at,
		&messages.Call{Kind: ring.SystemKind, Key: ring.TableKey, Method: ringowner.Restore.Name(), Payload: payload}))
	change := &messages.RingChange{}
	if err := proto.Unmarshal(r.GetPayload(), change); err != nil || r.GetCode() != messages.Code_CODE_OK {
		w.t.Fatalf("Restore %v: %v", m, r)
	}
	w.until("every node to have the table", func() bool {
		for _, id := range w.order {
			if !w.nodes[id].down && w.nodes[id].node.Table().GetEpoch() < change.GetEpoch() {
				return false
			}
		}
		return true
	})
	return change.GetEpoch()
}

// step sends a chunk to a partition until it is accepted or refused.
func (w *world) step(s *messages.RestoreStep) *messages.RestoreState {
	w.t.Helper()
	var state *messages.RestoreState
	w.until("an answer to a chunk", func() bool {
		master := w.masterOf(s.GetPartition())
		if master == "" || w.nodes[master].down {
			return false
		}
		state = nil
		w.nodes[master].node.Restore(s.GetPartition(), &replica.Restore{Step: s, Reply: func(got *messages.RestoreState) { state = got }})
		w.ticks(2)
		return state != nil && !state.GetElsewhere() && state.GetProblem() == ""
	})
	return state
}

func stepOf(c *messages.BackupChunk, epoch uint64) *messages.RestoreStep {
	data, err := proto.MarshalOptions{Deterministic: true}.Marshal(c)
	if err != nil {
		panic(err)
	}
	return &messages.RestoreStep{
		Backup: "b1", Epoch: epoch, Number: c.GetNumber(), Chunk: data, Last: c.GetLast(), Partition: c.GetPartition(),
	}
}

// TestRestore restores a backup into another cluster, while a node dies. No client is
// served before it is complete. Then everything is there, including sessions: they did
// not expire although clocks jumped by a day before the backup and after it.
func TestRestore(t *testing.T) {
	from := newWorld(t, 3, replica.Limits{SnapshotChunkBytes: 120})
	from.until("masters", from.mastered)
	for i := range 30 {
		from.call("N1", fmt.Sprintf("k%d", i), "Add", &counterpb.AddRequest{Delta: int64(i)},
			&messages.RequestID{Client: fmt.Appendf(nil, "0123456789abcd%02d", i), Sequence: 1, LowWater: 1})
	}
	day := int64(24 * time.Hour)
	from.ahead = map[string]int64{"N1": day, "N2": day, "N3": day}
	for i := range 30 {
		from.call("N1", fmt.Sprintf("k%d", i), "Add", &counterpb.AddRequest{}, nil)
	}
	backup := from.save()

	to := newWorld(t, 3, replica.Limits{})
	to.ahead = map[string]int64{"N1": 2 * day, "N2": 2 * day, "N3": 2 * day}
	to.until("masters", to.mastered)
	for i := range 30 { // reading an actor before must not hide the restored one
		to.count("N2", fmt.Sprintf("k%d", i))
	}
	epoch := to.restoring("N2", &messages.RestoreRequest{Backup: "b1"})
	for p := uint64(1); p <= uint64(to.parts); p++ {
		for i, c := range backup[p] {
			if p == 2 && i == len(backup[p])/2 {
				to.down("N1")
			}
			step := stepOf(c, epoch)
			step.Later = to.now + 2*day - (from.now + day)
			for range 2 { // a repeated chunk has no effect
				if s := to.step(step); s.GetRefused() != "" || s.GetProgress().GetNext() != uint64(i+1) {
					t.Fatalf("partition %d, chunk %d: %v", p, i, s)
				}
			}
			if r := to.await(addTo("N3", to, "k3")); r.GetCode() != messages.Code_CODE_UNAVAILABLE ||
				!strings.Contains(r.GetMessage(), "b1") {
				t.Fatalf("during the restore a command returned %v", r)
			}
		}
	}
	to.start("N1", 3)
	to.up("N1")
	to.restoring("N2", &messages.RestoreRequest{Backup: "b1", Done: true})
	to.until("masters", to.mastered)
	for i := range 30 {
		key := fmt.Sprintf("k%d", i)
		to.until("an answer", func() bool {
			return to.call("N3", key, "Get", &counterpb.GetRequest{}, nil).GetCode() == messages.Code_CODE_OK
		})
		if got := to.count("N2", key); got != int64(i) {
			t.Errorf("%s is %d, want %d", key, got, i)
		}
		again := to.call("N1", key, "Add", &counterpb.AddRequest{Delta: int64(i)},
			&messages.RequestID{Client: fmt.Appendf(nil, "0123456789abcd%02d", i), Sequence: 1, LowWater: 1})
		if to.value(again) != int64(i) || !again.GetReplayed() {
			t.Errorf("the repeated command on %s returned %v", key, again)
		}
	}
}

// A partition that received only a part of a backup serves no client, even if the table
// reports a completed restore.
func TestPartialRestoreServesNobody(t *testing.T) {
	from := newWorld(t, 3, replica.Limits{SnapshotChunkBytes: 120})
	from.settled()
	for i := range 40 {
		from.call("N1", fmt.Sprintf("k%d", i), "Add", &counterpb.AddRequest{Delta: 1}, nil)
	}
	backup := from.save()
	p := ring.Partition("counter", "k1", from.parts)
	if len(backup[p]) < 2 {
		t.Fatal("the backup has only one chunk")
	}
	for _, defect := range []string{"", "restore-open"} {
		to := newWorld(t, 3, replica.Limits{})
		to.until("masters", to.mastered)
		to.defect = defect
		epoch := to.restoring("N2", &messages.RestoreRequest{Backup: "b1"})
		if s := to.step(stepOf(backup[p][0], epoch)); s.GetRefused() != "" {
			t.Fatal(s.GetRefused())
		}
		to.restoring("N2", &messages.RestoreRequest{Backup: "b1", Done: true})
		to.ticks(20)
		r := to.await(addTo("N3", to, "k1"))
		if shut := r.GetCode() == messages.Code_CODE_UNAVAILABLE; shut != (defect == "") {
			t.Errorf("with defect %q a command returned %v", defect, r)
		}
	}
}

// A restore is refused into a partition with data, from corrupt data, and out of order.
func TestRefusedRestores(t *testing.T) {
	w := newWorld(t, 3, replica.Limits{SnapshotChunkBytes: 120})
	w.settled()
	for i := range 12 {
		w.call("N1", fmt.Sprintf("k%d", i), "Add", &counterpb.AddRequest{Delta: 1}, nil)
	}
	backup := w.save()
	epoch := w.restoring("N1", &messages.RestoreRequest{Backup: "b1"})
	p := ring.Partition("counter", "k1", w.parts)
	if s := w.step(stepOf(backup[p][0], epoch)); !strings.Contains(s.GetRefused(), "not empty") {
		t.Errorf("into a partition with actors: %v", s)
	}

	fresh := newWorld(t, 3, replica.Limits{})
	fresh.until("masters", fresh.mastered)
	epoch = fresh.restoring("N1", &messages.RestoreRequest{Backup: "b1"})
	for _, damage := range []struct {
		what string
		do   func(c *messages.BackupChunk)
	}{
		{"a changed value", func(c *messages.BackupChunk) { c.Rows[0].Value = append([]byte("x"), c.Rows[0].GetValue()...) }},
		{"a changed key", func(c *messages.BackupChunk) { c.Rows[0].Key[1] ^= 1 }},
		{"a lost row", func(c *messages.BackupChunk) { c.Rows = c.GetRows()[1:] }},
		{"another partition", func(c *messages.BackupChunk) { c.Partition++ }},
		{"a failure", func(c *messages.BackupChunk) { c.Failure = "interrupted" }},
	} {
		c := proto.CloneOf(backup[p][0])
		damage.do(c)
		s := stepOf(c, epoch)
		s.Partition = p
		if got := fresh.step(s); got.GetRefused() == "" {
			t.Errorf("%s: %v, want a refusal", damage.what, got)
		}
	}
	other := stepOf(backup[p][0], epoch)
	if s := fresh.step(other); s.GetRefused() != "" {
		t.Fatalf("the intact chunk: %v", s)
	}
	other.Backup, other.Number = "b2", 1
	if s := fresh.step(other); !strings.Contains(s.GetRefused(), "b1") {
		t.Errorf("a chunk of another backup: %v", s)
	}
}
