package rows

import (
	"errors"
	"fmt"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

func sampleEntry(turns int) *messages.Entry {
	e := &messages.Entry{Term: 7, Time: 1 << 60, Leap: -3e9}
	for i := range turns {
		e.Turns = append(e.Turns, &messages.Turn{
			Kind: "counter", Key: fmt.Sprintf("key-%d", i), Method: "Add", BehaviorVersion: 1, Version: uint64(i), Digest: 1 << 63,
			Request: &messages.RequestID{Client: []byte("0123456789abcdef"), Sequence: uint64(i), LowWater: 1},
			State:   &messages.StateChange{Change: &messages.StateChange_Whole{Whole: make([]byte, 64)}}, Reply: []byte{8, 1},
		})
	}
	e.Turns = append(e.Turns, &messages.Turn{
		Kind: "counter", Key: "k", Rejection: &messages.Rejection{Code: "no", Message: "not now"},
		State: &messages.StateChange{Change: &messages.StateChange_Deleted{Deleted: true}},
	}, rareTurn(), stepTurn(nil), stepTurn(&messages.Rejection{Code: "failed"}))
	e.Turns = append(e.Turns, transactionTurns(fmt.Sprint(turns))...)
	e.Indexes = []*messages.IndexChange{
		{Key: []byte("new"), Offset: 2},
		{Operation: messages.IndexOperation_INDEX_OPERATION_DELETE, Key: []byte("old")},
		{Operation: messages.IndexOperation_INDEX_OPERATION_DELETE_PREFIX, Key: []byte("all")},
		{Key: []byte("row"), Value: []byte("v")},
	}
	e.Delivered = []*messages.Delivered{{Partition: 3, Sequence: 9}, {Partition: 4, Sequence: 1}}
	return e
}

// stepTurn ends a task and starts the next one. With a failure, its parts are left to protobuf.
func stepTurn(failure *messages.Rejection) *messages.Turn {
	return &messages.Turn{
		Kind: "order", Key: "o", Method: "StepEnded", Version: 4, Content: 5,
		Timers: []*messages.TimerChange{{Name: "wake", WasDue: 5, Timer: &messages.Timer{Due: 6, Method: "Wake", Payload: []byte("p")}}},
		Works: []*messages.Work{{
			Id: 2, Name: "Charge", Payload: []byte("p"), Done: "StepEnded", Label: "l", Uid: "u",
			IfFailed: &messages.Compensation{Method: "StepEnded", Payload: []byte("f")},
			State:    &messages.TaskState{Attempt: 1, Node: "n1", LastError: failure},
		}},
		Cause: &messages.Cause{Cause: &messages.Cause_Work{Work: &messages.WorkDone{Id: 1, Attempt: 3, Error: failure}}},
	}
}

// transactionTurns are the turns of a transaction of three actors.
func transactionTurns(key string) []*messages.Turn {
	id, after := &messages.RequestID{Client: []byte("tx1"), Sequence: 16, LowWater: 1}, &messages.LogPosition{Partition: 2, Index: 3}
	send := &messages.Send{Kind: "seat", Key: key, Method: "Take", Payload: []byte("p"), FromKind: "wallet", FromKey: key}
	cause := func(locked ...*messages.ActorName) *messages.Cause {
		atomic := &messages.AtomicSend{FromKind: "wallet", FromKey: key, Locked: locked}
		return &messages.Cause{Cause: &messages.Cause_Atomic{Atomic: atomic}}
	}
	first := &messages.ActorName{Kind: "wallet", Key: key}
	simple := &messages.Turn{
		Kind: "wallet", Key: key, Method: "Pay", Request: id, Digest: 7, Reply: []byte("r"), Caller: "app", DurationUs: 4,
		State: &messages.StateChange{Change: &messages.StateChange_Whole{Whole: []byte(key)}},
	}
	rich := &messages.Turn{Kind: "seat", Key: key, Cause: cause(first), Buckets: []*messages.BucketWrite{{Bucket: "b", Key: []byte(key)}}}
	return []*messages.Turn{
		{Kind: "wallet", Key: key, Prepared: &messages.PreparedTurn{Turn: simple, Sends: []*messages.Send{send}, Request: id, Began: 5}},
		{Kind: "seat", Key: key, After: after, Prepared: &messages.PreparedTurn{Turn: rich, Sends: []*messages.Send{send}}},
		{Kind: "seat", Key: "last", Request: id, After: after, Cause: cause(first, &messages.ActorName{Kind: "seat", Key: key})},
		{Kind: "seat", Key: key, Request: id, After: after, Cause: cause(first), Decides: true},
	}
}

// rareTurn has every effect that most turns have not.
func rareTurn() *messages.Turn {
	return &messages.Turn{
		Kind: "order", Key: "o", Method: "Place", Version: 3, Fenced: true,
		State: &messages.StateChange{
			Change: &messages.StateChange_Delta{Delta: &messages.StateDelta{Prefix: 1, Suffix: 2, Middle: []byte("x")}},
		},
		Buckets: []*messages.BucketWrite{
			{Bucket: "lines", Key: []byte("k"), Value: []byte("v")}, {Bucket: "lines", Key: []byte("l"), Deleted: true},
		},
		Sends: []*messages.Send{{
			Partition: 1, Sequence: 2, Kind: "stock", Key: "s", Method: "Take", Payload: []byte("p"),
			IfRejected: &messages.Compensation{Method: "Undo", Payload: []byte("u")},
		}},
		Timers: []*messages.TimerChange{
			{Name: "t", WasDue: 5, Timer: &messages.Timer{Due: 6, Method: "M", Every: 7, Policy: messages.TimerPolicy_TIMER_POLICY_ALL}},
			{Name: "u", WasDue: 1},
		},
		Events: []*messages.Emitted{{Type: "e", Payload: []byte("p")}},
		Works:  []*messages.Work{{Id: 1, Name: "w", Payload: []byte("p"), Done: "Done", IfFailed: &messages.Compensation{Method: "F"}}},
		Cause: &messages.Cause{
			Cause: &messages.Cause_Delivery{
				Delivery: &messages.Delivery{Source: 1, Sequence: 2, FromKind: "a", FromKey: "b", After: 1, LowWater: 1, GiveUp: "g"},
			},
		},
	}
}

// FuzzDecodeEffects holds decodeEffects equal to proto.Unmarshal on everything
// that a program could have written.
func FuzzDecodeEffects(f *testing.F) {
	for _, n := range []int{0, 1, 3} {
		b, err := proto.Marshal(sampleEntry(n))
		if err != nil {
			f.Fatal(err)
		}
		f.Add(b)
	}
	for _, e := range append(unusualTransactions(), wideEntry("a", 3), wideEntry("a", protocol.TransactionActorsMax)) {
		f.Add(PutMessage(nil, e).Value)
	}
	f.Fuzz(func(t *testing.T, b []byte) {
		want := &messages.Entry{}
		err := proto.Unmarshal(b, want)
		if err == nil {
			// What a program writes: each field once, in order.
			b, err = (proto.MarshalOptions{Deterministic: true}).Marshal(want)
			if err != nil {
				return
			}
		}
		got, errGot := DecodeEffects(b)
		if err != nil {
			return // garbage: no panic is all that is asked
		}
		known := proto.CloneOf(want)
		discardUnknown(known)
		if !proto.Equal(known, want) && !errors.Is(errGot, ErrNewerVersion) {
			t.Errorf("%x has unknown fields: %v, want an error that says so", b, errGot)
		}
		if errors.Is(errGot, ErrNewerVersion) {
			return // the value of an enum may be unknown too
		}
		if errGot != nil || !proto.Equal(want, got) {
			t.Errorf("%x: %v, %v; want %v", b, got, errGot, want)
		}
	})
}

func TestDecoderLeavesNothingOfEarlierEntries(t *testing.T) {
	var d Decoder
	bare := &messages.Entry{Term: 2, Turns: []*messages.Turn{{Key: "a"}, {Request: &messages.RequestID{}, State: &messages.StateChange{}}}}
	for _, want := range []*messages.Entry{sampleEntry(3), bare, sampleEntry(8), {}, bare} {
		if got, err := d.Decode(PutMessage(nil, want).Value); err != nil || !proto.Equal(got, want) {
			t.Fatalf("decoded %v, %v; want %v", got, err, want)
		}
	}
}

func TestDecoderKeepsPreparedTurns(t *testing.T) {
	var d Decoder
	want := &messages.Entry{Turns: transactionTurns("a")}
	got, err := d.Decode(PutMessage(nil, want).Value)
	if err != nil {
		t.Fatal(err)
	}
	kept := []*messages.PreparedTurn{got.GetTurns()[0].GetPrepared(), got.GetTurns()[1].GetPrepared()}
	if _, err := d.Decode(PutMessage(nil, &messages.Entry{Turns: transactionTurns("b")}).Value); err != nil {
		t.Fatal(err)
	}
	for i, p := range kept {
		if !proto.Equal(p, want.GetTurns()[i].GetPrepared()) {
			t.Errorf("the next entry has changed a prepared turn to %v", p)
		}
	}
}

func discardUnknown(e *messages.Entry) {
	b, err := proto.Marshal(e)
	if err == nil {
		proto.Reset(e)
		_ = proto.UnmarshalOptions{DiscardUnknown: true}.Unmarshal(b, e)
	}
}

func BenchmarkDecodeEffects(b *testing.B) {
	data, err := proto.Marshal(sampleEntry(8))
	if err != nil {
		b.Fatal(err)
	}
	b.Run("ours", func(b *testing.B) {
		b.ReportAllocs()
		for b.Loop() {
			if _, err := DecodeEffects(data); err != nil {
				b.Fatal(err)
			}
		}
	})
	b.Run("protobuf", func(b *testing.B) {
		b.ReportAllocs()
		for b.Loop() {
			if err := proto.Unmarshal(data, &messages.Entry{}); err != nil {
				b.Fatal(err)
			}
		}
	})
}
