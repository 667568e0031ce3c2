package protocol

import (
	"slices"
	"strings"
	"time"

	"github.com/ringmaster/ringmaster/messages"
)

// ManyMembers is the size from which a cluster saves work that grows with the square of its members, at the cost of
// a short delay. Below it, each node can afford to tell all others everything at once.
const ManyMembers = 8

// Pause is the time between two repetitions of work that every member does, and that costs in proportion to the members.
// All members of a large cluster together then do that work about 25 times a second.
func Pause(members int) time.Duration {
	if members < ManyMembers {
		return 0
	}
	return time.Duration(members) * 40 * time.Millisecond
}

// MasterZones lists the zones where masters belong, the best first. All other zones come after them.
type MasterZones []string

// MasterZonesOf returns the list that applies in a cluster: that of most members, which may be none. During a rolling
// restart with another list, masters therefore move once.
func MasterZonesOf(members []*messages.Member) MasterZones {
	if !slices.ContainsFunc(members, func(m *messages.Member) bool { return len(m.GetMasterZones()) > 0 }) {
		return nil
	}
	var best MasterZones
	votes, most := map[string]int{}, 0
	for _, m := range members {
		key := strings.Join(m.GetMasterZones(), "\x00")
		votes[key]++
		if votes[key] > most {
			best = m.GetMasterZones()
			most = votes[key]
		}
	}
	return best
}

// Rank returns the position of a member's zone in the list. Masters belong at the lowest rank.
func (z MasterZones) Rank(m *messages.Member) int {
	if at := slices.Index(z, m.GetZone()); at >= 0 {
		return at
	}
	return len(z)
}

// DeployEvent is the type of the ring event about a member with another release of the application.
const DeployEvent = "deploy"

// ReleasesOf returns the known releases of the application on a cluster's members, sorted.
func ReleasesOf(table *messages.Table) (releases []string) {
	for _, m := range table.GetMembers() {
		if release := m.GetRelease(); release != "" {
			releases = append(releases, release)
		}
	}
	slices.Sort(releases)
	return slices.Compact(releases)
}
