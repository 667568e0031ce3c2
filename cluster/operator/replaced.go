package operator

import "github.com/ringmaster/ringmaster/internal/apitypes"

// A node that starts without its data, or sets it aside, is a new node with the old name. The ring owner reports that
// once it has registered the new node. Without a majority there is no ring owner, and only the two IDs show it.

// successors maps the IDs of silent members with replicas to those of running nodes with the same name.
func successors(members []apitypes.MemberStatus, views map[string]*apitypes.Status) map[string]string {
	running := map[string]string{}
	for i := range members {
		if m := &members[i]; m.State == "alive" && m.Copies == 0 {
			running[m.Name] = m.NodeID
		}
	}
	for _, v := range views {
		running[v.Name] = v.NodeID
	}
	found := map[string]string{}
	for i := range members {
		m := &members[i]
		if id, runs := running[m.Name]; runs && id != m.NodeID && m.Copies > 0 && !m.Linked {
			found[m.NodeID] = id
		}
	}
	return found
}

// replaced reports whether a member has lost its data, and a new node has its name.
func (c *ClusterStatus) replaced(m *apitypes.MemberStatus) bool {
	h := c.healthOf(m.NodeID)
	return (h != nil && h.Replaced) || c.successors[m.NodeID] != ""
}

// waitingForName returns the IDs of the successors that the ring owner has not registered yet.
func (c *ClusterStatus) waitingForName() map[string]bool {
	waiting := map[string]bool{}
	for _, id := range c.successors {
		waiting[id] = c.healthOf(id) == nil
	}
	return waiting
}
