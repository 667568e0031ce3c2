package status

import (
	"fmt"
	"slices"

	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/history"
)

// conflictAlerts reports the members that have stopped with another history, until an operator has removed or replaced them.
func conflictAlerts(s *apitypes.Status, nodeIDs []string) (alerts []apitypes.Alert) {
	for i := range s.Members {
		m := &s.Members[i]
		if !slices.Contains(nodeIDs, m.NodeID) || givenUp(s, m) {
			continue
		}
		conflict := history.ConflictError{Node: m.Name, Witness: s.Name}
		alerts = append(alerts,
			apitypes.Alert{Name: apitypes.AlertTwoHistories, Degrades: true, Message: conflict.Problem(), Fix: conflict.Choice()})
	}
	return alerts
}

// givenUp reports whether a member was removed, or a new node has its name.
func givenUp(s *apitypes.Status, m *apitypes.MemberStatus) bool {
	removed := func(f apitypes.FormerStatus) bool { return f.NodeID == m.NodeID }
	successor := func(o apitypes.MemberStatus) bool {
		return o.Name == m.Name && o.NodeID != m.NodeID && o.State == "alive"
	}
	replaced := func(h apitypes.MemberHealth) bool { return h.NodeID == m.NodeID && h.Replaced }
	return slices.ContainsFunc(s.Former, removed) || slices.ContainsFunc(s.Members, successor) ||
		(s.Health != nil && slices.ContainsFunc(s.Health.Members, replaced))
}

// setAsideAlerts reports the stores of a node with writes that the cluster may lack.
func setAsideAlerts(name string, paths []string) (alerts []apitypes.Alert) {
	for _, path := range paths {
		alerts = append(alerts, apitypes.Alert{
			Name: apitypes.AlertWritesSetAside, Degrades: true,
			Message: fmt.Sprintf("%s has set aside another history, whose acknowledged writes the cluster may lack: %s", name, path),
			Fix: fmt.Sprintf("on %s, run 'ringmaster export KIND --partial --backup %s' for each kind, and import what you need; "+
				"then delete that directory, or move it away", name, path),
		})
	}
	return alerts
}
