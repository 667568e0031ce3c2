package ringowner

import (
	"slices"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/internal/feature"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// PauseWork pauses or resumes timers, tasks or subscriptions in the whole cluster. It can be
// repeated.
var PauseWork = actors.NewCommand[*messages.PauseWorkRequest, *messages.RingChange](ring.SystemKind, "PauseWork")

// The kinds of messages.RingEvent for paused work.
const (
	workPaused  = "work-paused"
	workResumed = "work-resumed"
)

func pauseWork(tx *actors.Tx[*messages.Table], m *messages.PauseWorkRequest) (*messages.RingChange, error) {
	table := tx.State
	if err := protocol.CheckPauseClasses(m.GetClasses()); err != nil {
		return nil, actors.Reject(RejectInvalid, "%v", err)
	}
	if err := checkCanPause(table); err != nil && !m.GetResume() {
		return nil, err
	}
	if !setPaused(tx, m.GetClasses(), !m.GetResume()) {
		return &messages.RingChange{Epoch: table.GetEpoch()}, nil
	}
	return advance(table), nil
}

// checkCanPause rejects a pause while a member could run a program that ignores it. The members of a
// cluster that was created with level 3 never had such a program.
func checkCanPause(table *messages.Table) error {
	if feature.Pauses.Writable(table) {
		return nil
	}
	return actors.Reject(RejectLevel, "%s", protocol.PauseNeedsUpgrade(max(table.GetLevel(), ring.FirstLevel)))
}

// setPaused pauses or resumes classes, and reports whether that changed the table.
func setPaused(tx *actors.Tx[*messages.Table], classes []string, pause bool) bool {
	table := tx.State
	var changed, after []string
	for _, class := range protocol.PauseClasses() {
		is := protocol.IsPaused(table, class)
		if is != pause && slices.Contains(classes, class) {
			changed = append(changed, class)
			is = pause
		}
		if is {
			after = append(after, class)
		}
	}
	switch {
	case len(changed) == 0:
		return false
	case len(after) == 0:
		table.PausedWork = nil
	case table.GetPausedWork() == nil:
		table.PausedWork = &messages.PausedWork{Classes: after, Since: tx.Now().UnixNano()}
	default:
		table.PausedWork.Classes = after
	}
	if pause {
		emit(tx, workPaused, "", nil, "%s are paused", protocol.ListPauseClasses(changed))
	} else {
		emit(tx, workResumed, "", nil, "%s are resumed", protocol.ListPauseClasses(changed))
	}
	return true
}

// pauseForRestore pauses all work if a restore asks for that, and reports whether the table changed.
func pauseForRestore(tx *actors.Tx[*messages.Table], m *messages.RestoreRequest) bool {
	first := tx.State.GetPausedWork() == nil
	if !m.GetPaused() || !setPaused(tx, protocol.PauseClasses(), true) {
		return false
	}
	if first {
		tx.State.PausedWork.ByRestore = true
	}
	return true
}
