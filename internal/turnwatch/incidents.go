package turnwatch

import (
	"sync/atomic"

	"github.com/ringmaster/ringmaster/internal/protocol"
)

// KindIncident is an incident at the actors of a kind.
type KindIncident struct {
	Kind     string
	Incident protocol.Incident
}

// IncidentCount counts one of those. Last is the result of Node.Clock at the newest.
type IncidentCount struct {
	Count atomic.Uint64
	Last  atomic.Int64
}

// CountIncident counts an incident, unless n is nil or the program lacks the kind.
func (n *Node) CountIncident(kind string, incident protocol.Incident) {
	if n == nil {
		return
	}
	c := n.Incidents[KindIncident{kind, incident}]
	if c == nil {
		return
	}
	if n.Clock != nil {
		c.Last.Store(n.Clock())
	}
	c.Count.Add(1)
}
