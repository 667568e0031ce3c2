package chaos

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/ringmaster/ringmaster/cluster/consistency"
	"github.com/ringmaster/ringmaster/cluster/coverage"
	"github.com/ringmaster/ringmaster/internal/errtext"
)

// expectedCoverage returns the report with which a run starts. With a record it is empty. Otherwise it expects
// the public methods of the workloads' kinds, because callers see no others. If the user chose no workloads, it
// also lists the kinds that have none.
func expectedCoverage(cfg Config) *coverage.Report {
	r := coverage.New()
	if cfg.recordFile() != "" {
		return r
	}
	tested := testedKinds(cfg)
	for _, b := range cfg.Behaviors {
		if tested[b.Kind()] {
			for _, m := range publicMethods(b) {
				r.Method(m.String())
			}
		} else if cfg.allKinds {
			r.Unchecked[b.Kind()] = cmp.Or(whyNoWorkload(cfg, b), "it has no workload")
		}
	}
	return r
}

// testedKinds returns the kinds whose public methods the workloads should cover. Indexes and subscriptions
// need only some.
func testedKinds(cfg Config) map[string]bool {
	special := specialWorkloads(cfg.Behaviors)
	tested := map[string]bool{}
	for _, name := range cfg.Workloads {
		if b := special[name]; b != nil && name != "indexes" && name != subscriptionsWorkload {
			name = b.Kind()
		}
		tested[name] = true
	}
	return tested
}

// addCoverage adds what the record has covered, which expects everything that the program has. If the user chose
// workloads, only their kinds must be complete. The special ones need not reach internal methods.
func (r *recorder) addCoverage(cfg Config, covered *coverage.Report) {
	tested := testedKinds(cfg)
	generated := generatedKinds(cfg)
	for _, b := range cfg.Behaviors {
		if cfg.allKinds || slices.Contains(generated, b.Kind()) || cfg.scenarioNeeds(b.Kind()) {
			continue
		}
		for _, m := range b.Methods() {
			if covered.Method(m.String()).Ran == 0 && (m.Internal || !tested[b.Kind()]) {
				delete(covered.Methods, m.String())
			}
		}
		maps.DeleteFunc(covered.Effects, func(name string, n int) bool { return n == 0 && isEffectOf(b.Kind(), name) })
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.coverage.Add(covered)
}

// skipped records why a kind was not checked completely.
func (r *recorder) skipped(kind, why string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.coverage.Unchecked[kind] = why
}

// isEffectOf reports whether an effect's name, such as "timer lock.Expire" or "completion of order", has a kind.
func isEffectOf(kind, name string) bool {
	words := strings.FieldsFunc(name, func(r rune) bool { return r == ' ' || r == '.' })
	return slices.Contains(words[1:], kind)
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
	case errtext.Panicked.In(err.Error()):
		m.Panic(err.Error())
	default:
		m.Fail(err.Error())
	}
}

// noWorkload returns the error of a run in which no kind can be checked.
func noWorkload(cfg Config) error {
	var reasons []string
	for _, b := range cfg.Behaviors {
		reasons = append(reasons, b.Kind()+": "+whyNoWorkload(cfg, b))
	}
	return fmt.Errorf("no workload can check the kinds of this program (%s)", strings.Join(reasons, "; "))
}

// impossibleWorkload returns the error for a workload that is not among the possible ones.
func impossibleWorkload(cfg Config, name string, possible []string) error {
	if b := cfg.behavior(name); b != nil {
		return fmt.Errorf("workload %q is not possible: %s", name, whyNoWorkload(cfg, b))
	}
	return fmt.Errorf("workload %q is not possible; these behaviors allow %v", name, possible)
}
