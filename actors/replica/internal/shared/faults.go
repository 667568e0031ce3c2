package shared

import (
	"fmt"

	"github.com/ringmaster/ringmaster/actors/fault"
)

// At passes a fault point; see package fault.
func (n *Node) At(point string) { fault.Here(n.Cfg.Faults, point) }

// Fails passes a fault point, and reports whether an injected fault fails the next step.
func (n *Node) Fails(point string) bool { return fault.Fails(n.Cfg.Faults, point) }

// Planted reports whether a simulation has planted a defect.
func (n *Node) Planted(defect string) bool { return fault.Planted(n.Cfg.Faults, defect) }

// Reached tells a simulation of a state in which guarantees are easily broken.
func (n *Node) Reached(state string) { fault.Reached(n.Cfg.Faults, state) }

// ReachedIf is Reached under a condition.
func (n *Node) ReachedIf(holds bool, state string) {
	if holds {
		n.Reached(state)
	}
}

// Invariant panics if a property that the code relies on is broken. The supervisor then restarts
// the replica from its log.
func Invariant(ok bool, format string, args ...any) {
	if !ok {
		panic(fmt.Sprintf("replica: "+format, args...))
	}
}
