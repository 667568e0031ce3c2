package replica

import (
	"maps"
	"math"
	"slices"

	"github.com/asynkron/protoactor-go/actor"
	pb "go.etcd.io/raft/v3/raftpb"

	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/replica/internal/consensus"
	"github.com/ringmaster/ringmaster/actors/replica/internal/master"
	"github.com/ringmaster/ringmaster/actors/replica/internal/pass"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/replica/internal/tasks"
	"github.com/ringmaster/ringmaster/actors/replica/turns"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// InboxName is the actor on each node that receives what the replicas of other nodes send.
const InboxName = pass.InboxName

// Host runs the replicas of a node, and batches what they send out: one write to the store and one
// frame for each peer at the end of each pass. It is used on the loop only.
type Host struct {
	node    *shared.Node
	members *consensus.Host
	masters *master.Host
	// present are the replicas whose actors run, and replicas the present replicas that are loaded. waiting
	// are the replicas that wait for the writes of their predecessors.
	present, replicas map[protocol.GroupID]*Replica
	waiting           []*Replica
	// ended holds the applied rows of the replicas that ended, which the store may not show yet.
	ended map[protocol.GroupID]*messages.AppliedRow
}

// NewHost returns the host of a node's replicas; the node then spawns Inbox under
// InboxName and hooks StartOfPass and EndOfPass to the loop.
func NewHost(cfg Config) *Host {
	node := shared.NewNode(cfg)
	h := &Host{
		node: node, members: consensus.NewHost(node),
		present: map[protocol.GroupID]*Replica{}, replicas: map[protocol.GroupID]*Replica{},
		ended: map[protocol.GroupID]*messages.AppliedRow{},
	}
	h.masters = master.NewHost(node)
	return h
}

// Inbox returns the props of the actor that serves other nodes' replicas and the
// store.
func (h *Host) Inbox() *actor.Props {
	return actor.PropsFromFunc(h.receive, call.OnLoop(h.node.Cfg.Loop))
}

// Costs returns the measured times of the node's handlers.
func (h *Host) Costs() *turns.Costs { return h.masters.Turns.Costs }

// mayLoad reports to a waiting replica that a write is done.
type mayLoad struct{}

func (h *Host) receive(ctx actor.Context) {
	switch m := ctx.Message().(type) {
	case *actor.Started:
		h.node.Inbox = ctx.Self()
		h.masters.Rounds.Receive(m)
	case *messages.RaftBatch:
		h.receiveFrame(ctx.Sender(), m)
	case *pass.Done:
		if h.members.Disk.Finish(m) {
			for _, r := range h.waiting {
				r.env.Post(&mayLoad{})
			}
			h.waiting = nil
		}
	case *messages.SnapshotChunk:
		if r := h.replicas[protocol.GroupID(m.GetPartition())]; r != nil && m.GetToReplica() == r.env.ID {
			r.member.Learn(m.GetFromReplica(), ctx.Sender().GetAddress())
			r.env.Post(m)
		}
	case *messages.SnapshotAck:
		h.toReplica(protocol.GroupID(m.GetPartition()), m)
	case *messages.RepairRequest:
		h.supply(ctx.Sender().GetAddress(), m)
	case *messages.RepairResponse:
		if r := h.present[protocol.GroupID(m.GetGroup())]; r != nil {
			r.env.Post(m)
		}
	case *messages.ReplicaCheck:
		h.toReplica(protocol.GroupID(m.GetPartition()), m)
	case *messages.ReplicaGone:
		if g := protocol.GroupID(m.GetPartition()); h.present[g] != nil {
			h.toReplica(g, m)
		} else { // no actor runs, so the node itself has asked
			h.node.ToParent(&Removable{Partition: m.GetPartition(), ReplicaID: m.GetReplicaId()})
		}
	case *messages.AttemptStatus:
		h.toReplica(protocol.GroupID(m.GetGroup()), m)
	case *actor.Stopping:
		h.masters.Tasks.Stop()
		h.masters.Turns.Host.Warnings.Flush()
	default:
		if !h.masters.Tasks.Receive(m) {
			h.masters.Rounds.Receive(m)
		}
	}
}

// receiveFrame hands each message of a frame to its replica, unless the sender runs on an outdated
// copy of its disk.
func (h *Host) receiveFrame(from *actor.PID, frame *messages.RaftBatch) {
	node := from.GetAddress()
	if heard := h.node.Cfg.Heard; heard != nil && from != nil && heard(node, frame) {
		return
	}
	h.members.Network.Receive(node, frame, func(g protocol.GroupID, m *pb.Message) {
		if r := h.replicas[g]; r != nil {
			r.member.Deliver(node, m)
		}
	})
}

func (h *Host) toReplica(g protocol.GroupID, m any) {
	if r := h.replicas[g]; r != nil {
		r.env.Post(m)
	}
}

// StartOfPass lets the host measure the pass. Without it, background work is limited as on a fast node.
func (h *Host) StartOfPass() { h.node.Throttle.PassBegan(h.node.Cfg.Steady()) }

// EndOfPass submits the pass's write and sends its frames.
func (h *Host) EndOfPass() {
	h.node.At("replica.endOfPass")
	h.members.Disk.Submit()
	h.members.Network.Flush()
	h.node.Throttle.PassEnded(h.node.Cfg.Steady())
}

// Silence stops this node from making promises: no vote and no acknowledgement leaves it
// from now on. The caller ends the node.
func (h *Host) Silence() { h.members.Disk.Fail() }

// Resting reports whether the node is idle: no replica has entries to write as rows, a
// timer that is due soon, a pending call, a group that changes, or a silent master. It is
// called on the loop.
//
// An idle node wakes up less often: it gets its ticks a few at a time, and each replica
// handles all of them. New work in any replica ends that.
func (h *Host) Resting() bool {
	for _, r := range h.present {
		if !r.idle() {
			return false
		}
	}
	return !h.members.Disk.Pending() && h.masters.Rounds.Idle() && h.masters.Tasks.Idle()
}

// Rest sets, at each tick, whether the node is idle.
func (h *Host) Rest(is bool) { h.members.Network.Tick(is) }

// RestTicks is the number of ticks between two heartbeats of the masters on an idle node,
// and the most ticks that the node gets at once. It is at most half an election timeout, unless
// Limits.HeartbeatTicks is longer.
func (h *Host) RestTicks() uint64 { return h.members.Network.IdleTicks() }

// TickTasks ends the attempts of tasks that have run past a time limit, and logs how many warnings of
// turns were suppressed. The node calls it at each tick.
func (h *Host) TickTasks() {
	h.masters.Tasks.Tick()
	h.masters.Turns.Host.Warnings.Tick()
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
	for _, r := range h.replicas {
		if m := r.master(); m != nil {
			m.SelectWaitingTasks(s)
		}
	}
	return s
}

// StalledTasks returns the names whose tasks wait on this node without progress.
func (h *Host) StalledTasks() []call.TaskStall { return h.masters.Tasks.Stalled() }

// CountTasks adds the tasks that EachTask would visit to counts, without a pass over the waiting tasks.
func (h *Host) CountTasks(counts call.TaskCounts) {
	h.masters.Tasks.Count(counts)
	for _, r := range h.replicas {
		if m := r.master(); m != nil {
			m.CountWaitingTasks(counts)
		}
	}
}

// BlockingDisks names the nodes whose full disks make a master of this node reject writes.
func (h *Host) BlockingDisks() []string {
	var names []string
	for _, g := range slices.Sorted(maps.Keys(h.replicas)) {
		names = append(names, h.replicas[g].member.BlockingDisks()...)
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// EachErasure visits the partitions of the loaded replicas that have erased an actor, in no order. It
// sees the rows that were submitted to the store.
func (h *Host) EachErasure(visit func(partition uint64, e *messages.Erasures)) {
	for _, r := range h.replicas {
		for _, pt := range r.state.Partitions() {
			if e := pt.Base.GetErasures(); e != nil {
				visit(pt.Number, e)
			}
		}
	}
}

// PurgeLog deletes the entries of a group that may have erased data of a partition. False means that
// the replica cannot do so yet.
func (h *Host) PurgeLog(first, partition uint64) bool {
	return h.PurgeLogUpTo(first, partition) == math.MaxInt64
}

// PurgeLogUpTo is PurgeLog, but may leave the newest erasures for later, because the archive needs their entries. It
// returns the messages.Erasures.newest up to which the log is purged: math.MaxInt64 for all, or 0 for none.
func (h *Host) PurgeLogUpTo(first, partition uint64) int64 {
	r := h.replicas[protocol.GroupID(first)]
	if r == nil {
		return 0
	}
	return r.member.PurgeLog(partition)
}
