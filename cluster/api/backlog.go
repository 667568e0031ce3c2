package api

import "github.com/ringmaster/ringmaster/messages"

// Backlog counts the work and the actors that need an operator.
type Backlog struct {
	// Failing work has failed eight times, or waits for another program. FailingKinds are the
	// kinds of its actors.
	FailingTimers uint64   `json:"failing_timers"`
	FailingSends  uint64   `json:"failing_sends"`
	FailingTasks  uint64   `json:"failing_tasks"`
	FailingKinds  []string `json:"failing_kinds,omitempty"`
	// OverdueTimers and StalledSends have waited for more than 30 s, for any reason.
	OverdueTimers uint64        `json:"overdue_timers"`
	StalledSends  uint64        `json:"stalled_sends"`
	OverdueKinds  []string      `json:"overdue_kinds,omitempty"`
	StalledKinds  []string      `json:"stalled_kinds,omitempty"`
	Newer         []NewerActors `json:"newer_actors,omitempty"`
}

// NewerActors are actors that their masters refuse, because a newer behavior version wrote them.
type NewerActors struct {
	Kind           string `json:"kind"`
	WrittenVersion uint64 `json:"written_version"`
	RunningVersion uint64 `json:"running_version"`
	Count          uint64 `json:"count"`
}

func backlogOf(b *messages.Backlog) *Backlog {
	if b == nil {
		return nil
	}
	view := &Backlog{
		FailingTimers: b.GetFailingTimers(), FailingSends: b.GetFailingSends(), FailingTasks: b.GetFailingTasks(), FailingKinds: b.GetFailingKinds(),
		OverdueTimers: b.GetOverdueTimers(), StalledSends: b.GetStalledSends(), OverdueKinds: b.GetOverdueKinds(), StalledKinds: b.GetStalledKinds(),
	}
	for _, n := range b.GetNewer() {
		view.Newer = append(view.Newer, NewerActors{Kind: n.GetKind(), WrittenVersion: n.GetWritten(), RunningVersion: n.GetRunning(), Count: n.GetCount()})
	}
	return view
}
