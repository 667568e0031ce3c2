package scalebench

import "math"

const (
	kib = 1 << 10
	mib = 1 << 20
)

// A workload has the inputs of the formulas in docs/operating/capacity.md.
type workload struct{ actors, active, state, writes float64 }

// needs has the memory budget and the data directory of one node in bytes, and the cores of all nodes.
type needs struct{ memory, disk, cores float64 }

// estimate applies the formulas to three nodes with three replicas. Change it together with the page.
func (w workload) estimate() needs {
	const nodes, keyAndRow = 3, 50
	garbage := 1.5
	if w.state >= 3*kib {
		garbage = 2.3
	}
	return needs{
		memory: max(512, math.Ceil(64+4*w.active/(nodes-1)*(3*kib+3*w.state)/mib)) * mib,
		disk:   512*mib + garbage*w.actors*(w.state+keyAndRow),
		cores:  0.25*nodes + w.writes*(40+30*w.state/kib)/1e6,
	}
}
