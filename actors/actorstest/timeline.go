package actorstest

import (
	"fmt"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/anypb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/runlist"
	"github.com/ringmaster/ringmaster/messages/runpb"
)

// messageRunesMax limits a message in a printed timeline, so that a step fits on about one line.
const messageRunesMax = 80

// timeline returns all pages of a run's timeline, or nil if the actor is not a run. It draws no
// random number, so that looking at a run does not change what happens next.
func (w *World) timeline(s *actorRecord) *runpb.Timeline {
	if s == nil || !runlist.IsWorkflow(s.behavior) || w.running != nil {
		return nil
	}
	m, ok := s.behavior.Method("Timeline")
	if !ok {
		return nil
	}
	all := &runpb.Timeline{}
	for {
		request, _ := proto.Marshal(&runpb.TimelineRequest{Offset: all.GetNextOffset()}) // a number always encodes
		effects, err := w.handle(s, actors.Input{Method: m, Payload: request, Now: w.now})
		page := &runpb.Timeline{}
		if err != nil || effects.Rejection != nil || proto.Unmarshal(effects.Reply, page) != nil {
			return nil
		}
		page.Steps = append(all.Steps, page.Steps...)
		all = page
		if all.GetNextOffset() == 0 {
			return all
		}
	}
}

// timelineText returns a run's status, and a table with one line for each step.
func timelineText(id actors.ActorID, timeline *runpb.Timeline) string {
	var text strings.Builder
	info := timeline.GetInfo()
	fmt.Fprintf(&text, "%s: %s", id, info.GetStatus())
	if info.GetRound() > 1 {
		fmt.Fprintf(&text, " in round %d", info.GetRound())
	}
	fmt.Fprintln(&text, outcomeText(info.GetResult(), info.GetFailure()))
	table := tabwriter.NewWriter(&text, 0, 0, 2, ' ', 0)
	for _, step := range timeline.GetSteps() {
		start := step.GetStartTime().AsTime().Sub(info.GetStartTime().AsTime()).Round(time.Millisecond)
		fmt.Fprintf(table, "  +%v\t%q\t%s\t%s", start, step.GetName(), actionText(step), step.GetStatus())
		if items := step.GetItems(); items != nil {
			fmt.Fprint(table, ", ", itemsText(items))
		}
		if step.GetCancelSent() && step.GetStatus() == "open" {
			fmt.Fprint(table, ", stopping")
		}
		if step.GetAttempts() > 1 {
			fmt.Fprintf(table, " after %d attempts", step.GetAttempts())
		}
		fmt.Fprintln(table, outcomeText(step.GetResult(), step.GetFailure()))
	}
	_ = table.Flush() // a Builder does not fail
	if stack := info.GetParked().GetStack(); stack != "" {
		fmt.Fprintln(&text, stack)
	}
	return strings.TrimRight(text.String(), "\n")
}

// actionText returns what a step does: call stock/tea Reserve {"quantity":3}.
func actionText(step *runpb.Step) string {
	var target, length string
	if step.GetKind() != "" {
		target = step.GetKind() + "/" + step.GetKey()
	}
	if isWait(step) && step.GetDueTime() != nil {
		length = fmt.Sprintf("for %v", step.GetDueTime().AsTime().Sub(step.GetStartTime().AsTime()))
	}
	parts := []string{step.GetType(), target, step.GetMethod(), step.GetWinner(), messageText(step.GetRequest()), length}
	return strings.Join(slices.DeleteFunc(parts, func(part string) bool { return part == "" }), " ")
}

// itemsText returns the progress of a map: 2 of 5 items done, 1 failed.
func itemsText(items *runpb.Items) string {
	text := fmt.Sprintf("%d of %d items done", items.GetDone(), items.GetTotal())
	add := func(n uint32, status string) {
		if n > 0 {
			text += fmt.Sprintf(", %d %s", n, status)
		}
	}
	add(items.GetFailed(), "failed")
	add(items.GetCanceled(), "canceled")
	add(runlist.RunningItems(items), "running")
	return text
}

// outcomeText returns a failure or result after a colon, or nothing.
func outcomeText(result *anypb.Any, failure *runpb.Failure) string {
	if failure != nil {
		return fmt.Sprintf(": %s %q", failure.GetCode(), failure.GetMessage())
	}
	if text := messageText(result); text != "" {
		return ": " + text
	}
	return ""
}

// messageText returns the start of a message as JSON, or nothing if it is empty.
func messageText(packed *anypb.Any) string {
	msg, err := packed.UnmarshalNew()
	if err != nil || len(packed.GetValue()) == 0 {
		return ""
	}
	text := []rune(jsonText(msg))
	if len(text) > messageRunesMax {
		return string(text[:messageRunesMax]) + "..."
	}
	return string(text)
}
