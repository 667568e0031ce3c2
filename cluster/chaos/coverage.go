package chaos

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/consistency"
	"github.com/ringmaster/ringmaster/cluster/coverage"
)

// expectedCoverage returns a report that expects the public methods of the workloads' kinds.
// Internal methods are invisible to callers. If the user chose no workloads, it also lists the
// kinds that have none.
func expectedCoverage(cfg Config) *coverage.Report {
	r := coverage.New()
	for _, b := range cfg.Behaviors {
		if !slices.ContainsFunc(cfg.Workloads, func(name string) bool { return cmp.Or(specialKinds[name], name) == b.Kind() }) {
			if cfg.allKinds {
				r.Unchecked[b.Kind()] = cmp.Or(consistency.NotCheckable(b, 1), "it has no workload")
			}
			continue
		}
		for _, m := range b.Methods() {
			if !m.Internal {
				r.Method(m.String())
			}
		}
	}
	return r
}

// cover counts the outcome of a call.
func (r *recorder) cover(op *consistency.Op, err error) {
	if op.Outcome != consistency.Acked || r.coverage == nil {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	switch m := r.coverage.Method(op.Method.String()); {
	case !op.Failed:
		m.Answer(op.Rejection)
	case strings.Contains(err.Error(), "panicked"):
		m.Panic(err.Error())
	default:
		m.Fail(err.Error())
	}
}

// noWorkload returns the error of a run in which no kind can be checked.
func noWorkload(behaviors []*actors.Behavior) error {
	unchecked := expectedCoverage(Config{Behaviors: behaviors, allKinds: true}).Unchecked
	var reasons []string
	for _, b := range behaviors {
		reasons = append(reasons, b.Kind()+": "+unchecked[b.Kind()])
	}
	return fmt.Errorf("no workload can check the kinds of this program (%s); test them with 'ringmaster sim'", strings.Join(reasons, "; "))
}
