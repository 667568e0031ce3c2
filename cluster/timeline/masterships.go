package timeline

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/ringmaster/ringmaster/internal/apitypes"
)

// burstGap ends a series of changes of masters. The ring owner transfers some every second.
const burstGap = 2500 * time.Millisecond

// burst is a series of changes of masters, such as a failover or a drain causes.
type burst struct {
	began, last time.Time
	// changes has, by partition, the masters before and after the series.
	changes map[uint64]apitypes.MastershipChange
}

// successions returns the changes with their previous masters. The loss of a master and a
// prompt election become one change.
func successions(changes []apitypes.MastershipChange) (list []apitypes.MastershipChange) {
	newest := map[uint64]int{}
	for _, c := range changes {
		if c.From == "" {
			i, known := newest[c.Partition]
			if !known {
				continue // the node has just started and learns who the masters are
			}
			if c.Time.Sub(list[i].Time) <= burstGap {
				list[i].To = c.To
				continue
			}
			c.From = list[i].From
		}
		newest[c.Partition] = len(list)
		list = append(list, c)
	}
	return list
}

// mastershipEvents returns one event for each series of changes that match the query. Each
// event of a node begins a new series.
func mastershipEvents(
	changes []apitypes.MastershipChange, ofNodes []apitypes.TimelineEvent, q apitypes.TimelineQuery,
) []apitypes.TimelineEvent {
	causes := slices.SortedStableFunc(slices.Values(ofNodes), func(a, b apitypes.TimelineEvent) int { return a.Time.Compare(b.Time) })
	var bursts []*burst
	var b *burst
	for _, c := range successions(changes) {
		for len(causes) > 0 && !causes[0].Time.After(c.Time) {
			b, causes = nil, causes[1:]
		}
		if b == nil || c.Time.Sub(b.last) > burstGap || b.undoneBy(c) {
			b = &burst{began: c.Time, changes: map[uint64]apitypes.MastershipChange{}}
			bursts = append(bursts, b)
		}
		if earlier, ok := b.changes[c.Partition]; ok {
			c.From = earlier.From
		}
		b.last, b.changes[c.Partition] = c.Time, c
	}
	var events []apitypes.TimelineEvent
	for _, b := range bursts {
		maps.DeleteFunc(b.changes, func(p uint64, c apitypes.MastershipChange) bool {
			return (q.Partition != nil && p != *q.Partition) || (q.Node != "" && c.From != q.Node && c.To != q.Node)
		})
		if len(b.changes) > 0 {
			events = append(events, b.event(q.Node))
		}
	}
	return events
}

// undoneBy reports whether a change returns a mastership that moved in this series.
func (b *burst) undoneBy(c apitypes.MastershipChange) bool {
	earlier, ok := b.changes[c.Partition]
	return ok && c.To == earlier.From && c.From != earlier.From
}

// event describes the series. node is the node that the reader asked for, if any.
func (b *burst) event(node string) apitypes.TimelineEvent {
	e := apitypes.TimelineEvent{Time: b.began, Type: "master-changed", Level: apitypes.LevelInfo, Node: node}
	var from, to, lost, same []string
	for p, c := range b.changes {
		if len(b.changes) == 1 {
			e.Partition = &p
		}
		switch c.To {
		case "":
			lost = append(lost, c.From)
		case c.From:
			same = append(same, c.From)
		default:
			from = append(from, c.From)
			to = append(to, c.To)
		}
	}
	subject := func(n int) string {
		switch {
		case e.Partition != nil:
			return fmt.Sprintf("the mastership of partition %d", *e.Partition)
		case n == 1:
			return "1 mastership"
		}
		return fmt.Sprintf("%d masterships", n)
	}
	var parts []string
	if slices.ContainsFunc(from, func(name string) bool { return slices.Contains(to, name) }) {
		parts = append(parts, fmt.Sprintf("%s moved between %s", subject(len(from)), enumerate(slices.Concat(from, to))))
	} else if len(from) > 0 {
		parts = append(parts, fmt.Sprintf("%s moved from %s to %s", subject(len(from)), enumerate(from), enumerate(to)))
	}
	if len(same) > 0 {
		parts = append(parts, fmt.Sprintf("%s regained %s", enumerate(same), subject(len(same))))
	}
	if len(lost) > 0 {
		parts = append(parts,
			fmt.Sprintf("%s lost %s without a successor", enumerate(lost), subject(len(lost))))
		e.Level = apitypes.LevelError
	}
	for _, names := range [][]string{slices.Concat(from, lost, same), to} {
		if e.Node == "" && len(slices.Compact(names)) == 1 {
			e.Node = names[0]
		}
	}
	e.Text = strings.Join(parts, "; ")
	return e
}
