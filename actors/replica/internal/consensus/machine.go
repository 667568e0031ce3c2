package consensus

import (
	"fmt"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"

	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/replica/internal/apply"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
)

// machine is raft's state machine, with the role that it reported last. The parts of a member drive
// it; only Member.Advance takes its output.
type machine struct {
	*raft.RawNode
	env    *shared.Env
	state  *apply.State
	roster *roster
	log    *Log
	// advance is Member.Advance. log.Last is exact only right after it.
	advance func()
	// startCommit is the commit index that the replica was loaded with.
	startCommit uint64

	lead uint64
	role raft.StateType
	// leading is nil unless this replica is the master.
	leading *leadership
	// appliedTerm is the term of the newest entry applied since the replica was loaded; unsettled are the
	// ReadIndex requests that wait for an entry of the leader's own term.
	appliedTerm uint64
	unsettled   []func()
	// proposed is the caller's data of the newest proposal, until its entry is appended.
	proposed []byte
}

// leadership is what a replica keeps while it leads its group, for one term.
type leadership struct {
	term   uint64
	master Master
	mode   *shared.Mode
	// changeAt is the newest split or configuration change that this master proposed. No other is proposed
	// until it is applied. commitBefore is the commit index of the previous tick.
	changeAt, commitBefore uint64
	progress               moveProgress
	// moveAt is the tick from which a move may transfer the mastership again. moveTries counts those
	// attempts, and kindTries the transfers for a missing kind, so that each attempt asks another
	// slave.
	moveAt               uint64
	moveTries, kindTries int
	// drainUntil is the tick that ends shared.BlockDraining.
	drainUntil uint64
	// splitAt is the tick from which a refused split is proposed again. The refusal wakes the master, which would spin.
	splitAt uint64
	// spareUntil is the tick from which a purge no longer waits for slaves; 0 if no slave lagged at the last purge.
	spareUntil uint64
	following  following
	proposals  recentProposals
}

// recentProposals lists the ticks of a master's newest proposals, the oldest first.
type recentProposals [4]uint64

func (r *recentProposals) add(tick uint64) { *r = recentProposals{r[1], r[2], r[3], tick} }

// frequent reports whether all recent proposals are from this tick or the previous tick.
func (r *recentProposals) frequent(tick uint64) bool { return r[0] > 0 && tick-r[0] <= 1 }

// inFlightBytes limits the entries on their way to a slave. When it catches up, heartbeats wait
// behind them on the link and on both loops, and must still arrive before an election starts.
const inFlightBytes = 2 << 20

const (
	// messageBytes is the size of one append, so that the window holds several and stays full while
	// one is acknowledged. inFlightMessages limits the window for small entries instead.
	messageBytes     = inFlightBytes / 8
	inFlightMessages = 256
	// applyBytes limits the entries that are applied at a time, because that blocks the loop.
	applyBytes = 4 << 20
)

func (ma *machine) start(log *Log) (err error) {
	limits := &ma.env.Cfg.Limits
	ma.log = log
	ma.RawNode, err = raft.NewRawNode(&raft.Config{
		ID: ma.env.ID, ElectionTick: limits.ElectionTicks, HeartbeatTick: limits.HeartbeatTicks,
		Storage: log, Applied: ma.state.Applied, AsyncStorageWrites: true,
		MaxSizePerMsg: messageBytes, MaxCommittedSizePerReady: applyBytes,
		MaxInflightMsgs: inFlightMessages, MaxInflightBytes: inFlightBytes,
		CheckQuorum: true, PreVote: true, StepDownOnRemoval: true,
		DisableConfChangeValidation: ma.env.Planted("single-step-change"),
		// Effects may be proposed only where they were computed.
		DisableProposalForwarding: true,
		ReadOnlyOption:            raft.ReadOnlySafe,
		Logger:                    raftLogger{ma.env.Logger},
	})
	if err != nil {
		return fmt.Errorf("group %d: start raft: %w", ma.env.Group, err)
	}
	return nil
}

// step passes a message to raft. Raft rejects stale and unknown messages; losing them is safe.
func (ma *machine) step(m *pb.Message) {
	if err := ma.Step(m); err != nil {
		ma.env.Logger.Debug("raft rejected a message", "type", m.GetType().String(), "error", err)
	}
}

// checkCopied stops the replica if raft has not copied the newest proposal, whose memory the master
// reuses. Raft does not document that it copies, and a program may be built with a later version.
func (ma *machine) checkCopied(last *pb.Entry) {
	if data := last.GetData(); len(ma.proposed) > 0 && len(data) > 0 {
		shared.Invariant(&data[0] != &ma.proposed[0], "this version of go.etcd.io/raft does not copy proposals")
	}
	ma.proposed = nil
}

// onceSettled calls ask when raft can tell what is committed. A leader can tell once an entry of its own term
// is committed. Raft waits for such an entry by itself, except with a single voter: after a restart that voter
// would report the commit index on its disk, which may be old.
func (ma *machine) onceSettled(ask func()) {
	if st := ma.BasicStatus(); st.RaftState == raft.StateLeader && ma.appliedTerm != st.HardState.GetTerm() {
		ma.env.Reached("a new master was asked what is committed before it knew")
		ma.unsettled = append(ma.unsettled, ask)
		return
	}
	ask()
}

// settled runs the ReadIndex requests that onceSettled has queued.
func (ma *machine) settled() {
	waiting := ma.unsettled
	ma.unsettled = nil
	for _, ask := range waiting {
		ask()
	}
}

// announce reports the master to the node. A new master is announced once it can serve.
func (ma *machine) announce() {
	m := &call.MasterChanged{Partition: ma.env.Group.First(), Others: ma.state.Count() - 1, Term: ma.env.Term}
	if ma.role == raft.StateLeader {
		if ma.leading != nil && !ma.leading.mode.Is(shared.BlockLoading) {
			m.Node = ma.env.Cfg.NodeID
		}
	} else if ma.lead != 0 {
		m.Node = ma.roster.peers.node[ma.lead]
	}
	ma.env.ToParent(m)
}

// roleName is the replica's role for reports.
func (ma *machine) roleName() string {
	switch ma.role {
	case raft.StateLeader:
		return "master"
	case raft.StateFollower:
		return "slave"
	default:
		return "candidate"
	}
}
