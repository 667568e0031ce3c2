package dispatch

import (
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"
	"google.golang.org/protobuf/types/dynamicpb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/messages"
)

// EventView converts an event of the kind's actors.
func (k *Kind) EventView(e *messages.EventRow) *apitypes.EventView {
	v := &apitypes.EventView{Kind: e.GetKind(), Key: e.GetKey(), Type: e.GetType(), Time: time.Unix(0, e.GetTime()).UTC()}
	c := apitypes.ContentOf(e.GetType(), k.message(e.GetType()), e.GetPayload())
	v.Event, v.Payload, v.Note = c.JSON, c.Payload, c.Note
	return v
}

// message returns an empty message of a type; nil if neither this program nor the kind's
// files have the type.
func (k *Kind) message(name string) proto.Message {
	if t, err := protoregistry.GlobalTypes.FindMessageByName(protoreflect.FullName(name)); err == nil {
		return t.New().Interface()
	}
	if md := k.types[name]; md != nil {
		return dynamicpb.NewMessage(md)
	}
	return nil
}

// reachable finds all message types, by full name, in the proto files of a behavior's
// messages and in their imports.
func reachable(b *actors.Behavior) map[string]protoreflect.MessageDescriptor {
	found := make(map[string]protoreflect.MessageDescriptor)
	seen := make(map[string]bool)
	var nested func(list protoreflect.MessageDescriptors)
	nested = func(list protoreflect.MessageDescriptors) {
		for i := range list.Len() {
			found[string(list.Get(i).FullName())] = list.Get(i)
			nested(list.Get(i).Messages())
		}
	}
	var file func(f protoreflect.FileDescriptor)
	file = func(f protoreflect.FileDescriptor) {
		if f == nil || seen[f.Path()] {
			return
		}
		seen[f.Path()] = true
		nested(f.Messages())
		for i := range f.Imports().Len() {
			file(f.Imports().Get(i).FileDescriptor)
		}
	}
	file(b.State().Descriptor().ParentFile())
	for _, m := range b.Methods() {
		file(m.Request.Descriptor().ParentFile())
		file(m.Reply.Descriptor().ParentFile())
	}
	return found
}
