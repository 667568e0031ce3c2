package master

import (
	"bytes"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/internal/dev/testkit"
	"github.com/ringmaster/ringmaster/messages"
)

func sampleTurn(stateBytes int) *messages.Turn {
	return &messages.Turn{
		Kind: "register", Key: "key-1234", Method: "Write", BehaviorVersion: 1, Reply: []byte{8, 1},
		Request: &messages.RequestID{Client: make([]byte, 16), Sequence: 300, LowWater: 299},
		State:   &messages.StateChange{Change: &messages.StateChange_Whole{Whole: bytes.Repeat([]byte{7}, stateBytes)}},
		Digest:  1 << 60, Version: 12, DurationUs: 3, Offset: 40,
	}
}

// sampleHop returns a turn that handles a send and makes another.
func sampleHop() *messages.Turn {
	t := sampleTurn(8)
	t.Sends = []*messages.Send{{Partition: 300, Sequence: 1 << 50, Kind: "register", Key: "next", Method: "Write", Payload: []byte{8, 1}}}
	t.Cause = &messages.Cause{Cause: &messages.Cause_Delivery{Delivery: &messages.Delivery{
		Source: 7, Sequence: 1 << 50, FromKind: "register", FromKey: "previous",
	}}}
	return t
}

func sampleEntry(t *messages.Turn) *messages.Entry {
	return &messages.Entry{Term: 3, Time: 1 << 60, Leap: 4, Turns: []*messages.Turn{t, sampleTurn(64)}}
}

func TestEncodesAsProtobufDoes(t *testing.T) {
	var enc entryEncoder
	check := func(name string, e *messages.Entry) {
		want, wantErr := proto.Marshal(e)
		got, err := enc.Encode(e)
		if (err == nil) != (wantErr == nil) || (err == nil && !bytes.Equal(got, want)) {
			t.Errorf("%s: got %.80x, %v; want %.80x, %v", name, got, err, want, wantErr)
		}
		if after, _ := proto.Marshal(e); !bytes.Equal(after, want) {
			t.Errorf("%s: the entry has changed", name)
		}
	}
	for _, base := range []*messages.Turn{{}, sampleTurn(64), sampleHop()} {
		for name, turn := range testkit.SetEachField(base) {
			check(name, sampleEntry(turn))
		}
	}
	hop := sampleHop()
	for name, s := range testkit.SetEachField(sampleHop().GetSends()[0]) {
		hop.Sends = []*messages.Send{s, s}
		check(name, sampleEntry(hop))
	}
	for name, e := range testkit.SetEachField(sampleEntry(sampleTurn(64))) {
		check(name, e)
	}
	// Around these sizes, the length of a turn needs another byte.
	for _, limit := range []int{1 << 7, 1 << 14} {
		for size := limit - 128; size <= limit; size++ {
			check("a state's size", sampleEntry(sampleTurn(size)))
			hop := sampleHop()
			hop.Sends[0].Payload = make([]byte, size)
			hop.GetCause().GetDelivery().FromKey = strings.Repeat("k", size)
			check("the size of a send and of a cause", sampleEntry(hop))
		}
	}
	check("a large state", sampleEntry(sampleTurn(2*keptMax)))
	if cap(enc.buf) > keptMax {
		t.Errorf("the encoder keeps %d bytes", cap(enc.buf))
	}
	check("invalid UTF-8", sampleEntry(&messages.Turn{Key: "\xff"}))
	newer := sampleTurn(1)
	newer.Request.ProtoReflect().SetUnknown([]byte{9 << 3, 1})
	check("an unknown field", sampleEntry(newer))
}

func BenchmarkEncode(b *testing.B) {
	e := &messages.Entry{Term: 3}
	for range 100 {
		e.Turns = append(e.Turns, sampleTurn(64))
	}
	b.Run("encoder", func(b *testing.B) {
		var enc entryEncoder
		for b.Loop() {
			enc.Encode(e)
		}
	})
	b.Run("protobuf", func(b *testing.B) {
		for b.Loop() {
			proto.Marshal(e)
		}
	})
}

func TestEncoderRefusesInvalidText(t *testing.T) {
	var enc entryEncoder
	turns := []*messages.Turn{{Kind: "\xff"}, {Method: "\xff"}, {Caller: "\xff"}, {Asked: "\xff"}}
	for _, s := range []*messages.Send{{Kind: "\xff"}, {Key: "\xff"}, {Method: "\xff"}, {ReplyTo: "\xff"}, {CorrelationId: "\xff"}} {
		turns = append(turns, &messages.Turn{Sends: []*messages.Send{s}})
	}
	for _, d := range []*messages.Delivery{{FromKind: "\xff"}, {FromKey: "\xff"}, {ReplyTo: "\xff"}} {
		turns = append(turns, &messages.Turn{Cause: &messages.Cause{Cause: &messages.Cause_Delivery{Delivery: d}}})
	}
	for _, turn := range turns {
		if _, err := enc.Encode(sampleEntry(turn)); err == nil {
			t.Errorf("{%v} was encoded, but no replica could decode it", turn)
		}
	}
}

func TestUsualTurnsTakeTheFastPathIntoReusedMemory(t *testing.T) {
	for _, turn := range []*messages.Turn{{}, {Asked: "counter.Get"}, sampleTurn(1), sampleHop()} {
		wantExactly(t, "ordinary", ordinary(turn), true)
	}
	var enc entryEncoder
	first, _ := enc.Encode(sampleEntry(sampleTurn(64)))
	second, _ := enc.Encode(sampleEntry(sampleTurn(1)))
	wantExactly(t, "start of the second encoding", &second[0], &first[0])
}
