package status

import (
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/ringowner"
	"github.com/ringmaster/ringmaster/actors/supervisor"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/messages"
)

// Stats counts what happened in a node's engine since its start, for status and metrics. The zero
// value is ready to use, and it is safe for concurrent use.
type Stats struct {
	mu sync.Mutex
	// supervised are the actors that failed, by name.
	supervised map[string]*apitypes.SupervisedStatus
	// stacks maps an actor to the stack of its recent panic.
	stacks map[actors.ActorID]string
	// ownerActions counts the actions of the ring owner on this node, by kind.
	ownerActions map[ringowner.EventKind]uint64
	// loads maps each partition mastered here to its load at the time sampled.
	loads   map[uint64]load
	sampled time.Time
}

// supervisedMax limits the names kept: 4096 partitions have a replica and a coordinator
// each.
const supervisedMax = 2 * 4096

const (
	// stacksMax limits the actors whose stacks are kept, stackBytesMax the size of one.
	stacksMax     = 256
	stackBytesMax = 4 << 10
)

// Panicked keeps the stack of an actor's newest panic.
func (s *Stats) Panicked(id actors.ActorID, stack []byte) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.stacks == nil || len(s.stacks) >= stacksMax {
		s.stacks = map[actors.ActorID]string{} // those of actors that still fail return soon
	}
	s.stacks[id] = actors.ErrorText(string(stack), stackBytesMax)
}

// stackOf returns the stack of an actor's newest panic here.
func (s *Stats) stackOf(id actors.ActorID) string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.stacks[id]
}

// Supervised records an event of supervision.
func (s *Stats) Supervised(e supervisor.Event) {
	s.mu.Lock()
	defer s.mu.Unlock()
	child := s.supervised[e.Who]
	if child == nil {
		if len(s.supervised) >= supervisedMax {
			return
		}
		if s.supervised == nil {
			s.supervised = map[string]*apitypes.SupervisedStatus{}
		}
		child = &apitypes.SupervisedStatus{Name: e.Who}
		s.supervised[e.Who] = child
	}
	child.State = e.Kind.String()
	if e.Kind == supervisor.Restarted {
		child.Restarts++
		return // the reason came with the failure
	}
	child.Reason = e.Why
	child.At = time.Unix(0, e.When).UTC()
}

// OwnerActed records an action of the ring owner.
func (s *Stats) OwnerActed(e ringowner.Event) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.ownerActions == nil {
		s.ownerActions = map[ringowner.EventKind]uint64{}
	}
	s.ownerActions[e.Kind]++
}

// Failures lists the actors that failed, by name.
func (s *Stats) Failures() []apitypes.SupervisedStatus {
	s.mu.Lock()
	defer s.mu.Unlock()
	out := make([]apitypes.SupervisedStatus, 0, len(s.supervised))
	for _, child := range s.supervised {
		out = append(out, *child)
	}
	slices.SortStableFunc(out, func(a, b apitypes.SupervisedStatus) int { return strings.Compare(a.Name, b.Name) })
	return out
}

// load is the load of a master at the last sample.
type load struct {
	term  uint64
	calls uint64
	rate  float64
}

// loadWindow is the time between two samples: long enough to be steady at a few calls per
// second, short enough to show the current load.
const loadWindow = 5 * time.Second

// sample computes the calls per second of each partition mastered here since the last
// sample. The engine counts from the start of a mastership.
func (s *Stats) sample(reports []*messages.ReplicaReport, now time.Time) {
	s.mu.Lock()
	defer s.mu.Unlock()
	passed := now.Sub(s.sampled).Seconds()
	s.sampled = now
	loads := make(map[uint64]load, len(reports))
	for _, r := range reports {
		if r.GetRole() != apitypes.RoleMaster {
			continue
		}
		l := load{term: r.GetTerm(), calls: r.GetTurns() + r.GetReads()}
		if before, known := s.loads[r.GetPartition()]; known && before.term == l.term && before.calls <= l.calls && passed > 0 {
			l.rate = float64(l.calls-before.calls) / passed
		}
		loads[r.GetPartition()] = l
	}
	s.loads = loads
}

// rate returns the recent calls per second of a partition mastered here.
func (s *Stats) rate(partition, term uint64) float64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	if l := s.loads[partition]; l.term == term {
		return l.rate
	}
	return 0
}

// OwnerActions returns the number of actions of the ring owner on this node.
func (s *Stats) OwnerActions() map[ringowner.EventKind]uint64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	return maps.Clone(s.ownerActions)
}
