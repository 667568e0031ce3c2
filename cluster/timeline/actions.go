package timeline

import (
	"cmp"
	"fmt"
	"net"
	"slices"
	"strings"

	"github.com/ringmaster/ringmaster/cluster/access"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/english"
)

func clientOf(a *access.Entry) string {
	host, _, _ := net.SplitHostPort(a.Address) // without a port, the address is the host
	return cmp.Or(a.Identity, "a client at "+cmp.Or(host, a.Address))
}

// actionsOnNodes have the name of a node at the start of their target, even if that node has left the cluster since.
var actionsOnNodes = []string{"drain", "undrain", "decommission", "recommission"}

// actionEvents returns one event for each action besides repairs, however many nodes have recorded it.
func actionEvents(reports []*Report, isMember func(name string) bool) (events []apitypes.TimelineEvent) {
	for _, a := range distinctActions(reports) {
		e := actionEvent(a)
		name, _, _ := strings.Cut(a.Target, " ")
		isFault := a.Action == "inject faults" && strings.HasSuffix(a.Target, ")") // as in "n3 (stop)"
		if isMember(name) || isFault || slices.Contains(actionsOnNodes, a.Action) {
			e.Node = name
		}
		events = append(events, e)
	}
	return events
}

// distinctActions returns the entries without the further requests of an operation. A client chooses the ID of its
// operation, so an entry gives way only to one that says at least as much: the same action, with the same target unless it has none.
func distinctActions(reports []*Report) (distinct []*access.Entry) {
	var all []*access.Entry
	for _, report := range reports {
		for i := range report.Actions {
			if report.Actions[i].Repair == "" {
				all = append(all, &report.Actions[i])
			}
		}
	}
	// The entry that stands for the others comes first: the one with a target, else a failure, else the oldest.
	slices.SortFunc(all, func(a, b *access.Entry) int {
		return cmp.Or(cmp.Compare(len(b.Target), len(a.Target)), cmp.Compare(a.Result, b.Result), a.Time.Compare(b.Time))
	})
	type part struct{ operation, action, target string }
	seen := map[part]bool{}
	for _, a := range all {
		if a.Operation == "" || !seen[part{a.Operation, a.Action, a.Target}] {
			distinct = append(distinct, a)
		}
		seen[part{a.Operation, a.Action, a.Target}] = true
		seen[part{a.Operation, a.Action, ""}] = true
	}
	return distinct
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
	if a.Action == "back up" && strings.HasPrefix(a.Operation, apitypes.ScheduledOperation) {
		e.Text = cmp.Or(a.Identity, "the cluster") + " started a scheduled backup"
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
