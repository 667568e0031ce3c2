package transport

import (
	"bytes"
	"testing"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

func TestSplicedFramesArriveWhole(t *testing.T) {
	b := newBook()
	one := startNode(t, b, "one")
	two := startNode(t, b, "two")
	process, _ := one.system.ProcessRegistry.Get(actor.NewPID("two", "inbox"))
	// One entry has the capacity of a pooled chunk, and must not become one.
	sizes := []int{1, 40 << 10, chunkSize, 1 << 20, 5}
	var frames protocol.SpliceBuffer
	var want [][]byte
	for i, size := range sizes {
		frames.Own = append(frames.Own, 'a', byte(i))
		frames.Share(bytes.Repeat([]byte{byte(i)}, size))
		frames.Own = append(frames.Own, 'z')
		want = append(want, frames.Join())
		process.(protocol.SpliceSender).SendFrames("inbox", "raft", &messages.RaftBatch{Synced: uint64(i), DiskFull: true}, &frames)
		clear(frames.Own)
		frames.Reset()
		one.send("two", "inbox", &messages.Reply{Id: uint64(i)})
	}
	for i := range sizes {
		g := receive(t, two.inbox, "a frame")
		m := g.message.(*messages.RaftBatch)
		if !bytes.Equal(m.GetFrames(), want[i]) || m.GetSynced() != uint64(i) || !m.GetDiskFull() || g.sender.GetId() != "raft" {
			t.Errorf("frame %d arrived from %v with %d bytes and synced %d", i, g.sender, len(m.GetFrames()), m.GetSynced())
		}
		if r := receive(t, two.inbox, "a reply").message.(*messages.Reply); r.GetId() != uint64(i) {
			t.Errorf("reply %d follows frame %d", r.GetId(), i)
		}
	}
}

func TestSharedBytesCountForTheLimits(t *testing.T) {
	q := queue{types: mustTypes(t), pool: &chunkPool{}, bytesMax: 3 << 20, frameMax: 2 << 20, wake: make(chan struct{}, 1)}
	push := func(size int) Reason {
		var frames protocol.SpliceBuffer
		frames.Share(make([]byte, size))
		return q.push("raft", "", &messages.RaftBatch{}, &frames)
	}
	for i, c := range []struct {
		size int
		want Reason
	}{{2 << 20, DropTooLarge}, {1 << 20, 0}, {1 << 20, 0}, {1 << 20, DropFull}} {
		if got := push(c.size); got != c.want {
			t.Errorf("message %d: got %v, want %v", i, got, c.want)
		}
	}
	chunk := q.chunks[0]
	q.clear(0)
	if q.queued() != 0 || chunk.Len() != 0 {
		t.Errorf("the cleared queue counts %d bytes, and its chunk has %d", q.queued(), chunk.Len())
	}
}

func TestOversizedEntryArrives(t *testing.T) {
	b := newBook()
	one := startNode(t, b, "one")
	two := startNode(t, b, "two")
	one.send("two", "inbox", &messages.RaftBatch{})
	receive(t, two.inbox, "the first frame")
	process, _ := one.system.ProcessRegistry.Get(actor.NewPID("two", "inbox"))
	var frames protocol.SpliceBuffer
	frames.Share(bytes.Repeat([]byte{7}, frameBytes+1))
	process.(protocol.SpliceSender).SendFrames("inbox", "raft", &messages.RaftBatch{}, &frames)
	if m := receive(t, two.inbox, "the entry").message.(*messages.RaftBatch); !bytes.Equal(m.GetFrames(), frames.Join()) {
		t.Errorf("the entry arrived with %d bytes", len(m.GetFrames()))
	}
}

func TestOversizedEntriesGoOneAtATime(t *testing.T) {
	q := queue{types: mustTypes(t), pool: &chunkPool{}, bytesMax: 2 << 10, frameMax: 1 << 10, wake: make(chan struct{}, 1)}
	q.accept(8 << 10)
	for i, c := range []struct {
		size int
		want Reason
	}{{9 << 10, DropTooLarge}, {10, 0}, {4 << 10, 0}, {4 << 10, DropFull}} {
		var frames protocol.SpliceBuffer
		frames.Share(make([]byte, c.size))
		if got := q.push("raft", "", &messages.RaftBatch{}, &frames); got != c.want {
			t.Errorf("message %d: got %v, want %v", i, got, c.want)
		}
	}
}
