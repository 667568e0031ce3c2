package apitypes

import "time"

// The paths of a [ReleasesView], of a [LoadView], and of the stream of sampled turns.
const (
	ReleasesPath = "/v1/releases"
	LoadPath     = "/v1/load"
	SamplesPath  = "/v1/samples/watch"
)

// ReleasesView has what the application's recent releases did on all nodes.
type ReleasesView struct {
	// Releases are in the order of their first starts, the newest first.
	Releases []ReleaseView `json:"releases"`
	// Old and New name the releases that Methods compares. Old is empty if there is only one.
	Old string `json:"old"`
	New string `json:"new"`
	// Methods has those that became worse first.
	Methods []MethodComparison `json:"methods"`
	// Missing are the members that did not answer.
	Missing []string `json:"missing"`
}

// ReleaseView sums up a release.
type ReleaseView struct {
	Name    string    `json:"name"`
	Started time.Time `json:"started"`
	// Nodes run it now. Without any, Ended is when the last node started another release.
	Nodes []string  `json:"nodes"`
	Ended time.Time `json:"ended,omitzero"`
	// Builds has the executables that ran under the name, oldest first.
	Builds []BuildPeriod `json:"builds,omitempty"`
	TurnFigures
}

// BuildPeriod is a time in which any node ran an executable.
type BuildPeriod struct {
	// These are the fields of Deploy.
	Checksum string    `json:"checksum"`
	Source   string    `json:"source,omitempty"`
	Platform string    `json:"platform,omitempty"`
	Started  time.Time `json:"started"`
	// Ended is zero while a node runs it.
	Ended time.Time `json:"ended,omitzero"`
}

// SameCode reports whether two periods had one executable, or builds of one source for different platforms.
func (p BuildPeriod) SameCode(other BuildPeriod) bool {
	return p.Checksum == other.Checksum || (p.Source != "" && p.Source == other.Source && p.Platform != other.Platform)
}

// MethodComparison has the turns of a method in two releases.
type MethodComparison struct {
	Kind   string      `json:"kind"`
	Method string      `json:"method"`
	Old    TurnFigures `json:"old"`
	New    TurnFigures `json:"new"`
	// Change is "fails more", "rejects more", "slower", or empty.
	Change string `json:"change"`
}

// TurnFigures describes some turns. The times are those of their handlers.
type TurnFigures struct {
	Turns     uint64  `json:"turns"`
	Rejected  uint64  `json:"rejected"`
	Failed    uint64  `json:"failed"`
	P50Millis float64 `json:"p50_ms"`
	P99Millis float64 `json:"p99_ms"`
}

// LoadView has the last day of a cluster, oldest first.
type LoadView struct {
	Loads []PastLoad `json:"loads"`
	// Deploys has each time at which a first node changed to a release.
	Deploys []Deploy `json:"deploys"`
	// Missing are the members that did not answer.
	Missing []string `json:"missing"`
}

// PastLoad is the load during a period that ends at Time. The fields mean the same as in the dashboard's stream.
type PastLoad struct {
	Time              time.Time `json:"time"`
	CallsPerSec       float64   `json:"calls_per_s"`
	FailedPerSec      float64   `json:"failed_per_s"`
	RetryablePerSec   float64   `json:"retryable_per_s,omitempty"`
	FailedTurnsPerSec float64   `json:"failed_turns_per_s,omitempty"`
	P50Millis         float64   `json:"p50_ms"`
	P99Millis         float64   `json:"p99_ms"`
}

// Deploy is the start of a release.
type Deploy struct {
	Time    time.Time `json:"time"`
	Release string    `json:"release"`
	// Checksum identifies the executable. Older programs don't record it.
	Checksum string `json:"checksum,omitempty"`
	// Source is the name that the release has without --release, and Platform is like "linux/arm64". Older programs record neither.
	Source   string `json:"source,omitempty"`
	Platform string `json:"platform,omitempty"`
}
