package node

import (
	"sync"
	"sync/atomic"

	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/loop"
	"github.com/ringmaster/ringmaster/actors/ring"
)

// loops assigns groups and coordinators to the loops of a node.
//
// One loop makes the largest batches, but it can use only one core. A large machine therefore has further loops, and
// each runs the groups that start in its range of partitions. The first loop keeps the root, the ring owner and
// the system partition, so a load does not delay them. The ranges never change. So a replica shares its loop, and the
// order of its writes, with its predecessors, and any goroutine can route a message without a table.
type loops struct {
	// all begins with the first loop.
	all []*loop.Loop
	// partitions is what the ranges divide; 0 until the node has a table or a replica.
	partitions atomic.Uint64
}

// divide sets the ranges, unless they are set.
func (l *loops) divide(partitions uint32) { l.partitions.CompareAndSwap(0, uint64(partitions)) }

// indexOf returns the loop of a partition's coordinator, and of a group that starts at the partition.
func (l *loops) indexOf(partition uint64) int {
	further := uint64(len(l.all) - 1)
	partitions := l.partitions.Load()
	if further == 0 || partitions == 0 || partition == ring.SystemPartition {
		return 0
	}
	return 1 + int((partition-1)%partitions*further/partitions)
}

// of returns the loop that indexOf names.
func (l *loops) of(partition uint64) *loop.Loop { return l.all[l.indexOf(partition)] }

// sharedView lets other loops and the links read what the root knows. The root is the only writer. It reads without
// the lock, and writes through change.
type sharedView struct {
	mu    sync.RWMutex
	view  *view
	local *localReplicas
	clock *clock
}

func (s *sharedView) change(f func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	f()
}

func (s *sharedView) tick() *call.Tick {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.clock.tick()
}

func (s *sharedView) linked(node string) bool {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.view.up[node]
}

func (s *sharedView) nameOf(node string) string {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.view.nameOf(node)
}

func (s *sharedView) missing(partition uint64) []string {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.view.missing(partition)
}

// groupOf is localReplicas.groupOf.
func (s *sharedView) groupOf(partition uint64) uint64 {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.local.groupOf(partition).First()
}

// masterOf returns the node of a partition's last known master, and whether this node has a link to it.
func (s *sharedView) masterOf(partition uint64) (node string, linked bool) {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.view.masterOf(partition).node, s.view.reaches(partition)
}
