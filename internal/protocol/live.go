package protocol

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"sync/atomic"
	"time"

	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/ringmaster/ringmaster/messages"
)

const (
	// LiveWaitMax is the longest wait of one long poll. It bounds how long a master keeps the long poll
	// of a subscriber that has left, and how long a lost reply goes unnoticed.
	LiveWaitMax = 20 * time.Second
	// LivePause is the time between two long polls while nodes of an earlier release answer them at once.
	LivePause = 250 * time.Millisecond
	// digestBytes is enough that not even a user who chooses the replies finds two equal digests.
	digestBytes = 16
)

// IsLiveValue reports whether a reply is a query's result, as opposed to a failure to get one. A
// rejection is a result, and so is "unchanged".
func IsLiveValue(r *messages.Reply) bool {
	return r.GetCode() == messages.Code_CODE_OK || r.GetCode() == messages.Code_CODE_REJECTED
}

// LiveDigest identifies the value in a reply. Nodes of different releases compare digests, so the
// function must never change.
//
// A value that depends on its caller has one more byte. So a long poll that a node shares among
// subscribers is answered when the handler begins to read the caller, even if this subscriber's reply is
// the same.
func LiveDigest(r *messages.Reply) []byte { return liveDigest(r, r.GetPayload()) }

// CanonicalLiveDigest is the [LiveDigest] of a reply with its payload in [Canonical] form.
func CanonicalLiveDigest(r *messages.Reply, t protoreflect.MessageType) []byte {
	return liveDigest(r, Canonical(t, r.GetPayload()))
}

func liveDigest(r *messages.Reply, payload []byte) []byte {
	code := r.GetRejection().GetCode()
	message := r.GetRejection().GetMessage()
	head := binary.AppendUvarint(make([]byte, 0, 64), uint64(r.GetCode()))
	head = append(binary.AppendUvarint(head, uint64(len(code))), code...)
	head = append(binary.AppendUvarint(head, uint64(len(message))), message...)
	h := sha256.New()
	h.Write(head)
	h.Write(payload)
	digest := h.Sum(nil)[:digestBytes]
	if r.GetDependsOnCaller() {
		digest = append(digest, 1)
	}
	return digest
}

// EmptyDigest is the [LiveDigest] of an empty reply. Do not change its bytes.
var EmptyDigest = LiveDigest(&messages.Reply{Code: messages.Code_CODE_OK})

// LiveContent returns the part of a digest that identifies what a caller sees of the value.
func LiveContent(digest []byte) []byte { return digest[:min(len(digest), digestBytes)] }

// LiveWait returns how long a call asks its master to wait; 0 for a call that is not a long poll.
func LiveWait(c *messages.Call) time.Duration {
	return min(time.Duration(c.GetFollow().GetWaitMs())*time.Millisecond, LiveWaitMax)
}

// LiveCursor is what the subscriber of a live query remembers between its long polls; messages.Follow
// defines the protocol. The zero value has seen nothing.
type LiveCursor struct {
	// Digest and Index identify the newest value. Index is 0 with Ignored, because the index of a plain query
	// is only an upper bound.
	Digest []byte
	Index  uint64
	// Ignored is set if the last long poll was answered like a plain query. The next long poll must wait for
	// LivePause.
	Ignored bool
}

// ResumeLive returns the cursor that had this digest and index.
func ResumeLive(digest []byte, index uint64) LiveCursor {
	return LiveCursor{Digest: digest, Index: index, Ignored: len(digest) > 0 && index == 0}
}

// Prepare makes a query the next long poll.
func (c *LiveCursor) Prepare(call *messages.Call, wait time.Duration) {
	call.Follow, call.MinIndex = &messages.Follow{Digest: c.Digest}, c.Index
	if len(c.Digest) > 0 {
		call.Follow.WaitMs = uint32(min(max(wait, 0), LiveWaitMax).Milliseconds())
	}
}

// Advance takes a reply for which IsLiveValue holds, and reports whether the reply carries a new value.
func (c *LiveCursor) Advance(r *messages.Reply) (changed bool) {
	digest := r.GetDigest()
	index := r.GetIndex()
	c.Ignored = len(digest) == 0
	if c.Ignored {
		digest = LiveDigest(r)
		index = 0
	}
	changed = !r.GetUnchanged() && !bytes.Equal(LiveContent(digest), LiveContent(c.Digest))
	c.Digest, c.Index = digest, index
	return changed
}

// OpenStreams counts the live queries and WebSockets that the nodes of this process serve. It is global because it
// tunes the garbage collector, which is global too.
var OpenStreams atomic.Int64
