package master

// spareRuns keeps finished batches for reuse. New batches would not be in the processor's cache.
type spareRuns []*turnRun

// spareRunsMax limits the batches that are kept after a burst.
const spareRunsMax = 1024

func (s *spareRuns) get() *turnRun {
	last := len(*s) - 1
	if last < 0 {
		return &turnRun{}
	}
	run := (*s)[last]
	(*s)[last], *s = nil, (*s)[:last]
	return run
}

func (s *spareRuns) put(run *turnRun) {
	if len(*s) < spareRunsMax {
		*run = turnRun{}
		*s = append(*s, run)
	}
}
