// Package replica runs one replica of one group: consecutive partitions that share a log.
// A group has the number of its first partition.
//
// A Replica is an actor around a raft group's state machine. As the master it runs the
// turns of the group's actors and ships their effects to the slaves; as a slave it
// keeps them. Slaves run no user code, so a handler may use the time and random numbers,
// and two versions of a program can serve one partition during an upgrade. These guarantees
// hold:
//
//  1. A vote, and an acknowledgement of entries, is sent only after what it promises is
//     durable (raft's asynchronous storage writes).
//  2. A reply is sent only after the entry with its effects was committed in the term that
//     computed them. The reply to a query waits until everything that it saw is committed
//     and a majority confirmed, after the query arrived, that this is the master.
//  3. All speculation belongs to one term. When the term ends, it is dropped.
//  4. The applied index is written with the rows it describes. Rows are written late, in
//     large batches; what is committed and not written yet is in the log.
//  5. A numbered request takes effect once.
//  6. A master that does not reach a majority refuses requests at once, so that callers know
//     that theirs did not run.
//
// Everything runs on the node's loop; nothing here is safe for concurrent use.
package replica

import (
	"fmt"

	"github.com/asynkron/protoactor-go/actor"
	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"

	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/internal/group"
	"github.com/ringmaster/ringmaster/actors/replica/internal/apply"
	"github.com/ringmaster/ringmaster/actors/replica/internal/master"
	"github.com/ringmaster/ringmaster/actors/replica/internal/mode"
	"github.com/ringmaster/ringmaster/actors/replica/internal/query"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/messages"
)

// Replica is the actor. Its zero value is not usable; see Host.Props.
type Replica struct {
	host *Host
	env  *shared.Env
	// loadAfter is the number of the write after which the replica may load.
	loadAfter uint64

	// rn is raft; term, lead and role are as it reported them last.
	rn   *raft.RawNode
	lead uint64
	role raft.StateType
	log  *logTail
	// lastIndex is the newest entry handed to the store.
	lastIndex uint64
	// appliedTerm is the term of the newest entry applied since the replica was loaded;
	// unsettled are the questions that wait for one of the leader's own term.
	appliedTerm uint64
	unsettled   []func()

	inbox     inbox
	peers     peers
	nodes     nodeStates
	conf      configuration
	placement placement
	removal   removal
	election  election
	transfers transfers
	snapshots snapshots

	rows *apply.State
	// loadedAt is the number of the write that brings the rows of the newest snapshot.
	loadedAt uint64
	reader   *query.Reader
	leading  *leadership // nil unless this replica is the master
}

// inbox is what waits for the replica's next wake-up.
type inbox struct {
	messages []*pb.Message
	written  []*appended
}

// Handover makes a master transfer its mastership to the most caught-up slave and not stand
// for election again: the node is leaving. Off cancels that.
type Handover struct{ Off bool }

// Flush writes the committed rows now.
type Flush struct{}

// Report requests a replica's own view; Reply is called on the loop.
type Report struct {
	// Totals omits the figures of each partition of a group.
	Totals bool
	Reply  func(*messages.ReplicaReport)
}

// Name returns the name of a group's replica actor.
func Name(partition uint64) string { return fmt.Sprintf("replica/%d", partition) }

// Props returns the props of the replica that row describes. The replica loads
// itself from the store when it starts; it panics if it cannot.
func (h *Host) Props(row *messages.ReplicaRow) *actor.Props {
	return actor.PropsFromProducer(func() actor.Actor {
		return newReplica(h, row)
	}, call.OnLoop(h.node.Cfg.Loop))
}

func newReplica(h *Host, row *messages.ReplicaRow) *Replica {
	r := &Replica{
		host: h, env: shared.NewEnv(h.node, group.ID(row.GetPartition()), row.GetReplicaId()),
		peers: peers{node: map[uint64]string{}, repliedAt: map[uint64]uint64{}, sentEmpty: map[uint64]uint64{}},
		nodes: nodeStates{down: map[string]bool{}, drained: map[string]bool{}, stopping: map[string]bool{}},
		conf:  configuration{state: &pb.ConfState{}},
	}
	r.rows = apply.New(r.env, &h.buffers)
	r.own()
	r.peers.learnAll(row.GetPeers())
	return r
}

// own links the parts of a replica to it.
func (r *Replica) own() {
	r.removal.r, r.election.r, r.transfers.r = r, r, r
	r.snapshots = snapshots{r: r, outgoing: map[uint64]*outgoing{}, trailing: map[uint64]*trailing{}}
	r.reader = query.New(r.env, r.rows, replicaLog{r}, &r.host.masters.Turns)
}

// Receive implements actor.Actor.
func (r *Replica) Receive(ctx actor.Context) {
	if r.rn == nil && !r.beforeLoad(ctx) {
		return
	}
	if r.removal.muted && !r.removal.whileMuted(ctx.Message()) {
		return
	}
	if m := r.master(); m != nil && m.Postpone(ctx.Message()) {
		return
	}
	switch m := ctx.Message().(type) {
	case *shared.Wakeup:
		r.work()
	case *call.Request:
		r.request(m)
	case master.Result:
		m.Deliver()
	case *query.Batch:
		r.reader.Finished(m)
		r.env.Wake()
	case *call.Tick:
		r.ticked(m)
	case *call.PeerChanged:
		r.peerChanged(m)
		r.env.Wake()
	case *call.PeerEnds:
		r.peerEnds(m.Node)
		r.env.Wake()
	case *call.TableChanged:
		r.tableChanged(m.Table)
	case *messages.ReplicaCheck:
		r.removal.check(m)
	case *messages.ReplicaGone:
		r.removal.answered(m)
	case *messages.TransferMastership:
		// The next master would restart the snapshots in progress, and may lack the entries
		// after one. A transfer for balance is requested again later.
		if len(r.snapshots.outgoing)+len(r.snapshots.trailing) == 0 && !r.host.masters.Downgrades(r.peers.node[m.GetToReplica()], r.rows.Base.GetKinds()) {
			r.transfers.start(m.GetToReplica())
		}
		r.env.Wake()
	case *Handover:
		r.transfers.leaving = !m.Off
		if r.leading != nil {
			r.leading.mode.Set(mode.Leaving, !m.Off)
		}
		if r.transfers.leaving {
			r.transfers.start(0)
		}
		r.env.Wake()
	case *Campaign:
		r.election.campaigns = r.env.Cfg.Limits.ElectionTicks
		r.election.campaign()
		r.env.Wake()
	case *Flush:
		r.flush()
		r.env.Wake()
	case *Report:
		m.Reply(r.report(m.Totals))
	case *Hold:
		r.hold(m)
	case *Release:
		r.release(m)
	case *Restore:
		r.restore(m)
	case *AskCopy:
		m.Reply(r.copyReport())
	case *messages.SnapshotChunk:
		r.snapshots.receive(m)
		r.env.Wake()
	case *messages.SnapshotAck:
		r.snapshots.acknowledged(m)
	case *piecesRead:
		r.snapshots.sendAll()
	case *actor.Started:
		r.start(ctx)
	case *actor.Stopping, *actor.Restarting:
		r.stop()
	}
}

// beforeLoad handles messages to a replica that is not loaded yet; true lets the message
// through.
func (r *Replica) beforeLoad(ctx actor.Context) bool {
	switch m := ctx.Message().(type) {
	case *mayLoad:
		r.tryLoad()
	case *actor.Started, *actor.Stopping, *actor.Restarting:
		return true
	default:
		r.answerUnready(m, "loading")
	}
	return false
}

// answerUnready handles messages to a replica that does not take part: it is loading, or
// about to be removed. News about the table and the nodes is recorded.
func (r *Replica) answerUnready(message any, state string) {
	switch m := message.(type) {
	case *call.Request:
		m.Answer(&messages.Reply{Code: messages.Code_CODE_NOT_MASTER, Partition: r.env.PartitionOf(m)})
	case *Report:
		m.Reply(&messages.ReplicaReport{Partition: r.env.Group.First(), Others: uint32(max(r.placement.partitions, 1) - 1), ReplicaId: r.env.ID, Role: state})
	case *Hold:
		m.Reply(&messages.HeldPartition{Partition: max(m.Partition, r.env.Group.First()), Problem: "its replica here is " + state}, nil)
	case *Release:
		m.Reply(&messages.HeldPartition{Partition: max(m.Partition, r.env.Group.First()), Problem: "its replica here is " + state})
	case *Restore:
		m.Reply(&messages.RestoreState{Partition: max(m.Partition, r.env.Group.First()), Elsewhere: true})
	case *AskCopy:
		m.Reply(nil)
	case *Campaign:
		r.election.campaigns = r.env.Cfg.Limits.ElectionTicks
	case *call.TableChanged:
		r.tableChanged(m.Table)
	case *call.PeerChanged:
		r.nodes.linkChanged(m)
	case *call.PeerEnds:
		r.nodes.stopping[m.Node] = true
	}
}

func (r *Replica) start(ctx actor.Context) {
	r.env.PID = ctx.Self()
	r.host.present[r.env.Group] = r
	r.loadAfter = r.host.newestWrite()
	r.tryLoad()
}

// tryLoad loads the replica once the writes of its predecessor on this node are done.
func (r *Replica) tryLoad() {
	if r.rn != nil || r.env.Stopped {
		return
	}
	if r.host.acked < r.loadAfter {
		r.env.Reached("a replica waited for the writes of its former life")
		r.host.waiting = append(r.host.waiting, r)
		return
	}
	if tick := r.env.Cfg.Tick; tick != nil {
		r.env.Tick, r.election.tickedTime = tick(), r.env.Cfg.Steady()
	}
	if err := r.load(); err != nil {
		panic(err)
	}
	r.host.replicas[r.env.Group] = r
	r.env.At("replica.loaded")
	r.election.campaign()
	r.env.Wake()
}

func (r *Replica) stop() {
	if r.env.Stopped {
		return
	}
	r.env.Stopped = true
	if r.host.replicas[r.env.Group] == r {
		delete(r.host.replicas, r.env.Group)
		r.host.ended[r.env.Group] = r.rows.Base
	}
	if r.host.present[r.env.Group] == r {
		delete(r.host.present, r.env.Group)
	}
	r.endTerm()
	r.reader.Stop()
	r.snapshots.stop()
	if r.snapshots.incoming != nil && !r.snapshots.incoming.parked {
		r.host.streams.receiving--
	}
}

// work handles the inbox, proposes what was executed, and carries out what raft requests.
func (r *Replica) work() {
	r.env.Woken = false
	if r.env.Stopped || r.removal.muted {
		return
	}
	in, done := r.inbox.messages, r.inbox.written
	r.inbox.messages, r.inbox.written = r.inbox.messages[len(r.inbox.messages):], r.inbox.written[len(r.inbox.written):]
	for _, m := range in {
		r.step(m)
	}
	for _, a := range done {
		r.appendDone(a)
	}
	r.ready()
	r.reader.Work()
	if m := r.master(); m != nil {
		m.Work()
	}
	if r.rows.KeepUp() {
		r.flush()
	}
	r.leaveFullDisk()
	r.transfers.advance()
	if m := r.master(); m != nil {
		m.AdvancePause()
	}
	r.advanceSplit()
	if r.host.idle && !r.idle() {
		r.host.endIdle()
	}
}

// step passes a message from another replica or from the store to raft.
func (r *Replica) step(m *pb.Message) {
	if m.GetType() == pb.MsgTimeoutNow && r.nodes.stopping[r.env.Cfg.NodeID] {
		return // too late to take over
	}
	// Raft rejects stale and unknown messages; losing them is safe.
	switch m.GetType() {
	case pb.MsgApp, pb.MsgHeartbeat, pb.MsgSnap:
		r.election.heardAt, r.election.heardTime = r.env.Tick, r.host.heardAt
	case pb.MsgAppResp, pb.MsgHeartbeatResp, pb.MsgVoteResp:
		r.peers.repliedAt[m.GetFrom()] = r.env.Tick
	}
	if m.GetType() == pb.MsgHeartbeat && r.forgot(m) {
		return
	}
	if m.GetType() == pb.MsgReadIndex {
		r.onceSettled(func() { r.stepNow(m) })
		return
	}
	r.stepNow(m)
}

func (r *Replica) stepNow(m *pb.Message) {
	if err := r.rn.Step(m); err != nil {
		r.env.Logger.Debug("raft rejected a message", "type", m.GetType().String(), "error", err)
	}
}

// forgot reports whether a master counts on entries that are missing here. A heartbeat's
// commit index covers only what this replica confirmed. A replica that lost such entries
// must not confirm or vote again.
func (r *Replica) forgot(m *pb.Message) bool {
	return m.GetCommit() > r.lastIndex && r.env.Cfg.Forgot != nil &&
		r.env.Cfg.Forgot(r.env.Group.First(), r.peers.node[m.GetFrom()], r.lastIndex, m.GetCommit())
}

// appendDone delivers the messages that waited for a durable write.
func (r *Replica) appendDone(a *appended) {
	if a.entries > 0 {
		r.env.Observe(EventDurable, a.entries, "", "")
	}
	if a.flushedTo > 0 {
		r.rowsWritten(a.flushedTo)
	}
	if a.staged != nil {
		r.snapshots.pieceWritten(a.staged)
	}
	r.deliver(a.responses)
}

func (r *Replica) deliver(responses []*pb.Message) {
	for _, m := range responses {
		if m.GetTo() == r.env.ID {
			r.step(m)
		} else {
			r.send(m)
		}
	}
}

// ticked handles the ticks up to this one. There are several if the node was idle or its
// loop was blocked.
func (r *Replica) ticked(t *call.Tick) {
	if r.env.Tick == 0 {
		r.env.Tick = t.Number - 1
	}
	r.election.adjustHeard(t)
	r.election.tickedTime = t.Now
	for r.env.Tick < t.Number && !r.env.Stopped {
		r.env.Tick++
		r.nextTick()
	}
	r.work()
}

func (r *Replica) nextTick() {
	r.election.ticked()
	r.election.campaign()
	if r.election.standAt > 0 && r.env.Tick >= r.election.standAt {
		r.election.standAt = 0
		if r.lead == 0 && r.role == raft.StateFollower && !r.transfers.leaving {
			r.election.stand()
		}
	}
	if l := r.leading; l != nil {
		l.master.Tick()
		l.moves.ticked()
		l.master.StartWork()
	}
	r.removal.ticked()
	r.reader.Tick()
	r.snapshots.ticked()
	if r.rows.FlushDue(r.log.bytes) {
		r.flush()
	}
}

// peerChanged handles a link that came up or broke. A broken link shows a master's death
// long before the election timeout: the slaves forget the master and stand for election one
// after the other. Raft's PreVote still asks a majority whether it hears the master.
func (r *Replica) peerChanged(p *call.PeerChanged) {
	r.nodes.linkChanged(p)
	for _, id := range sortedKeys(r.peers.node) {
		if r.peers.node[id] != p.Node || id == r.env.ID {
			continue
		}
		if p.Up {
			r.snapshots.resumeOutgoing(id)
			continue
		}
		r.snapshots.suspendOutgoing(id)
		r.rn.ReportUnreachable(id)
		if r.transfers.current != nil && r.transfers.current.to == id {
			r.env.Reached("a slave went away that was to take over")
			r.transfers.abort()
		}
		if r.role == raft.StateFollower && r.lead == id {
			if err := r.rn.ForgetLeader(); err != nil {
				r.env.Logger.Debug("raft did not forget its leader", "error", err)
				continue
			}
			r.election.plan(id)
		}
	}
}

func (r *Replica) report(totals bool) *messages.ReplicaReport {
	rep := &messages.ReplicaReport{
		Partition: r.env.Group.First(), ReplicaId: r.env.ID, Term: r.env.Term, Applied: r.rows.Applied,
		Master: r.lead, Role: r.roleName(), Commit: r.rn.BasicStatus().HardState.GetCommit(),
		Bytes: r.size(), Others: uint32(r.rows.Count() - 1),
	}
	if !totals && rep.GetOthers() > 0 {
		for _, pt := range r.rows.Partitions() {
			rep.Figures = append(rep.Figures, &messages.PartitionFigures{Bytes: pt.Bytes + uint64(r.log.bytes/r.rows.Count())})
		}
	}
	if !totals {
		rep.UnservedKinds = r.unservedKinds()
	}
	if m := r.master(); m != nil {
		m.Report(rep)
		rep.Established = r.appliedTerm == r.env.Term && r.placement.assignment.GetSplitting()
	}
	r.reportMembers(rep)
	return rep
}

// roleName is the replica's role for reports.
func (r *Replica) roleName() string {
	switch r.role {
	case raft.StateLeader:
		return "master"
	case raft.StateFollower:
		return "slave"
	default:
		return "candidate"
	}
}

// master returns the master; nil unless this replica is it.
func (r *Replica) master() *master.Master {
	if r.leading == nil {
		return nil
	}
	return r.leading.master
}

// request handles a call or a question. A slave takes only stale reads.
func (r *Replica) request(req *call.Request) {
	if m := r.master(); m != nil {
		m.Request(req)
	} else if !r.reader.Reject(req) {
		r.reader.WithoutMaster(req)
	}
}
