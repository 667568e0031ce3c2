package cluster

import (
	"time"

	"github.com/ringmaster/ringmaster/cluster/internal/events"
	"github.com/ringmaster/ringmaster/messages"
)

// EventListener holds functions that a node calls when something happens that a program may
// want to react to without reading logs. Each function is optional.
//
// All functions of a node run on one goroutine that does nothing else, one at a time and
// in the order of the events. They must not block for long, but the node never waits for
// them: it queues up to 1024 events, drops what comes after that, and reports the number
// in EventsDropped. The last queued events may still be delivered after [Node.Stop]
// returned.
//
// Events are what this node sees. Other nodes see the same change earlier or later, and
// may not see a state that lasted only for a moment.
type EventListener struct {
	// NodeStarted is the first event, before Start returns the node.
	NodeStarted func(NodeStartedInfo)
	// MasterChanged reports a partition's first master that this node knows of, and each
	// other node that becomes the master.
	MasterChanged func(MasterChangedInfo)
	// PartitionUnavailable reports that a partition has lost its master, so calls to its
	// actors wait. A failover takes about a second, a mastership transfer much less; without
	// a majority the partition stays unavailable. Only nodes with a replica of the partition
	// see it.
	PartitionUnavailable func(PartitionUnavailableInfo)
	// PartitionAvailable reports that an unavailable partition has a master again.
	PartitionAvailable func(PartitionAvailableInfo)
	// MoveFinished reports that all replicas of a partition have arrived where a move was
	// to bring them.
	MoveFinished func(MoveFinishedInfo)
	// EventsDropped reports that the functions above took too long.
	EventsDropped func(EventsDroppedInfo)
}

// NodeStartedInfo is for [EventListener].
type NodeStartedInfo struct {
	// Node is the name of the node that reports the event, here and in the other events.
	Node   string
	NodeID string
	// Addr is the host:port for clients.
	Addr string
}

// MasterChangedInfo is for [EventListener].
type MasterChangedInfo struct {
	Node      string
	Partition uint64
	// Master and Previous name the nodes of the new and the previous master; empty: this node knew of no such master.
	Master, Previous string
}

// PartitionUnavailableInfo is for [EventListener].
type PartitionUnavailableInfo struct {
	Node      string
	Partition uint64
	// Previous is the name of the node that was the master.
	Previous string
}

// PartitionAvailableInfo is for [EventListener].
type PartitionAvailableInfo struct {
	Node      string
	Partition uint64
	Master    string
	// Unavailable is how long the partition had no master.
	Unavailable time.Duration
}

// MoveFinishedInfo is for [EventListener].
type MoveFinishedInfo struct {
	Node      string
	Partition uint64
	// From and To name the nodes that had the replicas before and have them now.
	From, To []string
}

// EventsDroppedInfo is for [EventListener].
type EventsDroppedInfo struct {
	Node  string
	Count int
}

// listener queues calls of the functions of an EventListener. It implements events.Observer.
type listener struct {
	functions EventListener
	node      string
	queue     *events.Queue
	watcher   *events.Watcher
}

// newListener returns a listener with NodeStarted in its queue.
func newListener(functions EventListener, self *messages.Member) *listener {
	l := &listener{functions: functions, node: self.GetName()}
	l.watcher = events.NewWatcher(l)
	l.queue = events.NewQueue(func(count int) {
		if functions.EventsDropped != nil {
			functions.EventsDropped(EventsDroppedInfo{l.node, count})
		}
	})
	emit(l.queue, functions.NodeStarted, NodeStartedInfo{l.node, self.GetNodeId(), self.GetApiAddress()})
	return l
}

// emit queues a call of f unless it is nil.
func emit[T any](q *events.Queue, f func(T), info T) {
	if f != nil {
		q.Add(func() { f(info) })
	}
}

// MasterChanged implements events.Observer.
func (l *listener) MasterChanged(partition uint64, master, previous string) {
	emit(l.queue, l.functions.MasterChanged, MasterChangedInfo{l.node, partition, master, previous})
}

// PartitionUnavailable implements events.Observer.
func (l *listener) PartitionUnavailable(partition uint64, previous string) {
	emit(l.queue, l.functions.PartitionUnavailable, PartitionUnavailableInfo{l.node, partition, previous})
}

// PartitionAvailable implements events.Observer.
func (l *listener) PartitionAvailable(partition uint64, master string, unavailable time.Duration) {
	emit(l.queue, l.functions.PartitionAvailable, PartitionAvailableInfo{l.node, partition, master, unavailable})
}

// MoveFinished implements events.Observer.
func (l *listener) MoveFinished(partition uint64, from, to []string) {
	emit(l.queue, l.functions.MoveFinished, MoveFinishedInfo{l.node, partition, from, to})
}
