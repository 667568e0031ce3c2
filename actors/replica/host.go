package replica

import (
	"math"
	"slices"
	"strconv"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/replica/internal/consensus"
	"github.com/ringmaster/ringmaster/actors/replica/internal/master"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/replica/internal/tasks"
	"github.com/ringmaster/ringmaster/actors/replica/turns"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// InboxName is the receiver on each node of what the replicas of other nodes send.
const InboxName = shared.InboxName

// Host runs the replicas of a node, each on the loop of its group. It is used on the node's first loop only.
// Its methods stop the other loops one at a time, between two mailboxes; see [loop.Loop.Exclusive].
type Host struct {
	// The embedded host is that of the first loop, and also loops[0].
	*loopHost
	loops []*loopHost
}

// NewHost returns the host of a node's replicas; the node then spawns the Inboxes, and hooks StartOfPass and EndOfPass
// to its first loop.
func NewHost(cfg Config) *Host {
	node := shared.NewNode(cfg)
	h := &Host{loopHost: newLoopHost(node, consensus.NewHost(node), master.NewHost(node))}
	h.loops = []*loopHost{h.loopHost}
	if len(cfg.GroupLoops) == 0 {
		return h
	}
	inboxName := func(i int) string { return InboxName + "/" + strconv.Itoa(i) }
	node.Inbox = actor.NewPID(cfg.NodeID, inboxName(0))
	for i, l := range cfg.GroupLoops {
		own := node.OnLoop(l, inboxName(i+1))
		next := newLoopHost(own, h.members.OnLoop(own), h.masters.OnLoop(own))
		l.AtPassStart(next.startOfPass)
		l.AtPassEnd(next.endOfPass)
		h.loops = append(h.loops, next)
	}
	cfg.System.ProcessRegistry.Add(router{h}, InboxName)
	return h
}

// Inbox returns the props of the actor that serves other nodes' replicas and the store, on a node with one loop. Its
// name is InboxName.
func (h *Host) Inbox() *actor.Props { return h.inbox() }

// Inboxes calls spawn with the name and the props of each loop's inbox.
func (h *Host) Inboxes(spawn func(name string, props *actor.Props)) {
	for _, l := range h.loops {
		spawn(l.node.Inbox.GetId(), l.inbox())
	}
}

// ToInboxes sends a message to the inbox of each loop.
func (h *Host) ToInboxes(m any) {
	for _, l := range h.loops {
		h.node.Cfg.System.Root.Send(l.node.Inbox, m)
	}
}

func (h *Host) loopOf(g protocol.GroupID) *loopHost {
	if len(h.loops) == 1 {
		return h.loopHost
	}
	return h.loops[h.node.Cfg.LoopOf(g.First())]
}

// visit calls f while it may use a loop's data. A further loop may not run a pass for a long time, so what f
// writes is submitted at once. It then also precedes the later writes of the first loop.
func (h *Host) visit(l *loopHost, f func(*loopHost)) {
	if l == h.loopHost {
		f(l)
		return
	}
	l.node.Cfg.Loop.Exclusive(func() {
		f(l)
		l.members.Disk.Submit()
	})
}

func (h *Host) eachLoop(f func(*loopHost)) {
	for _, l := range h.loops {
		h.visit(l, f)
	}
}

// eachLoaded visits the loaded replicas, in no order.
func (h *Host) eachLoaded(f func(*Replica)) {
	h.eachLoop(func(l *loopHost) {
		for _, r := range l.replicas {
			f(r)
		}
	})
}

// Costs returns the measured times of the node's handlers.
func (h *Host) Costs() *turns.Costs { return h.masters.Turns.Costs }

// StartOfPass lets the host measure the pass. Without it, background work is limited as on a fast node.
func (h *Host) StartOfPass() { h.startOfPass() }

// EndOfPass submits the pass's write and sends its frames.
func (h *Host) EndOfPass() { h.endOfPass() }

// Silence stops this node from making promises: no vote and no acknowledgement leaves it
// from now on. The caller ends the node. Any loop may call it.
func (h *Host) Silence() { h.node.Silenced.Store(true) }

// Resting reports whether the node is idle: no replica has entries to write as rows, a
// timer that is due soon, a pending call, a group that changes, or a silent master. It is
// called on the loop.
//
// An idle node wakes up less often: it gets its ticks a few at a time, and each replica
// handles all of them. New work in any replica ends that.
func (h *Host) Resting() bool {
	idle := h.masters.Tasks.Idle()
	for i := 0; idle && i < len(h.loops); i++ {
		h.visit(h.loops[i], func(l *loopHost) { idle = l.idle() })
	}
	return idle
}

// Rest sets, at each tick, whether the node is idle.
func (h *Host) Rest(is bool) {
	h.members.Network.Tick(is)
	for _, l := range h.loops[1:] {
		h.node.Cfg.System.Root.Send(l.node.Inbox, &loopTick{is})
	}
}

// RestTicks is the number of ticks between two heartbeats of the masters on an idle node,
// and the most ticks that the node gets at once. It is at most half an election timeout, unless
// Limits.HeartbeatTicks is longer.
func (h *Host) RestTicks() uint64 { return h.members.Network.IdleTicks() }

// TickTasks ends the attempts of tasks that have run past a time limit, and logs how many warnings of
// turns were suppressed. The node calls it at each tick.
func (h *Host) TickTasks() {
	h.masters.Tasks.Tick()
	h.tickMasters()
}

// FinishTasks starts no more attempts, and calls done once none is left.
func (h *Host) FinishTasks(done func()) { h.masters.Tasks.Finish(done) }

// EachTask visits the node's attempts and the other open tasks of its masters, oldest first. It reads all
// waiting tasks from the store, so [Host.SelectTasks] is the better choice for a node with many tasks.
func (h *Host) EachTask(visit func(call.Task)) {
	for _, t := range h.selectTasks(call.TaskQuery{Limit: math.MaxInt}).List(math.MaxInt) {
		visit(t)
	}
}

// listedScans is how many times Limits.ScanBytes a list of tasks may read.
const listedScans = 4

// SelectTasks counts the tasks that match a query, and lists the oldest tasks. Tasks with large requests
// shorten the list.
func (h *Host) SelectTasks(q call.TaskQuery) (call.TaskCounts, []call.Task) {
	s := h.selectTasks(q)
	return s.Counts, s.List(listedScans * h.node.Cfg.Limits.ScanBytes)
}

func (h *Host) selectTasks(q call.TaskQuery) *tasks.Selection {
	s := &tasks.Selection{Query: q, Counts: call.TaskCounts{}}
	h.masters.Tasks.Each(s.Add)
	h.eachLoaded(func(r *Replica) {
		if m := r.master(); m != nil {
			m.SelectWaitingTasks(s)
		}
	})
	return s
}

// StalledTasks returns the names whose tasks wait on this node without progress.
func (h *Host) StalledTasks() []call.TaskStall { return h.masters.Tasks.Stalled() }

// CountTasks adds the tasks that EachTask would visit to counts, without a pass over the waiting tasks.
func (h *Host) CountTasks(counts call.TaskCounts) {
	h.masters.Tasks.Count(counts)
	h.eachLoaded(func(r *Replica) {
		if m := r.master(); m != nil {
			m.CountWaitingTasks(counts)
		}
	})
}

// BlockingDisks names the nodes whose full disks make a master of this node reject writes.
func (h *Host) BlockingDisks() []string {
	var names []string
	h.eachLoaded(func(r *Replica) { names = append(names, r.member.BlockingDisks()...) })
	slices.Sort(names)
	return slices.Compact(names)
}

// EachErasure visits the partitions of the loaded replicas that have erased an actor, in no order. It
// sees the rows that were submitted to the store.
func (h *Host) EachErasure(visit func(partition uint64, e *messages.Erasures)) {
	h.eachLoaded(func(r *Replica) {
		for _, pt := range r.state.Partitions() {
			if e := pt.Base.GetErasures(); e != nil {
				visit(pt.Number, e)
			}
		}
	})
}

// PurgeLog deletes the entries of a group that may have erased data of a partition. False means that
// the replica cannot do so yet.
func (h *Host) PurgeLog(first, partition uint64) bool {
	return h.PurgeLogUpTo(first, partition) == math.MaxInt64
}

// PurgeLogUpTo is PurgeLog, but may leave the newest erasures for later, because the archive needs their entries. It
// returns the messages.Erasures.newest up to which the log is purged: math.MaxInt64 for all, or 0 for none.
func (h *Host) PurgeLogUpTo(first, partition uint64) (upTo int64) {
	g := protocol.GroupID(first)
	h.visit(h.loopOf(g), func(l *loopHost) {
		if r := l.replicas[g]; r != nil {
			upTo = r.member.PurgeLog(partition)
		}
	})
	return upTo
}
