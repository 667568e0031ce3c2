package consensus

import (
	"slices"

	pb "go.etcd.io/raft/v3/raftpb"
	"go.etcd.io/raft/v3/tracker"
	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors/replica/internal/apply"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/messages"
)

// moves brings a master's group to where the table wants it, one change of the configuration
// at a time. It keeps no plan: in each tick it compares the applied configuration with its
// newest table and takes the next step. So a new master continues at any point, whatever an
// earlier table wanted.
//
//	learner   the new replica gets a snapshot and the log, and has no vote
//	join      when all new replicas have caught up, all votes change at once; until
//	          the change is settled, both the old and the new voters must agree
//	transfer  a master that has to leave transfers its mastership to one that stays
//	leave     the change is settled: the removed replicas are in no configuration
//
// A change is proposed when raft has nothing else pending, and takes the next index even if
// raft turns it into an empty entry. So the indexes that speculation uses stay exact.
type moves struct {
	env       *shared.Env
	state     *apply.State
	roster    *roster
	raft      *machine
	transfers *transfers
}

// moveProgress is the progress of a group since its configuration changed last.
type moveProgress struct {
	// steady counts, for each learner, the ticks in a row in which it had caught up.
	steady map[uint64]int
	// witness is an entry that was appended after the configuration was applied here: a
	// replica that has it knows the configuration. 0: there is none yet.
	witness uint64
	// step is the newest step. The group is idle only while it is stepNone.
	step step
}

// caughtUpTicks is how many ticks in a row a learner must keep up before it gets a vote. One tick
// could be just a lull in the writes.
const caughtUpTicks = 2

// allowed reports whether the configuration may be changed now.
func (mv *moves) allowed() bool {
	l := mv.raft.leading
	return l != nil && l.mode.Allows(shared.ActivityReconfigure) && mv.state.Applied >= l.changeAt
}

// ticked takes the next step of the group, if there is one.
func (mv *moves) ticked() {
	// A table that is older than the configuration would undo a newer move.
	if mv.roster.placement.assignment == nil || mv.roster.placement.epoch < mv.roster.conf.epoch || mv.roster.splitDue() ||
		mv.done() {
		mv.raft.leading.progress.step = step{}
		return
	}
	if !mv.allowed() {
		return
	}
	s := mv.groupState()
	st := s.next()
	mv.raft.leading.commitBefore = mv.raft.BasicStatus().GetCommit()
	mv.raft.leading.progress.step = st
	switch st.kind {
	case stepLearner:
		mv.change("learner", &pb.ConfChangeV2{
			Changes: []*pb.ConfChangeSingle{singleChange(pb.ConfChangeAddLearnerNode, st.id)},
		}, st.id)
	case stepRemove:
		mv.change("dismiss", &pb.ConfChangeV2{Changes: []*pb.ConfChangeSingle{singleChange(pb.ConfChangeRemoveNode, st.id)}})
	case stepJoin:
		mv.join(st)
	case stepTransfer:
		mv.transfer(st.candidates)
	case stepLeave:
		mv.change("leave", &pb.ConfChangeV2{})
	}
}

// done reports whether the group is where the table wants it.
func (mv *moves) done() bool {
	cs := mv.roster.conf.state
	want := mv.roster.destination()
	if mv.roster.conf.isJoint() || len(cs.GetLearners()) > 0 || len(want) != len(cs.GetVoters()) {
		return false
	}
	for _, a := range want {
		if !slices.Contains(cs.GetVoters(), a.GetReplicaId()) {
			return false
		}
	}
	return true
}

// groupState collects what decides the next step.
func (mv *moves) groupState() *groupState {
	cs := mv.roster.conf.state
	s := &groupState{
		self: mv.env.ID, incoming: cs.GetVoters(), outgoing: cs.GetVotersOutgoing(), learners: cs.GetLearners(),
		node: mv.roster.peers.node, live: map[uint64]bool{}, caught: map[uint64]bool{},
		reached: func(node string) bool { return !mv.roster.nodes.down[node] },
	}
	for _, a := range mv.roster.destination() {
		s.want = append(s.want, a.GetReplicaId())
	}
	steady := map[uint64]int{}
	for id, p := range mv.raft.Status().Progress {
		s.live[id] = id == mv.env.ID || mv.roster.active(id)
		if s.live[id] && mv.caughtUp(&p) {
			steady[id] = mv.raft.leading.progress.steady[id] + 1
		}
		s.caught[id] = steady[id] >= caughtUpTicks || (p.IsLearner && mv.env.Planted("promote-early"))
	}
	mv.raft.leading.progress.steady = steady
	return s
}

// caughtUp reports whether a replica has about everything that was committed a tick ago,
// and receives new entries directly.
func (mv *moves) caughtUp(p *tracker.Progress) bool {
	return p.State == tracker.StateReplicate && p.Match+mv.env.LagAllowed() >= mv.raft.leading.commitBefore
}

func singleChange(t pb.ConfChangeType, id uint64) *pb.ConfChangeSingle {
	return &pb.ConfChangeSingle{Type: t.Enum(), NodeId: &id}
}

// join changes the voters in one step.
func (mv *moves) join(st step) {
	var adds, removes []*pb.ConfChangeSingle
	for _, id := range st.add {
		adds = append(adds, singleChange(pb.ConfChangeAddNode, id))
	}
	for _, id := range st.remove {
		removes = append(removes, singleChange(pb.ConfChangeRemoveNode, id))
	}
	if mv.env.Planted("single-step-change") {
		for _, c := range slices.Concat(adds, removes) {
			mv.change("join", &pb.ConfChangeV2{Changes: []*pb.ConfChangeSingle{c}})
		}
		return
	}
	mv.change("join", &pb.ConfChangeV2{
		Transition: pb.ConfChangeTransitionJointExplicit.Enum(), Changes: slices.Concat(adds, removes),
	})
}

// change proposes a change of the configuration; added are the replicas that it adds.
func (mv *moves) change(name string, cc *pb.ConfChangeV2, added ...uint64) {
	context := &messages.ChangeContext{Epoch: mv.roster.placement.epoch}
	for _, id := range added {
		context.Added = append(context.Added, &messages.ReplicaAddress{ReplicaId: id, NodeId: mv.roster.peers.node[id]})
	}
	b, err := proto.Marshal(context)
	shared.Invariant(err == nil, "marshal the context of a change: %v", err)
	cc.Context = b
	l := mv.raft.leading
	mv.raft.advance() // log.Last is exact only when raft has nothing pending
	if l == nil || mv.raft.leading != l {
		return // advancing has ended the term
	}
	mv.env.At("replica.before-" + name)
	if err := mv.raft.ProposeConfChange(cc); err != nil {
		mv.env.Logger.Info("raft dropped a configuration change; retrying", "change", name, "error", err)
		return
	}
	l.changeAt = mv.raft.log.Last + 1
	mv.env.Observe(shared.EventMove, l.changeAt, "", name)
	mv.raft.advance()
	mv.env.At("replica.after-" + name)
}

// transfer moves the mastership to one of the candidates. They must know that they have a
// vote, or they would not stand for election.
func (mv *moves) transfer(candidates []uint64) {
	l := mv.raft.leading
	if mv.env.Tick < l.moveAt {
		return
	}
	if l.progress.witness == 0 {
		mv.addWitness()
		return
	}
	progress := mv.raft.Status().Progress
	// Each try starts with the next candidate, so one that never takes over can't block the move.
	for range candidates {
		id := candidates[l.moveTries%len(candidates)]
		l.moveTries++
		if progress[id].Match < l.progress.witness {
			continue
		}
		l.moveAt = mv.env.Tick + mv.env.Cfg.Limits.TransferPauseTicks
		mv.env.At("replica.before-transfer")
		mv.transfers.start(id)
		if mv.transfers.current != nil {
			mv.env.Observe(shared.EventMove, mv.raft.log.Last, "", "transfer")
			mv.env.Wake()
		}
		return
	}
}

// addWitness appends an empty entry, unless an entry was appended since the configuration was applied.
func (mv *moves) addWitness() {
	l := mv.raft.leading
	if l.progress.witness != 0 || mv.transfers.current != nil {
		return
	}
	mv.raft.advance()
	if mv.raft.leading != l {
		return
	}
	if err := mv.raft.Propose(nil); err != nil {
		return // retried
	}
	l.progress.witness = mv.raft.log.Last + 1
	mv.raft.advance()
}

// majorityKnows reports whether a majority of the voters has the applied configuration. Any set of voters that
// could elect a master then includes a voter that will not return to an earlier configuration, where votes
// would be missing.
func (mv *moves) majorityKnows() bool {
	if mv.raft.leading.progress.witness == 0 {
		return false
	}
	progress := mv.raft.Status().Progress
	has := func(id uint64) bool { return progress[id].Match >= mv.raft.leading.progress.witness }
	return majorityOf(mv.roster.conf.state.GetVoters(), has) && majorityOf(mv.roster.conf.state.GetVotersOutgoing(), has)
}
