package protocol

import (
	"fmt"
	"slices"
	"strings"

	"github.com/ringmaster/ringmaster/messages"
)

// The classes of work that an operator can pause in a whole cluster.
//
// The paused classes are stored in the ring's table. Every node knows them before a restored partition opens,
// and keeps them across restarts. A pause only keeps work from starting: nothing is dropped or counted as failed.
const (
	// PauseTimers includes declared schedules, and the sleeps and deadlines of workflows.
	PauseTimers = "timers"
	// PauseTasks covers new attempts of tasks. Running attempts finish.
	PauseTasks = "tasks"
	// PauseSubscriptions covers the posts of all subscriptions.
	PauseSubscriptions = "subscriptions"
)

// PauseClasses returns all classes, in the order in which they are stored and shown.
func PauseClasses() []string { return []string{PauseTimers, PauseTasks, PauseSubscriptions} }

// IsPaused reports whether a class is paused in the cluster with this table.
func IsPaused(table *messages.Table, class string) bool {
	return slices.Contains(table.GetPausedWork().GetClasses(), class)
}

// CheckPauseClasses returns an error if a name is not a class.
func CheckPauseClasses(names []string) error {
	for _, name := range names {
		if !slices.Contains(PauseClasses(), name) {
			return fmt.Errorf("unknown class of work %.40q; use %s", name, strings.Join(PauseClasses(), ", "))
		}
	}
	return nil
}

// ListPauseClasses joins classes for a sentence, as in "timers and tasks".
func ListPauseClasses(classes []string) string {
	last := len(classes) - 1
	if last < 1 {
		return strings.Join(classes, "")
	}
	return strings.Join(classes[:last], ", ") + " and " + classes[last]
}

// PauseNeedsUpgrade explains why a cluster at a lower feature level than 3 cannot be paused.
func PauseNeedsUpgrade(level uint32) string {
	return fmt.Sprintf("pausing work needs feature level 3, and the cluster has level %d; "+
		"once every node runs the new version, run 'ringmaster upgrade finalize'", level)
}
