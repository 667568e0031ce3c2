package machine

import (
	"testing"

	"github.com/asynkron/protoactor-go/actor"
	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/messages"
)

func TestEnvelopeShares(t *testing.T) {
	call := &messages.Call{Id: 7, Kind: "counter", Payload: []byte{1, 2}, Request: &messages.RequestID{Client: []byte("c"), Sequence: 3}}
	b, err := encodeEnvelope("calls", &actor.MessageEnvelope{Message: call, Sender: actor.NewPID("n1", "coordinator/1")})
	if err != nil {
		t.Fatal(err)
	}
	want := proto.Clone(call)
	call.Payload[0], call.Request.Sequence = 9, 9
	l, err := decodeEnvelope(b)
	if err != nil {
		t.Fatal(err)
	}
	if !proto.Equal(l.Body, want) || l.Target != "calls" || l.Sender.Address != "n1" || l.Sender.Id != "coordinator/1" {
		t.Errorf("got %v for %s from %v", l.Body, l.Target, l.Sender)
	}
	if _, err := encodeEnvelope("x", "not a protobuf message"); err == nil {
		t.Error("a string was sent as a message")
	}
	for i := range b {
		if l, err := decodeEnvelope(b[:i]); err == nil && proto.Equal(l.Body, want) {
			t.Errorf("%d of %d bytes are the whole message", i, len(b))
		}
	}
}
