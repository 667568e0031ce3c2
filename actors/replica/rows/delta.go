package rows

import (
	"bytes"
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
	head := commonPrefix(before, after)
	tail := commonSuffix(before[head:], after[head:])
	return &messages.StateDelta{Prefix: uint64(head), Suffix: uint64(tail), Middle: after[head : len(after)-tail]}
}

// compareSteps are the sizes of the blocks in which states are compared, in bytes. bytes.Equal uses
// vector instructions, but doesn't say where a block differs.
var compareSteps = [...]int{512, 64, 8, 1}

func commonPrefix(a, b []byte) int {
	n, limit := 0, min(len(a), len(b))
	for _, step := range compareSteps {
		for n+step <= limit && bytes.Equal(a[n:n+step], b[n:n+step]) {
			n += step
		}
	}
	return n
}

func commonSuffix(a, b []byte) int {
	n, limit := 0, min(len(a), len(b))
	for _, step := range compareSteps {
		for n+step <= limit && bytes.Equal(a[len(a)-n-step:len(a)-n], b[len(b)-n-step:len(b)-n]) {
			n += step
		}
	}
	return n
}

// ApplyDelta returns the state that results from applying a delta to the previous one.
func ApplyDelta(before []byte, d *messages.StateDelta) ([]byte, error) {
	size := uint64(len(before))
	if d.GetPrefix() > size || d.GetSuffix() > size-d.GetPrefix() {
		return nil, fmt.Errorf("a delta keeps %d and %d bytes of a state of %d", d.GetPrefix(), d.GetSuffix(), size)
	}
	// Unlike make, Join does not clear the memory first.
	return bytes.Join([][]byte{before[:d.GetPrefix()], d.GetMiddle(), before[size-d.GetSuffix():]}, nil), nil
}
