package operator

import (
	"fmt"
	"slices"
	"time"

	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/english"
)

// refusedKindAlerts reports the kinds whose calls fail because the nodes run different programs.
func refusedKindAlerts(b *apitypes.Backlog, views map[string]*apitypes.Status) []apitypes.Alert {
	var alerts []apitypes.Alert
	for _, kind := range b.RefusedKinds {
		var without []string
		for _, v := range views {
			if len(v.Kinds) > 0 && !slices.Contains(v.Kinds, kind) {
				without = append(without, v.Name)
			}
		}
		where := ""
		slices.Sort(without)
		if len(without) > 0 {
			where = " on " + english.List(without, 5)
		}
		alerts = append(alerts, apitypes.Alert{
			Name: "kind_refused", FailsCalls: true,
			Message: fmt.Sprintf("masters refuse calls to kind %s: the nodes run different programs, and the kind is missing%s",
				kind, where),
			Fix: "run the same program on all nodes; if a deploy is in progress, continue it",
		})
	}
	return alerts
}

// A group's time loses a tenth while it is ahead, so a lead takes catchUpFactor times as long to
// disappear. A lead of timeAheadDegrades or more lowers the verdict.
const (
	catchUpFactor     = 10
	timeAheadDegrades = time.Minute
)

// timeAlerts reports groups whose time is ahead of the clocks.
func timeAlerts(b *apitypes.Backlog) []apitypes.Alert {
	lead := time.Duration(b.TimeAheadMillis) * time.Millisecond
	if lead <= 0 {
		return nil
	}
	ends := "in more than ten years"
	if lead < 365*24*time.Hour {
		ends = "in " + apitypes.FormatDuration(catchUpFactor*lead)
	}
	return []apitypes.Alert{{
		Name: "time_ahead", Degrades: lead >= timeAheadDegrades,
		Message: fmt.Sprintf("the time of actors is up to %s ahead of the nodes' clocks: tx.Now() is in the future, "+
			"and timers for a date fire early", apitypes.FormatDuration(lead)),
		Fix: "check the clocks; if they are right, wait until they catch up " + ends +
			", or move to a new cluster: see --reset-time in 'ringmaster restore --help'",
	}}
}

// joinAlerts reports the nodes that have waited for too long to be registered or for replicas.
func joinAlerts(nodes []apitypes.JoiningNode) []apitypes.Alert {
	var alerts []apitypes.Alert
	for _, line := range apitypes.DescribeJoining(slices.DeleteFunc(slices.Clone(nodes),
		func(n apitypes.JoiningNode) bool { return !n.Stalled })) {
		alerts = append(alerts, apitypes.Alert{
			Name: "join_stalled", Degrades: true, Message: line,
			Fix: "see 'ringmaster rebalance status', and check the load and the logs of the new nodes and the ring owner",
		})
	}
	return alerts
}
