package rows

import (
	"cmp"
	"encoding/binary"
	"slices"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/protocol"
)

// The rows of a node's store, by their first byte. All numbers are big-endian, so
// that byte order is numeric order.
//
//	0x01 ...                      the node's own rows; no replica reads them
//	0x02 group 'r'                messages.ReplicaRow: this replica exists
//	0x02 group 'h'                raft HardState
//	0x02 group 'a'                messages.AppliedRow: the rows below are complete up to here
//	0x02 group 't'                messages.TruncatedRow: the log starts after this entry
//	0x02 group 'i'                messages.IncomingRow: progress of an incoming snapshot
//	0x02 group 'x'                messages.TombstoneRow: replicas removed from this node
//	0x03 group index              one log entry: uvarint term, type byte, data
//
// A group has the number of its first partition.
//
// Everything under 0x04 is replicated and goes into snapshots and backups. Every name in a key
// except the last ends with a zero byte. Kinds, keys and bucket names never contain one.
//
//	0x04 space 's' kind 0 key                   messages.ActorRow
//	0x04 space 'i' kind 0 id                    messages.IndexRow
//	0x04 space 'x' kind 0 id values 0 key       empty: an entry of an index
//	0x04 space 'd' client                       messages.SessionRow
//	0x04 space 'a' client sequence digest       a large reply of that session
//	0x04 space 'b' kind 0 key 0 bucket 0 entry  one entry of a bucket: its value
//	0x04 space 'm' kind 0 key 0 name            messages.TimerChange: a timer
//	0x04 space 'u' due kind 0 key 0 name        empty: a timer is due then
//	0x04 space 'o' partition number             messages.Send: not yet delivered
//	0x04 space 'p' kind 0 key                   messages.PreparedTurn: not yet decided
//	0x04 space 'k' id                           messages.Work: not yet done
//	0x04 space 'e' index number                 messages.EventRow
//	0x04 space 'c' cursor 0 epoch offset        messages.Change: the backlog of a change feed
//
// The log is separate from the state because its rows are deleted by ranges, mostly before they
// leave the store's memtable.
//
// A space is a generation of a partition's rows: the generation in the upper 16 bits, the
// partition in the lower 48. The applied row names the live generation. An incoming snapshot fills the
// next generation, piece by piece, and the write that installs the snapshot makes that generation live;
// so at most two generations have rows, and the numbers may wrap. Only an incoming snapshot writes
// outside of the live space.
const (
	prefixMeta = 0x02
	prefixLog  = 0x03
	prefixRows = 0x04

	rowIndex      = 'i'
	rowIndexEntry = 'x'

	rowActor   = 's'
	rowSession = 'd'
	rowBucket  = 'b'
	rowTimer   = 'm'
	rowDue     = 'u'
	rowSend    = 'o'
	rowTask    = 'k'
	rowEvent   = 'e'
	rowChange  = protocol.ChangeRow
	rowReply   = protocol.ReplyRow

	rowPrepared = protocol.PreparedRow
)

// Meta names a row that a replica keeps about itself.
type Meta byte

// The rows that a replica keeps about itself.
const (
	MetaReplica   Meta = 'r'
	MetaHardState Meta = 'h'
	MetaApplied   Meta = 'a'
	MetaTruncated Meta = 't'
	MetaIncoming  Meta = 'i'
	MetaTombstone Meta = 'x'
)

func (m Meta) String() string {
	switch m {
	case MetaReplica:
		return "replica row"
	case MetaHardState:
		return "raft state"
	case MetaApplied:
		return "applied row"
	case MetaTruncated:
		return "truncated row"
	case MetaIncoming:
		return "incoming row"
	case MetaTombstone:
		return "tombstone"
	}
	return "row " + string(rune(m))
}

// MetaKey is the key of a row that a replica keeps about itself.
func MetaKey(group uint64, row Meta) []byte {
	return append(numbered(prefixMeta, group), byte(row))
}

// MetaSpan returns the bounds of all rows that a replica keeps about itself.
func MetaSpan(group uint64) (from, to []byte) { return span(prefixMeta, group) }

// LogKey is the key of a log entry.
func LogKey(group, index uint64) []byte {
	return binary.BigEndian.AppendUint64(numbered(prefixLog, group), index)
}

// LogIndex returns the index of the entry at a LogKey.
func LogIndex(key []byte) uint64 { return binary.BigEndian.Uint64(key[len(key)-8:]) }

// LogSpan returns the bounds of a group's log.
func LogSpan(group uint64) (from, to []byte) { return span(prefixLog, group) }

// PartitionBits is how many bits of a space name the partition.
const PartitionBits = 48

// Space is the space of one generation of a partition's rows.
func Space(generation uint32, partition uint64) uint64 {
	return uint64(uint16(generation))<<PartitionBits | partition
}

// NextGeneration is the generation that a snapshot fills while the given generation is live.
func NextGeneration(generation uint32) uint32 { return uint32(uint16(generation + 1)) }

// SpaceSpan returns the bounds of all rows of a space.
func SpaceSpan(space uint64) (from, to []byte) { return span(prefixRows, space) }

// Key is the key of a row in a space, from its relative key.
func Key(space uint64, relative []byte) []byte {
	return append(appendSpace(make([]byte, 0, spaceBytes+len(relative)), space), relative...)
}

// RelativeKey is a row's key without its space, as it is in snapshots and backups.
func RelativeKey(key []byte) []byte { return key[1+8:] }

// PartitionOf returns the partition of a row in a space, or the group of a log entry.
func PartitionOf(key []byte) uint64 { return binary.BigEndian.Uint64(key[1:]) & (1<<PartitionBits - 1) }

// IsSession reports whether a relative key belongs to a session.
func IsSession(relative []byte) bool { return len(relative) > 0 && relative[0] == rowSession }

// ActorKey is the key of an actor's state.
func ActorKey(space uint64, id actors.ActorID) []byte {
	return append(appendNames(rowKey(space, rowActor), id.Kind), id.Key...)
}

// SessionKey is the key of a client's session.
func SessionKey(space uint64, client string) []byte {
	return append(rowKey(space, rowSession), client...)
}

// SessionSpan returns the bounds of all sessions.
func SessionSpan(space uint64) (from, to []byte) { return rowSpan(space, rowSession) }

// SendSession names the session in which a partition receives the sends of another. Client IDs
// have 16 bytes and this name has 12, so they cannot collide.
func SendSession(source uint64) []byte {
	return binary.BigEndian.AppendUint64([]byte("send"), source)
}

// IsSendSession reports whether a session belongs to another partition's sends.
func IsSendSession(client string) bool { return len(client) == 12 && client[:4] == "send" }

// BucketPrefix starts the keys of all entries of an actor's buckets.
func BucketPrefix(space uint64, id actors.ActorID) []byte {
	return appendNames(rowKey(space, rowBucket), id.Kind, id.Key)
}

// BucketSpan returns the bounds of the entries of all buckets.
func BucketSpan(space uint64) (from, to []byte) { return rowSpan(space, rowBucket) }

// BucketKey is the key of an entry of a bucket.
func BucketKey(space uint64, id actors.ActorID, bucket string, entry []byte) []byte {
	k := appendSpace(make([]byte, 0, spaceBytes+4+len(id.Kind)+len(id.Key)+len(bucket)+len(entry)), space)
	return append(appendNames(append(k, rowBucket), id.Kind, id.Key, bucket), entry...)
}

// TimerPrefix starts the keys of all timers of an actor.
func TimerPrefix(space uint64, id actors.ActorID) []byte {
	return appendNames(rowKey(space, rowTimer), id.Kind, id.Key)
}

// KindTimerPrefix starts the keys of all timers of the actors of a kind.
func KindTimerPrefix(space uint64, kind string) []byte {
	return appendNames(rowKey(space, rowTimer), kind)
}

// TimerSpan returns the bounds of all timers.
func TimerSpan(space uint64) (from, to []byte) { return rowSpan(space, rowTimer) }

// TimerKey is the key of a timer.
func TimerKey(space uint64, id actors.ActorID, name string) []byte {
	return append(TimerPrefix(space, id), name...)
}

// DueSpan is the range of the keys that find timers by their times.
func DueSpan(space uint64) (from, to []byte) { return rowSpan(space, rowDue) }

// DuePrefix is the lower bound of the keys of timers that are due at the given time or later.
func DuePrefix(space uint64, due int64) []byte {
	return binary.BigEndian.AppendUint64(rowKey(space, rowDue), uint64(max(due, 0)))
}

// DueKey is the key that finds a timer by its time.
func DueKey(space uint64, due int64, id actors.ActorID, name string) []byte {
	return append(appendNames(DuePrefix(space, due), id.Kind, id.Key), name...)
}

// SendKey is the key of a send that is not delivered yet.
func SendKey(space, partition, number uint64) []byte {
	return binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(rowKey(space, rowSend), partition), number)
}

// SendSpan returns the bounds of all sends.
func SendSpan(space uint64) (from, to []byte) { return rowSpan(space, rowSend) }

// WorkKey is the key of a task that is not done yet.
func WorkKey(space, id uint64) []byte {
	return binary.BigEndian.AppendUint64(rowKey(space, rowTask), id)
}

// WorkSpan returns the bounds of all tasks.
func WorkSpan(space uint64) (from, to []byte) { return rowSpan(space, rowTask) }

// EventKey is the key of an event, by the index of its log entry and its number there.
func EventKey(space, index uint64, number uint32) []byte {
	return binary.BigEndian.AppendUint32(binary.BigEndian.AppendUint64(rowKey(space, rowEvent), index), number)
}

// EventSpan returns the bounds of all events.
func EventSpan(space uint64) (from, to []byte) { return rowSpan(space, rowEvent) }

// PrefixEnd returns the first key after all keys that start with prefix.
func PrefixEnd(prefix []byte) []byte {
	end := append([]byte(nil), prefix...)
	for i := range slices.Backward(end) {
		end[i]++
		if end[i] != 0 {
			return end[:i+1]
		}
	}
	return nil
}

// CompareActors orders actors like the keys of their rows.
func CompareActors(a, b actors.ActorID) int {
	return cmp.Or(cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.Key, b.Key))
}

// numbered starts a key with a prefix and the number of a group or space. Its capacity leaves
// room for the rest of a typical key.
func numbered(prefix byte, number uint64) []byte {
	return binary.BigEndian.AppendUint64(append(make([]byte, 0, 48), prefix), number)
}

func span(prefix byte, number uint64) (from, to []byte) {
	return numbered(prefix, number), numbered(prefix, number+1)
}

func rowKey(space uint64, row byte) []byte { return append(numbered(prefixRows, space), row) }

func rowSpan(space uint64, row byte) (from, to []byte) {
	return rowKey(space, row), rowKey(space, row+1)
}

func appendNames(k []byte, names ...string) []byte {
	for _, n := range names {
		k = append(append(k, n...), 0)
	}
	return k
}
