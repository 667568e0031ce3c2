package programs

import (
	"fmt"

	"github.com/ringmaster/ringmaster/actors/scenario"
	pb "github.com/ringmaster/ringmaster/examples/savina/savinapb"
)

// unitsMax keeps the runs of the scenario short, so that a simulation has many.
const unitsMax = 150

// Scenario runs the programs in turn, with and without a tag.
var Scenario = scenario.Scenario{Name: "savina", New: func(env scenario.Env) scenario.Run {
	s := &series{prefix: env.Prefix}
	return scenario.Run{
		Workloads:  []scenario.Workload{{Name: "runs", Clients: 2, Step: s.runNext}},
		Invariants: []scenario.Invariant{{Name: "every run ends with the expected sum", Check: s.checkAll}},
	}
}}

// series has the keys of the judges so far.
type series struct {
	prefix string
	keys   []string
}

func (s *series) runNext(c scenario.Client) error {
	n := len(s.keys)
	p := All[n%len(All)]
	key := fmt.Sprint(s.prefix, p.Name, n)
	if c.Rand().IntN(2) == 0 {
		key = "{" + key + "}"
	}
	s.keys = append(s.keys, key)
	return p.Run(c.Context(), c, key, 1+c.Rand().Int64N(unitsMax/p.Scale))
}

// checkAll also covers the runs for which a fault has ended the client's wait.
func (s *series) checkAll(c scenario.Client) error {
	for _, key := range s.keys {
		verdict, err := Result.Call(c.Context(), c, key, &pb.Empty{})
		if err == nil && started(verdict) {
			err = check(key, verdict)
		}
		if err != nil {
			return err
		}
	}
	return nil
}
