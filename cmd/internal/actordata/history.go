package actordata

import (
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

// Add takes the next turn, and returns its position.
func (h *History) Add(t *messages.Turn) int {
	h.turns = append(h.turns, proto.CloneOf(trimmed(t)))
	return len(h.turns) - 1
}

// Finish lays the turns over the actor before them.
func (h *History) Finish(s *Snapshot) error {
	h.checkpoints, h.stride = []*Snapshot{s.clone()}, max(strideMin, len(h.turns)/checkpointsMax)
	for i, t := range h.turns {
		if err := s.apply(t); err != nil {
			return err
		}
		if (i+1)%h.stride == 0 {
			h.checkpoints = append(h.checkpoints, s.clone())
		}
	}
	return nil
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
