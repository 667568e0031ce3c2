package bench

// Report is the result of a bench run.
type Report struct {
	Workload   string  `json:"workload"`
	Clients    int     `json:"clients"`
	Keys       int     `json:"keys"`
	ValueBytes int     `json:"value_bytes"`
	DurationS  float64 `json:"duration_s"`
	// Steps is the number of steps of each run of a workflow, and HTTP is set if the runs were started
	// over HTTP. Each run then counts as one key and one command.
	Steps int  `json:"steps,omitempty"`
	HTTP  bool `json:"http,omitempty"`
	// Receivers, Tags and Skew say how transfers chose their accounts.
	Receivers int     `json:"receivers,omitempty"`
	Tags      int     `json:"tags,omitempty"`
	Skew      float64 `json:"skew,omitempty"`

	OpsPerS float64 `json:"ops_per_s"`
	P50Ms   float64 `json:"p50_ms"`
	P99Ms   float64 `json:"p99_ms"`
	P999Ms  float64 `json:"p999_ms"`
	MaxMs   float64 `json:"max_ms"`
	// MaxGapMs is the longest outage of a key: the time with pending calls and no success.
	MaxGapMs float64 `json:"max_gap_ms"`

	// Acknowledged counts successful commands, including the warm-up; Errors all others,
	// including Unknown, those without a known outcome.
	Acknowledged int64  `json:"acknowledged"`
	Unknown      int64  `json:"unknown"`
	Errors       int64  `json:"errors"`
	ErrorSample  string `json:"error_sample,omitempty"`
	// Lost counts acknowledged commands without an effect, Duplicated effects that no
	// command explains.
	Lost       int64 `json:"lost"`
	Duplicated int64 `json:"duplicated"`
	// Total is the sum of all balances after transfers, and ExpectedTotal the sum before. Lost and
	// Duplicated then count the money that accounts lack, and have in excess.
	Total         int64 `json:"total,omitempty"`
	ExpectedTotal int64 `json:"expected_total,omitempty"`
	// Verified counts the keys that were read back, Unread those that could not be read.
	Verified int `json:"verified"`
	Unread   int `json:"unread"`

	// ClientCPUS is the CPU time of this process during the measurement in seconds,
	// ClientCPUUsPerOp the time per command in microseconds.
	ClientCPUS       float64 `json:"client_cpu_s"`
	ClientCPUUsPerOp float64 `json:"client_cpu_us_per_op"`
}
