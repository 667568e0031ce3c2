package timeline

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/ringmaster/ringmaster/internal/apitypes"
)

// slack is how far apart in time nodes may observe the same change.
const slack = 5 * time.Second

// outage is a period in which a node was down or unreachable.
type outage struct {
	node string
	// began is zero if no node saw the beginning, and ended while the outage lasts.
	began, ended time.Time
	// observers lost their links to the node.
	observers []string
	// graceful means that the node was shut down.
	graceful bool
	// restart ended the outage; nil: the same process returned.
	restart *Observation
}

// sighting is an observation with the node that made it.
type sighting struct {
	Observation

	observer string
}

// nodeEvents merges the observations of all nodes into one event for each stop, failure, return
// and restart.
func nodeEvents(reports []*Report) []apitypes.TimelineEvent {
	var all []sighting
	for _, r := range reports {
		for _, o := range r.Observations {
			all = append(all, sighting{o, r.Node})
		}
	}
	slices.SortStableFunc(all, func(a, b sighting) int {
		return cmp.Or(a.Time.Compare(b.Time), cmp.Compare(a.observer, b.observer))
	})
	outages := outagesOf(all)
	var events []apitypes.TimelineEvent
	for _, o := range outages {
		if !slices.ContainsFunc(outages, o.mirrors) {
			events = append(events, o.events()...)
		}
	}
	return events
}

// outagesOf groups sightings that are sorted by time.
func outagesOf(all []sighting) []*outage {
	var outages []*outage
	newest, boots := map[string]*outage{}, map[string]uint64{}
	for i := range all {
		s := &all[i]
		if s.Change == Started {
			// Every node reports a restart, the others only when their tables show it. But a node with a new disk counts
			// its boots from 1 again. So a first boot is never a duplicate, and a node's own report is never outdated.
			known := boots[s.Node]
			duplicate := s.Boot == known && known > 1
			outdated := s.Boot < known && s.observer != s.Node
			if duplicate || outdated {
				continue
			}
			boots[s.Node] = s.Boot
		}
		o := newest[s.Node]
		if o == nil || !o.includes(s) {
			// A first link and a first start end no outage. A later start proves one, even if no node saw it begin.
			if s.Change == LinkUp || (s.Change == Started && s.Boot <= 1) {
				continue
			}
			o = &outage{node: s.Node}
			newest[s.Node] = o
			outages = append(outages, o)
		}
		o.add(s)
	}
	return outages
}

// includes reports whether a sighting belongs to this outage, and not to the next one.
func (o *outage) includes(s *sighting) bool {
	// Links to a restarted node work before the ring's table has its new boot.
	return o.ended.IsZero() || (s.Change == Started && o.restart == nil && s.observer != s.Node && s.Time.Sub(o.ended) < slack)
}

func (o *outage) add(s *sighting) {
	switch s.Change {
	case Stopped:
		o.began = cmp.Or(o.began, s.Time)
		o.graceful = true
	case LinkDown:
		o.began = cmp.Or(o.began, s.Time)
		o.observers = append(o.observers, s.observer)
	case LinkUp:
		o.ended = s.Time
	case Started:
		o.restart = &s.Observation
		o.ended = cmp.Or(o.ended, s.Time)
	}
}

// mirrors reports whether this outage is only the other side of another one: to a node that
// is isolated or paused, all others seem to fail.
func (o *outage) mirrors(other *outage) bool {
	// The side with more witnesses is believed. A shutdown or a restart proves that this node was really away.
	if len(o.observers) >= len(other.observers) || o.graceful || o.restart != nil || !slices.Contains(o.observers, other.node) {
		return false
	}
	end := other.ended
	if other.restart == nil {
		end = end.Add(slack) // a paused node notices its broken links when it continues
	}
	return o.began.After(other.began.Add(-slack)) && (other.ended.IsZero() || o.began.Before(end))
}

func (o *outage) events() (events []apitypes.TimelineEvent) {
	add := func(at time.Time, kind, level, text string) {
		events = append(events, apitypes.TimelineEvent{Time: at, Type: kind, Level: level, Node: o.node, Text: o.node + " " + text})
	}
	switch {
	case o.graceful:
		add(o.began, "node-stopped", apitypes.LevelWarning, "was shut down")
	case !o.began.IsZero():
		add(o.began, "node-failed", apitypes.LevelError, "failed or was cut off: "+enumerate(o.observers)+" cannot reach it")
	}
	after := ""
	if !o.began.IsZero() {
		after = " after " + length(o.ended.Sub(o.began))
	}
	switch {
	case o.restart != nil:
		add(o.ended, "node-restarted", apitypes.LevelOK,
			fmt.Sprintf("restarted%s (version %s)", after, cmp.Or(o.restart.Version, "unknown")))
	case !o.ended.IsZero():
		add(o.ended, "node-returned", apitypes.LevelOK, "is reachable again"+after)
	}
	return events
}

// namesMax limits the nodes that one event names.
const namesMax = 4

// enumerate lists nodes, or counts them if they are many.
func enumerate(nodes []string) string {
	nodes = slices.Compact(slices.Sorted(slices.Values(nodes)))
	switch last := len(nodes) - 1; {
	case last == 0:
		return nodes[0]
	case last < namesMax:
		return strings.Join(nodes[:last], ", ") + " and " + nodes[last]
	}
	return fmt.Sprintf("%d nodes", len(nodes))
}

func length(d time.Duration) string {
	if d < time.Second {
		return d.String()
	}
	return d.Round(time.Second).String()
}
