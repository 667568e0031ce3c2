package events

import (
	"sync"
	"time"

	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/messages"
)

// mastershipsMax limits the recorded changes: several failovers of all partitions, by default.
const mastershipsMax = 10_000

// Masterships records the changes of masters that this node sees.
type Masterships struct {
	// route and masters are the values at the previous tick. masters holds node IDs.
	route   *messages.Route
	masters []string

	mu      sync.Mutex
	changes []apitypes.MastershipChange
	// lost counts how often a partition lost its master, to another node or to none.
	lost uint64
}

// check compares the current masters with the masters at the previous tick. It reports whether the route
// changed.
func (m *Masterships) check(route *messages.Route, table *messages.Table, now time.Time) bool {
	if route == m.route {
		return false
	}
	m.route = route
	m.mu.Lock()
	defer m.mu.Unlock()
	m.masters = append(m.masters, make([]string, max(0, len(route.GetMasters())-len(m.masters)))...)
	for i, master := range route.GetMasters() {
		if before := m.masters[i]; before != master {
			if before != "" {
				m.lost++
			}
			m.changes = append(m.changes, apitypes.MastershipChange{
				Time: now.UTC().Truncate(time.Millisecond), Partition: uint64(i),
				From: masterName(table, before), To: masterName(table, master),
			})
			m.masters[i] = master
		}
	}
	if len(m.changes) > 2*mastershipsMax {
		m.changes = append([]apitypes.MastershipChange(nil), m.changes[len(m.changes)-mastershipsMax:]...)
	}
	return true
}

// Lost returns how often a partition lost its master.
func (m *Masterships) Lost() uint64 {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.lost
}

// revision changes with the list.
func (m *Masterships) revision() uint64 {
	m.mu.Lock()
	defer m.mu.Unlock()
	return uint64(len(m.changes))
}

// List returns the newest changes, oldest first.
func (m *Masterships) List() []apitypes.MastershipChange {
	m.mu.Lock()
	defer m.mu.Unlock()
	return append([]apitypes.MastershipChange{}, m.changes[max(0, len(m.changes)-mastershipsMax):]...)
}
