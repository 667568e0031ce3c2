package workflow

import (
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/anypb"
	"google.golang.org/protobuf/types/known/emptypb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/workflow/internal/journal"
	"github.com/ringmaster/ringmaster/messages/runpb"
)

// schedulePrefix starts the key of the actor that owns a schedule's timer.
const schedulePrefix = "schedule:"

// Schedule starts a run with this input at each due time, exactly once in the cluster. It takes the
// options of [actors.Schedule]. A run's ID is the name and the time, such as
// nightly-2029-07-02T03:00:00Z. A run starts even if the previous run is still open.
//
//	workflow.Schedule("nightly", &pb.ReportRequest{}, actors.Cron("0 3 * * *", "UTC"))
func Schedule[In proto.Message](name string, in In, options ...actors.SendOption) actors.Option {
	return schedule(name, in, false, options)
}

// ScheduleWithoutOverlap is [Schedule], but skips and logs each due time at which the schedule's last run is still open.
// A parked run is open.
func ScheduleWithoutOverlap[In proto.Message](name string, in In, options ...actors.SendOption) actors.Option {
	return schedule(name, in, true, options)
}

func schedule(name string, in proto.Message, skipOverlap bool, options []actors.SendOption) actors.Option {
	return setting{set: func(d *definition) {
		input, err := pack(in)
		switch {
		case err != nil:
			d.fail("Schedule(%q): the input does not encode: %v", name, err)
		case input.GetTypeUrl() != d.inURL:
			d.fail("Schedule(%q): the input is a %s, which is not that of the workflow", name, input.MessageName())
		case len(input.GetValue()) > MessageBytesMax:
			d.fail("Schedule(%q): %s", name, limitsOf(true).tooLarge("the input", len(input.GetValue())))
		}
		tick := &runpb.Launch{Input: input.GetValue(), Schedule: name, SkipOverlap: skipOverlap}
		d.options = append(d.options,
			actors.Schedule(d.methods.tick(), schedulePrefix+name, tick, append(slices.Clip(options), actors.Named(name))...))
	}}
}

// tick runs at the actor of a schedule. A schedule without overlap asks its last run each time. Waiting for a
// notification would stop the schedule for good if that run were deleted.
func (h handlers) tick(tx journal.Tx, m *runpb.Launch) (*emptypb.Empty, error) {
	due := tx.Due().Format("2006-01-02T15:04:05.999Z07:00")
	last := tx.State.GetLastScheduled()
	if !m.GetSkipOverlap() || last == "" {
		h.startScheduled(tx, due, m.GetInput())
		return nil, nil
	}
	tx.State.Input = &anypb.Any{TypeUrl: h.inURL, Value: m.GetInput()}
	checked := h.methods.lastRunChecked()
	h.methods.status().Send(tx, last, &runpb.StatusRequest{EndedOnly: true},
		actors.ReplyTo(checked), actors.IfRejected(checked, &runpb.Info{Ended: true}), actors.CorrelationID(due))
	return nil, nil
}

// lastRunChecked takes the status of the run that was the schedule's last one at a due time.
func (h handlers) lastRunChecked(tx journal.Tx, info *runpb.Info) (*emptypb.Empty, error) {
	if last := tx.State.GetLastScheduled(); !info.GetEnded() || tx.From().Key != last {
		actors.ForLibrary(tx).Warn("a schedule skipped a run, because its last run is open", "due", tx.CorrelationID(), "open", last)
		return nil, nil
	}
	h.startScheduled(tx, tx.CorrelationID(), tx.State.GetInput().GetValue())
	return nil, nil
}

// startScheduled starts a schedule's run. Every schedule remembers it, because the next release may forbid overlaps.
func (h handlers) startScheduled(tx journal.Tx, due string, input []byte) {
	id := strings.TrimPrefix(tx.Actor().Key, schedulePrefix) + "-" + due
	h.methods.launch().Send(tx, id, &runpb.Launch{Input: input})
	tx.State.LastScheduled = id
}
