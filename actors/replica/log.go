package replica

import "go.etcd.io/raft/v3"

// replicaLog offers the log to the other packages.
type replicaLog struct{ *Replica }

// ReadIndex asks what is committed.
func (l replicaLog) ReadIndex(context []byte) { l.onceSettled(func() { l.rn.ReadIndex(context) }) }

// Advance carries out what raft has pending.
func (l replicaLog) Advance() { l.ready() }

// RowsLoaded reports whether the store has the rows of the newest snapshot.
func (l replicaLog) RowsLoaded() bool { return l.host.acked >= l.loadedAt }

// MasterNode is the node of the current master; empty if there is none.
func (l replicaLog) MasterNode() string {
	if l.lead == 0 {
		return ""
	}
	return l.peers.node[l.lead]
}

// HasMaster reports whether a master is known.
func (l replicaLog) HasMaster() bool { return l.lead != 0 }

// LastIndex is the newest entry of the log.
func (l replicaLog) LastIndex() uint64 { return l.lastIndex }

// Flush starts to write the rows of the applied entries.
func (l replicaLog) Flush() { l.flush() }

// Announce reports the master to the node.
func (l replicaLog) Announce() { l.announce() }

// NoSpace returns why the group takes no more data; empty: it does.
func (l replicaLog) NoSpace() string { return l.noSpace() }

// Propose appends an entry and returns its index. The caller must call Advance before and after.
func (l replicaLog) Propose(data []byte) (index uint64, err error) {
	if l.env.Fails("replica.refuseProposal") {
		return 0, raft.ErrProposalDropped
	}
	if err := l.rn.Propose(data); err != nil {
		return 0, err
	}
	if mv := &l.leading.moves; mv.progress.witness == 0 && l.rows.Applied >= mv.changeAt {
		mv.progress.witness = l.lastIndex + 1
	}
	return l.lastIndex + 1, nil
}

// handOnTicks is how long a master that lacks a kind waits before it asks another slave to take over.
const handOnTicks = 20

// successor is the next voter on a suitable node that could take over; 0: there is none.
func (l replicaLog) successor(suits func(node string) bool) uint64 {
	ids, tries := l.conf.voters(), 0
	if l.leading != nil {
		tries = l.leading.handOnTries
	}
	for i := range ids {
		id := ids[(tries+i)%len(ids)]
		if node := l.peers.node[id]; id != l.env.ID && l.active(id) && !l.nodes.stopping[node] && !l.nodes.drained[node] && suits(node) {
			return id
		}
	}
	return 0
}

// HasSuccessor reports whether a replica on a suitable node could take over.
func (l replicaLog) HasSuccessor(suits func(node string) bool) bool { return l.successor(suits) != 0 }

// HandOn starts a transfer to a node that suits one of some kinds, and returns both.
func (l replicaLog) HandOn(kinds []string, suits func(node, kind string) bool) (node, kind string) {
	if l.env.Tick < l.transfers.handOnAt {
		return "", ""
	}
	for _, kind := range kinds {
		id := l.successor(func(node string) bool { return suits(node, kind) })
		if id == 0 {
			continue
		}
		l.leading.handOnTries++
		l.transfers.handOnAt = l.env.Tick + handOnTicks
		if l.transfers.start(id); l.transfers.current != nil {
			l.env.Wake()
			return l.peers.node[id], kind
		}
	}
	return "", ""
}
