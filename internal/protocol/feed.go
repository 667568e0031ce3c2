package protocol

import (
	"encoding/binary"
	"errors"
	"fmt"
	"time"

	"github.com/ringmaster/ringmaster/messages"
)

// ChangeRow starts the relative key of a row in the backlog of a change feed.
const ChangeRow = 'c'

// ChangeKey is the relative key of the change at an offset of a backlog.
func ChangeKey(b *messages.FeedBacklog, offset uint64) []byte {
	key := append(append([]byte{ChangeRow}, b.GetCursor()...), 0)
	return binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(key, uint64(b.GetEpoch())), offset)
}

// ChangeOffset returns the offset in the key of a change.
func ChangeOffset(key []byte) uint64 { return binary.BigEndian.Uint64(key[len(key)-8:]) }

// ChangeVersion returns a text that sorts like the changes of a partition's feed. A copied row has the offset of the
// newest change that it includes, and its number in the copy. Changes have the number 0.
func ChangeVersion(epoch int64, offset, number uint64) string {
	return fmt.Sprintf("%016x-%014x-%010x", epoch, offset, number)
}

// ErrCopyWanted is the result of a post whose endpoint has missed changes.
var ErrCopyWanted = errors.New("HTTP 409 Conflict: the endpoint asked for a new copy")

// ErrBatchTooLarge is the result of a post whose endpoint wants smaller batches.
var ErrBatchTooLarge = errors.New("HTTP 413 Request Entity Too Large")

// FeedConflict is the type of the failure that stops a feed whose endpoint has another sender.
const FeedConflict = "(conflict)"

const checkpointFormat = "%x.%x.%x"

// Checkpoint names the newest change of a feed's progress. Unlike a version, it differs between histories.
func Checkpoint(p *messages.FeedProgress) string {
	return fmt.Sprintf(checkpointFormat, p.GetEpoch(), p.GetAfter(), p.GetTime())
}

// CheckpointError is the result of a post whose endpoint has another checkpoint than the batch expects.
type CheckpointError struct{ Stored *messages.FeedProgress }

func (*CheckpointError) Error() string {
	return "HTTP 412 Precondition Failed: the endpoint has another checkpoint"
}

// CheckpointMismatch returns the error for the checkpoint in a response.
func CheckpointMismatch(stored string) error {
	p := &messages.FeedProgress{}
	if _, err := fmt.Sscanf(stored, checkpointFormat, &p.Epoch, &p.After, &p.Time); err != nil || Checkpoint(p) != stored {
		return errors.New("HTTP 412 Precondition Failed: the response has no valid checkpoint")
	}
	return &CheckpointError{p}
}

// QuestionWait returns how long the master may wait before it answers a question.
func QuestionWait(q *messages.Question) time.Duration {
	return time.Duration(q.GetWatch().GetWaitMs()+q.GetChanges().GetWaitMs()) * time.Millisecond
}
