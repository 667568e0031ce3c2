package apitypes

import "time"

// BackupStatus sums up a cluster's scheduled backups.
type BackupStatus struct {
	// LastGood is the time of the newest complete backup that is available; zero: there is none.
	LastGood time.Time `json:"last_good,omitzero"`
	// AgeMillis is its age. Without one, it is the time since the location was set.
	AgeMillis int64 `json:"age_ms"`
	// NextRun is zero while a backup is running.
	NextRun time.Time `json:"next_run,omitzero"`
	Running bool      `json:"running,omitempty"`
	// FailuresInARow counts the failures since the last success. LastFailure has the node and the
	// cause of the newest of them.
	FailuresInARow int    `json:"failures_in_a_row,omitempty"`
	LastFailure    string `json:"last_failure,omitempty"`
}
