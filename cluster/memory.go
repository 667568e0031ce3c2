package cluster

import (
	"cmp"

	"github.com/ringmaster/ringmaster/internal/memory"
)

func (c *Config) memoryRequest() memory.Request {
	return memory.Request{Budget: c.Memory, MemTable: max(c.MemTableBytes, 0), Cache: max(c.CacheBytes, 0)}
}

// sizeParts sets the limits that follow from the memory budget, unless they are set. docs/operating/capacity.md says what callers
// see when a part is full. The parts also react in these ways:
//
//   - Activations wait while busy actors take twice their limit.
//   - A replica that catches up, expires sessions or erases replies writes its rows in pieces, and meanwhile takes fewer entries.
//   - A node that forwards large requests waits at 8 MiB in flight. Above four times UnwrittenBytes, masters answer overloaded.
//   - Pairs of partitions whose sends get no memory take turns, and retry within 26 s.
//   - To make room for new connections, the node closes those without a request after 250 ms, or 1 s with TLS.
//   - HTTP/2 uploads get smaller windows, down to 32 KiB.
//   - If a Go client's request is evicted while it arrives, its link closes, and the client retries.
//   - Links with unread replies are not read. If those replies reach 1.5 times their limit, the slowest links close at once.
func (c *Config) sizeParts(plan *memory.Plan) {
	c.MemTableBytes, c.CacheBytes = plan.MemTable, plan.Cache
	c.ReplicaLimits.ActivationBytes = cmp.Or(c.ReplicaLimits.ActivationBytes, plan.Activations)
	c.ReplicaLimits.UnwrittenBytes = cmp.Or(c.ReplicaLimits.UnwrittenBytes, plan.Unwritten)
	c.ReplicaLimits.TaskBytes = cmp.Or(c.ReplicaLimits.TaskBytes, plan.Tasks)
	c.ReplicaLimits.WaitingTaskBytes = cmp.Or(c.ReplicaLimits.WaitingTaskBytes, plan.Tasks)
	c.ReplicaLimits.SessionBytes = cmp.Or(c.ReplicaLimits.SessionBytes, plan.Sessions)
	c.ReplicaLimits.SendBytes = cmp.Or(c.ReplicaLimits.SendBytes, plan.Sends)
	// The store copies a write of half a memtable or more once again, and keeps it until the next flush.
	c.ReplicaLimits.FlushBytes = cmp.Or(c.ReplicaLimits.FlushBytes, min(plan.MemTable/4, 8<<20))
	c.ReplicaLimits.LiveBytes = cmp.Or(c.ReplicaLimits.LiveBytes, plan.LivePolls)
	c.APILimits.CallBytes = cmp.Or(c.APILimits.CallBytes, plan.Calls)
	c.APILimits.RequestBytes = cmp.Or(c.APILimits.RequestBytes, plan.Requests)
	c.APILimits.BatchBytes = cmp.Or(c.APILimits.BatchBytes, min(2*plan.Calls, 64<<20))
	c.APILimits.IdleConnectionBytes = cmp.Or(c.APILimits.IdleConnectionBytes, plan.IdleConnections)
	c.APILimits.Links = cmp.Or(c.APILimits.Links, plan.Links)
	c.APILimits.WatchBytes = cmp.Or(c.APILimits.WatchBytes, plan.Watches)
	c.APILimits.LiveQueries = cmp.Or(c.APILimits.LiveQueries, plan.LiveQueries)
	c.APILimits.LiveQueryHeap = cmp.Or(c.APILimits.LiveQueryHeap, plan.LiveHeap)
	c.APILimits.LiveQueryBytes = cmp.Or(c.APILimits.LiveQueryBytes, 2*plan.LivePolls)
}

// logMemory logs the budget and the sizes that follow from it.
func (p *parts) logMemory() {
	plan, c := &p.memory.Plan, &p.cfg
	p.logger.Info("memory budget", "budget", memory.Format(plan.Budget), "source", plan.Source,
		"memtable", memory.Format(c.MemTableBytes), "cache", memory.Format(c.CacheBytes),
		"active_actors", memory.Format(c.ReplicaLimits.ActivationBytes), "unwritten", memory.Format(c.ReplicaLimits.UnwrittenBytes),
		"calls", memory.Format(c.APILimits.CallBytes), "live_queries", c.APILimits.LiveQueries)
	if c.Memory > 0 && plan.Source == memory.Cgroup {
		p.logger.Warn("--memory exceeds the cgroup's limit, so the budget follows from the limit; raise the limit, or lower --memory",
			"memory", memory.Format(c.Memory), "limit", memory.Format(plan.Available), "budget", memory.Format(plan.Budget))
	}
	if plan.Available > 0 && plan.Budget > plan.Available {
		p.logger.Warn("the memory budget exceeds the available memory, so the kernel may kill the node; add memory, or lower --memory",
			"budget", memory.Format(plan.Budget), "available", memory.Format(plan.Available), "minimum", memory.Format(memory.Min))
	}
}
