package master

import (
	"bytes"
	"slices"
	"testing"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/anypb"
	"google.golang.org/protobuf/types/known/structpb"
	"pgregory.net/rapid"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
	"github.com/ringmaster/ringmaster/messages"
)

// The digest of a message with a map does not depend on the order of its entries.
func TestContentOfMaps(t *testing.T) {
	put := actors.NewCommand[*structpb.Struct, *structpb.Struct]("doc", "Put")
	b := actors.Define("doc",
		actors.On(put, func(*actors.Tx[*structpb.Struct], *structpb.Struct) (*structpb.Struct, error) { return nil, nil }))
	method, _ := b.Method("Put")
	m, err := structpb.NewStruct(map[string]any{"a": 1, "b": 2, "c": 3, "d": 4})
	if err != nil {
		t.Fatal(err)
	}
	contents, encodings := map[uint64]bool{}, map[string]bool{}
	for range 100 {
		payload, err := proto.Marshal(m)
		if err != nil {
			t.Fatal(err)
		}
		c := &messages.Call{Kind: "doc", Key: "x", Method: "Put", Payload: payload}
		contents[canonicalPayload(c, method, digestOf(c), true)], encodings[string(payload)] = true, true
	}
	if len(contents) != 1 || len(encodings) == 1 {
		t.Errorf("%d encodings have %d contents, want several and 1", len(encodings), len(contents))
	}
}

// An encoding that counts as plain is the one that protobuf produces.
func TestPlainEncodingsAreCanonical(t *testing.T) {
	d := (&messages.RequestID{}).ProtoReflect().Descriptor()
	seen := 0
	rapid.Check(t, func(t *rapid.T) {
		var b []byte
		for range rapid.IntRange(0, 4).Draw(t, "fields") {
			b = append(b, rapid.SampledFrom([][]byte{
				{10, 1, 'x'}, {10, 0}, {16, 1}, {16, 0}, {16, 0x81, 0}, {16, 0xff, 1}, {24, 7}, {0x98, 0, 7}, {32, 1}, {18, 1, 1},
			}).Draw(t, "field")...)
		}
		if !plain(d, b) {
			return
		}
		seen++
		m := &messages.RequestID{}
		if err := proto.Unmarshal(b, m); err != nil {
			t.Fatal(err)
		}
		again, err := proto.MarshalOptions{Deterministic: true}.Marshal(m)
		if err != nil || !bytes.Equal(b, again) {
			t.Fatalf("%x counts as plain and becomes %x (%v)", b, again, err)
		}
	})
	if seen == 0 {
		t.Error("no encoding was plain")
	}
}

// A request matches the content that a master has stored before or after level 7.
func TestContentOfAny(t *testing.T) {
	method := &actors.Method{Request: (*anypb.Any)(nil).ProtoReflect().Type()}
	turnWith := func(withinAny, valueFirst bool, keys ...string) *turn {
		packed := testkit.PackedMap(keys...)
		parts := []*anypb.Any{{TypeUrl: packed.GetTypeUrl()}, {Value: packed.GetValue()}}
		if valueFirst {
			slices.Reverse(parts)
		}
		c := &messages.Call{}
		for _, part := range parts {
			c.Payload, _ = proto.MarshalOptions{}.MarshalAppend(c.Payload, part)
		}
		made := &turn{req: &call.Request{Call: c}, digest: digestOf(c), withinAny: withinAny}
		made.Method = method
		return made
	}
	before := turnWith(false, false, "b", "a")
	after := turnWith(true, false, "b", "a")
	wantExactly(t, "the content before level 7", before.storedContent(), 0)
	for _, withinAny := range []bool{false, true} {
		wantExactly(t, "an older request", turnWith(withinAny, true, "b", "a").repeats(before.digest, before.storedContent()), true)
		wantExactly(t, "another order", turnWith(withinAny, true, "a", "b").repeats(after.digest, after.storedContent()), true)
		wantExactly(t, "another key", turnWith(withinAny, false, "c", "a").repeats(after.digest, after.storedContent()), false)
	}
}

// The same content in another order repeats a request, and leaves a state as its client has sent it.
func TestAnyInAnotherOrder(t *testing.T) {
	f := newFixture(t, shared.Limits{})
	f.env.Cfg.Table = func() *messages.Table {
		return &messages.Table{PartitionCount: 1, Upgrade: &messages.Upgrade{Finalized: ring.Level7, FromStart: true}}
	}
	f.env.Cfg.Behaviors["safe"] = actors.Define("safe", actors.On(actors.NewCommand[*anypb.Any, *anypb.Any]("safe", "Swap"),
		func(tx *actors.Tx[*anypb.Any], m *anypb.Any) (before *anypb.Any, _ error) {
			before, tx.State = tx.State, m
			return before, nil
		}))
	packed := func(keys ...string) []byte { return encode(testkit.PackedMap(keys...)) }
	swap := func(sequence uint64, keys ...string) *pending {
		c := command("x", "Swap", 0, sequence)
		c.Kind = "safe"
		c.Payload = packed(keys...)
		return f.call(c)
	}
	swap(1, "c", "a", "b")
	wantExactly(t, "a retry is replayed", swap(1, "b", "c", "a").GetReplayed(), true)
	wantExactly(t, "another request", swap(1, "b", "c", "d").GetCode(), messages.Code_CODE_CONFLICT)
	swap(2, "a", "c", "b")
	wantExactly(t, "the state", string(swap(3, "d", "c", "b").GetPayload()), string(packed("c", "a", "b")))
	wantExactly(t, "the changed state", string(swap(4).GetPayload()), string(packed("d", "c", "b")))
}
