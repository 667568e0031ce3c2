package rows

import (
	"bytes"
	"testing"

	"google.golang.org/protobuf/proto"
	"pgregory.net/rapid"

	"github.com/ringmaster/ringmaster/messages"
)

// A delta applied to the state before gives the state after, whatever the two are.
func TestDelta(t *testing.T) {
	letters := rapid.SliceOfN(rapid.ByteRange('a', 'c'), 0, 12)
	rapid.Check(t, func(t *rapid.T) {
		before := letters.Draw(t, "before")
		after := letters.Draw(t, "after")
		got, err := ApplyDelta(before, makeDelta(before, after))
		if err != nil || !bytes.Equal(got, after) {
			t.Fatalf("%q to %q: %q, %v", before, after, got, err)
		}
	})
}

// States are compared in blocks, but a delta contains only the bytes that differ.
func TestDeltaIsExact(t *testing.T) {
	before := make([]byte, 1200)
	for at := range before {
		after := bytes.Clone(before)
		after[at] = 1
		want := &messages.StateDelta{Prefix: uint64(at), Suffix: uint64(len(before) - at - 1), Middle: []byte{1}}
		if got := makeDelta(before, after); !proto.Equal(got, want) {
			t.Fatalf("byte %d changed: got %v, want %v", at, got, want)
		}
	}
}

// A large state ships what differs; a small one, and one that differs everywhere,
// are shipped whole.
func TestStateChange(t *testing.T) {
	large := bytes.Repeat([]byte("0123456789"), 1000)
	nearly := bytes.Clone(large)
	copy(nearly[5000:], "changed")
	whole := &messages.StateChange{Change: &messages.StateChange_Whole{Whole: nearly}}
	if got := proto.Size(StateChange(large, nearly)); got > 40 {
		t.Errorf("seven bytes changed of %d, and %d are shipped", len(large), got)
	}
	for name, before := range map[string][]byte{"new": nil, "other": bytes.Repeat([]byte("x"), 10000)} {
		if got := StateChange(before, nearly); !proto.Equal(got, whole) {
			t.Errorf("%s: shipped as %d bytes, want it whole", name, proto.Size(got))
		}
	}
	if got := StateChange(large[:100], large[:101]); got.GetDelta() != nil {
		t.Error("a small state is shipped as a delta")
	}
}

// A delta for a state that is too short is refused.
func TestDeltaOfAnotherState(t *testing.T) {
	for _, d := range []*messages.StateDelta{{Prefix: 4}, {Suffix: 4}, {Prefix: 2, Suffix: 2}, {Prefix: 1 << 63, Suffix: 1 << 63}} {
		if got, err := ApplyDelta([]byte("abc"), d); err == nil {
			t.Errorf("%v: %q", d, got)
		}
	}
}
