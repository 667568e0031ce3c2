package protocol

import (
	"encoding/binary"

	"github.com/cespare/xxhash/v2"

	"github.com/ringmaster/ringmaster/messages"
)

// ReplyRow starts the relative key of a reply that is stored apart from its session. It sorts before the rows of sessions,
// so a restore has a reply before it can delete that reply's session.
const ReplyRow = 'a'

// replyKeyTail is the size of the sequence number and the digest in a ReplyKey.
const replyKeyTail = 16

// ReplyKey is the relative key of such a reply. The request's digest keeps the replies of two partitions apart if a restore
// merges them.
func ReplyKey(client string, sequence, digest uint64) []byte {
	key := append([]byte{ReplyRow}, client...)
	return binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(key, sequence), digest)
}

// ClientOfReply returns the session in a ReplyKey without its first byte; false if the key is too short.
func ClientOfReply(key []byte) (string, bool) {
	if len(key) <= replyKeyTail {
		return "", false
	}
	return string(key[:len(key)-replyKeyTail]), true
}

// ActorTag returns messages.Answer.actor, which is above the tags that name no actor. It is too short to identify a key. If two
// actors of a partition have the same one, erasing either also erases the other's stored replies. It is stored, and must never change.
func ActorTag(kind, key string) uint32 {
	return max(uint32((xxhash.Sum64String(kind)*31+xxhash.Sum64String(key))>>32), 2)
}

// ReplyOf returns the reply of a logged turn.
func ReplyOf(t *messages.Turn) []byte {
	if t.GetReplyIsState() {
		return t.GetState().GetWhole()
	}
	return t.GetReply()
}
