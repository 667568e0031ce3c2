package wire

import (
	"bytes"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/internal/dev/testkit"
	"github.com/ringmaster/ringmaster/messages"
)

func sampleCall(payloadBytes int) *messages.Call {
	return &messages.Call{
		Id: 1 << 33, Kind: "register", Key: "key-1234", Method: "Write", Payload: bytes.Repeat([]byte{7}, payloadBytes),
		Request: &messages.RequestID{Client: bytes.Repeat([]byte{5}, SessionBytes), Sequence: 300, LowWater: 299}, TimeoutMs: 5000,
	}
}

func sampleReply(payloadBytes int) *messages.Reply {
	return &messages.Reply{
		Id: 1 << 33, Code: messages.Code_CODE_OK, Payload: bytes.Repeat([]byte{7}, payloadBytes),
		Partition: 200, Term: 2, Index: 9000, MasterNode: "node", Version: 4,
	}
}

// FuzzCodec compares the handwritten codec with protobuf's. Its seeds set each field.
func FuzzCodec(f *testing.F) {
	add := func(m proto.Message) []byte {
		b, err := proto.Marshal(m)
		if err != nil {
			f.Fatal(err)
		}
		f.Add(b)
		return b
	}
	for _, c := range testkit.SetEachField(sampleCall(3)) {
		add(c)
	}
	for _, r := range testkit.SetEachField(sampleReply(3)) {
		add(r)
	}
	// Around these sizes, the length of a message needs another byte.
	for _, size := range []int{0, 100, 127, 128, 1<<14 - 10, 1 << 14} {
		add(sampleReply(size))
		add(sampleCall(size))
	}
	whole := add(sampleCall(1))
	for cut := range whole {
		f.Add(whole[:cut])
	}
	for _, tail := range []string{"\x32\x02\x10\x07", "\x1a\x01\xff", "\x4a\x01\xff", "\xf8\x7f\x01", "\x2a\x00"} {
		f.Add(append(bytes.Clone(whole), tail...)) // a second request ID, invalid text, an unknown field, no payload
		f.Add([]byte(tail))
	}
	f.Add([]byte("\x32\x02\x48\x01")) // an unknown field in the request ID
	calls, replies := callDecoder{kind: "register", method: "Read"}, replyDecoder{node: "other"}
	f.Fuzz(func(t *testing.T, b []byte) {
		compareCodecs(t, b, &messages.Call{}, calls.decode, AppendCall)
		compareCodecs(t, b, &messages.Reply{}, replies.decode, AppendReply)
	})
}

func compareCodecs[M proto.Message](
	t *testing.T, b []byte, want M, decode func([]byte) (M, error), encode func([]byte, M) ([]byte, error),
) {
	frame := bytes.Clone(b)
	got, err := decode(frame)
	clear(frame) // as the next frame does
	if wantErr := proto.Unmarshal(b, want); (err == nil) != (wantErr == nil) {
		t.Fatalf("decoding %T: error %v, want %v", want, err, wantErr)
	}
	if err != nil {
		return
	}
	if !proto.Equal(got, want) {
		t.Fatalf("decoded %v, want %v", got, want)
	}
	wantBytes, _ := appendMessage([]byte("before"), 1, want)
	if gotBytes, err := encode([]byte("before"), want); err != nil || !bytes.Equal(gotBytes, wantBytes) {
		t.Fatalf("encoded %v as %x, %v; want %x", want, gotBytes, err, wantBytes)
	}
}

func TestInvalidTextIsNotEncoded(t *testing.T) {
	for _, c := range []*messages.Call{{Kind: "\xff"}, {Key: "\xff"}, {Method: "\xff"}} {
		if _, err := AppendCall(nil, c); err == nil {
			t.Errorf("%q was encoded", c.GetKind()+"/"+c.GetKey()+"/"+c.GetMethod())
		}
	}
	if _, err := AppendReply(nil, &messages.Reply{MasterNode: "\xff"}); err == nil {
		t.Error("an invalid node was encoded")
	}
}
