package links

import (
	"bytes"
	"errors"
	"io"
	"testing"

	"github.com/ringmaster/ringmaster/cluster/client/wire"
	"github.com/ringmaster/ringmaster/messages"
)

func TestLargeRepliesReuseOneSmallBuffer(t *testing.T) {
	const count, size = 64, 64 << 10
	var replies []*messages.Reply
	for i := range count {
		replies = append(replies, &messages.Reply{Id: uint64(i), Payload: bytes.Repeat([]byte{byte(i)}, size)})
	}
	replies[5].Message = "\xff"
	var sent bytes.Buffer
	buf, err := sendFrames(func(b []byte) error { _, err := sent.Write(b); return err }, nil, &messages.Route{NodeId: "n1"}, replies)
	if err != nil || cap(buf) > bufferKeptMax {
		t.Fatalf("got a buffer of %d bytes and %v, want one that is kept", cap(buf), err)
	}
	got, routes := 0, 0
	for frames := wire.NewFrameReader(&sent, 2*replyFrameBytes); err == nil; {
		var body []byte
		body, err = frames.Next()
		if err != nil {
			break
		}
		err = wire.DecodeReplies(body, func(r *messages.Reply) {
			if r.GetId() != uint64(got) || bytes.Count(r.GetPayload(), []byte{byte(got)}) != size {
				t.Errorf("reply %d has ID %d or another payload", got, r.GetId())
			}
			got++
		}, func(*messages.Route) { routes++ })
	}
	if !errors.Is(err, io.EOF) || got != count || routes != 1 {
		t.Errorf("read %d replies and %d routes until %v, want %d and 1", got, routes, err, count)
	}
}
