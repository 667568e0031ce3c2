package apitypes

import (
	"fmt"
	"time"

	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/internal/english"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// OpenState is a temporary state of the cluster that lasts until a command ends it, such as
// a drained member.
type OpenState struct {
	// Kind is one of the Open constants.
	Kind string `json:"kind"`
	// Node is the member concerned; empty for the whole cluster.
	Node string `json:"node,omitempty"`
	// Text describes the state.
	Text string `json:"text"`
	// Since is when it began; zero if unknown.
	Since time.Time `json:"since,omitzero"`
	// EndedBy are the commands that end it; one of them is enough.
	EndedBy []string `json:"ended_by"`
	// Work lists the paused classes, for OpenPaused: timers, tasks or subscriptions.
	Work []string `json:"work,omitempty"`
}

// Values of OpenState.Kind.
const (
	OpenRestore     = "restore"
	OpenPaused      = "paused"
	OpenRecovery    = "recovery"
	OpenPlan        = "plan"
	OpenDrained     = StandingDrained
	OpenLeaving     = StandingLeaving
	OpenQuarantined = StandingQuarantined
)

// OpenStates finds the open states in the ring's table and in a node's view of the
// partitions.
func OpenStates(table *messages.Table, partitions []PartitionStatus) []OpenState {
	states := []OpenState{}
	if table.GetRestoring() != 0 {
		s := OpenState{
			Kind: OpenRestore, Since: protocol.TimeOf(table.GetRestoring()),
			EndedBy: []string{"ringmaster restore PATH", "ringmaster restore --abort"},
			Text:    fmt.Sprintf("the cluster is closed to clients: backup %s is being restored", table.GetRestoredBackup()),
		}
		if table.GetRestoreAborted() {
			s.Text, s.EndedBy = "the cluster is closed to clients: a restore is being aborted", s.EndedBy[1:]
		}
		states = append(states, s)
	}
	if p := table.GetPausedWork(); p != nil {
		states = append(states, OpenState{
			Kind: OpenPaused, Since: protocol.TimeOf(p.GetSince()), EndedBy: []string{"ringmaster resume"},
			Text: protocol.ListPauseClasses(p.GetClasses()) + " are paused", Work: p.GetClasses(),
		})
	}
	recovered := 0
	for i := range partitions {
		if partitions[i].Recovered {
			recovered++
		}
	}
	if recovered > 0 {
		states = append(states, OpenState{
			Kind: OpenRecovery, EndedBy: []string{"ringmaster recover plan"},
			Text: fmt.Sprintf("the recovery of %s was interrupted: each has a single replica, and rejects calls until you complete it",
				english.Count(recovered, "partition")),
		})
	}
	if plan := ApprovedOf(table); plan != nil {
		states = append(states, OpenState{
			Kind: OpenPlan, Since: plan.Since, EndedBy: []string{"ringmaster rebalance cancel"},
			Text: fmt.Sprintf("rebalance plan %s is running: %d of %s not started yet",
				plan.ID, plan.Waiting, english.Count(plan.Partitions, "partition")),
		})
	}
	for _, s := range table.GetStandings() {
		name := ring.NameOf(table, s.GetNodeId())
		open := OpenState{Kind: StandingName(s.GetState()), Node: name, Since: protocol.TimeOf(s.GetSince())}
		switch s.GetState() {
		case messages.StandingState_STANDING_STATE_DRAINED:
			open.Text = name + " is drained: it has no masterships"
			open.EndedBy = []string{"ringmaster node undrain " + ring.Quoted(name)}
		case messages.StandingState_STANDING_STATE_LEAVING:
			open.Text = name + " is being decommissioned: its replicas move to other nodes"
			open.EndedBy = []string{
				"ringmaster node recommission " + ring.Quoted(name),
			}
		case messages.StandingState_STANDING_STATE_QUARANTINED:
			open.Text = name + " is quarantined: " + ReasonOrUnknown(s.GetReason())
			open.EndedBy = []string{
				"ringmaster node recommission " + ring.Quoted(name),
			}
		default:
			continue // it ends by itself
		}
		states = append(states, open)
	}
	return states
}

// PausedWork is the response of POST /v1/work/pause and POST /v1/work/resume.
type PausedWork struct {
	// Paused lists the classes that are paused now: timers, tasks or subscriptions.
	Paused []string `json:"paused"`
	// Epoch is the epoch of the ring's table. A node follows the change once it has this epoch.
	Epoch uint64 `json:"epoch"`
}
