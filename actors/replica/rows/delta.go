package rows

import (
	"fmt"

	"github.com/ringmaster/ringmaster/messages"
)

// deltaAbove is the size in bytes above which a state may be logged as a delta. For smaller
// states, the bookkeeping costs more than it saves.
const deltaAbove = 1 << 10

// StateChange returns the form in which a state is logged. That is the whole state or, if it is
// less than half as long, the part between the longest common prefix and suffix. A delta counts
// as 32 bytes longer, for its own fields.
func StateChange(before, after []byte) *messages.StateChange {
	if len(after) > deltaAbove && len(before) > 0 {
		if d := makeDelta(before, after); len(d.GetMiddle())+32 < len(after)/2 {
			return &messages.StateChange{Change: &messages.StateChange_Delta{Delta: d}}
		}
	}
	return &messages.StateChange{Change: &messages.StateChange_Whole{Whole: after}}
}

func makeDelta(before, after []byte) *messages.StateDelta {
	n := min(len(before), len(after))
	head := 0
	for head < n && before[head] == after[head] {
		head++
	}
	tail := 0
	for tail < n-head && before[len(before)-1-tail] == after[len(after)-1-tail] {
		tail++
	}
	return &messages.StateDelta{Prefix: uint64(head), Suffix: uint64(tail), Middle: after[head : len(after)-tail]}
}

// ApplyDelta returns the state that results from applying a delta to the previous one.
func ApplyDelta(before []byte, d *messages.StateDelta) ([]byte, error) {
	size := uint64(len(before))
	if d.GetPrefix() > size || d.GetSuffix() > size-d.GetPrefix() {
		return nil, fmt.Errorf("a delta keeps %d and %d bytes of a state of %d", d.GetPrefix(), d.GetSuffix(), size)
	}
	after := make([]byte, 0, d.GetPrefix()+d.GetSuffix()+uint64(len(d.GetMiddle())))
	after = append(after, before[:d.GetPrefix()]...)
	after = append(after, d.GetMiddle()...)
	return append(after, before[size-d.GetSuffix():]...), nil
}
