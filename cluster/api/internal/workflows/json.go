package workflows

import (
	"encoding/json"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/known/anypb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/internal/apitypes"
)

// jsonOf returns the JSON form of an Info or a Timeline. An embedded message without a JSON form, for example
// of a type that only a newer program knows, becomes a BytesValue, so that the other fields stay readable.
func jsonOf(m proto.Message) (json.RawMessage, error) {
	if text, err := apitypes.ProtoJSON(m); err == nil {
		return text, nil
	}
	wrapUnreadable(m.ProtoReflect())
	return apitypes.ProtoJSON(m)
}

func wrapUnreadable(m protoreflect.Message) {
	if packed, ok := m.Interface().(*anypb.Any); ok {
		if _, err := protojson.Marshal(packed); err != nil {
			_ = packed.MarshalFrom(wrapperspb.Bytes(packed.GetValue())) // bytes always encode
		}
		return
	}
	m.Range(func(fd protoreflect.FieldDescriptor, v protoreflect.Value) bool {
		switch {
		case fd.Message() == nil || fd.IsMap():
		case fd.IsList():
			for i := range v.List().Len() {
				wrapUnreadable(v.List().Get(i).Message())
			}
		default:
			wrapUnreadable(v.Message())
		}
		return true
	})
}
