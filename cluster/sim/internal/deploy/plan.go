// Package deploy replaces the previous release of a program with a new one on the nodes of a
// simulation, and finds the changes that make this unsafe.
//
// A run meets only a few of the moments at which a deploy can happen. The checks therefore try every
// state and all work that one release has committed with the other release, whether or not a node did.
package deploy

import (
	"fmt"
	"slices"
)

// Plan is the course of a deploy.
type Plan string

// The plans; package sim describes them.
const (
	Upgrade         Plan = "upgrade"
	Halfway         Plan = "halfway"
	Rollback        Plan = "rollback"
	RollbackHalfway Plan = "rollback-halfway"
)

func (p Plan) rollsBack() bool { return p == Rollback || p == RollbackHalfway }

func (p Plan) stopsHalfway() bool { return p == Halfway || p == RollbackHalfway }

// Plans validates the plans of a test. Without any, it returns all that suit the cluster.
func Plans[P ~string](given []P, nodes int) ([]Plan, error) {
	all := []Plan{Upgrade, Rollback, Halfway, RollbackHalfway}
	if len(given) == 0 {
		return slices.DeleteFunc(all, func(p Plan) bool { return p.stopsHalfway() && nodes < 2 }), nil
	}
	var plans []Plan
	for _, name := range given {
		switch p := Plan(name); {
		case !slices.Contains(all, p):
			return nil, fmt.Errorf("unknown plan %q; the plans are %v", p, all)
		case p.stopsHalfway() && nodes < 2:
			return nil, fmt.Errorf("the plan %s needs at least two nodes", p)
		default:
			plans = append(plans, p)
		}
	}
	return plans, nil
}

// Choose returns the plan of a seed. Consecutive seeds take the plans in turn.
func Choose(plans []Plan, seed uint64) Plan { return plans[(seed-1)%uint64(len(plans))] }
