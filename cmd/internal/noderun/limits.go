package noderun

import (
	"math"
	"runtime/debug"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cmd/internal/exit"
	"github.com/ringmaster/ringmaster/internal/machine"
	"github.com/ringmaster/ringmaster/internal/memory"
)

const (
	// callTimeoutMax is the longest timeout that callers can set.
	callTimeoutMax = 2 * time.Minute
	// frameSlack is what a Go client's frame may hold besides its largest call.
	frameSlack = 3 << 20
)

// MemoryPlan returns the node's memory budget and its division.
func (s *Settings) MemoryPlan() memory.Plan {
	return memory.Request{Budget: s.Memory, MemTable: s.MemTableBytes, Cache: s.CacheBytes}.Plan()
}

// checkLimits rejects limits that the node could not keep.
func (s *Settings) checkLimits() error {
	switch limits := &s.APILimits; {
	case limits.BodyBytes > actors.TurnBytesMax:
		return exit.Errorf(exit.Usage,
			"--request-size-max is %s; the maximum is %s, because a request travels between nodes as one message",
			memory.Format(limits.BodyBytes), memory.Format(actors.TurnBytesMax))
	case limits.BodyBytes > 0 && limits.BodyBytes < 1<<10:
		return exit.Errorf(exit.Usage, "--request-size-max is %s; the minimum is 1KiB. Add a unit, as in 4MiB",
			memory.Format(limits.BodyBytes))
	case limits.CallTimeout > callTimeoutMax:
		return exit.Errorf(exit.Usage, "--call-timeout is %v; the maximum is %v", limits.CallTimeout, callTimeoutMax)
	}
	return nil
}

// checkRoom refuses to create a node in a cgroup that is too small. An existing node only gets a warning: it has run there before,
// and its cluster may need it.
func (s *Settings) checkRoom(tooSmall error) error {
	if tooSmall == nil || s.Dir == "" || s.hasStore() {
		return nil
	}
	return exit.With(exit.Usage, tooSmall)
}

// completeLimits sets the limits that follow from other limits and from the process.
func (s *Settings) completeLimits() {
	s.ReplicaLimits.Watches = s.APILimits.Watches
	if s.APILimits.BodyBytes > 0 {
		s.APILimits.LinkFrameBytes = s.APILimits.BodyBytes + frameSlack
	}
	if openFiles, err := machine.OpenFilesMax(); err == nil && s.APILimits.LiveQueries <= 0 {
		s.APILimits.LiveQueries = min(liveQueriesFor(openFiles), s.MemoryPlan().LiveQueries)
	}
}

// allowThreads raises Go's own limit of threads, so that all handlers and tasks may wait in system calls.
func (s *Settings) allowThreads() {
	before := debug.SetMaxThreads(math.MaxInt32)
	debug.SetMaxThreads(max(before, before+s.Workers+s.Works))
}
