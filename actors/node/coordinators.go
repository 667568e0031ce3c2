package node

import (
	"encoding/binary"
	"math/rand/v2"
	"slices"
	"sync/atomic"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/ringmaster/ringmaster/actors/coordinator"
	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/messages"
)

// coordinators are this node's coordinators, one for each partition that got a request.
type coordinators struct {
	// pids is replaced when the ring grows. Node.Submit reads it from any goroutine.
	pids *atomic.Pointer[coordinatorPIDs]
	// idle marks the coordinators that need no ticks, by partition. Only its loop uses an element.
	idle []bool
	// template is the part of the configuration that all coordinators share.
	template coordinator.Config

	view     *view
	children *children
	rng      *rand.Rand
}

// coordinatorPIDs holds the coordinators by partition; nil: not spawned yet.
type coordinatorPIDs []atomic.Pointer[actor.PID]

// of returns the coordinator of a partition; nil if there is none.
func (pids coordinatorPIDs) of(p uint64) *actor.PID {
	if p >= uint64(len(pids)) {
		return nil
	}
	return pids[p].Load()
}

// spawned yields the partitions that have a coordinator, in order.
func (c *coordinators) spawned(yield func(uint64, *actor.PID) bool) {
	pids := *c.pids.Load()
	for p := range pids {
		if pid := pids[p].Load(); pid != nil && !yield(uint64(p), pid) {
			return
		}
	}
}

// grow makes room for the coordinators of the given number of partitions.
func (c *coordinators) grow(partitions int) {
	if len(*c.pids.Load()) >= partitions {
		return
	}
	pids := make(coordinatorPIDs, partitions)
	for p, pid := range c.spawned {
		pids[p].Store(pid)
	}
	c.pids.Store(&pids)
	c.idle = make([]bool, partitions)
}

// count returns the number of coordinators that were spawned.
func (c *coordinators) count() (n int) {
	for range c.spawned {
		n++
	}
	return n
}

// send sends a message to the coordinator of a partition, if it has one.
func (c *coordinators) send(ctx actor.Context, p uint64, m any) {
	if pid := c.pids.Load().of(p); pid != nil {
		ctx.Send(pid, m)
	}
}

func (c *coordinators) sendAll(ctx actor.Context, m any) {
	for _, pid := range c.spawned {
		ctx.Send(pid, m)
	}
}

// tick sends a tick to the coordinators that have requests.
func (c *coordinators) tick(root *actor.RootContext, m *call.Tick) {
	pids := *c.pids.Load()
	idle, loops := c.idle, c.children.loops
	for end := 0; end < len(pids); {
		first := end
		at := loops.indexOf(uint64(end))
		for end < len(pids) && loops.indexOf(uint64(end)) == at {
			end++
		}
		own := pids[first:end]
		send := func() {
			for i := range own {
				if pid := own[i].Load(); pid != nil && !idle[first+i] {
					root.Send(pid, m)
				}
			}
		}
		if at == 0 {
			send()
		} else {
			loops.all[at].Schedule(send)
		}
	}
}

// route spawns the coordinator of a partition at its first request.
func (c *coordinators) route(ctx actor.Context, m *routedCall) {
	pids := *c.pids.Load()
	if m.partition >= uint64(len(pids)) {
		m.req.Finish(&messages.Reply{Code: messages.Code_CODE_UNAVAILABLE, Message: "the ring has changed; retry"})
		return
	}
	if pids.of(m.partition) == nil {
		pids[m.partition].Store(c.spawn(ctx, m.partition))
	}
	c.send(ctx, m.partition, m.req)
}

func (c *coordinators) spawn(ctx actor.Context, p uint64) *actor.PID {
	cfg := c.template
	cfg.Partition, cfg.Idle = p, &c.idle[p]
	binary.BigEndian.PutUint64(cfg.ClientID[:8], c.rng.Uint64())
	binary.BigEndian.PutUint64(cfg.ClientID[8:], c.rng.Uint64())
	pid := c.children.spawn(ctx, coordinator.Name(p), c.children.props(c.children.loops.of(p), coordinator.Producer(cfg)))
	if pid != nil {
		ctx.Send(pid, cfg.Tick())
		c.update(ctx, pid, p)
	}
	return pid
}

// update sends a new or restarted coordinator the table, the unreachable nodes of its partition,
// and the master.
func (c *coordinators) update(ctx actor.Context, pid *actor.PID, p uint64) {
	v := c.view
	ctx.Send(pid, &call.TableChanged{Table: v.table})
	for _, node := range nodesOf(ring.AssignmentOf(v.table, p)) {
		if node != v.nodeID && !v.up[node] {
			ctx.Send(pid, &call.PeerChanged{Node: node})
		}
	}
	ctx.Send(pid, &call.MasterChanged{Partition: p, Node: v.masters[p].node, Term: v.masters[p].term})
}

// sendNewlyUnreachable informs coordinators of unreachable nodes that the table has added to a
// partition. A coordinator that started after such a node's link broke does not know about it.
func (c *coordinators) sendNewlyUnreachable(ctx actor.Context, before *messages.Table) {
	for p, pid := range c.spawned {
		old := nodesOf(ring.AssignmentOf(before, p))
		for _, node := range nodesOf(ring.AssignmentOf(c.view.table, p)) {
			if node != c.view.nodeID && !c.view.up[node] && !slices.Contains(old, node) {
				ctx.Send(pid, &call.PeerChanged{Node: node})
			}
		}
	}
}

// stop stops each coordinator after the requests in its mailbox.
func (c *coordinators) stop(ctx actor.Context) {
	for _, pid := range c.spawned {
		ctx.Poison(pid)
	}
}

// running reports whether any coordinator still runs.
func (c *coordinators) running() bool {
	for p := range c.spawned {
		if _, alive := c.children.PID(coordinator.Name(p)); alive {
			return true
		}
	}
	return false
}
