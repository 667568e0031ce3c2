package replica

import (
	"fmt"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/replica/internal/apply"
	"github.com/ringmaster/ringmaster/actors/replica/internal/consensus"
	"github.com/ringmaster/ringmaster/actors/replica/internal/master"
	"github.com/ringmaster/ringmaster/actors/replica/internal/query"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// Replica is the actor that runs one replica of a group. Its zero value is not usable; see
// Host.Props.
type Replica struct {
	host   *loopHost
	env    *shared.Env
	state  *apply.State
	member *consensus.Member
	reader *query.Reader
	// loadAfter is the number of the write after which the replica may load.
	loadAfter uint64
	// entry is set while a damaged log entry keeps the replica from loading.
	entry *entryRepair
}

// Name returns the name of a group's replica actor.
func Name(partition uint64) string { return fmt.Sprintf("replica/%d", partition) }

// Props returns the props of the replica that row describes. The replica loads
// itself from the store when it starts; it panics if it cannot.
func (h *Host) Props(row *messages.ReplicaRow) *actor.Props {
	l := h.loopOf(protocol.GroupOf(row))
	return actor.PropsFromProducer(func() actor.Actor { return newReplica(l, row) }, call.OnLoop(l.node.Cfg.Loop))
}

func newReplica(h *loopHost, row *messages.ReplicaRow) *Replica {
	env := shared.NewEnv(h.node, protocol.GroupID(row.GetPartition()), row.GetReplicaId())
	state := apply.New(env, &h.members.Buffers)
	member := consensus.New(env, state, h.members, row.GetPeers())
	return &Replica{host: h, env: env, state: state, member: member, reader: query.New(env, state, member, &h.masters.Turns)}
}

// master returns the master of the current term, or nil if this replica does not lead.
func (r *Replica) master() *master.Master {
	m, _ := r.member.Master().(*master.Master)
	return m
}

// Receive implements actor.Actor.
func (r *Replica) Receive(ctx actor.Context) {
	switch message := ctx.Message().(type) {
	case *actor.Started:
		r.start(ctx.Self())
	case *actor.Stopping, *actor.Restarting:
		r.stop()
	case *mayLoad:
		r.tryLoad()
	default:
		switch m := r.master(); {
		case r.entry != nil:
			r.whileAwaitingEntry(message)
		case !r.member.Loaded():
			r.answerUnready(message, "loading")
		case r.member.Muted():
			r.whileMuted(message)
		case m == nil || !m.Postpone(message):
			r.handle(message)
		}
	}
}

// handle handles a message to a replica that takes part in its group.
func (r *Replica) handle(message any) {
	switch m := message.(type) {
	case *shared.Wakeup:
		r.work()
	case *call.Request:
		r.request(m)
	case master.Result:
		m.Deliver()
	case *messages.AttemptStatus:
		if leading := r.master(); leading != nil {
			leading.TaskStatus(m)
		}
	case *query.Batch:
		r.reader.Finished(m)
		r.env.Wake()
	case *call.Tick:
		r.ticked(m)
	case *messages.TransferMastership:
		if to := m.GetToReplica(); !r.host.masters.Downgrades(r.member.NodeOf(to), r.state.Base.GetKinds()) {
			r.member.Transfer(to)
		}
		r.env.Wake()
	case *Handover:
		r.member.SetLeaving(!m.Off)
		r.env.Wake()
	case *Campaign:
		r.member.BeginCampaign()
		r.member.StandIfCampaigning()
		r.env.Wake()
	case *Flush:
		r.member.Flush()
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
		m.Reply(r.member.RecoveryReport())
	case *call.AskCommittedLog:
		r.committedLog(m.Reply)
	default:
		r.member.Receive(m)
	}
}

// request handles a call or a question. A slave takes only stale reads.
func (r *Replica) request(req *call.Request) {
	if m := r.master(); m != nil {
		m.Request(req)
	} else if !r.reader.Reject(req) {
		r.reader.WithoutMaster(req)
	}
}

// whileMuted handles a message to a replica that waits to be removed.
func (r *Replica) whileMuted(message any) {
	switch m := message.(type) {
	case *shared.Wakeup:
		r.env.Woken = false
	case *query.Batch:
		r.reader.Finished(m)
		r.env.Wake()
	case *call.Tick:
		r.env.Tick = m.Number
		r.member.TickRemoval()
	default:
		r.answerUnready(m, "leaving")
	}
}

// answerUnready handles messages to a replica that does not take part: it is loading, or
// about to be removed. News about the table and the nodes is recorded.
func (r *Replica) answerUnready(message any, state string) {
	switch m := message.(type) {
	case *call.Request:
		m.Answer(&messages.Reply{Code: messages.Code_CODE_NOT_MASTER, Partition: r.env.PartitionOf(m)})
	case *Report:
		m.Reply(&messages.ReplicaReport{
			Partition: r.env.Group.First(), Others: uint32(max(r.member.Planned(), 1) - 1), ReplicaId: r.env.ID,
			Role: state,
		})
	case *Hold:
		m.Reply(&messages.HeldPartition{
			Partition: max(m.Partition, r.env.Group.First()), Problem: "its replica here is " + state,
		}, nil)
	case *Release:
		m.Reply(&messages.HeldPartition{
			Partition: max(m.Partition, r.env.Group.First()), Problem: "its replica here is " + state,
		})
	case *Restore:
		m.Reply(&messages.RestoreState{Partition: max(m.Partition, r.env.Group.First()), Elsewhere: true})
	case *AskCopy:
		if r.member.Loaded() || r.entry != nil {
			m.Reply(nil) // it is leaving or damaged, so no group can continue from it
		} else {
			m.Reply(&messages.CopyReport{Role: state})
		}
	case *call.AskCommittedLog:
		m.Reply(nil)
	case *Campaign:
		r.member.BeginCampaign()
	default:
		r.member.Note(m)
	}
}

func (r *Replica) start(self *actor.PID) {
	r.env.PID = self
	if r.host.present[r.env.Group] == nil {
		r.env.Groups.Add(1)
	}
	r.host.present[r.env.Group] = r
	r.loadAfter = r.host.members.Disk.Newest()
	r.tryLoad()
}

// tryLoad loads the replica once the writes of its predecessor on this node are done.
func (r *Replica) tryLoad() {
	if r.member.Loaded() || r.env.Stopped {
		return
	}
	if !r.host.members.Disk.IsDone(r.loadAfter) {
		r.env.Reached("a restarted replica waited for its earlier writes")
		r.host.waiting = append(r.host.waiting, r)
		return
	}
	r.entry, r.env.Repairs = nil, nil
	err := r.member.Load(r.reader, func(blocked *shared.Mode) consensus.Master {
		return master.New(r.env, r.state, r.member, blocked, r.reader, r.host.masters)
	})
	if d, damaged := rows.AsDamage(err); damaged && d.Overlaps(rows.LogSpan(r.env.Group.First())) {
		r.awaitEntry(d)
		return
	}
	if err != nil {
		panic(err)
	}
	r.host.replicas[r.env.Group] = r
	r.env.At("replica.loaded")
	r.member.StandIfCampaigning()
	r.env.Wake()
}

func (r *Replica) stop() {
	if r.env.Stopped {
		return
	}
	r.env.Stopped = true
	if r.host.replicas[r.env.Group] == r {
		delete(r.host.replicas, r.env.Group)
		r.host.ended[r.env.Group] = r.state.Base
	}
	if r.host.present[r.env.Group] == r {
		delete(r.host.present, r.env.Group)
		r.env.Groups.Add(-1)
	}
	r.member.EndTerm()
	r.reader.Stop()
	r.member.Stop()
	r.state.Close()
}

// work does everything that has accumulated since the last wake-up. Each step may end or begin a
// mastership.
func (r *Replica) work() {
	r.env.Woken = false
	if r.env.Stopped || r.member.Muted() {
		return
	}
	r.member.Work()
	r.reader.Work()
	if m := r.master(); m != nil {
		m.Work()
	}
	r.member.Maintain()
	if m := r.master(); m != nil {
		m.AdvancePause()
	}
	r.member.AdvanceSplit()
	if network := r.host.members.Network; network.Idle && !r.idle() {
		network.Idle = false
		r.env.ToParent(&Roused{})
	}
}

// ticked handles the ticks up to this one. There are several if the node was idle or its loop was blocked.
//
// Raft counts no more ticks than an idle node gets at once. The other ticks passed while the node could not
// read its messages, so they are no evidence that a master or a majority is silent.
func (r *Replica) ticked(t *call.Tick) {
	if r.env.Tick == 0 {
		r.env.Tick = t.Number - 1
	}
	r.member.TicksArrived(t)
	for r.env.Tick < t.Number && !r.env.Stopped {
		r.env.Tick++
		if t.Number-r.env.Tick < r.host.members.Network.IdleTicks() || r.env.Planted("backlog-unthrottled") {
			r.member.TickElection()
		}
		if m := r.master(); m != nil {
			m.Tick()
			r.member.TickMove() // it may start a transfer, which forbids new work
			m.StartWork()
		}
		r.member.TickRemoval()
		r.reader.Tick()
		r.member.TickStorage()
	}
	r.work()
}

func (r *Replica) idle() bool {
	if !r.member.Idle() || r.reader.Watching() {
		return false
	}
	if m := r.master(); m != nil {
		return m.Idle()
	}
	return !r.reader.Reading()
}
