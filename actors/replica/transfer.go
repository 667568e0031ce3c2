package replica

import (
	"slices"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/tracker"

	"github.com/ringmaster/ringmaster/actors/replica/internal/mode"
)

// transfers moves the mastership to other replicas.
type transfers struct {
	r       *Replica
	current *transfer // nil if none is in progress
	// leaving is set while the node must not have masterships: the replica transfers its
	// own, and stands for election after all others.
	leaving bool
	// retryAt is the tick from which a failed transfer of a leaving replica may be retried,
	// handOnAt that from which a master that cannot serve may transfer.
	retryAt, handOnAt uint64
}

// transfer is a transfer of the mastership in progress. The master takes no more requests,
// finishes or returns the pending ones, and only then lets raft transfer: until then, raft refuses
// proposals, and a refused proposal costs all speculation.
type transfer struct {
	to      uint64 // replica id
	began   uint64 // tick
	handing bool
}

// start begins a transfer to a replica; 0 selects the most caught-up one.
func (tr *transfers) start(to uint64) {
	r := tr.r
	if r.leading == nil || tr.current != nil || to == r.env.ID {
		return
	}
	if r.rows.Applied < r.leading.moves.changeAt {
		return // no replica stands for election before the change is applied
	}
	progress := r.rn.Status().Progress
	if to == 0 {
		to = tr.mostCaughtUp(progress)
	}
	if p, ok := progress[to]; !ok || p.IsLearner || !r.active(to) || r.spares(to) || r.nodes.stopping[r.peers.node[to]] {
		return
	}
	tr.current = &transfer{to: to, began: r.env.Tick}
	r.leading.mode.Set(mode.Transferring, true)
}

// mostCaughtUp is the voter with the longest log whose node stays. Nodes that must not have
// masterships are the last choice, and do not transfer to one another.
func (tr *transfers) mostCaughtUp(progress map[uint64]tracker.Progress) uint64 {
	r := tr.r
	for _, shed := range []bool{false, true} {
		if shed && r.nodes.drained[r.env.Cfg.NodeID] {
			break
		}
		for _, half := range [][]uint64{r.conf.state.GetVoters(), r.conf.state.GetVotersOutgoing()} {
			best, match := uint64(0), uint64(0)
			for _, id := range slices.Sorted(slices.Values(half)) {
				p := progress[id]
				if id != r.env.ID && r.nodes.drained[r.peers.node[id]] == shed && r.active(id) && !r.spares(id) && !r.nodes.stopping[r.peers.node[id]] && p.Match > match {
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
	r := tr.r
	t := tr.current
	if t == nil {
		if tr.leaving && r.role == raft.StateLeader && r.env.Tick >= tr.retryAt {
			tr.retryAt = r.env.Tick + r.env.Cfg.Limits.TransferPauseTicks
			tr.start(0)
		}
		return
	}
	if r.env.Tick-t.began > r.env.Cfg.Limits.TransferTicks {
		r.env.Reached("a mastership transfer took too long")
		tr.abort()
		return
	}
	if !t.handing && r.env.Tick-t.began >= drainTicks {
		r.leading.master.ReturnTurns()
	}
	if t.handing || r.leading.master.Pending() > 0 {
		return
	}
	t.handing = true
	if !r.env.Fails("replica.failTransfer") {
		r.rn.TransferLeader(t.to)
	}
	r.ready()
}

// peerEnds records that a node, maybe this one, is about to end. It can no longer take a
// mastership, so a transfer to it starts again with another replica.
func (r *Replica) peerEnds(node string) {
	r.nodes.stopping[node] = true
	if r.transfers.current != nil && r.peers.node[r.transfers.current.to] == node {
		r.transfers.abort()
		r.transfers.retryAt = 0
	}
}

// abort ends a transfer that did not succeed: the replica continues to serve.
func (tr *transfers) abort() {
	r := tr.r
	if tr.current.handing {
		// A transfer to itself cancels the pending one: raft takes proposals again.
		r.rn.TransferLeader(r.env.ID)
	}
	tr.current = nil
	r.leading.mode.Set(mode.Transferring, false)
	r.announce()
}

// drainTicks is how long a transfer or a split waits for handlers. All other actors of the
// group wait with it.
const drainTicks = 3
