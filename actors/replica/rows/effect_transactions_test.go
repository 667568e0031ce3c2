package rows

import (
	"errors"
	"fmt"
	"slices"
	"testing"

	"google.golang.org/protobuf/encoding/prototext"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// wideEntry has each turn of a transaction three times: prepared, decided, and in a last segment. The prepared turns have all
// parts whose memory a Decoder reuses.
func wideEntry(name string, actors int) *messages.Entry {
	var sends []*messages.Send
	var locked []*messages.ActorName
	for i := range actors {
		key := fmt.Sprint(name, i)
		locked = append(locked, &messages.ActorName{Kind: "seat", Key: key})
		sends = append(sends, &messages.Send{
			Kind: "seat", Key: key, Method: "Take", Payload: []byte(key), FromKind: "seat", FromKey: name + "0",
			Forward: i == actors-1, Overtakes: i%2 == 0,
		})
	}
	e := &messages.Entry{}
	for i, own := range sends {
		key := own.GetKey()
		id := &messages.RequestID{Client: []byte(name), Sequence: uint64(i + 1), LowWater: 1}
		after := &messages.LogPosition{Partition: uint64(len(name)), Index: uint64(i + 1)}
		cause := &messages.Cause{Cause: &messages.Cause_Delivery{Delivery: &messages.Delivery{Source: 1, FromKey: name}}}
		if i > 0 {
			cause.Cause = &messages.Cause_Atomic{Atomic: &messages.AtomicSend{
				FromKind: "seat", FromKey: own.GetFromKey(), Locked: locked[:i], Forward: own.GetForward(),
			}}
		}
		turn := &messages.Turn{
			Kind: "seat", Key: key, Request: id, Cause: cause, Reply: []byte(key), ReplyOrigin: 1<<31 + uint32(i),
			State:   &messages.StateChange{Change: &messages.StateChange_Whole{Whole: []byte(key)}},
			Buckets: []*messages.BucketWrite{{Bucket: "b", Key: []byte(key)}}, Works: []*messages.Work{{Name: "Print", Label: key}},
		}
		rest := sends[i+1:]
		e.Turns = append(e.Turns,
			&messages.Turn{Key: key, After: after, Prepared: &messages.PreparedTurn{Turn: turn, Sends: rest, Request: id, Began: 5}},
			&messages.Turn{After: after, Cause: cause, Buckets: turn.GetBuckets(), Decides: true, Unanswered: id, ReplyLost: i == 1},
			&messages.Turn{Key: key, Cause: cause, Local: &messages.LocalPart{Transaction: 1 << 60, Sends: rest, Payload: []byte(key)}})
	}
	return e
}

// unusualTransactions have fields that are left to protobuf, at each place where the decoder may meet one.
func unusualTransactions() (entries []*messages.Entry) {
	for _, text := range []string{
		`prepared {turn {key: "a"} sends {key: "b" reply_to: "R"} sends {key: "c"}}`,
		`prepared {turn {key: "a"} sends {key: "b"} sends {key: "c" correlation_id: "id" forward: true} sends {key: "d"}}`,
		`prepared {turn {key: "a" buckets {key: "k"}} sends {key: "b"} committed: true}`,
		`prepared {turn {key: "a" prepared {turn {key: "b"}} works {id: 1} after {index: 1} local {transaction: 1}}}`,
		`prepared {turn {key: "a" cause {fired {name: "t"}}} canceled_tasks {name: "n"}}`,
		`cause {atomic {locked {key: "a"} locked {key: "b"} reply_to: "R" forward: true}}`,
		`local {sends {key: "b"} sends {key: "c" reply_to: "R"}}`,
		`local {sends {key: "b"} sends {key: "b"} correlation_id: "id"}`,
		`local {sends {} sends {} sends {}}`,
	} {
		turn := &messages.Turn{}
		if err := prototext.Unmarshal([]byte(text), turn); err != nil {
			panic(err)
		}
		entries = append(entries, &messages.Entry{Turns: []*messages.Turn{turn, turn}})
	}
	return entries
}

func mustDecode(t *testing.T, d *Decoder, want *messages.Entry) *messages.Entry {
	t.Helper()
	got, err := d.Decode(PutMessage(nil, want).Value)
	if err != nil || !proto.Equal(got, want) {
		t.Fatalf("decoded %v, %v; want %v", got, err, want)
	}
	return got
}

func TestDecoderReadsWideTransactions(t *testing.T) {
	var d Decoder
	// Together, these have more sends and actors than the decoder remembers.
	several := &messages.Entry{}
	for _, name := range []string{"a", "b", "a", "c"} {
		several.Turns = append(several.Turns, wideEntry(name, 11).GetTurns()...)
	}
	for _, want := range append(unusualTransactions(), wideEntry("a", 2), wideEntry("a", protocol.TransactionActorsMax), several) {
		mustDecode(t, &d, want)
	}
}

func TestPreparedTurnsOfAWideTransactionOutlastTheNextEntries(t *testing.T) {
	var d Decoder
	mustDecode(t, &d, wideEntry("first", 16)) // from now on, the decoder has enough memory to reuse
	for _, want := range append(unusualTransactions(), wideEntry("a", 11)) {
		var kept []*messages.PreparedTurn
		for _, turn := range mustDecode(t, &d, want).GetTurns() {
			kept = append(kept, turn.GetPrepared())
		}
		mustDecode(t, &d, wideEntry("other", 12))
		for i, p := range kept {
			if !proto.Equal(p, want.GetTurns()[i].GetPrepared()) {
				t.Errorf("the next entry has changed the prepared turn %d to %v", i, p)
			}
		}
	}
}

func TestDecoderSharesTheRepeatedPartsOfATransaction(t *testing.T) {
	sends, locked := map[*messages.Send]bool{}, map[*messages.ActorName]bool{}
	for _, turn := range mustDecode(t, new(Decoder), wideEntry("a", 11)).GetTurns() {
		// The first of each list is part of its turn's memory.
		if list := slices.Concat(turn.GetPrepared().GetSends(), turn.GetLocal().GetSends()); len(list) > 0 {
			for _, s := range list[1:] {
				sends[s] = true
			}
		}
		if list := turn.GetCause().GetAtomic().GetLocked(); len(list) > 0 {
			for _, name := range list[1:] {
				locked[name] = true
			}
		}
	}
	if len(sends) != 9 || len(locked) != 9 {
		t.Errorf("decoded %d further sends and %d further actors, want 9 of each", len(sends), len(locked))
	}
}

// nested returns a field within the messages of some fields, the outermost first.
func nested(inner []byte, fields ...protowire.Number) []byte {
	for _, field := range slices.Backward(fields) {
		inner = protowire.AppendBytes(protowire.AppendTag(nil, field, protowire.BytesType), inner)
	}
	return inner
}

func TestDecoderRefusesUnknownAndMalformedPartsOfATransaction(t *testing.T) {
	unknown := protowire.AppendVarint(protowire.AppendTag(nil, 999, protowire.VarintType), 1)
	for _, inner := range [][]byte{unknown, {0xff}} {
		second := func(field protowire.Number) []byte { return append(nested(nil, field), nested(inner, field)...) }
		for name, turn := range map[string][]byte{
			"prepared":          nested(inner, 160),
			"prepared turn":     nested(inner, 160, 1),
			"first send":        nested(inner, 160, 3),
			"second send":       nested(second(3), 160),
			"cause":             nested(inner, 26, 160),
			"first actor":       nested(inner, 26, 160, 3),
			"second actor":      nested(second(3), 26, 160),
			"position":          nested(inner, 162),
			"local part":        nested(inner, 163),
			"second local send": nested(second(2), 163),
			"number":            nested(inner, 164),
		} {
			_, err := DecodeEffects(nested(turn, 3))
			if err == nil || errors.Is(err, ErrNewerVersion) != (len(inner) > 1) {
				t.Errorf("%x in the %s: got the error %v", inner, name, err)
			}
		}
	}
}

// No program writes a message twice or a flag that is false, but protobuf allows both.
func TestDecoderReadsOtherEncodingsOfATransaction(t *testing.T) {
	number := func(field protowire.Number, value uint64) []byte {
		return protowire.AppendVarint(protowire.AppendTag(nil, field, protowire.VarintType), value)
	}
	for _, turn := range [][]byte{
		append(nested(nested([]byte("a"), 4), 163, 2), nested([]byte("p"), 163, 3)...),
		append(nested(number(2, 2), 164), nested(number(3, 1), 164)...),
		nested(append(nested(number(2, 1), 1, 162), nested(number(1, 1), 1, 162)...), 160),
		nested(append(number(81, 0), number(82, 0)...), 160, 3),
		nested(number(11, 0), 26, 160),
	} {
		data := nested(turn, 3)
		want := &messages.Entry{}
		got, err := DecodeEffects(data)
		if err := errors.Join(err, proto.Unmarshal(data, want)); err != nil || !proto.Equal(got, want) {
			t.Errorf("decoded %v, %v; want %v", got, err, want)
		}
	}
}
