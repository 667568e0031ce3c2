package timeline

import (
	"cmp"
	"fmt"
	"net"
	"strings"

	"github.com/ringmaster/ringmaster/cluster/access"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/english"
)

func clientOf(a *access.Entry) string {
	host, _, _ := net.SplitHostPort(a.Address) // without a port, the address is the host
	return cmp.Or(a.Identity, "a client at "+cmp.Or(host, a.Address))
}

func actionEvent(a *access.Entry) apitypes.TimelineEvent {
	action := a.Action
	if verb, noun, _ := strings.Cut(action, " "); noun == "actors" || (noun == "actor" && strings.Contains(a.Target, " actors: ")) {
		action = verb // the target names or counts the actors
	}
	e := apitypes.TimelineEvent{
		Time: a.Time, Type: "admin", Level: apitypes.LevelInfo,
		Text: strings.TrimSpace(clientOf(a) + " requested: " + action + " " + a.Target),
	}
	if a.Result != access.ResultOK {
		e.Level = apitypes.LevelWarning
		e.Text += " (" + strings.TrimSuffix(a.Result+": "+a.Cause, ": ") + ")"
	}
	return e
}

// repairEvents returns one event for each repair, whose writes go to all nodes.
func repairEvents(reports []*Report, withClients bool) (events []apitypes.TimelineEvent) {
	first := map[string]*access.Entry{}
	written := map[string]int{}
	failed := map[string]int{}
	for _, report := range reports {
		for i := range report.Actions {
			a := &report.Actions[i]
			if a.Repair == "" {
				continue
			}
			if f := first[a.Repair]; f == nil || a.Time.Before(f.Time) {
				first[a.Repair] = a
			}
			if a.Result == access.ResultOK {
				written[a.Repair] += a.Actors
			} else {
				failed[a.Repair] += a.Actors
			}
		}
	}
	for id, a := range first {
		text := fmt.Sprintf("repair %s sent %s to actors", id, english.Count(written[id], "change"))
		if withClients {
			text += ", for " + clientOf(a)
		}
		if failed[id] > 0 {
			text += "; " + english.Count(failed[id], "attempt") + " failed"
		}
		events = append(events, apitypes.TimelineEvent{Time: a.Time, Type: "admin", Level: apitypes.LevelWarning, Repair: id, Text: text})
	}
	return events
}
