package turns

// Workers runs batches outside the node's loop. The loop runs short handlers itself, because
// switching goroutines takes longer than they do.
type Workers interface {
	// Wants reports whether a batch should run on a worker. slow is the result of the node's
	// measurements. It is called on the loop.
	Wants(slow bool) bool
	// Start runs a job on another goroutine, at once or when a worker is free. It returns
	// false if too many handlers wait. It is called on the loop.
	Start(j *Job) bool
	// Backlog returns the number of jobs that wait for a worker. It is called on the loop.
	Backlog() int
}

// Job is a batch for a worker. Run executes its handlers, Done returns the results. Both
// are called once, one after the other, on any goroutine.
type Job struct {
	Kind      string
	Run, Done func()
}
