// Package purge decides when a node removes erased data from its files, and keeps track of how far each
// node has come.
//
// An erasure is a log entry, so replicas learn of it by themselves. Nodes that had a replica earlier
// learn of it from the reports of the others. A node purges many partitions at a time:
//
//  1. Its replicas delete the log entries that may have erased data.
//  2. Once that is durable, the store rewrites the files that may have deleted data.
//  3. The node records up to which erasure each partition is purged, and reports it.
//
// The duty follows from comparing that record with the replicas' rows and the others' reports, so it
// survives a restart at any step. A [Tracker] is used on the node's loop, except for [Tracker.Reports].
package purge

import (
	"fmt"
	"maps"
	"slices"
	"sync/atomic"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/messages"
)

// Node is the node of a Tracker.
type Node interface {
	// EachErasure visits the summaries of the node's replicas.
	EachErasure(visit func(partition uint64, e *messages.Erasures))
	// Holds reports whether the node has a replica of a partition.
	Holds(partition uint64) bool
	// PurgeLogs deletes the log entries with erased data of a partition. It returns the messages.Erasures.newest
	// up to which they are gone, or more if all are; 0 means: not yet.
	PurgeLogs(partition uint64) int64
	// PurgeFiles removes what was deleted so far from the files, and then calls done on the loop.
	PurgeFiles(partitions []uint64, done func())
	// Submit queues a write after the replicas' writes.
	Submit(w *rows.Write)
}

const (
	// pause is the least time between two purges. The store adds its own rest, because only the store can tell work from waiting.
	pause = int64(2 * time.Second)
	// repeatAfter is how often an unchanged report is sent, for nodes that have missed it.
	repeatAfter = int64(10 * time.Second)
)

// Tracker tracks the purges of one node.
type Tracker struct {
	node          Node
	self          string
	clock, steady func() int64

	// own is the node's progress by partition, and saved its row. heard holds the other nodes' reports by node ID.
	own   map[uint64]*messages.PartitionPurge
	saved *messages.Purges
	heard map[string]*messages.Purges
	// running holds what the purge in progress will have purged; nil: there is none.
	running map[uint64]int64
	// nextAt and repeatAt are the steady clock's times of the next purge and the next report.
	nextAt, repeatAt int64
	published        atomic.Pointer[map[string]*messages.Purges]
}

// New returns the tracker of the node with the ID self.
func New(node Node, self string, clock, steady func() int64) *Tracker {
	return &Tracker{
		node: node, self: self, clock: clock, steady: steady,
		own: map[uint64]*messages.PartitionPurge{}, saved: &messages.Purges{}, heard: map[string]*messages.Purges{},
	}
}

// key is the key of the node's row with its messages.Purges.
func key() []byte { return []byte{0x01, 'e'} }

// Load reads the node's progress.
func (t *Tracker) Load(store rows.Store) error {
	value, _, err := store.Get(key())
	if err != nil {
		return fmt.Errorf("read the progress of erasures: %w", err)
	}
	if err := proto.Unmarshal(value, t.saved); err != nil {
		return rows.Corrupt("progress of erasures", key(), err)
	}
	for _, p := range t.saved.GetPartitions() {
		t.own[p.GetPartition()] = proto.CloneOf(p)
	}
	t.publish()
	return nil
}

// Heard takes the report of another node.
func (t *Tracker) Heard(node string, report *messages.Purges) {
	t.heard[node] = report
	t.publish()
}

// Repeat makes the next tick return the report, for a node that may have restarted.
func (t *Tracker) Repeat() { t.repeatAt = 0 }

// Reports returns the newest report of each node, including this one, by node ID. Any goroutine may call
// it, and must not change the result.
func (t *Tracker) Reports() map[string]*messages.Purges {
	if all := t.published.Load(); all != nil {
		return *all
	}
	return nil
}

func (t *Tracker) publish() {
	all := maps.Clone(t.heard)
	all[t.self] = t.saved
	t.published.Store(&all)
}

// Creating precedes the write that creates a replica of some partitions. It may get a snapshot from
// before an erasure that the node has purged, so the node must purge again.
func (t *Tracker) Creating(first, last uint64) {
	for number, p := range t.own {
		if first <= number && number <= last {
			p.Purged = 0
			delete(t.running, number)
		}
	}
	t.save()
}

// Tick is called every second. It returns the report to send to the other members, or nil.
func (t *Tracker) Tick(isMember func(node string) bool) *messages.Purges {
	maps.DeleteFunc(t.heard, func(node string, _ *messages.Purges) bool { return !isMember(node) })
	newest := t.survey()
	if len(t.own) == 0 {
		return nil
	}
	if t.running == nil && t.steady() >= t.nextAt {
		t.start(newest)
	}
	t.save()
	if t.steady() < t.repeatAt {
		return nil
	}
	t.repeatAt = t.steady() + repeatAfter
	return t.saved
}

// survey returns the newest erasure of each partition that any replica has, and notes which are pending.
func (t *Tracker) survey() map[uint64]int64 {
	newest, sending := map[uint64]int64{}, map[uint64]bool{}
	for _, p := range t.own {
		p.Erased = 0
	}
	t.node.EachErasure(func(partition uint64, e *messages.Erasures) {
		t.of(partition).Erased = e.GetNewest()
		newest[partition] = e.GetNewest()
		sending[partition] = len(e.GetSends()) > 0
	})
	for _, report := range t.heard {
		for _, p := range report.GetPartitions() {
			if p.GetErased() > newest[p.GetPartition()] {
				newest[p.GetPartition()] = p.GetErased()
				t.of(p.GetPartition())
			}
		}
	}
	for number, p := range t.own {
		switch {
		case newest[number] <= p.GetPurged() && !sending[number]:
			p.Since = 0
		case p.GetSince() == 0:
			p.Since = t.clock()
		}
	}
	return newest
}

func (t *Tracker) of(partition uint64) *messages.PartitionPurge {
	if t.own[partition] == nil {
		t.own[partition] = &messages.PartitionPurge{Partition: partition}
	}
	return t.own[partition]
}

// start purges the partitions that are ready for it.
func (t *Tracker) start(newest map[uint64]int64) {
	targets := map[uint64]int64{}
	for _, number := range slices.Sorted(maps.Keys(t.own)) {
		p, target := t.own[number], newest[number]
		if t.node.Holds(number) {
			target = p.GetErased() // its rows still have what later erasures remove
		}
		if target <= p.GetPurged() {
			continue
		}
		if purged := min(target, t.node.PurgeLogs(number)); purged > p.GetPurged() {
			targets[number] = purged
		}
	}
	if len(targets) == 0 {
		return
	}
	t.running = targets
	startedAt := t.clock()
	t.node.PurgeFiles(slices.Sorted(maps.Keys(targets)), func() {
		waiting := map[uint64]bool{}
		t.node.EachErasure(func(partition uint64, e *messages.Erasures) { waiting[partition] = len(e.GetSends()) > 0 })
		for number, target := range t.running {
			p := t.own[number]
			p.Purged = target
			if !waiting[number] && target >= newest[number] {
				p.Since = startedAt // for erasures that arrived meanwhile
			}
		}
		t.nextAt = t.steady() + pause
		t.running = nil
		t.survey()
		t.save()
	})
}

// save writes and publishes the progress if it has changed. The write needs no sync: after a crash, the
// node repeats a purge, or has lost the replica that Creating announced.
func (t *Tracker) save() {
	now := &messages.Purges{}
	for _, number := range slices.Sorted(maps.Keys(t.own)) {
		now.Partitions = append(now.Partitions, proto.CloneOf(t.own[number]))
	}
	if proto.Equal(now, t.saved) {
		return
	}
	t.saved, t.repeatAt = now, 0
	t.node.Submit(&rows.Write{Ops: []rows.Op{rows.PutMessage(key(), now)}})
	t.publish()
}
