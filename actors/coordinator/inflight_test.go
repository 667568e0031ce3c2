package coordinator

import (
	"testing"

	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/messages"
)

func TestForwardedCallKeepsEveryField(t *testing.T) {
	values := map[protoreflect.Kind]any{
		protoreflect.StringKind: "a", protoreflect.BytesKind: []byte("a"), protoreflect.BoolKind: true,
		protoreflect.Uint32Kind: uint32(1), protoreflect.Uint64Kind: uint64(1),
	}
	fields := (&messages.Call{}).ProtoReflect().Descriptor().Fields()
	for i := range fields.Len() {
		c := &messages.Call{}
		f := fields.Get(i)
		switch {
		case f.Name() == "id", f.Name() == "relay", f.Name() == "elsewhere":
			continue // these are about one hop
		case f.Message() != nil:
			c.ProtoReflect().Mutable(f)
		default:
			c.ProtoReflect().Set(f, protoreflect.ValueOf(values[f.Kind()]))
		}
		if !forwardedCall(&call.Request{Call: c}, 0).ProtoReflect().Has(f) {
			t.Errorf("a forwarded call loses its %s", f.Name())
		}
	}
}
