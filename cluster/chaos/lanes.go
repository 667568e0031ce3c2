package chaos

import (
	"cmp"
	"slices"
	"time"
)

// lane has the faults of one node over time.
type lane struct {
	Node string
	// Overlapping are the faults that began during one of Spans. A run has at most two at a time.
	Spans, Overlapping []span
	busyUntil          time.Duration
}

// span is a fault in a lane.
type span struct {
	bar
	Fault string
}

// faultEvents returns the events that are faults.
func (r *Result) faultEvents() []Event {
	return slices.DeleteFunc(slices.Clone(r.Events), func(e Event) bool { return r.Faults[e.Kind] == 0 })
}

// drawLanes gives each node a lane, and marks the starts of the parts and the first violation.
func (p *page) drawLanes() {
	for _, node := range p.nodeNames {
		p.laneOf(node)
	}
	for _, e := range p.faultEvents() {
		nodes := []string{"cluster"} // a result that was read from JSON does not have them
		if e.fault != nil {
			nodes = e.fault.nodes
		}
		for _, node := range nodes {
			p.laneOf(node).add(e, p.faultBar(e))
		}
	}
	// Shorter names come first, so that n9 is above n10.
	slices.SortStableFunc(p.Lanes, func(a, b *lane) int { return cmp.Or(len(a.Node)-len(b.Node), cmp.Compare(a.Node, b.Node)) })
	for _, e := range p.Events {
		at := p.scale(e.At) / chartWidth * 100
		if e.Kind == "start" {
			p.Parts = append(p.Parts, tick{at, e.Text})
		} else if e.Kind == "violation" && p.Found == nil {
			p.Found = &tick{at, length(e.At)}
		}
	}
}

// laneOf returns the lane of a node, and adds it if it is new.
func (p *page) laneOf(node string) *lane {
	if i := slices.IndexFunc(p.Lanes, func(l *lane) bool { return l.Node == node }); i >= 0 {
		return p.Lanes[i]
	}
	l := &lane{Node: node}
	p.Lanes = append(p.Lanes, l)
	return l
}

// add appends a fault that begins no earlier than the others.
func (l *lane) add(e Event, b bar) {
	if e.At < l.busyUntil {
		l.Overlapping = append(l.Overlapping, span{b, e.Kind})
		return
	}
	l.Spans = append(l.Spans, span{b, e.Kind})
	l.busyUntil = e.At + e.For
}
