package playground

import (
	"context"
	"fmt"
	"strings"
)

// Report is the outcome of [Replay].
type Report struct {
	// Differs is set if the run does not have the trace that its link names.
	Differs bool
	// Violated names the guarantees that the run violated.
	Violated []string

	sentences []sentence
	last      frame
}

// Replay runs a script to its end. If the script has no defect, it then heals the cluster, and runs the simulator's final checks.
func Replay(ctx context.Context, script Script) (*Report, error) {
	r := start(script)
	defer r.stop(abandon)
	for r.head() < script.end && !r.over() {
		if err := ctx.Err(); err != nil {
			return nil, err
		}
		r.step()
	}
	if r.failure == "" && script.Defect == "" {
		r.stop(conclude)
	}
	if r.failure != "" {
		return nil, fmt.Errorf("the simulation stopped: %s", r.failure)
	}
	last := r.frames[r.head()]
	report := &Report{Violated: last.Violated, sentences: r.sentences, last: last}
	report.Differs = script.trace != "" && script.trace != last.Trace
	if r.result != nil {
		report.Violated = r.result.Violations
	}
	return report, nil
}

// String returns the run's story, figures and trace.
func (r *Report) String() string {
	var b strings.Builder
	for _, s := range r.sentences {
		fmt.Fprintln(&b, s)
	}
	w := r.last.Writes
	fmt.Fprintf(&b, "writes: %d acknowledged, %d stored, %d lost, %d charged twice\n", w.Acknowledged, w.Stored, w.Lost, w.Twice)
	fmt.Fprintf(&b, "trace %s at %.1f s\n", r.last.Trace, seconds(r.last.Tick))
	for _, guarantee := range r.Violated {
		fmt.Fprintf(&b, "violated: %s\n", guarantee)
	}
	if len(r.Violated) == 0 {
		fmt.Fprintln(&b, "the checker has found no violation")
	}
	return b.String()
}
