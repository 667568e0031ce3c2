package apitypes

// CountsView is the response of GET /v1/counts.
type CountsView struct {
	Counts []KindCount `json:"counts"`
}

// KindCount is the number of actors of a kind.
type KindCount struct {
	Kind  string `json:"kind"`
	Count uint64 `json:"count"`
	// Precision is one of the constants below.
	Precision string `json:"precision"`
}

// Values of KindCount.Precision.
const (
	// CountExact: all partitions were counted.
	CountExact = "exact"
	// CountEstimate: the count is extrapolated from some partitions.
	CountEstimate = "estimate"
	// CountMinimum: the number is a lower bound, because the counted actors allow no estimate of the others.
	CountMinimum = "minimum"
)
