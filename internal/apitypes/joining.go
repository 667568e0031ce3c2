package apitypes

import (
	"cmp"
	"slices"
	"time"

	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/internal/english"
	"github.com/ringmaster/ringmaster/messages"
)

// JoiningNode is a running node that waits to be registered as a member, or for its first replicas.
type JoiningNode struct {
	Name string `json:"name"`
	// Registered means that it is a member.
	Registered bool   `json:"registered"`
	Reason     string `json:"reason"`
	// WaitedMillis is how long it has been running in the cluster.
	WaitedMillis int64 `json:"waited_ms"`
	// Stalled means that it has waited for too long, and not for an operator or for other moves.
	Stalled bool `json:"stalled,omitempty"`
}

// registrationPatience is how long a linked node may take to reach the ring owner.
const registrationPatience = time.Minute

// JoiningOf combines the ring owner's list with the members that this node sees, and sorts it by
// name. The ring owner does not know the nodes whose reports don't arrive, and a new ring owner does not
// know how long nodes have waited.
func JoiningOf(reported []*messages.JoiningNode, members []MemberStatus, table *messages.Table, now time.Time) []JoiningNode {
	seen := map[string]time.Duration{}
	var list []JoiningNode
	for i := range members {
		m := &members[i]
		if m.State != "alive" || m.Since.IsZero() {
			continue
		}
		waited := now.Sub(m.Since)
		seen[m.NodeID] = waited
		if table.GetEpoch() > 0 && m.Linked && ring.MemberByID(table, m.NodeID) == nil && !ring.IsFormer(table, m.NodeID) &&
			!slices.ContainsFunc(reported, func(n *messages.JoiningNode) bool { return n.GetNodeId() == m.NodeID }) {
			list = append(list, JoiningNode{
				Name: m.Name, Reason: "the ring owner has not answered a report", WaitedMillis: waited.Milliseconds(),
				Stalled: waited > registrationPatience,
			})
		}
	}
	for _, n := range reported {
		waited := max(int64(n.GetWaitedMs()), seen[n.GetNodeId()].Milliseconds())
		list = append(list, JoiningNode{
			Name: n.GetName(), Registered: n.GetRegistered(), Reason: n.GetReason(), WaitedMillis: waited,
			Stalled: n.GetNormalMs() > 0 && waited > int64(n.GetNormalMs()),
		})
	}
	slices.SortStableFunc(list, func(a, b JoiningNode) int { return cmp.Compare(a.Name, b.Name) })
	return list
}

// DescribeJoining returns one sentence for the nodes that wait for the same reason.
func DescribeJoining(nodes []JoiningNode) []string {
	var lines []string
	for rest := slices.Clone(nodes); len(rest) > 0; {
		first := rest[0]
		var names []string
		rest = slices.DeleteFunc(rest, func(n JoiningNode) bool {
			same := n.Registered == first.Registered && n.Reason == first.Reason
			if same {
				names = append(names, n.Name)
			}
			return same
		})
		verb, what := " waits ", "to be registered"
		if len(names) > 1 {
			verb = " wait "
		}
		if first.Registered {
			what = "for replicas"
		}
		lines = append(lines, english.List(names, 5)+verb+what+": "+first.Reason)
	}
	return lines
}
