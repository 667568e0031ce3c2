package rows

import (
	"errors"
	"slices"
	"testing"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/dynamicpb"

	"github.com/ringmaster/ringmaster/messages"
)

// TestNewerEntriesAreNotApplied: wherever a newer program adds something to an entry, this
// one does not take the rest for the whole.
func TestNewerEntriesAreNotApplied(t *testing.T) {
	newer := protowire.AppendVarint(protowire.AppendTag(nil, 99, protowire.VarintType), 1)
	turn := func(change func(*messages.Turn)) *messages.Entry {
		t := &messages.Turn{Kind: "k", Key: "a"}
		change(t)
		return &messages.Entry{Turns: []*messages.Turn{t}}
	}
	with := func(m proto.Message) { m.ProtoReflect().SetUnknown(newer) }
	for name, e := range map[string]*messages.Entry{
		"turn": turn(func(t *messages.Turn) { with(t) }),
		"state": turn(func(t *messages.Turn) {
			t.State = &messages.StateChange{}
			with(t.State)
		}),
		"delta": turn(func(t *messages.Turn) {
			d := &messages.StateDelta{Prefix: 1}
			with(d)
			t.State = &messages.StateChange{Change: &messages.StateChange_Delta{Delta: d}}
		}),
		"request": turn(func(t *messages.Turn) {
			t.Request = &messages.RequestID{Sequence: 1}
			with(t.Request)
		}),
		"cause": turn(func(t *messages.Turn) {
			t.Cause = &messages.Cause{}
			with(t.Cause)
		}),
		"timer": turn(func(t *messages.Turn) {
			timer := &messages.Timer{Due: 1}
			with(timer)
			t.Timers = []*messages.TimerChange{{Name: "n", Timer: timer}}
		}),
		"timer's policy": turn(func(t *messages.Turn) {
			t.Timers = []*messages.TimerChange{{Name: "n", Timer: &messages.Timer{Policy: 9}}}
		}),
		"delivered": {Delivered: []*messages.Delivered{func() *messages.Delivered {
			d := &messages.Delivered{Partition: 1}
			with(d)
			return d
		}()}},
		"entry": func() *messages.Entry {
			e := &messages.Entry{Term: 1}
			with(e)
			return e
		}(),
	} {
		data, err := proto.Marshal(e)
		if err != nil {
			t.Fatal(err)
		}
		if got, err := DecodeEffects(data); !errors.Is(err, ErrNewerVersion) {
			t.Errorf("%s: %v, %v; want an error that names the newer version", name, got, err)
		}
	}
}

// Protobuf takes a known number with another wire type for an unknown field, and ignores it.
func TestFieldsOfOtherWireTypesAreNotIgnored(t *testing.T) {
	const unusedNumber = 999
	seen := map[protoreflect.FieldDescriptor]bool{}
	// enclose puts fields of the message at their place in an entry.
	var visit func(message protoreflect.MessageDescriptor, enclose func([]byte) []byte)
	visit = func(message protoreflect.MessageDescriptor, enclose func([]byte) []byte) {
		checkWireTypes(t, message, unusedNumber, enclose)
		for i := range message.Fields().Len() {
			field := message.Fields().Get(i)
			checkWireTypes(t, message, field.Number(), enclose)
			if field.Message() == nil || field.IsMap() || seen[field] {
				continue
			}
			seen[field] = true
			visit(field.Message(), func(b []byte) []byte {
				return enclose(protowire.AppendBytes(protowire.AppendTag(nil, field.Number(), protowire.BytesType), b))
			})
		}
	}
	visit((&messages.Entry{}).ProtoReflect().Descriptor(), slices.Clone)
}

// checkWireTypes decodes a zero of each wire type as a field of the message. The decoder must reject those that protobuf does not know.
func checkWireTypes(t *testing.T, message protoreflect.MessageDescriptor, number protowire.Number, enclose func([]byte) []byte) {
	t.Helper()
	for wireType, zero := range map[protowire.Type][]byte{
		protowire.VarintType:     {0},
		protowire.Fixed32Type:    make([]byte, 4),
		protowire.Fixed64Type:    make([]byte, 8),
		protowire.BytesType:      {0},
		protowire.StartGroupType: protowire.AppendTag(nil, number, protowire.EndGroupType),
	} {
		field := append(protowire.AppendTag(nil, number, wireType), zero...)
		decoded := dynamicpb.NewMessage(message)
		if err := proto.Unmarshal(field, decoded); err != nil {
			t.Fatal(err)
		}
		var want error
		if len(decoded.GetUnknown()) > 0 {
			want = ErrNewerVersion
		}
		if _, err := DecodeEffects(enclose(field)); !errors.Is(err, want) {
			t.Errorf("field %d of %s with wire type %d: %v, want %v", number, message.Name(), wireType, err, want)
		}
	}
}
