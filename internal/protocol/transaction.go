package protocol

import (
	"cmp"
	"encoding/binary"
	"strings"

	"github.com/ringmaster/ringmaster/internal/errtext"
	"github.com/ringmaster/ringmaster/messages"
)

const (
	// TransactionActorsMax is the maximum number of actors in a transaction.
	TransactionActorsMax = 16
	// AtomicNumbers is how many consecutive request numbers each attempt of a transaction reserves.
	AtomicNumbers = TransactionActorsMax - 1
	// TogetherQueriesMax is the maximum number of queries that read one moment.
	TogetherQueriesMax = 100
	// PreparedRow starts the relative key of a prepared turn.
	PreparedRow = 'p'
)

// NeedFinalizedUpgrade follows the name of a feature that the cluster's level does not allow.
var NeedFinalizedUpgrade = errtext.NeedFinalizedUpgrade.String() +
	": once every node runs the new version, run 'ringmaster upgrade finalize'"

// AtomicInReport is the error of a turn that handles a task's report, and has atomic sends.
const AtomicInReport = "a task's progress can't start a transaction; use actors.Atomic in the handler of its result"

// PreparedKey is the relative key of an actor's prepared turn.
func PreparedKey(kind, key string) []byte {
	return append(append(append([]byte{PreparedRow}, kind...), 0), key...)
}

// AtomicSessionPrefix starts the names that AtomicSession returns.
const AtomicSessionPrefix = "tx"

// AtomicSession names the session of the transactions that start in a group. It names all partitions of the
// group, so only a master that has all of its transactions can continue it, even after a split or a restore.
func AtomicSession(first uint64, partitions, lane int) []byte {
	name := binary.AppendUvarint([]byte(AtomicSessionPrefix), first)
	return binary.AppendUvarint(binary.AppendUvarint(name, uint64(partitions)), uint64(lane))
}

// IsAtomicSession reports whether a name comes from AtomicSession. The IDs of clients and the digests of
// idempotency keys are longer.
func IsAtomicSession(client string) bool {
	return len(client) < 16 && strings.HasPrefix(client, AtomicSessionPrefix)
}

const (
	rejectionNotesPrefix = "rej"
	// rejectionNotesMax limits these sessions in a partition. Actors that share one only purge more partitions.
	rejectionNotesMax = 4096
)

// RejectionNotes names the session that notes where the rejections of actors with this tag have gone. It has a fence for
// each partition, under the partition's number.
func RejectionNotes(actorTag uint32) []byte {
	return binary.BigEndian.AppendUint16([]byte(rejectionNotesPrefix), uint16(actorTag%rejectionNotesMax))
}

// OldRejectionNotes names the session that notes what a partition has done about rejections from before level 5.
func OldRejectionNotes() []byte {
	return binary.BigEndian.AppendUint16([]byte(rejectionNotesPrefix), rejectionNotesMax)
}

// TopicNotes is RejectionNotes for the partitions of the topics that the actors of a kind have used.
func TopicNotes(kindTag uint32) []byte {
	return binary.BigEndian.AppendUint16([]byte(rejectionNotesPrefix), uint16(rejectionNotesMax+1+kindTag%rejectionNotesMax))
}

// CopyNotes is RejectionNotes for the partitions to which a restore has copied stored replies of this partition's actors.
func CopyNotes() []byte {
	return binary.BigEndian.AppendUint16([]byte(rejectionNotesPrefix), 2*rejectionNotesMax+1)
}

// ForwardNotes is RejectionNotes for the replies that other actors have forwarded from the actors of a kind. Its only note is
// that of the session's own partition. With everywhere, that note stands for all partitions.
func ForwardNotes(kindTag uint32, everywhere bool) []byte {
	number := 2*rejectionNotesMax + 2 + 2*(kindTag%rejectionNotesMax)
	if everywhere {
		number++
	}
	return binary.BigEndian.AppendUint16([]byte(rejectionNotesPrefix), uint16(number))
}

// IsRejectionNotes reports whether a name comes from RejectionNotes, or from one of the functions after it.
func IsRejectionNotes(client string) bool {
	return len(client) == len(rejectionNotesPrefix)+2 && strings.HasPrefix(client, rejectionNotesPrefix)
}

// IsAborted reports whether a turn only ends an attempt of a transaction that no behavior has rejected.
func IsAborted(t *messages.Turn) bool {
	return t.GetRejection().GetAbort() != messages.Abort_ABORT_UNSPECIFIED
}

// RunsAgain reports whether an abort makes its transaction start again. Neither callers nor histories learn of it.
func RunsAgain(why *messages.Rejection) bool {
	return why.GetAbort() == messages.Abort_ABORT_CONFLICT || why.GetAbort() == messages.Abort_ABORT_OUT_OF_ORDER
}

// RequestOf returns the ID of a turn's request, whether or not its answer is stored.
func RequestOf(t *messages.Turn) *messages.RequestID {
	return cmp.Or(t.GetRequest(), t.GetUnanswered())
}

// ForwardIn returns the atomic send whose reply an earlier actor waits for, or nil.
func ForwardIn(sends []*messages.Send) *messages.Send {
	for _, s := range sends {
		if s.GetForward() {
			return s
		}
	}
	return nil
}

// Forwards reports whether the reply of an actor's turn is another actor's. sends are the atomic sends that follow the turn.
func Forwards(kind, key string, sends []*messages.Send) bool {
	s := ForwardIn(sends)
	return s != nil && s.GetFromKind() == kind && s.GetFromKey() == key
}

// LostReply returns what the command of a sender's ReplyTo gets in place of a forwarded reply that an erasure has removed. The
// abort tells it from the rejection of a handler.
func LostReply() *messages.Rejection {
	return &messages.Rejection{
		Code: "reply_lost", Abort: messages.Abort_ABORT_FAILED,
		Message: "the command took effect, but its forwarded reply was erased with the actor that gave it",
	}
}

// StartsTransaction reports whether a prepared turn is that of its transaction's first actor.
func StartsTransaction(p *messages.PreparedTurn) bool {
	return p.GetTurn().GetCause().GetAtomic() == nil
}

// PendingLimit adapts a limit of pending requests to a call. A read of one moment sends all its queries at once,
// so a lower limit would refuse it on every attempt.
func PendingLimit(c *messages.Call, limit int) int {
	if c.GetCause().GetLock() != nil {
		return max(limit, TogetherQueriesMax)
	}
	return limit
}
