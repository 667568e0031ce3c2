package status

import (
	"fmt"

	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/machine"
	"github.com/ringmaster/ringmaster/internal/memory"
)

// Memory returns the node's budget and its use.
func (r *Reader) Memory() apitypes.MemoryStatus {
	g := r.cfg.Memory
	resident, _ := machine.Resident() // 0 if it is unknown
	return apitypes.MemoryStatus{
		BudgetBytes: int64(g.Plan.Budget), Source: g.Plan.Source, ResidentBytes: int64(resident),
		Enforced: memory.Enforced.Load() > 0, Share: g.Share(),
	}
}

// memoryAlerts reports a budget that the node can't keep by slowing callers down. exhausted means that it
// has shrunk its parts as far as it can.
func memoryAlerts(name string, m apitypes.MemoryStatus, exhausted bool) []apitypes.Alert {
	if !m.Enforced || (!exhausted && m.ResidentBytes <= m.BudgetBytes) {
		return nil
	}
	return []apitypes.Alert{{
		Name: "memory_low",
		Message: fmt.Sprintf("%s is short of memory: it uses %d MiB, and its budget is %d MiB",
			name, m.ResidentBytes>>20, m.BudgetBytes>>20),
		Fix: "raise --memory, and GOMEMLIMIT if it is set, or find what fills the heap with a profile from --debug-listen",
	}}
}
