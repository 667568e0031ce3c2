// Package app is the application of the life test. It uses every feature of Ringmaster, in
// combination. Each effect leaves an entry at an account, which the test compares with its ledger.
//
// The test also builds this package with the newest release of Ringmaster.
package app

import (
	"time"

	"github.com/ringmaster/ringmaster/actors"
)

// A Release selects the variant of the application that a process runs.
type Release struct {
	// Number selects the indexes, and the version of new runs. Any number can follow any other.
	Number int `json:"number"`
	// Schema is the behavior version of profiles. It can't go back.
	Schema uint64 `json:"schema"`
	// Broken makes the receiver of Post and the function of Order panic.
	Broken bool `json:"broken"`
	// Renamed gives other names to the commands with which peers subscribe and watch.
	Renamed bool `json:"renamed"`
}

// ReleaseVariable is the environment variable that has a process's Release as JSON.
const ReleaseVariable = "LIFE_RELEASE"

// Behaviors returns all kinds of a release.
func (r Release) Behaviors() []*actors.Behavior {
	return []*actors.Behavior{
		r.account(), r.profile(), passport(), visit(), clock(), room(), hall(), r.peer(), r.order(), shipment(), onboarding(),
	}
}

// persistent is the policy of all tasks.
var persistent = actors.TaskPolicy{MaxAttempts: actors.UnlimitedAttempts, Backoff: 100 * time.Millisecond, MaxBackoff: time.Second}
