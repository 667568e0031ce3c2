package workflow

import (
	"slices"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/anypb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/workflow/internal/journal"
	"github.com/ringmaster/ringmaster/messages/runpb"
)

const (
	// pageBytes is the size from which a page of a timeline takes no further step.
	pageBytes = 512 << 10
	// replyBytesMax leaves room for a page with one step, the input and the result, all of the
	// largest size.
	replyBytesMax = pageBytes + rowBytesMax + stateBytesMax - MessageBytesMax
	queuedShown   = 20
)

// queries implements the queries of a run.
type queries struct{ *definition }

type view = actors.View[*runpb.Run]

// info returns a run's status. If a release has renamed the result's message, the result gets the new
// type name.
func (q queries) info(state *runpb.Run) *runpb.Info {
	info := state.GetInfo()
	if result := info.GetResult(); result != nil && result.GetTypeUrl() != q.outURL {
		info = proto.CloneOf(info)
		info.Result.TypeUrl = q.outURL
	}
	return info
}

func (q queries) status(v view, m *runpb.StatusRequest) (*runpb.Info, error) {
	switch info := v.State.GetInfo(); {
	case info == nil:
		return nil, noRun(v.Actor())
	case m.GetEndedOnly() && info.GetParked() != nil: // without its times, which change with each try
		p := info.GetParked()
		return visibleInfo(v,
			&runpb.Info{Status: StatusParked, Parked: &runpb.Parked{Code: p.GetCode(), Reason: p.GetReason(), Step: p.GetStep()}}), nil
	case m.GetEndedOnly() && !info.GetEnded():
		return nil, nil
	}
	return visibleInfo(v, q.info(v.State)), nil
}

func (q queries) timeline(v view, m *runpb.TimelineRequest) (*runpb.Timeline, error) {
	state := v.State
	if state.GetInfo() == nil {
		return nil, noRun(v.Actor())
	}
	page := &runpb.Timeline{
		Info:        proto.CloneOf(q.info(state)),
		QueuedCount: state.GetSignalsQueued(), Signals: q.signals,
	}
	if !m.GetOmitInput() {
		page.Input = readable(&anypb.Any{TypeUrl: q.inURL, Value: state.GetInput().GetValue()})
	}
	page.Info.Result = readable(page.GetInfo().GetResult())
	if p := page.GetInfo().GetParked(); p != nil {
		p.Stack = state.GetStack()
	}
	for _, s := range journal.Signals(v) {
		s.Message = nil
		page.Queued = append(page.Queued, s)
		if len(page.GetQueued()) == queuedShown {
			break
		}
	}
	fillSteps(v, m, page)
	page.Info = visibleInfo(v, page.GetInfo())
	redactSteps(v, page.GetSteps())
	return page, nil
}

// fillSteps adds the steps that a request selects to a page.
func fillSteps(v view, m *runpb.TimelineRequest, page *runpb.Timeline) {
	total := v.State.GetInfo().GetSteps()
	end := min(m.GetBefore(), total)
	steps := journal.Read(v, v.State, m.GetOffset())
	if m.GetBefore() > 0 {
		steps = journal.ReadBackward(v, end)
	}
	size := 0
	for _, s := range steps {
		s.Request = readable(s.GetRequest())
		s.Result = readable(s.GetResult())
		if s.GetUndo() != nil {
			s.Undo.Request = readable(s.GetUndo().GetRequest())
		}
		page.Steps = append(page.Steps, s)
		size += proto.Size(s)
		if size >= pageBytes || len(page.GetSteps()) == int(m.GetLimit()) {
			break
		}
	}
	count := uint32(len(page.GetSteps()))
	if m.GetBefore() > 0 {
		slices.Reverse(page.GetSteps())
		page.Offset = end - count
		return
	}
	page.Offset = min(m.GetOffset(), total)
	if next := page.GetOffset() + count; next < total && count > 0 {
		page.NextOffset = next
	}
}

// readable returns a message as bytes if it has no JSON form in this program. One such message would
// otherwise hide the whole timeline, typically of a parked run.
func readable(a *anypb.Any) *anypb.Any {
	if _, err := protojson.Marshal(a); a != nil && err != nil {
		a, _ = pack(wrapperspb.Bytes(a.GetValue())) // bytes always encode
	}
	return a
}
