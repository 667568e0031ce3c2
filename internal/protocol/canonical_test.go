package protocol_test

import (
	"bytes"
	"testing"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/anypb"
	"google.golang.org/protobuf/types/known/structpb"
	"google.golang.org/protobuf/types/known/typepb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/internal/dev/testkit"
	"github.com/ringmaster/ringmaster/internal/protocol"
)

func encoded(t *testing.T, m proto.Message) []byte {
	t.Helper()
	data, err := proto.MarshalOptions{Deterministic: true}.Marshal(m)
	if err != nil {
		t.Fatal(err)
	}
	return data
}

func TestCanonicalFormOfAny(t *testing.T) {
	pack := func(m proto.Message) *anypb.Any {
		return &anypb.Any{TypeUrl: "type.googleapis.com/" + string(proto.MessageName(m)), Value: encoded(t, m)}
	}
	inList := func(a *anypb.Any) proto.Message {
		return &typepb.Type{Options: []*typepb.Option{{}, {Name: "x", Value: a}}}
	}
	for name, place := range map[string]func(*anypb.Any) proto.Message{
		"alone":     func(a *anypb.Any) proto.Message { return a },
		"in a list": inList,
		"in an Any": func(a *anypb.Any) proto.Message { return inList(pack(inList(a))) },
	} {
		of := place(nil).ProtoReflect().Type()
		sorted := encoded(t, place(testkit.PackedMap("a", "b", "c")))
		shuffled := encoded(t, place(testkit.PackedMap("c", "a", "b")))
		other := encoded(t, place(testkit.PackedMap("c", "a", "d")))
		before := bytes.Clone(shuffled)
		if !bytes.Equal(protocol.Canonical(of, shuffled), sorted) || !bytes.Equal(protocol.CanonicalUntyped(shuffled), sorted) {
			t.Errorf("%s: the canonical form is not the deterministic encoding", name)
		}
		if !protocol.SameMessage(of, shuffled, sorted) || protocol.SameMessage(of, shuffled, other) {
			t.Errorf("%s: SameMessage does not go by the content", name)
		}
		if !protocol.SameUntyped(shuffled, sorted) || protocol.SameUntyped(shuffled, other) {
			t.Errorf("%s: SameUntyped does not go by the content", name)
		}
		if !bytes.Equal(shuffled, before) {
			t.Errorf("%s: the argument has changed", name)
		}
	}
}

func TestCanonicalFormKeepsOtherOrders(t *testing.T) {
	list := func(keys ...string) proto.Message {
		l := &structpb.ListValue{}
		for _, key := range keys {
			l.Values = append(l.Values, structpb.NewStringValue(key))
		}
		return &anypb.Any{TypeUrl: "type.googleapis.com/google.protobuf.ListValue", Value: encoded(t, l)}
	}
	for name, with := range map[string]func(keys ...string) proto.Message{
		"a list": list,
		"bytes":  func(keys ...string) proto.Message { return wrapperspb.Bytes(encoded(t, testkit.PackedMap(keys...))) },
		"an unknown type": func(keys ...string) proto.Message {
			return &anypb.Any{TypeUrl: "type.googleapis.com/no.Such", Value: testkit.PackedMap(keys...).GetValue()}
		},
	} {
		if a := with("a", "b"); protocol.SameMessage(a.ProtoReflect().Type(), encoded(t, a), encoded(t, with("b", "a"))) {
			t.Errorf("the order of %s is ignored", name)
		}
	}
}

func FuzzCanonicalUntyped(f *testing.F) {
	packed, _ := proto.Marshal(testkit.PackedMap("b", "a"))
	for end := range packed {
		f.Add(packed[:end+1])
	}
	f.Add(protowire.AppendBytes([]byte("type.googleapis.com/google.protobuf.Any\x12"), packed))
	f.Fuzz(func(t *testing.T, data []byte) {
		if got := protocol.CanonicalUntyped(data); len(got) != len(data) {
			t.Errorf("%q became %q", data, got)
		}
	})
}
