package failing

import (
	"fmt"
	"slices"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/turns"
	"github.com/ringmaster/ringmaster/internal/crashes"
	"github.com/ringmaster/ringmaster/messages"
)

// Package crashes holds work that crashes nodes. A held timer, send or task fails each attempt, and so has a
// Record. Held calls, activations and handlers have no Record; the partition of their actor lists them.

// heldPauseMax limits the pause of held work, in ticks: about 13 s. Only another attempt finds out that the
// hold has ended.
const heldPauseMax = 256

// selectedHolds returns the holds without a Record that an operator selects. Only a selection by key or ID
// includes the holds that were discarded.
func (l *List) selectedHolds(partition uint64, ask *messages.AskFailing) []*messages.FailingWork {
	exact := (ask.GetKey() != "" || len(ask.GetIds()) > 0) && ask.GetAction() != messages.FailingAction_FAILING_ACTION_DISCARD
	var list []*messages.FailingWork
	for _, h := range slices.Backward(l.env.Cfg.Crashes.Holds()) {
		if h.Stored || (h.Dismissed && !exact) || l.env.Cfg.PartitionOf(h.Kind, h.Key) != partition {
			continue
		}
		w := &messages.FailingWork{
			Id: fmt.Sprintf(idFormat, partition, h.ID>>16), Type: h.Type, Kind: h.Kind, Key: h.Key, Method: h.Method,
			Attempts: uint32(h.Crashes), Since: h.Since, Reason: h.Reason, Hold: h.ID,
		}
		if selects(ask, w) {
			list = append(list, w)
		}
	}
	return list
}

// operateHolds retries or discards the holds without a Record. Their callers repeat the work, so
// there is no result to wait for.
func (l *List) operateHolds(op *operation, ask *messages.AskFailing) {
	for _, w := range l.selectedHolds(l.env.PartitionOf(op.req), ask) {
		if len(ask.GetIds()) > 0 {
			op.result.Found = append(op.result.Found, w.GetId())
		}
		if ask.GetAction() == messages.FailingAction_FAILING_ACTION_DISCARD {
			l.env.Cfg.Crashes.Dismiss(w.GetHold())
			op.result.Discarded++
		} else {
			l.env.Cfg.Crashes.Release(w.GetHold())
			op.result.Succeeded++
		}
	}
}

// Held describes the held work of the group's actors, for the status.
func (l *List) Held() []*messages.TroubledActor {
	var list []*messages.TroubledActor
	for _, h := range l.env.Cfg.Crashes.Holds() {
		if len(list) < turns.ReportedMax && !h.Dismissed && l.serves(&h) {
			list = append(list, &messages.TroubledActor{
				Kind: h.Kind, Key: h.Key, AgoMs: uint64(max(l.env.Cfg.Clock()-h.Since, 0) / int64(time.Millisecond)),
				Reason: actors.ErrorText(h.Method+" is "+h.Reason, turns.ReasonBytes) + "; see 'ringmaster failing'",
			})
		}
	}
	return list
}

func (l *List) serves(h *crashes.Hold) bool {
	partition := l.env.Cfg.PartitionOf(h.Kind, h.Key)
	first := l.env.Group.First()
	return partition >= first && partition-first < uint64(l.state.Count())
}
