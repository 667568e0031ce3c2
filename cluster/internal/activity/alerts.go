package activity

import (
	"fmt"
	"slices"

	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/english"
)

const (
	// A problem must last for alertSteps, so that a failover raises no alert.
	alertSteps = 3
	// A method has a problem if more than alertPercent of a step's turns fail, or of its calls take over slowSeconds.
	alertPercent = 5
	slowSeconds  = 1
)

// problems counts the consecutive steps in which methods had a problem.
type problems struct{ failing, slow map[string]int }

func (p problems) next(calls, turns byMethod) problems {
	next := problems{map[string]int{}, map[string]int{}}
	for name, c := range turns {
		if 100*c.Failed > alertPercent*c.Total() {
			next.failing[name] = p.failing[name] + 1
		}
	}
	for name, c := range calls {
		if Quantile(c.Seconds, 1-alertPercent/100.0) > slowSeconds {
			next.slow[name] = p.slow[name] + 1
		}
	}
	return next
}

// lasting lists the methods whose problem deserves an alert; empty if there are none.
func lasting(steps map[string]int) string {
	const shown = 5
	var names []string
	for name, count := range steps {
		if count >= alertSteps {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return english.List(names, shown)
}

// Alerts reports the methods that keep failing or being slow on this node.
func (r *Recorder) Alerts() (alerts []apitypes.Alert) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if names := lasting(r.problems.failing); names != "" {
		alerts = append(alerts, apitypes.Alert{
			Name:    "turns_failing",
			Message: fmt.Sprintf("over %d%% of the turns of %s fail in release %s", alertPercent, names, r.cfg.Release),
			Fix:     "compare it with the previous release: ringmaster releases",
		})
	}
	if names := lasting(r.problems.slow); names != "" {
		alerts = append(alerts, apitypes.Alert{
			Name:    "calls_slow",
			Message: fmt.Sprintf("over %d%% of the calls of %s at %s take longer than %d s", alertPercent, names, r.cfg.Node, slowSeconds),
			Fix:     "see whether the handlers are slow: ringmaster releases",
		})
	}
	return alerts
}
