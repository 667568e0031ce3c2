package actordata

import (
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/messages"
)

// checkpointsMax limits the snapshots that a history keeps, and strideMin is the least number of turns between two.
const checkpointsMax, strideMin = 64, 16

// History has the data of one actor before and after each of its turns. The turns are in memory.
type History struct {
	turns []*messages.Turn
	// checkpoints has the actor before every stride-th turn.
	checkpoints []*Snapshot
	stride      int
}

// entryOverhead is the memory for a bucket write besides its encoding, in bytes.
const entryOverhead = 128

// Add takes the next turn, and returns its position and the bytes of its data.
func (h *History) Add(t *messages.Turn) (position, bytes int) {
	kept := proto.CloneOf(trimmed(t))
	// A clone shares its strings, which would keep the turn's whole entry in memory.
	kept.Key, kept.Method = "", ""
	for _, w := range kept.GetBuckets() {
		w.Bucket = strings.Clone(w.GetBucket())
	}
	h.turns = append(h.turns, kept)
	return len(h.turns) - 1, proto.Size(kept) + entryOverhead*len(kept.GetBuckets())
}

// Finish lays the turns over the actor before them, and returns the bytes that this adds to the history.
func (h *History) Finish(s *Snapshot) (bytes int, err error) {
	keep := func() {
		h.checkpoints = append(h.checkpoints, s.clone())
		bytes += len(s.State) + entryOverhead*len(s.writes) // the turns have the values
	}
	h.stride = max(strideMin, len(h.turns)/checkpointsMax)
	keep()
	for i, t := range h.turns {
		if err := s.apply(t); err != nil {
			return 0, err
		}
		if (i+1)%h.stride == 0 {
			keep()
		}
	}
	return bytes, nil
}

// Before returns the actor before the turn at a position.
func (h *History) Before(position int) *Snapshot {
	s := h.checkpoints[position/h.stride].clone()
	for _, t := range h.turns[position-position%h.stride : position] {
		_ = s.apply(t) // Finish has applied it
	}
	return s
}

// After returns the actor after the turn at a position.
func (h *History) After(position int) *Snapshot { return h.Before(position + 1) }

// Newest returns the actor after all turns.
func (h *History) Newest() *Snapshot { return h.Before(len(h.turns)) }

// Ended returns the relations that the turn at a position has ended; nil unless it is a deletion.
func (h *History) Ended(position int) Relations { return endedBy(h.turns[position]) }

// Change describes the turn at a position.
func (h *History) Change(position int) (Change, error) {
	return h.Before(position).changeBy(h.turns[position])
}

// Difference describes the change from one snapshot to another.
func Difference(from, to *Snapshot) (Result, error) {
	step := &messages.PutResult{
		Created: to.Exists && !from.Exists, Deleted: from.Exists && !to.Exists, StateChanged: !from.hasState(to.Exists, to.State),
	}
	for pair, err := range changedEntries(from, to) {
		if err != nil {
			return Result{}, err
		}
		if pair.to == nil {
			step.Removed++
		} else {
			step.Written++
		}
	}
	var r Result
	r.add(step)
	return r, nil
}
