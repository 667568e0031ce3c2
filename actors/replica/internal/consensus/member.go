package consensus

import (
	"fmt"
	"slices"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"

	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/replica/internal/apply"
	"github.com/ringmaster/ringmaster/actors/replica/internal/pass"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/messages"
)

// Master is the role of a group's master, for one term.
type Master interface {
	// Committed reports that the entries up to an index are applied. term is the term of the entry at that index.
	Committed(index, term uint64)
	// Proposed returns the effects of an entry that the master proposed; nil for others.
	Proposed(index, term uint64) *messages.Entry
	// Confirmed is the answer to a ReadIndex.
	Confirmed(context []byte, index uint64)
	// RowsWritten reports that the store has the rows up to an entry.
	RowsWritten(index uint64)
	// Gathering reports whether the master will soon propose an entry.
	Gathering() bool
	// Pending counts the unanswered requests, which a transfer or a split waits for.
	Pending() int
	// ReturnTurns redirects the requests of busy actors.
	ReturnTurns()
	// ProposeSplit proposes the entry that starts new groups at some partitions.
	ProposeSplit(starts []uint64) (index uint64, ok bool)
	// End ends the term.
	End()
}

// Reader is notified of changes to the committed state, in any role.
type Reader interface {
	// Confirmed is the answer to a ReadIndex. It reports whether the Reader had asked.
	Confirmed(context []byte, index uint64) bool
	// Applied is called after entries are applied.
	Applied()
	// RowsRestored is called after a step of a restore.
	RowsRestored()
	// RowsReplaced is called after a snapshot is installed.
	RowsReplaced()
	// Shrunk is called after a split.
	Shrunk()
	// Now is the time of the group's partitions.
	Now() int64
}

// Host is what the members on one loop share.
type Host struct {
	Disk    *pass.Disk
	Network *pass.Network
	Buffers apply.Buffers
	// streams belongs to all loops of the node.
	streams *streams
	// repairRounds numbers the requests for damaged rows.
	repairRounds uint64
}

// NewHost returns the host of a node's members.
func NewHost(node *shared.Node) *Host {
	return &Host{Disk: pass.NewDisk(node), Network: pass.NewNetwork(node), streams: &streams{}}
}

// OnLoop returns the host of a further loop.
func (h *Host) OnLoop(node *shared.Node) *Host {
	next := NewHost(node)
	next.streams = h.streams
	return next
}

// Member is one replica's part in the consensus of its group.
type Member struct {
	env   *shared.Env
	state *apply.State
	host  *Host
	// reader and newMaster are set by Load.
	reader    Reader
	newMaster func(*shared.Mode) Master

	roster    roster
	raft      machine
	transfers transfers
	election  election
	moves     moves
	removal   removal
	sender    snapshotSender
	receiver  snapshotReceiver
	repairs   repairer

	// purges are those that wait for the archive, by partition.
	purges map[uint64]*pendingPurge
	// archiveUsage is this member's part of shared.Totals.Archive.
	archiveUsage shared.Usage

	inbox inbox
	// loadedAt is the number of the write that brings the rows of the newest snapshot.
	loadedAt uint64
}

// New returns a member that knows the addresses of some peers. Until Load has succeeded, messages
// go to Note instead of Receive.
func New(env *shared.Env, state *apply.State, host *Host, peers []*messages.ReplicaAddress) *Member {
	mb := &Member{env: env, state: state, host: host, roster: newRoster(env, state, host), purges: map[uint64]*pendingPurge{}}
	ro, ra := &mb.roster, &mb.raft
	ro.peers.learnAll(peers)
	mb.raft = machine{env: env, state: state, roster: ro, advance: mb.Advance}
	mb.transfers = transfers{env: env, state: state, roster: ro, raft: ra}
	mb.election = election{env: env, host: host, roster: ro, raft: ra, transfers: &mb.transfers}
	mb.moves = moves{env: env, state: state, roster: ro, raft: ra, transfers: &mb.transfers}
	mb.removal = removal{
		env: env, state: state, roster: ro, raft: ra, transfers: &mb.transfers, election: &mb.election,
		moves: &mb.moves,
	}
	mb.sender = snapshotSender{
		env: env, state: state, host: host, roster: ro, raft: ra, outgoing: map[uint64]*outgoing{},
		trailing: map[uint64]*trailing{},
	}
	mb.receiver = snapshotReceiver{env: env, state: state, host: host, roster: ro, inbox: &mb.inbox}
	mb.repairs = repairer{env: env, state: state, host: host, roster: ro, raft: ra}
	mb.inbox.env = env
	return mb
}

// Load restores the member and the state from the store. newMaster is called at each election
// that this replica wins.
func (mb *Member) Load(reader Reader, newMaster func(*shared.Mode) Master) error {
	mb.reader, mb.newMaster = reader, newMaster
	if tick := mb.env.Cfg.Tick; tick != nil {
		mb.env.Tick = tick()
		mb.election.tickedTime = mb.env.Cfg.Steady()
	}
	meta, err := ReadMeta(mb.env.Cfg.Store, mb.env.Group)
	if err != nil {
		return err
	}
	mb.roster.configureFrom(meta.Applied, ConfStateOf(meta.Applied))
	log, entries, err := loadLogAround(mb.env, meta)
	if err != nil {
		return err
	}
	commit := meta.Commit()
	applied := meta.Applied.GetIndex()
	if mb.env.Planted("commit-not-raised") {
		commit = meta.Hard.GetCommit()
	}
	mb.env.ReachedIf(applied > meta.Hard.GetCommit(), "a replica started that had applied more than it knew to be committed")
	mb.env.ReachedIf(log.Last > applied, "a replica started with entries that were not in the rows")
	commit = min(commit, log.Last)
	if err := log.StartAt(commit); err != nil {
		return fmt.Errorf("group %d: %w", mb.env.Group, err)
	}
	mb.env.Term = meta.Hard.GetTerm()
	mb.raft.startCommit = commit
	mb.state.Reset(meta.Applied)
	if uncommitted := slices.DeleteFunc(entries, func(e *pb.Entry) bool { return e.GetIndex() <= commit }); len(uncommitted) > 0 {
		mb.roster.conf.noteChanges(uncommitted)
	}
	if err := mb.receiver.resumeIncoming(); err != nil {
		return err
	}
	return mb.raft.start(log)
}

// Loaded reports whether Load has succeeded.
func (mb *Member) Loaded() bool { return mb.raft.RawNode != nil }

// Muted reports whether the node may remove the replica. A muted replica neither votes nor acknowledges
// entries, and messages go to Note instead of Receive, until it is stopped or a table names it again. Raft's
// messages and finished writes stay queued meanwhile.
func (mb *Member) Muted() bool { return mb.removal.muted }

// Master returns the master of the current term, or nil if this replica does not lead.
func (mb *Member) Master() Master {
	if mb.raft.leading == nil {
		return nil
	}
	return mb.raft.leading.master
}

// Note records news about the table and the nodes, without acting on it. It ignores other messages.
func (mb *Member) Note(message any) {
	switch m := message.(type) {
	case *call.TableChanged:
		if mb.roster.tableChanged(m.Table) && mb.removal.muted && mb.roster.placement.wanted(mb.env.ID) {
			mb.removal.muted = false
			mb.env.Wake()
		}
	case *call.PeerChanged:
		mb.roster.nodes.linkChanged(m)
	case *call.PeerEnds:
		mb.roster.nodes.stopping[m.Node] = true
	}
}

// Receive handles news and the messages of other members. It ignores other messages.
func (mb *Member) Receive(message any) {
	mb.Note(message)
	switch m := message.(type) {
	case *call.PeerChanged:
		mb.peerChanged(m)
		mb.env.Wake()
	case *call.PeerEnds:
		mb.transfers.peerEnds(m.Node)
		mb.env.Wake()
	case *messages.ReplicaCheck:
		mb.removal.check(m)
	case *messages.ReplicaGone:
		mb.removal.answered(m)
	case *messages.SnapshotChunk:
		mb.receivePiece(m)
		mb.env.Wake()
	case *messages.SnapshotAck:
		mb.sender.acknowledged(m)
	case *messages.RepairResponse:
		mb.repairs.answered(m)
	case *piecesRead:
		mb.sender.sendAll()
	}
}

// peerChanged handles a link that came up or broke. A broken link shows a master's death
// long before the election timeout: the slaves forget the master and stand for election one
// after the other. Raft's PreVote still asks a majority whether it hears the master.
func (mb *Member) peerChanged(p *call.PeerChanged) {
	for _, id := range sortedKeys(mb.roster.peers.node) {
		if mb.roster.peers.node[id] != p.Node || id == mb.env.ID {
			continue
		}
		if p.Up {
			mb.sender.resumeOutgoing(id)
			continue
		}
		mb.sender.suspendOutgoing(id)
		mb.raft.ReportUnreachable(id)
		if mb.transfers.current != nil && mb.transfers.current.to == id {
			mb.env.Reached("the target of a mastership transfer became unreachable")
			mb.transfers.abort()
		}
		if mb.raft.role == raft.StateFollower && mb.raft.lead == id {
			if err := mb.raft.ForgetLeader(); err != nil {
				mb.env.Logger.Debug("raft did not forget its leader", "error", err)
				continue
			}
			mb.election.plan(id)
		}
	}
}

// Maintain writes rows and advances a transfer, if either is due. It follows each call of Work.
func (mb *Member) Maintain() {
	if mb.state.KeepUp() {
		mb.Flush()
	}
	mb.transfers.leaveFullDisk()
	mb.transfers.advance()
}

// TicksArrived is called when ticks arrive, before the first of them is handled.
func (mb *Member) TicksArrived(t *call.Tick) {
	mb.env.Distance = mb.roster.distance()
	mb.election.ticksArrived(t)
}

// TickElection passes a tick to raft, and stands for election if that is due.
func (mb *Member) TickElection() { mb.election.ticked() }

// TickMove takes the master's next step toward the members that the table wants. Only a master may
// call it.
func (mb *Member) TickMove() { mb.moves.ticked() }

// TickRemoval asks whether a replica that the table no longer names may be removed.
func (mb *Member) TickRemoval() { mb.removal.ticked() }

// TickStorage continues the snapshots and repairs, writes the rows if they are due, and trims the log.
func (mb *Member) TickStorage() {
	mb.sender.ticked()
	mb.receiver.ticked()
	mb.repairs.ticked()
	mb.state.Fold() // only then is the size of the states behind small deltas known
	if mb.state.FlushDue(mb.raft.log.Bytes) {
		mb.Flush()
	}
	if mb.env.Every(trimTicks) {
		mb.trimLog()
	}
}

// BeginCampaign makes a replica of a new group stand for election at each tick, until the group has a
// master. The other replicas may not exist yet.
func (mb *Member) BeginCampaign() { mb.election.campaigns = mb.env.Cfg.Limits.ElectionTicks }

// StandIfCampaigning stands for election at once, if BeginCampaign was called.
func (mb *Member) StandIfCampaigning() { mb.election.campaign() }

// Idle reports whether the member has nothing to do besides heartbeats.
func (mb *Member) Idle() bool {
	switch {
	case !mb.Loaded(), mb.removal.muted, mb.transfers.leaving, mb.removal.due(), mb.roster.splitDue():
		return false
	case mb.raft.lead == 0, mb.election.standAt != 0, mb.transfers.current != nil:
		return false
	case mb.state.Waiting() > 0, mb.sender.busy(), mb.receiver.incoming != nil, mb.repairs.round != nil:
		return false
	case mb.raft.role == raft.StateLeader:
		return mb.moves.allowed() && mb.raft.leading.progress.step.kind == stepNone
	}
	return mb.env.Tick-mb.election.heardAt <= mb.host.Network.IdleTicks()+uint64(mb.env.Cfg.Limits.HeartbeatTicks)
}

// EndTerm ends the master, if there is one.
func (mb *Member) EndTerm() {
	if l := mb.raft.leading; l != nil {
		mb.raft.leading, mb.transfers.current = nil, nil
		l.master.End()
	}
}

// Stop ends the snapshots of a replica that stops.
func (mb *Member) Stop() {
	mb.sender.stop()
	mb.receiver.stop()
	mb.archiveUsage.Set(&mb.env.Archive, 0)
}
