package outbox

import (
	"slices"
	"testing"

	"github.com/ringmaster/ringmaster/actors/replica/internal/apply"
	"github.com/ringmaster/ringmaster/actors/replica/internal/failing"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/internal/history"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// receiver is the partition of all sends.
const receiver = 2

// newMaster returns an outbox whose log has the undelivered sends with these numbers.
func newMaster(level uint32, base *messages.AppliedRow, undelivered ...uint64) *Outbox {
	env := shared.NewEnv(shared.NewNode(shared.Config{
		Clock:       func() int64 { return 1e18 },
		Table:       func() *messages.Table { return &messages.Table{Level: level} },
		PartitionOf: func(string, string) uint64 { return receiver },
	}), 1, 1)
	env.Woken = true // no actor takes a wakeup
	state := apply.New(env, &apply.Buffers{})
	state.Reset(base)
	o := New(env, state, failing.NewList(env, state, nil))
	for _, n := range undelivered {
		turn := &messages.Turn{Sends: []*messages.Send{{Partition: receiver, Sequence: n}}}
		o.replay(&messages.Entry{Turns: []*messages.Turn{turn}})
	}
	return o
}

// replay is Load for one entry.
func (o *Outbox) replay(e *messages.Entry) {
	s := &search{next: []uint64{searched}, delivered: map[streamID]uint64{}}
	o.search = s
	o.replayReports(e)
	o.search = nil
	o.replaySends(e, 1, s.delivered)
}

func (o *Outbox) commitSend() uint64 {
	turn := &messages.Turn{Sends: []*messages.Send{{}}}
	o.Number(0, turn.GetSends())
	o.Committed(turn, 2)
	return turn.GetSends()[0].GetSequence()
}

// answerAll answers every undelivered send, and returns the ranges that the next entry reports.
func (o *Outbox) answerAll(code messages.Code) (reported [][2]uint64) {
	st := o.stream(streamID{0, receiver})
	entry := &messages.Entry{}
	for _, s := range slices.Clone(st.sends) {
		o.attemptEnded(st, s, &messages.Reply{Code: code})
	}
	o.ReportDelivered(entry)
	for _, d := range entry.GetDelivered() {
		reported = append(reported, [2]uint64{d.GetFrom(), d.GetSequence()})
	}
	return reported
}

func TestReportsLeaveOutTheGap(t *testing.T) {
	o := newMaster(ring.Level5, &messages.AppliedRow{}, 7, 8)
	first := o.commitSend()
	second := o.commitSend()
	want := [][2]uint64{{7, 8}, {first, second}}
	if got := o.answerAll(messages.Code_CODE_OK); !slices.Equal(got, want) || !o.Idle() {
		t.Errorf("the entry reports %v, want %v", got, want)
	}
}

func TestStreamsOfOneMasterStartAtTheSameTime(t *testing.T) {
	o := newMaster(ring.Level5, &messages.AppliedRow{})
	first := o.commitSend()
	o.env.Cfg.ClusterTime = func() (int64, bool) { return 2e18, true }
	other := []*messages.Send{{}}
	o.Number(1, other)
	if want := history.Skip(0, 1e18) + 1; first != want || other[0].GetSequence() != want {
		t.Errorf("the streams start at %d and %d, want %d", first, other[0].GetSequence(), want)
	}
}

func TestReplayIgnoresPartitionsThatASplitHasMoved(t *testing.T) {
	o := newMaster(ring.Level5, &messages.AppliedRow{})
	o.replay(&messages.Entry{
		Turns:     []*messages.Turn{{Offset: 1, Sends: []*messages.Send{{Partition: receiver, Sequence: 2}}}},
		Delivered: []*messages.Delivered{{Offset: 1, Partition: receiver, From: 1, Sequence: 1}},
	})
	if !o.Idle() {
		t.Errorf("got %d sends", o.Count())
	}
}

func TestReusedNumberIsNotCountedAsDelivered(t *testing.T) {
	o := newMaster(ring.Level4, &messages.AppliedRow{}, 7, 8)
	o.commitSend()
	o.commitSend()
	want := [][2]uint64{{7, 8}}
	if got := o.answerAll(messages.Code_CODE_SESSION_EXPIRED); !slices.Equal(got, want) {
		t.Fatalf("the entry reports %v, want %v", got, want)
	}
	if o.stream(streamID{0, receiver}).sends[0].failure.Reason() == "" {
		t.Error("the new send is not failing")
	}
}

func TestNoGapBetweenStoredSendsBelowLevel5(t *testing.T) {
	recovered := &messages.AppliedRow{RecoveredIndex: 1}
	if got := newMaster(ring.Level4, recovered, 7).commitSend(); got != 8 {
		t.Errorf("send %d follows the stored send 7", got)
	}
	if got := newMaster(ring.Level4, &messages.AppliedRow{}).commitSend(); got != 1 {
		t.Errorf("without a recovery, the first send has the number %d", got)
	}
	if got := newMaster(ring.Level4, recovered).commitSend(); got < 1<<40 {
		t.Errorf("after a recovery, the first send has the number %d", got)
	}
}

func TestReplayTakesAllOfAnEntryThatConcernsIt(t *testing.T) {
	o := newMaster(ring.Level4, &messages.AppliedRow{})
	sends := []*messages.Send{{Partition: receiver, Sequence: 1}, {Partition: receiver, Sequence: 2}}
	o.replay(&messages.Entry{
		Turns:     []*messages.Turn{{Offset: 1}, {Sends: sends}},
		Delivered: []*messages.Delivered{{Offset: 1}, {Partition: receiver, From: 1, Sequence: 1}},
	})
	if o.Count() != 1 {
		t.Errorf("got %d sends, want one", o.Count())
	}
	if got := o.commitSend(); got != 3 {
		t.Errorf("send %d follows send 2", got)
	}
}

// Tags are stored, so they must not change.
func TestTagOfASenderIsThatOfItsActor(t *testing.T) {
	want := protocol.ActorTag("toy", "a")
	if got := SenderTag(actorOf("a")); got != want {
		t.Errorf("got %d, want %d", got, want)
	}
}

func TestTopicsGetRetriesAndReceiptsInOnePass(t *testing.T) {
	o := newMaster(ring.Level6, &messages.AppliedRow{})
	o.topics.retriesOf("news").RetryAll = true
	o.topics.receipts["sports"] = []*Attempt{{send: &outgoingSend{}}}
	var got []string
	o.topics.PassReceipts(func(topic string, _ *messages.TopicReceipts, _ func(*messages.Reply)) { got = append(got, topic) })
	if !slices.Equal(got, []string{"news", "sports"}) {
		t.Errorf("got turns of %v", got)
	}
}
