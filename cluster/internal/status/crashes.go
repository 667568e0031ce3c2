package status

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/ringmaster/ringmaster/cluster/internal/crashfile"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/english"
)

const (
	// crashMemory is how long the status reports a crash.
	crashMemory = 24 * time.Hour
	// A node with crashLoop crashes degrades the cluster until it has run for stableAfter.
	crashLoop   = 5
	stableAfter = 10 * time.Minute
	// suspectsShown limits the suspects in an alert.
	suspectsShown = 5
)

// crashAlerts reports a node's recent crashes. It omits a single one without a cause, which may be an operator's kill -9.
func crashAlerts(name string, history []crashfile.Crash, suspects func() []string, now time.Time) []apitypes.Alert {
	recent := slices.DeleteFunc(slices.Clone(history), func(c crashfile.Crash) bool { return now.Sub(c.Restarted) > crashMemory })
	if len(recent) == 0 || (len(recent) == 1 && recent[0].Cause == "") {
		return nil
	}
	last := recent[len(recent)-1]
	message := fmt.Sprintf("%s crashed %s, and last restarted at %s UTC: %s", name, english.Count(len(recent), "time"),
		last.Restarted.UTC().Format(time.TimeOnly), cmp.Or(last.Cause, "the process exited or was killed"))
	if names := suspects(); len(names) > 0 {
		message += "; suspects: " + english.List(names, suspectsShown)
	}
	return []apitypes.Alert{{
		Name: "node_crashed", Message: message, Degrades: len(recent) >= crashLoop && now.Sub(last.Restarted) < stableAfter,
		Fix: fmt.Sprintf("see the log of %s, and the kernel's log for a lack of memory; an orderly restart clears this alert", name),
	}}
}
