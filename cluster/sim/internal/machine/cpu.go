package machine

import "github.com/ringmaster/ringmaster/actors/loop"

// A loop takes no virtual time unless Host.StepTime is set. Each fault point that it passes then counts as a step:
// a request, a timer, a turn, an entry or a frame. The node's steady clock advances with the steps, its output
// leaves after them, and its next pass starts when they end. Ticks, messages and finished writes still arrive
// meanwhile, as they do from the other goroutines of a real node.

// step spends the CPU time of one step.
func (h *Host) step() {
	if h.StepTime == 0 {
		return
	}
	h.busyUntil = max(h.busyUntil, h.env.Scheduler.Now()) + int64(h.StepTime)
	h.stalledUntil = max(h.stalledUntil, h.busyUntil)
}

// runActors runs the node's actors until none has a message, or for one pass if that takes time.
func (h *Host) runActors() {
	loops, pick := h.Life.Loops, h.env.Random.Schedule.IntN
	more := loop.StepAll(loops, pick)
	for more && h.StepTime == 0 {
		more = loop.StepAll(loops, pick)
	}
	if h.StepTime != 0 && h.Running() && (more || h.busyUntil > h.env.Scheduler.Now()) {
		h.runActorsAt(h.busyUntil)
	}
}
