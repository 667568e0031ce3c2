package protocol

// Histogram counts values by size.
type Histogram struct {
	// Bounds are the upper limits of the buckets, in ascending order. Counts has the number
	// of values up to each bound, including smaller ones.
	Bounds []float64 `json:"bounds,omitempty"`
	Counts []uint64  `json:"counts,omitempty"`
	Count  uint64    `json:"count"`
	Sum    float64   `json:"sum"`
}
