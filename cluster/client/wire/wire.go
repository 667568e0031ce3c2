// Package wire is part of the engine: it defines the format of the link between the Go client and
// a node. A client opens a link by upgrading an HTTP/1.1 connection: GET [LinkPath] with
// "Upgrade: [LinkProtocol]". From then on both sides send frames:
//
//	+-----------------+--------------------------------+
//	| length, 4 bytes | CallBatch from the client,     |
//	| big endian      | ReplyBatch from the node       |
//	+-----------------+--------------------------------+
//
// An empty frame is a keepalive; the node answers it with another one. Before a node
// closes a link because of a client's mistake, it sends a Reply with ID 0 that has the
// reason.
package wire

import (
	"crypto/sha256"
	"encoding/binary"
	"io"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/internal/errtext"
	"github.com/ringmaster/ringmaster/messages"
)

// LinkPath and LinkProtocol name the link in the upgrade request.
const (
	LinkPath     = "/v1/link"
	LinkProtocol = "ringmaster-link/1"
)

// SessionBytes is the length of the session ID in a client's request IDs.
const SessionBytes = 16

// KeyRequestID returns the request ID that an idempotency key stands for. The key is scoped to
// one actor: another actor's request under the same key has another ID.
func KeyRequestID(kind, key, idempotencyKey string) *messages.RequestID {
	h := sha256.New()
	for _, part := range []string{kind, key, idempotencyKey} {
		// Each part follows its length: "a"+"bc" must differ from "ab"+"c".
		var size [8]byte
		binary.BigEndian.PutUint64(size[:], uint64(len(part)))
		h.Write(size[:])
		_, _ = io.WriteString(h, part) // never fails: see hash.Hash
	}
	return &messages.RequestID{Client: h.Sum(nil)[:SessionBytes]}
}

// CheckReplay turns a repeated success whose reply was dropped into an error: the
// caller would take the empty payload for the reply. Replayed stays set, since
// repeating the call gives the same answer.
func CheckReplay(r *messages.Reply) *messages.Reply {
	if !replyDropped(r) {
		return r
	}
	r = proto.CloneOf(r)
	r.ReplyDropped = true
	if r.GetCode() == messages.Code_CODE_OK {
		r.Code = messages.Code_CODE_OUTCOME_UNKNOWN
		if !errtext.ReplyErased.In(r.GetMessage()) {
			r.Message += "; read the actor for the result"
		}
	}
	return r
}

func replyDropped(r *messages.Reply) bool {
	code := r.GetCode()
	return r.GetReplayed() && (code == messages.Code_CODE_OK || code == messages.Code_CODE_OUTCOME_UNKNOWN) &&
		(r.GetReplyDropped() || errtext.ReplyTooLarge.In(r.GetMessage()))
}
