package history

import (
	"slices"
	"time"

	"github.com/ringmaster/ringmaster/messages"
)

// resolution is the precision that the time of a mark needs. The positions of watches keep no more.
const resolution = int64(time.Millisecond)

// erasMax limits the eras that a log remembers.
const erasMax = 16

// WithEra returns a log's eras with a further one. It does not change the list.
func WithEra(eras []*messages.LogMark, first *messages.LogMark) []*messages.LogMark {
	kept := eras[max(0, len(eras)+1-erasMax):]
	return append(slices.Clip(kept), first)
}

// Left reports whether a mark is from a history that a log has left. end marks the newest entry of the log's master,
// and eras the first entries of its masterships.
//
// Times never decrease within a history. So an era that began at or before the mark's index, but after its time, has
// replaced the marked entry.
func Left(mark, end *messages.LogMark, eras []*messages.LogMark) bool {
	if mark.GetIndex() > end.GetIndex() {
		return true
	}
	if mark.GetTime() == 0 {
		return false
	}
	replaces := func(era *messages.LogMark) bool { return era.GetIndex() <= mark.GetIndex() && later(era, mark) }
	return later(mark, end) || slices.ContainsFunc(eras, replaces)
}

func later(a, b *messages.LogMark) bool { return a.GetTime()/resolution > b.GetTime()/resolution }
