package members

import (
	"log/slog"
	"slices"
	"time"

	"github.com/ringmaster/ringmaster/cluster/gossip"
	"github.com/ringmaster/ringmaster/internal/apitypes"
)

// ClockAhead compares the clocks of the live members. For each member with a known clock,
// including this node, it returns how far the clock is ahead of the median.
//
// With an even number of clocks, as with two members, there are two middle ones and no way
// to tell which is right. This node's clock is the reference if it lies between them.
func ClockAhead(members []gossip.Member) map[string]time.Duration {
	ahead := map[string]time.Duration{}
	var all []time.Duration
	for _, m := range members {
		if m.Self || (m.State == gossip.Alive && m.ClockKnown) {
			ahead[m.NodeID] = m.ClockAhead
			all = append(all, m.ClockAhead)
		}
	}
	if len(all) == 0 {
		return ahead
	}
	slices.Sort(all)
	middle := min(max(0, all[(len(all)-1)/2]), all[len(all)/2])
	for id := range ahead {
		ahead[id] -= middle
	}
	return ahead
}

// A ClockMonitor keeps a Checked clock informed of the members, and logs when a member's clock starts
// or stops differing from the others.
type ClockMonitor struct {
	checked *CheckedClock
	members func() []gossip.Member
	logger  *slog.Logger

	next time.Time
	// wrong is the set of IDs of the members whose clocks differ.
	wrong map[string]bool
}

// compareInterval is how often the clocks are compared. It copies the list of members, which is too
// expensive for every tick.
const compareInterval = time.Second

// NewClockMonitor returns a monitor of the members that gossip sees.
func NewClockMonitor(checked *CheckedClock, members func() []gossip.Member, logger *slog.Logger) *ClockMonitor {
	return &ClockMonitor{checked: checked, members: members, logger: logger, wrong: map[string]bool{}}
}

// Tick compares the clocks if that is due. inTable is the number of members in the ring's table.
func (m *ClockMonitor) Tick(now time.Time, inTable int) {
	if now.Before(m.next) {
		return
	}
	m.next = now.Add(compareInterval)
	members := m.members()
	m.checked.update(members, inTable)
	ahead := ClockAhead(members)
	for _, member := range members {
		by, known := ahead[member.NodeID]
		switch wrong := by.Abs() >= apitypes.ClockTolerance; {
		case !known || wrong == m.wrong[member.NodeID]:
		case wrong:
			m.wrong[member.NodeID] = true
			m.logger.Warn("a member's clock differs from the others; sync it with NTP",
				"member", member.Name, "ahead", by.Round(time.Millisecond))
		default:
			delete(m.wrong, member.NodeID)
			m.logger.Info("a member's clock agrees with the others again", "member", member.Name)
		}
	}
}
