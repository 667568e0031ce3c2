package cluster

import (
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/node"
	"github.com/ringmaster/ringmaster/actors/ringowner"
	"github.com/ringmaster/ringmaster/actors/supervisor"
	"github.com/ringmaster/ringmaster/cluster/api"
	"github.com/ringmaster/ringmaster/messages"
)

// engineStats counts what happened in a node's engine since its start, for status and
// metrics. The engine calls it on its loop; other goroutines may read it.
type engineStats struct {
	mu sync.Mutex
	// supervised are the actors that failed, by name.
	supervised map[string]*api.SupervisedStatus
	// stacks has the stacks of recent panics.
	stacks map[actors.ActorID]string
	// owned counts the actions of the ring owner on this node, by kind.
	owned map[ringowner.EventKind]uint64
	// loads are those of the partitions mastered here, at the time sampled.
	loads   map[uint64]load
	sampled time.Time
}

// supervisedMax limits the names kept: 4096 partitions have a replica and a coordinator
// each.
const supervisedMax = 2 * partitionsMax

// observer passes the engine's events to the stats.
func (n *Node) observer() node.Observer {
	return node.Observer{Replica: n.cfg.observe, Supervisor: n.stats.supervise, RingOwner: n.stats.own, Panicked: n.stats.panicked, Subscription: n.delivery.Wake}
}

const (
	// stacksMax limits the actors whose stacks are kept, stackBytesMax the size of one.
	stacksMax     = 256
	stackBytesMax = 4 << 10
)

// panicked keeps the stack of an actor's newest panic.
func (es *engineStats) panicked(id actors.ActorID, stack []byte) {
	es.mu.Lock()
	defer es.mu.Unlock()
	if es.stacks == nil || len(es.stacks) >= stacksMax {
		es.stacks = map[actors.ActorID]string{} // those of actors that still fail return soon
	}
	es.stacks[id] = actors.ErrorText(string(stack), stackBytesMax)
}

// stackOf returns the stack of an actor's newest panic here.
func (es *engineStats) stackOf(id actors.ActorID) string {
	es.mu.Lock()
	defer es.mu.Unlock()
	return es.stacks[id]
}

// supervise records an event of supervision.
func (es *engineStats) supervise(e supervisor.Event) {
	es.mu.Lock()
	defer es.mu.Unlock()
	s := es.supervised[e.Who]
	if s == nil {
		if len(es.supervised) >= supervisedMax {
			return
		}
		if es.supervised == nil {
			es.supervised = map[string]*api.SupervisedStatus{}
		}
		s = &api.SupervisedStatus{Name: e.Who}
		es.supervised[e.Who] = s
	}
	s.State = e.Kind.String()
	if e.Kind == supervisor.Restarted {
		s.Restarts++
		return // the reason came with the failure
	}
	s.Reason, s.At = e.Why, time.Unix(0, e.When).UTC()
}

// own records an action of the ring owner.
func (es *engineStats) own(e ringowner.Event) {
	es.mu.Lock()
	defer es.mu.Unlock()
	if es.owned == nil {
		es.owned = map[ringowner.EventKind]uint64{}
	}
	es.owned[e.Kind]++
}

// failures lists the actors that failed, by name.
func (es *engineStats) failures() []api.SupervisedStatus {
	es.mu.Lock()
	defer es.mu.Unlock()
	out := make([]api.SupervisedStatus, 0, len(es.supervised))
	for _, s := range es.supervised {
		out = append(out, *s)
	}
	slices.SortFunc(out, func(a, b api.SupervisedStatus) int { return strings.Compare(a.Name, b.Name) })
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
func (es *engineStats) sample(reports []*messages.ReplicaReport, now time.Time) {
	es.mu.Lock()
	defer es.mu.Unlock()
	passed := now.Sub(es.sampled).Seconds()
	es.sampled = now
	loads := make(map[uint64]load, len(reports))
	for _, r := range reports {
		if r.GetRole() != api.RoleMaster {
			continue
		}
		l := load{term: r.GetTerm(), calls: r.GetTurns() + r.GetReads()}
		if before, known := es.loads[r.GetPartition()]; known && before.term == l.term && before.calls <= l.calls && passed > 0 {
			l.rate = float64(l.calls-before.calls) / passed
		}
		loads[r.GetPartition()] = l
	}
	es.loads = loads
}

// rate returns the recent calls per second of a partition mastered here.
func (es *engineStats) rate(partition, term uint64) float64 {
	es.mu.Lock()
	defer es.mu.Unlock()
	if l := es.loads[partition]; l.term == term {
		return l.rate
	}
	return 0
}

// watchLoads samples the loads every loadWindow. It is called at each tick.
func (n *Node) watchLoads() {
	now := time.Now()
	if now.Before(n.nextSample) {
		return
	}
	n.nextSample = now.Add(loadWindow)
	n.engine.Replicas(func(reports []*messages.ReplicaReport) { n.stats.sample(reports, time.Now()) })
}
