package sim

import (
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/internal/verify/warnings"
	"github.com/ringmaster/ringmaster/cluster/internal/verify/workflows"
)

// stopRounds limits how often the end of a simulation stops runs that keep the cluster busy.
const stopRounds = 3

// stopBusyRuns acts as an operator on the runs that might never let the cluster become idle, such as
// one that polls forever. It reports whether there were any. A run that is stuck is not among them.
func (s *settler) stopBusyRuns() bool {
	busy := workflows.Busy(s.committed)
	warnings.Busy(s.committed, s.cfg.Seed, busy)
	for _, stop := range busy {
		s.journal.Log("the operator sends %s to %s, which is still busy", stop.Method, stop.Run)
		payload, _ := proto.Marshal(stop.Request) // it has no text, so it always encodes
		c := s.operatorClient()
		// After an error, the run is busy in the next round.
		_, _ = c.Invoke(c.Context(), actors.Invocation{Actor: stop.Run, Method: stop.Method, Payload: payload})
	}
	return len(busy) > 0
}

// libraryFaults are the fault points of the workflow library, which are the same on all nodes.
type libraryFaults struct{ *core }

func (f libraryFaults) Reached(state string) { f.journal.Probe(state) }

func (f libraryFaults) Planted(defect string) bool { return slices.Contains(f.cfg.Plant, defect) }
