package replica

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
