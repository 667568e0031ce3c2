package master

import (
	"bytes"
	"testing"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/structpb"
	"pgregory.net/rapid"

	"github.com/ringmaster/ringmaster/actors"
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
		contents[canonicalPayload(c, method, digestOf(c))], encodings[string(payload)] = true, true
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
