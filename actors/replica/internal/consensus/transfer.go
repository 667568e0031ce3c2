package consensus

import (
	"cmp"
	"slices"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/tracker"

	"github.com/ringmaster/ringmaster/actors/replica/internal/apply"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
)

// transfers moves the mastership to other replicas.
type transfers struct {
	env     *shared.Env
	state   *apply.State
	roster  *roster
	raft    *machine
	current *transfer // nil if none is in progress
	// leaving is set while the node must not have masterships: the replica transfers its mastership, and
	// stands for election after all others.
	leaving bool
	// retryAt is the tick from which a failed transfer of a leaving replica may be retried.
	// unfitRetryAt is the same for a master that lacks a kind or disk space.
	retryAt, unfitRetryAt uint64
}

// transfer is a transfer of the mastership in progress. The master takes no more requests,
// finishes or returns the pending ones, and only then lets raft transfer. Raft refuses proposals
// during its transfer, and a refused proposal costs all speculation.
type transfer struct {
	to           uint64 // replica ID
	began        uint64 // tick
	handedToRaft bool   // raft was asked to transfer
}

// drainTicks is how long a transfer or a split waits for handlers. All other actors of the
// group wait with it.
const drainTicks = 3

// transferTrips are the round trips of a transfer: the pending commits, the catch-up, the order to stand, and the vote.
const transferTrips = 4

// kindRetryTicks is how long a master that lacks a kind waits before it asks another slave to take over.
const kindRetryTicks = 20

// start begins a transfer to a replica; 0 selects the voter with the longest log.
func (tr *transfers) start(to uint64) {
	if tr.raft.leading == nil || tr.current != nil || to == tr.env.ID {
		return
	}
	if tr.state.Applied < tr.raft.leading.changeAt {
		return // no replica stands for election before the change is applied
	}
	progress := tr.raft.Status().Progress
	if to == 0 {
		to = tr.mostCaughtUp(progress)
	}
	if p, ok := progress[to]; !ok || p.IsLearner || !tr.canTakeOver(to) {
		return
	}
	tr.current = &transfer{to: to, began: tr.env.Tick}
	tr.raft.leading.mode.Set(shared.BlockTransferring, true)
}

// canTakeOver reports whether another replica answers, has space, and runs on a node that stays.
func (tr *transfers) canTakeOver(id uint64) bool {
	ro := tr.roster
	return ro.active(id) && !ro.skipsForSpace(id) && !ro.nodes.stopping[ro.peers.node[id]]
}

// mostCaughtUp is the voter in the best zone with the longest log, whose node stays. Nodes that must not have
// masterships are the last choice, and do not transfer to one another.
func (tr *transfers) mostCaughtUp(progress map[uint64]tracker.Progress) uint64 {
	for _, drained := range []bool{false, true} {
		if drained && tr.roster.nodes.drained[tr.env.Cfg.NodeID] {
			break
		}
		// Incoming voters come first, because an outgoing one would have to transfer again.
		for _, half := range [][]uint64{tr.roster.conf.state.GetVoters(), tr.roster.conf.state.GetVotersOutgoing()} {
			best, match := uint64(0), uint64(0)
			for _, id := range slices.Sorted(slices.Values(half)) {
				p, node := progress[id], tr.roster.peers.node[id]
				// Without a match, the replica has confirmed no entry to this master.
				if id != tr.env.ID && tr.roster.nodes.drained[node] == drained && tr.canTakeOver(id) && p.Match > 0 &&
					(best == 0 || cmp.Or(tr.roster.rank(best)-tr.roster.rank(id), cmp.Compare(p.Match, match)) > 0) {
					best, match = id, p.Match
				}
			}
			if best != 0 {
				return best
			}
		}
	}
	return 0
}

// advance lets raft transfer once no request is pending, and aborts a transfer that takes
// too long.
func (tr *transfers) advance() {
	t := tr.current
	if t == nil {
		if tr.leaving && tr.raft.role == raft.StateLeader && tr.env.Tick >= tr.retryAt {
			tr.retryAt = tr.env.Tick + tr.env.Cfg.Limits.TransferPauseTicks
			tr.start(0)
		}
		return
	}
	if tr.env.Tick-t.began > tr.env.Cfg.Limits.TransferTicks+tr.env.TripTicks(transferTrips) {
		tr.env.Reached("a mastership transfer took too long")
		tr.abort()
		return
	}
	// A slow handler must not keep the whole group from serving. Its turn runs again at the next master.
	if !t.handedToRaft && tr.env.Tick-t.began >= drainTicks {
		tr.raft.leading.master.ReturnTurns()
	}
	if t.handedToRaft || tr.raft.leading.master.Pending() > 0 {
		return
	}
	t.handedToRaft = true
	if !tr.env.Fails("replica.failTransfer") {
		tr.env.Observe(shared.EventTransfer, 0, "", "")
		tr.raft.TransferLeader(t.to)
	}
	tr.raft.advance()
}

// abort ends a transfer that did not succeed: the replica continues to serve.
func (tr *transfers) abort() {
	if tr.current.handedToRaft {
		// A transfer to itself cancels the pending transfer: raft takes proposals again.
		tr.raft.TransferLeader(tr.env.ID)
	}
	tr.current = nil
	tr.raft.leading.mode.Set(shared.BlockTransferring, false)
	tr.raft.announce()
}

// successor is the next voter on a suitable node that could take over; 0: there is none.
func (tr *transfers) successor(suits func(node string) bool) uint64 {
	ids := tr.roster.conf.voters()
	tries := 0
	if tr.raft.leading != nil {
		tries = tr.raft.leading.kindTries
	}
	for i := range ids {
		id := ids[(tries+i)%len(ids)]
		if tr.roster.active(id) && tr.maySucceed(id, suits) {
			return id
		}
	}
	return 0
}

// maySucceed reports whether a voter is on another node that is suitable, linked, and may have masterships.
func (tr *transfers) maySucceed(id uint64, suits func(node string) bool) bool {
	node, nodes := tr.roster.peers.node[id], &tr.roster.nodes
	return id != tr.env.ID && !tr.roster.unreachable(id) && !nodes.stopping[node] && !nodes.drained[node] && suits(node)
}

// startForKind starts a transfer to a node that suits one of the kinds, and returns that node and
// kind.
func (tr *transfers) startForKind(kinds []string, suits func(node, kind string) bool) (node, kind string) {
	if tr.env.Tick < tr.unfitRetryAt {
		return "", ""
	}
	for _, kind := range kinds {
		id := tr.successor(func(node string) bool { return suits(node, kind) })
		if id == 0 {
			continue
		}
		tr.raft.leading.kindTries++
		tr.unfitRetryAt = tr.env.Tick + kindRetryTicks
		tr.start(id)
		if tr.current != nil {
			tr.env.Wake()
			return tr.roster.peers.node[id], kind
		}
	}
	return "", ""
}

// leaveFullDisk transfers the mastership of a full node if the group can do without it.
func (tr *transfers) leaveFullDisk() {
	if tr.raft.role == raft.StateLeader && tr.env.Tick >= tr.unfitRetryAt && tr.roster.skipsForSpace(tr.env.ID) {
		tr.env.Reached("a master left a full disk")
		tr.unfitRetryAt = tr.env.Tick + tr.env.Cfg.Limits.TransferPauseTicks
		tr.start(0)
	}
}

// peerEnds aborts a transfer to a node that is about to stop, so that the next attempt can choose another replica.
func (tr *transfers) peerEnds(node string) {
	if tr.current != nil && tr.roster.peers.node[tr.current.to] == node {
		tr.abort()
		tr.retryAt = 0
	}
}
