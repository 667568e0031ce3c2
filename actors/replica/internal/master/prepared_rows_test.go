package master

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/encoding/prototext"
	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/internal/apply"
	"github.com/ringmaster/ringmaster/actors/replica/internal/guard"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

func TestPreparedRowKeepsAllEffects(t *testing.T) {
	c := newGuardCell(t, guard.Command)
	for _, want := range []actors.Effects{
		{Version: 1},
		{Version: 1, Changed: true},
		{Version: 1, Deleted: true},
		{Version: 1, Deleted: true, Erased: true},
		{
			Version: 7, Changed: true, State: []byte("state"), Reply: []byte("reply"), Sample: []byte("sample"),
			Buckets: []*messages.BucketWrite{{Key: []byte("entry")}}, Sends: []*messages.Send{{Key: "receiver"}},
			Timers: []*messages.TimerChange{{Name: "timer"}}, Events: []*messages.Emitted{{Type: "event"}},
			Works: []*messages.Work{{Name: "task"}}, Canceled: []actors.CanceledTask{{Name: "task", Label: "label"}, {Name: "other"}},
		},
	} {
		got := effectsOf(preparedRow(c.act, c.turn, &want))
		wantExactly(t, "effects", fmt.Sprintf("%+v", *got), fmt.Sprintf("%+v", want))
		if len(want.Sends) > 0 {
			wantExactly(t, "shared with the row", got.Sends[0] == want.Sends[0] || got.Timers[0] == want.Timers[0] ||
				got.Works[0] == want.Works[0], false)
		}
	}
}

func TestPreparedRowKeepsOnlyWhatItsAnswerNeedsOfTheCause(t *testing.T) {
	c := newGuardCell(t, guard.AtomicSend)
	proto.Merge(c.turn.Atomic, &messages.AtomicSend{
		FromKind: "k", FromKey: "z", ReplyTo: "Done", CorrelationId: "id", Locked: []*messages.ActorName{{Key: "z"}},
		Rest: []*messages.Send{{}}, Began: 1, Patient: true,
	})
	wantProtoText(t, preparedRow(c.act, c.turn, &actors.Effects{}).GetTurn(), `kind: "counter" key: "a" method: "Add" behavior_version: 1
		cause {atomic {from_kind: "k" from_key: "z" reply_to: "Done" correlation_id: "id" locked {key: "z"}}}`)
}

func TestPreparedBytesCountEachPart(t *testing.T) {
	const size = 1000
	text := strings.Repeat("x", size)
	for format, times := range map[string]int{
		`turn {key: %q} sends {}`:                     2, // the send repeats it
		`turn {state {whole: %q}} sends {}`:           1,
		`turn {reply: %q} sends {}`:                   1,
		`turn {caller: %q} sends {}`:                  1,
		`turn {asked: %q} sends {}`:                   1,
		`turn {sample: %q} sends {}`:                  1,
		`turn {buckets {value: %q}} sends {}`:         1,
		`turn {cause {atomic {from_key: %q}}}`:        1,
		`turn {cause {delivery {give_up: %q}}}`:       1,
		`turn {events {payload: %q}} sends {}`:        1,
		`turn {} sends {key: %q}`:                     1,
		`turn {} sends {payload: %q}`:                 1,
		`turn {} sends {correlation_id: %q}`:          1,
		`turn {} sends {} sends {payload: %q}`:        1,
		`turn {} sends {} trace {trace_id: %q}`:       1,
		`turn {} sends {} canceled_tasks {label: %q}`: 1,
	} {
		row := &messages.PreparedTurn{}
		if err := prototext.Unmarshal(fmt.Appendf(nil, format, text), row); err != nil {
			t.Fatal(err)
		}
		wantExactly(t, format, preparedBytes(row)/size, times)
	}
	empty := &messages.PreparedTurn{Turn: &messages.Turn{}, Sends: []*messages.Send{{}}}
	wantExactly(t, "an empty turn", preparedBytes(empty), turnOverhead+sendOverhead)
}

// changePreparedRow replaces the master after a change of the only stored prepared turn.
func (f *fixture) changePreparedRow(change func(*messages.PreparedTurn)) {
	f.flush()
	list, _, _ := f.state.PreparedTurns()
	p := list[0]
	change(p.PreparedTurn)
	f.store.Edit(rows.PutMessage(f.preparedKeyOf(p.GetTurn().GetKey()), p.PreparedTurn))
	f.failOver()
}

func (f *fixture) preparedKeyOf(key string) []byte {
	return rows.Key(f.state.PartitionAt(1).Space, protocol.PreparedKey("counter", key))
}

func TestNewMasterRecordsTheTurnAsItWasPrepared(t *testing.T) {
	for _, hasKind := range []bool{true, false} {
		f := newLevel5Fixture(t)
		f.env.Table().Level = ring.Level5
		f.call(command("a", "Add", 5, 0))
		c := moveOf("a", "b", 1)
		c.Caller = "alice"
		c.Payload = append(moveOf("a", "overwritten", 0).GetPayload(), c.GetPayload()...)
		f.call(c)
		if !hasKind {
			delete(f.env.Cfg.Behaviors, "counter")
		}
		var want *messages.Turn
		f.changePreparedRow(func(p *messages.PreparedTurn) {
			want = p.GetTurn()
			want.Asked, want.DurationUs = "counter.Get", 12
		})
		wantExactly(t, "has a behavior of the node", f.activeCounter("a").Behavior == f.env.Cfg.Behaviors["counter"], hasKind)
		f.endNextWith(messages.Code_CODE_OK)
		proto.Merge(want, &messages.Turn{Version: 2, Decides: true, After: &messages.LogPosition{}, Caller: "alice"})
		if got := f.unflushedTurns()[0]; !proto.Equal(got, want) || got.GetContent() == 0 {
			t.Errorf("got {%v}, want {%v} with the digest of its content", got, want)
		}
	}
}

func TestRetryOfALoadedTurnHasAnUnknownOutcome(t *testing.T) {
	f := newLevel5Fixture(t)
	for range 2 {
		p := f.call(moveOf("a", "b", 1))
		f.failOver()
		wantStatuses(t, "OUTCOME_UNKNOWN", p)
	}
}

func TestRowThatIsMarkedAsCommittedNeedsNoSend(t *testing.T) {
	f := newLevel5Fixture(t)
	f.call(moveOf("a", "b", 1))
	f.changePreparedRow(func(p *messages.PreparedTurn) { p.Committed = true })
	wantExactly(t, "sends", len(f.inNetwork), 0)
	f.wantValues(t, map[string]int64{"a": 1})
}

// Each bit of flushes writes the rows after one step.
func TestCommittedLocksDoNotDependOnFlushes(t *testing.T) {
	const steps = 4
	for flushes := range 1 << steps {
		f := newLevel5Fixture(t)
		wantLocked := func(want bool) {
			t.Helper()
			list, _, err := f.state.PreparedTurns()
			if got := f.state.PartitionAt(1).MayBeLocked(counterNamed("a")); got != want || (len(list) == 1) != want || err != nil {
				t.Fatalf("flushes %04b: got %t with %v, %v; want %t", flushes, got, list, err, want)
			}
		}
		for step := range steps {
			prepares := step%2 == 0
			if prepares {
				f.call(moveOf("a", "b", 0))
				f.call(atomicOf(fmt.Sprint(step), "a", "", f.now+1, false)) // its conflict is a turn, but no decision
			} else {
				f.endNextWith(messages.Code_CODE_OK)
			}
			wantLocked(prepares)
			if flushes>>step&1 == 1 {
				f.flush()
				wantLocked(prepares)
			}
		}
	}
}

func TestTurnThatIsDecidedBeforeAFlushWritesNoPreparedRow(t *testing.T) {
	f := newLevel5Fixture(t)
	f.call(moveOf("a", "b", 1))
	f.deliverAll()
	for _, op := range f.state.Build(f.env.Term) {
		if slices.Equal(op.Key, f.preparedKeyOf("a")) {
			t.Errorf("got %v", op)
		}
	}
}

func TestDamagedPreparedRowStillLocks(t *testing.T) {
	for name, damage := range map[string]func(*fixture, []byte){
		"unreadable":  func(f *fixture, key []byte) { f.store.Corrupt(key) },
		"undecodable": func(f *fixture, key []byte) { f.store.Edit(rows.Op{Key: key, Value: []byte{0xff}}) },
	} {
		f := newLevel5Fixture(t)
		f.call(moveOf("a", "b", 1))
		f.flush()
		damage(f, f.preparedKeyOf("a"))
		wantExactly(t, name+": locked", f.state.PartitionAt(1).MayBeLocked(counterNamed("a")), true)
		wantExactly(t, name+": loading fails", f.transactions.load() != nil, true)
	}
}

func TestPreparedTurnNeedsItsSessionOnlyIfItIsNumbered(t *testing.T) {
	damage := errors.New("damaged")
	for sequence, want := range []error{nil, damage} {
		f := newLevel5Fixture(t)
		c := moveOf("a", "b", uint64(sequence))
		f.call(c)
		f.reset()
		f.sessions.get(f.state.PartitionAt(1), c.GetRequest().GetClient()).unreadable = damage
		wantExactly(t, "error", f.transactions.load(), want)
	}
}

// An older program must learn that it can't read the prepared state.
func TestPreparedTurnRaisesTheVersionOfItsKind(t *testing.T) {
	f := newLevel5Fixture(t)
	f.env.Cfg.Behaviors["counter"] = counter(actors.Version(2))
	f.call(moveOf("a", "b", 1))
	f.flush()
	wantProtoText(t, f.state.Base.GetKinds()[0], `kind: "counter" version: 2`)
}

func TestPreparedTurnsOmitPartitionsThatWereSplitOff(t *testing.T) {
	f := newLevel5Fixture(t)
	f.state.Applied++
	moved := &messages.Turn{Kind: "counter", Key: "a", Offset: uint32(f.state.Count()), Prepared: &messages.PreparedTurn{}}
	f.state.Add(f.env.Term, encode(&messages.Entry{Term: f.env.Term, Turns: []*messages.Turn{moved}}), nil)
	f.wantValues(t, nil)
}

// Without its row, the task would run again although its result is prepared.
func TestPreparedResultNeedsTheRowOfItsTask(t *testing.T) {
	f := newLevel5Fixture(t)
	row := &messages.PreparedTurn{}
	if err := prototext.Unmarshal([]byte(`turn {kind: "counter" key: "a" cause {work {id: 1}}} sends {}`), row); err != nil {
		t.Fatal(err)
	}
	pt := f.state.PartitionAt(1)
	task := rows.WorkKey(pt.Space, 1)
	f.store.Edit(rows.PutMessage(f.preparedKeyOf("a"), row), rows.PutMessage(task, &messages.Work{Name: "Echo"}))
	f.store.Corrupt(task)
	pt.Base.LastWork = 1
	f.tasks.Load(pt)
	wantExactly(t, "loading waits for a repair", rows.IsDamage(f.transactions.load()), true)
}

func TestPreparedRowRestoresItsRequest(t *testing.T) {
	c := newGuardCell(t, guard.Command)
	c.turn.took, c.turn.askedBefore = 5*time.Millisecond, "counter.Get"
	row := preparedRow(c.act, c.turn, &actors.Effects{})
	row.Trace = &messages.TraceContext{Hops: 2}
	f := newTwoPartitionFixture(t)
	loaded := f.ledger.startPrepared(apply.Prepared{Partition: f.state.PartitionAt(2), PreparedTurn: row})
	wantProtoText(t, loaded.req.Call, `kind: "counter" key: "a" method: "Add" trace {hops: 2}`)
	wantExactly(t, "partition", loaded.pt.Number, 2)
	wantExactly(t, "method", loaded.Method.String(), "counter.Add")
	wantExactly(t, "duration", loaded.took, c.turn.took)
	wantExactly(t, "asks", loaded.asked(), "counter.Get")
}

func TestDecisionsOfSeveralActorsWaitForARepair(t *testing.T) {
	f := newLevel5Fixture(t)
	for _, key := range []string{"a", "b"} {
		f.call(command(key, "Add", 1, 0))
		f.call(moveOf(key, "x", 0))
	}
	f.flush()
	f.failOver()
	repaired := f.store.Clone()
	for _, key := range []string{"a", "b"} {
		f.store.Corrupt(rows.ActorKey(f.state.PartitionAt(1).Space, counterNamed(key)))
		f.endNextWith(messages.Code_CODE_OK)
	}
	wantExactly(t, "waiting decisions", len(f.transactions.ready), 2)
	*f.store = *repaired
	f.ticks(1)
	f.wantValues(t, map[string]int64{"a": 2, "b": 2})
}

// Its client has no answer in the log yet, but must not be told that its session has expired.
func TestLoadedTurnMakesItsSessionKnown(t *testing.T) {
	f := newLevel5Fixture(t)
	f.call(moveOf("a", "b", 2))
	f.failOver()
	next := command("c", "Add", 1, 3)
	next.Request.LowWater = 2
	wantStatuses(t, "1", f.call(next))
}
