package rows

import (
	"encoding/binary"
	"time"

	"github.com/ringmaster/ringmaster/messages"
)

// Emptied returns the applied row of an empty partition that succeeds a lost partition. Numbers of the
// predecessor are still remembered: receivers know the numbers of its sends and transactions, watchers know positions in its
// log, and other systems know the IDs of its tasks. The new numbers start at the time in microseconds, which
// no counter has reached. receivers are the partitions that have received sends, sorted.
func Emptied(now time.Time, receivers []uint64) *messages.AppliedRow {
	start := max(uint64(now.UnixMicro()), emptiedMin)
	applied := &messages.AppliedRow{Index: start, Term: start, LastWork: start, LastAtomic: start, EventsCutIndex: start}
	for _, p := range receivers {
		applied.LastSends = append(applied.LastSends, &messages.Delivered{Partition: p, Sequence: start})
	}
	return applied
}

// emptiedMin is a time in 2005, in microseconds. It is below every real date and above every
// counter that started at 0.
const emptiedMin = 1 << 50

// WasEmptied reports whether a partition's applied row descends from a row that Emptied returned, even
// through backups.
func WasEmptied(applied *messages.AppliedRow) bool { return applied.GetLastWork() >= emptiedMin }

// SenderOf returns the partition whose sends a row records, by its relative key.
func SenderOf(relative []byte) (partition uint64, ok bool) {
	if !IsSession(relative) || !IsSendSession(string(relative[1:])) {
		return 0, false
	}
	return binary.BigEndian.Uint64(relative[len(relative)-8:]), true
}
