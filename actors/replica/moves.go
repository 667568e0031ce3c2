package replica

import (
	"slices"

	pb "go.etcd.io/raft/v3/raftpb"
	"go.etcd.io/raft/v3/tracker"
	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors/replica/internal/mode"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/messages"
)

// The master moves its group to where the table wants it, one change of the configuration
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

// groupMoves brings the group of a master to where the table wants it.
type groupMoves struct {
	r  *Replica
	of *leadership
	// changeAt is the newest split or change of the configuration that was proposed here: until
	// it is applied there is no other one. commitBefore is what was committed a tick ago.
	changeAt, commitBefore uint64
	progress               moveProgress
	// transferAt is the tick from which the mastership may be transferred to a replica that
	// stays, transferTries counts the attempts.
	transferAt    uint64
	transferTries int
}

// moveProgress is the progress of a group since its configuration changed last.
type moveProgress struct {
	// steady counts, for each learner, the ticks in a row in which it had caught up.
	steady map[uint64]int
	// witness is an entry that was appended after the configuration was applied here: a
	// replica that has it knows the configuration. 0: there is none yet.
	witness uint64
	// step is the newest step, for reports.
	step step
}

// caughtUpTicks is for how many ticks in a row a learner must have caught up.
const caughtUpTicks = 2

// possible reports whether the configuration may be changed now.
func (mv *groupMoves) possible() bool {
	return mv.of.mode.Allows(mode.Reconfigure) && mv.r.rows.Applied >= mv.changeAt
}

// ticked takes the next step of the group, if there is one.
func (mv *groupMoves) ticked() {
	r := mv.r
	if r.placement.assignment == nil || r.placement.epoch < r.conf.epoch || r.splitDue() || mv.done() {
		mv.progress.step = step{}
		return
	}
	if !mv.possible() {
		return
	}
	s := mv.groupState()
	st := s.next()
	mv.commitBefore = r.rn.BasicStatus().GetCommit()
	mv.progress.step = st
	switch st.kind {
	case stepLearner:
		mv.change("learner", &pb.ConfChangeV2{Changes: []*pb.ConfChangeSingle{single(pb.ConfChangeAddLearnerNode, st.id)}}, st.id)
	case stepRemove:
		mv.change("dismiss", &pb.ConfChangeV2{Changes: []*pb.ConfChangeSingle{single(pb.ConfChangeRemoveNode, st.id)}})
	case stepJoin:
		mv.join(st)
	case stepTransfer:
		mv.transfer(st.candidates)
	case stepLeave:
		mv.change("leave", &pb.ConfChangeV2{})
	}
}

// done reports whether the group is where the table wants it.
func (mv *groupMoves) done() bool {

	cs := mv.r.conf.state
	want := mv.r.destination()
	if mv.r.conf.isJoint() || len(cs.GetLearners()) > 0 || len(want) != len(cs.GetVoters()) {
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
func (mv *groupMoves) groupState() *groupState {
	r := mv.r
	s := &groupState{
		self: r.env.ID, incoming: r.conf.state.GetVoters(), outgoing: r.conf.state.GetVotersOutgoing(), learners: r.conf.state.GetLearners(),
		node: r.peers.node, live: map[uint64]bool{}, caught: map[uint64]bool{},
		reached: func(node string) bool { return !r.nodes.down[node] },
	}
	for _, a := range r.destination() {
		s.want = append(s.want, a.GetReplicaId())
	}
	steady := map[uint64]int{}
	for id, p := range r.rn.Status().Progress {
		s.live[id] = id == r.env.ID || r.active(id)
		if s.live[id] && mv.caughtUp(&p) {
			steady[id] = mv.progress.steady[id] + 1
		}
		s.caught[id] = steady[id] >= caughtUpTicks || p.IsLearner && r.env.Planted("promote-early")
	}
	mv.progress.steady = steady
	return s
}

// caughtUp reports whether a replica has about everything that was committed a tick ago,
// and receives new entries directly.
func (mv *groupMoves) caughtUp(p *tracker.Progress) bool {
	return p.State == tracker.StateReplicate && p.Match+mv.r.env.Cfg.Limits.PromoteLag >= mv.commitBefore
}

func single(t pb.ConfChangeType, id uint64) *pb.ConfChangeSingle {
	return &pb.ConfChangeSingle{Type: t.Enum(), NodeId: &id}
}

// join changes the voters in one step.
func (mv *groupMoves) join(st step) {
	var adds, removes []*pb.ConfChangeSingle
	for _, id := range st.add {
		adds = append(adds, single(pb.ConfChangeAddNode, id))
	}
	for _, id := range st.remove {
		removes = append(removes, single(pb.ConfChangeRemoveNode, id))
	}
	if mv.r.env.Planted("single-step-change") {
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
func (mv *groupMoves) change(name string, cc *pb.ConfChangeV2, added ...uint64) {
	r := mv.r
	context := &messages.ChangeContext{Epoch: r.placement.epoch}
	for _, id := range added {
		context.Added = append(context.Added, &messages.ReplicaAddress{ReplicaId: id, NodeId: r.peers.node[id]})
	}
	b, err := proto.Marshal(context)
	shared.Invariant(err == nil, "marshal the context of a change: %v", err)
	cc.Context = b
	r.ready() // lastIndex is exact only when raft has nothing pending
	if r.leading != mv.of {
		return
	}
	r.env.At("replica.before-" + name)
	if err := r.rn.ProposeConfChange(cc); err != nil {
		r.env.Logger.Info("raft dropped a configuration change; retrying", "change", name, "error", err)
		return
	}
	mv.changeAt = r.lastIndex + 1
	r.env.Observe(EventMove, mv.changeAt, "", name)
	r.ready()
	r.env.At("replica.after-" + name)
}

// transfer moves the mastership to one of the candidates. They must know that they have a
// vote, or they would not stand for election.
func (mv *groupMoves) transfer(candidates []uint64) {
	r := mv.r
	if r.env.Tick < mv.transferAt {
		return
	}
	if mv.progress.witness == 0 {
		mv.addWitness()
		return
	}
	progress := r.rn.Status().Progress
	for range candidates {
		id := candidates[mv.transferTries%len(candidates)]
		mv.transferTries++
		if progress[id].Match < mv.progress.witness {
			continue
		}
		mv.transferAt = r.env.Tick + r.env.Cfg.Limits.TransferPauseTicks
		r.env.At("replica.before-transfer")
		if r.transfers.start(id); r.transfers.current != nil {
			r.env.Observe(EventMove, r.lastIndex, "", "transfer")
			r.env.Wake()
		}
		return
	}
}

// addWitness appends an empty entry, unless another one was appended since the
// configuration was applied.
func (mv *groupMoves) addWitness() {
	r := mv.r
	if mv.progress.witness != 0 || r.transfers.current != nil {
		return
	}
	r.ready()
	if r.leading != mv.of {
		return
	}
	if err := r.rn.Propose(nil); err != nil {
		return // retried
	}
	mv.progress.witness = r.lastIndex + 1
	r.ready()
}

// known reports whether a majority of the voters has the applied configuration. Any group
// of voters that could elect a master then has one that will not return to an earlier
// configuration, where votes would be missing.
func (mv *groupMoves) known() bool {

	if mv.progress.witness == 0 {
		return false
	}
	progress := mv.r.rn.Status().Progress
	has := func(id uint64) bool { return progress[id].Match >= mv.progress.witness }
	return most(mv.r.conf.state.GetVoters(), has) && most(mv.r.conf.state.GetVotersOutgoing(), has)
}
