package protocol

import (
	"hash/fnv"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/messages"
)

// The values that stand for a digest in a messages.PutPatch, where there is no data to compute one from.
const (
	// DigestAbsent means that the actor or the entry does not exist.
	DigestAbsent = 0
	// DigestUnreadable means that the master's behavior cannot read the actor's state.
	DigestUnreadable = 1
)

// PatchEntriesMax limits the entries of a messages.PutPatch, and so the reads of its turn.
const PatchEntriesMax = 4096

// PutConflict is the code that rejects a messages.PutPatch whose actor has other data than it expects.
const PutConflict = "conflict"

// PutDigest identifies a state or the value of a bucket entry.
func PutDigest(data []byte) uint64 {
	hash := fnv.New64a()
	hash.Write(data)
	return hash.Sum64()
}

// RepairOf returns the ID of the repair that a turn belongs to; empty if there is none.
func RepairOf(t *messages.Turn) string { return putResult(t).GetRepair() }

// UndoneBy returns the ID of the change that a repair's turn undoes; empty if it names none.
func UndoneBy(t *messages.Turn) string { return putResult(t).GetUndoes() }

func putResult(t *messages.Turn) *messages.PutResult {
	if t.GetMethod() != messages.MethodPut {
		return nil
	}
	result := &messages.PutResult{}
	if proto.Unmarshal(t.GetReply(), result) != nil {
		return nil
	}
	return result
}

// IsHandler reports whether the method of a logged turn is one of the application's. The other turns are the runtime's
// own, such as repairs, expiries and deletions.
func IsHandler(method string) bool {
	return method != "" && method != EraseMethod && method != "delete" && !strings.ContainsAny(method, " (")
}

// GetByScan is the Get of an actors.Buckets whose scanned values stay valid.
func GetByScan(
	scan func(bucket string, from, to []byte, reverse bool, visit func(key, value []byte) bool) error, bucket string, key []byte,
) (value []byte, found bool, err error) {
	err = scan(bucket, key, append(slices.Clip(key), 0), false, func(_, v []byte) bool {
		value, found = v, true
		return false
	})
	return value, found, err
}
