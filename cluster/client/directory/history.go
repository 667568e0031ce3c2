package directory

import (
	"context"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/messages"
)

// History is where ReadHistory stopped.
type History struct {
	// Next continues after the last event.
	Next actors.Position
	// More reports that there are events after Next.
	More bool
	// Gap reports that older events were deleted.
	Gap bool
}

// ReadHistory visits the stored events of one actor, oldest first, up to the newest one
// at the time of the call. It stops early when visit returns false. timeout limits each
// request to the partition.
func (r *Reader) ReadHistory(
	ctx context.Context, id actors.ActorID, from actors.Position, timeout time.Duration, visit func(
		e *messages.EventRow, at actors.Position,
	) bool,
) (*History, error) {
	f, err := r.open(ctx, WatchRequest{Kind: id.Kind, Key: id.Key, From: from})
	if err != nil {
		return nil, err
	}
	newest, err := f.ask(ctx, 0, &messages.WatchEvents{FromNow: true}, timeout)
	if err != nil {
		return nil, err
	}
	h := &History{}
	end := nextOffset(newest)
	// The first question also finds a position beyond the end, which is from another history.
	for first := true; first || f.offsets[0].before(end); first = false {
		list, err := f.ask(ctx, 0, &messages.WatchEvents{After: f.offsets[0].message(), LogTime: f.offsets[0].logTime()}, timeout)
		if err != nil {
			return nil, err
		}
		h.Gap = h.Gap || list.GetGap()
		for _, e := range list.GetEvents() {
			f.offsets[0] = offsetOf(e.GetPosition(), e.GetLogTime())
			if !visit(e.GetEvent(), f.position()) {
				h.Next = f.position()
				h.More = f.offsets[0].before(end)
				return h, nil
			}
		}
		if next := nextOffset(list); list.GetGap() || f.offsets[0].before(next) {
			f.offsets[0] = next
		} else if len(list.GetEvents()) == 0 {
			break // the partition has nothing further
		}
	}
	h.Next = f.position()
	return h, nil
}
