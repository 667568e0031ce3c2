// Package paused names the classes of work that an operator can pause in a whole cluster.
//
// The pause is part of the ring's table. Every node has it before a restored partition opens, and
// keeps it across restarts. A pause only keeps work from starting: nothing is dropped or counted
// as failed.
package paused

import (
	"fmt"
	"slices"
	"strings"

	"github.com/ringmaster/ringmaster/messages"
)

// The classes. They are stored in the ring's table.
const (
	// Timers includes declared schedules, and the sleeps and deadlines of workflows.
	Timers = "timers"
	// Tasks are new attempts of tasks. Running ones finish.
	Tasks = "tasks"
	// Subscriptions are the posts of all subscriptions.
	Subscriptions = "subscriptions"
)

// Classes returns all classes, in the order in which they are stored and shown.
func Classes() []string { return []string{Timers, Tasks, Subscriptions} }

// Is reports whether a class is paused in the cluster with this table.
func Is(table *messages.Table, class string) bool {
	return slices.Contains(table.GetPausedWork().GetClasses(), class)
}

// Check returns an error if a name is not that of a class.
func Check(names []string) error {
	for _, name := range names {
		if !slices.Contains(Classes(), name) {
			return fmt.Errorf("unknown class of work %.40q; use %s", name, strings.Join(Classes(), ", "))
		}
	}
	return nil
}

// List joins classes for a sentence, as in "timers and tasks".
func List(classes []string) string {
	last := len(classes) - 1
	if last < 1 {
		return strings.Join(classes, "")
	}
	return strings.Join(classes[:last], ", ") + " and " + classes[last]
}

// NeedsUpgrade explains why a cluster at a lower feature level than 3 cannot be paused.
func NeedsUpgrade(level uint32) string {
	return fmt.Sprintf("pausing work needs feature level 3, and the cluster has level %d; once every node runs the new version, run 'ringmaster upgrade finalize'", level)
}
