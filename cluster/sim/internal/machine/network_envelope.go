package machine

import (
	"fmt"

	"github.com/asynkron/protoactor-go/actor"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"
)

// Fields of an encoded envelope. Messages cross the simulated network as bytes, so that no
// two nodes share memory.
const (
	fieldTarget protowire.Number = iota + 1
	fieldSenderNode
	fieldSender
	fieldType
	fieldBody
)

// encodeEnvelope encodes a message for the actor target on another node. Only protobuf
// messages can leave their node.
func encodeEnvelope(target string, message any) ([]byte, error) {
	_, body, sender := actor.UnwrapEnvelope(message)
	m, ok := body.(proto.Message)
	if !ok {
		return nil, fmt.Errorf("send %T to %s on another node: it is not a protobuf message", body, target)
	}
	var b []byte
	b = appendString(b, fieldTarget, target)
	if sender != nil {
		b = appendString(b, fieldSenderNode, sender.Address)
		b = appendString(b, fieldSender, sender.Id)
	}
	b = appendString(b, fieldType, string(m.ProtoReflect().Descriptor().FullName()))
	opts := proto.MarshalOptions{Deterministic: true}
	b = protowire.AppendTag(b, fieldBody, protowire.BytesType)
	b = protowire.AppendVarint(b, uint64(opts.Size(m)))
	b, err := opts.MarshalAppend(b, m)
	if err != nil {
		return nil, fmt.Errorf("encode %T for %s on another node: %w", body, target, err)
	}
	return b, nil
}

func appendString(b []byte, field protowire.Number, s string) []byte {
	b = protowire.AppendTag(b, field, protowire.BytesType)
	return protowire.AppendString(b, s)
}

// Envelope is a decoded message between nodes.
type Envelope struct {
	Target string
	Sender *actor.PID
	Body   proto.Message
}

// decodeEnvelope decodes a message for the receiver.
func decodeEnvelope(b []byte) (Envelope, error) {
	var (
		l        Envelope
		from     actor.PID
		typeName string
		body     []byte
	)
	for len(b) > 0 {
		field, _, n := protowire.ConsumeTag(b)
		if n < 0 {
			return l, fmt.Errorf("open an envelope: %w", protowire.ParseError(n))
		}
		value, m := protowire.ConsumeBytes(b[n:])
		if m < 0 {
			return l, fmt.Errorf("open an envelope: %w", protowire.ParseError(m))
		}
		b = b[n+m:]
		switch field {
		case fieldTarget:
			l.Target = string(value)
		case fieldSenderNode:
			from.Address = string(value)
		case fieldSender:
			from.Id = string(value)
		case fieldType:
			typeName = string(value)
		case fieldBody:
			body = value
		}
	}
	if from.Id != "" {
		l.Sender = actor.NewPID(from.Address, from.Id)
	}
	t, err := protoregistry.GlobalTypes.FindMessageByName(protoreflect.FullName(typeName))
	if err != nil {
		return l, fmt.Errorf("open an envelope with a %q: %w", typeName, err)
	}
	l.Body = t.New().Interface()
	if err := proto.Unmarshal(body, l.Body); err != nil {
		return l, fmt.Errorf("open an envelope with a %q: %w", typeName, err)
	}
	return l, nil
}
