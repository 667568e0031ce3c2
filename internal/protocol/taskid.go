package protocol

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"

	"github.com/ringmaster/ringmaster/messages"
)

// NewTaskID returns the public ID to store in the task with this number in its partition. Other systems
// keep the ID as an idempotency key. A restore makes the partition use numbers again, so the ID
// includes the time of the turn.
func NewTaskID(cluster string, partition, number uint64, now int64) string {
	return uuidOf(fmt.Appendf(nil, "%q %d %d %d", cluster, partition, number, now))
}

// TaskIDOf returns the public ID of a task's row. For a task that was started before IDs were stored,
// TaskIDOf derives an ID, which changes if the task is restored into another cluster.
func TaskIDOf(cluster string, partition uint64, row *messages.Work) string {
	if row.GetUid() != "" {
		return row.GetUid()
	}
	return uuidOf(append(fmt.Appendf(nil, "%q %d %d %q %q %q ",
		cluster, partition, row.GetId(), row.GetKind(), row.GetKey(), row.GetName()), row.GetPayload()...))
}

// uuidOf hashes data to a UUID of version 8, a form that other systems accept as a key.
func uuidOf(data []byte) string {
	u := sha256.Sum256(data)
	u[6], u[8] = u[6]&0x0f|0x80, u[8]&0x3f|0x80
	text := hex.AppendEncode(make([]byte, 0, 36), u[:4])
	for _, group := range [][]byte{u[4:6], u[6:8], u[8:10], u[10:16]} {
		text = hex.AppendEncode(append(text, '-'), group)
	}
	return string(text)
}
