package replica

import (
	"maps"
	"slices"
	"strings"

	"go.etcd.io/raft/v3"

	"github.com/ringmaster/ringmaster/actors/ring"
)

// A node whose disk is nearly full reports that in its frames. While the voters with space
// are a majority, the group works without the full ones: they get no entries, and a full
// master transfers its mastership. Otherwise the master rejects whatever adds data, and
// sends the remaining entries to all replicas, so that deletions still commit.

// noteDisk records what a frame reports about its sender's disk.
func (h *Host) noteDisk(node string, full bool) {
	if full {
		h.fullPeers[node] = true
	} else {
		delete(h.fullPeers, node)
	}
}

// diskFull reports whether a replica of the group is on a full disk.
func (r *Replica) diskFull(id uint64) bool {
	if id == r.env.ID {
		return r.env.DiskFull()
	}
	return len(r.host.fullPeers) > 0 && r.host.fullPeers[r.peers.node[id]]
}

// answers reports whether a replica works, as far as this master knows.
func (r *Replica) answers(id uint64) bool { return id == r.env.ID || r.active(id) }

// majorityHasSpace reports whether entries can commit without a full disk.
func (r *Replica) majorityHasSpace() bool {
	takes := func(id uint64) bool { return r.answers(id) && !r.diskFull(id) }
	return most(r.conf.state.GetVoters(), takes) && most(r.conf.state.GetVotersOutgoing(), takes)
}

// spares reports whether this master keeps entries, snapshots and its mastership from a replica.
func (r *Replica) spares(id uint64) bool {
	return r.diskFull(id) && (!r.conf.isVoter(id) || r.majorityHasSpace())
}

// leaveFullDisk transfers the mastership of a full node if the group can do without it.
func (r *Replica) leaveFullDisk() {
	if r.role == raft.StateLeader && r.env.Tick >= r.transfers.handOnAt && r.spares(r.env.ID) {
		r.env.Reached("a master left a full disk")
		r.transfers.handOnAt = r.env.Tick + r.env.Cfg.Limits.TransferPauseTicks
		r.transfers.start(0)
	}
}

// blockingDisks names the nodes whose full disks make this master reject writes.
func (r *Replica) blockingDisks() []string {
	if len(r.host.fullPeers) == 0 && !r.env.DiskFull() || r.leading == nil || r.majorityHasSpace() {
		return nil
	}
	table := r.env.Table()
	var names []string
	for _, id := range r.conf.voters() {
		node := r.peers.node[id]
		if id == r.env.ID {
			node = r.env.Cfg.NodeID
		}
		if r.answers(id) && r.diskFull(id) {
			names = append(names, ring.NameOf(table, node))
		}
	}
	slices.Sort(names)
	return names
}

// BlockingDisks names the nodes whose full disks make a master of this node reject writes.
func (h *Host) BlockingDisks() []string {
	var names []string
	for _, g := range slices.Sorted(maps.Keys(h.replicas)) {
		names = append(names, h.replicas[g].blockingDisks()...)
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// noSpace returns why the group takes no more data; empty: it does.
func (r *Replica) noSpace() string {
	names := r.blockingDisks()
	if len(names) == 0 {
		return ""
	}
	return "the disk is nearly full on " + strings.Join(names, ", ")
}
