package actorstest

import (
	"fmt"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages/runpb"
)

// checkReplay computes a run's turn again on a new activation, before its effects are applied, and
// fails the test if the two results differ. A run itself compares only the names and targets of steps,
// so it would not notice a request or a result that depends on the clock or on a map's order.
func (w *World) checkReplay(s *actorRecord, in actors.Input, effects actors.Effects) {
	w.t.Helper()
	again, err := w.handle(&actorRecord{id: s.id, behavior: s.behavior, stored: s.stored, shelf: s.shelf}, in)
	if err != nil || (protocol.SameUntyped(effects.State, again.State) && slices.EqualFunc(effects.Buckets, again.Buckets, same)) {
		return
	}
	a := w.timelineAfter(s, effects)
	b := w.timelineAfter(s, again)
	if a.GetInfo().GetParked() != nil && b.GetInfo().GetParked() != nil { // the stacks of panics differ
		return
	}
	w.t.Fatalf("actorstest: the function of %s is not deterministic. Two executions had the same inputs, and %s\n"+
		"Use r.Now and r.Rand, sort the keys of maps, and move I/O and shared variables into tasks. ringvet finds such code.",
		s.id, differenceText(a, b))
}

// same is proto.Equal without regard to the order of the maps in an Any.
func same[M proto.Message](a, b M) bool {
	options := proto.MarshalOptions{Deterministic: true}
	x, errA := options.Marshal(a)
	y, errB := options.Marshal(b)
	return errA == nil && errB == nil && protocol.SameUntyped(x, y)
}

// timelineAfter returns the timeline that a run would have with these effects.
func (w *World) timelineAfter(s *actorRecord, effects actors.Effects) *runpb.Timeline {
	after := &actorRecord{id: s.id, behavior: s.behavior, stored: s.stored, shelf: s.shelf.clone()}
	after.store(effects)
	return w.timeline(after)
}

// differenceText shows the first step that differs, or else the two statuses.
func differenceText(a, b *runpb.Timeline) string {
	if len(a.GetSteps()) < len(b.GetSteps()) {
		a, b = b, a
	}
	for i, step := range a.GetSteps() {
		switch {
		case i == len(b.GetSteps()):
			return fmt.Sprintf("only one of them has step %q", step.GetName())
		case !same(step, b.GetSteps()[i]):
			return fmt.Sprintf("they differ at step %q:\n%s\n%s", step.GetName(), jsonText(step), jsonText(b.GetSteps()[i]))
		}
	}
	return fmt.Sprintf("they differ in the result, the error or the next round's input:\n%s\n%s",
		jsonText(&runpb.Timeline{Info: a.GetInfo(), Input: a.GetInput()}),
		jsonText(&runpb.Timeline{Info: b.GetInfo(), Input: b.GetInput()}))
}
