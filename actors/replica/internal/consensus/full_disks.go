package consensus

import (
	"slices"
	"strings"

	"github.com/ringmaster/ringmaster/actors/ring"
)

// A node whose disk is nearly full reports that in its frames. While the voters with space are a majority, the
// group works without the full replicas: they get no entries, and a full master transfers its mastership.
// Otherwise the master rejects whatever adds data, and sends the remaining entries to all replicas, so that
// deletions still commit.

// diskFull reports whether a replica of the group is on a full disk.
func (ro *roster) diskFull(id uint64) bool {
	if id == ro.env.ID {
		return ro.env.DiskFull()
	}
	return ro.host.Network.AnyDiskFull() && ro.host.Network.DiskFull(ro.peers.node[id])
}

// responsive reports whether a replica answers, as far as this master knows.
func (ro *roster) responsive(id uint64) bool { return id == ro.env.ID || ro.active(id) }

// majorityHasSpace reports whether entries can commit without a full disk.
func (ro *roster) majorityHasSpace() bool {
	takes := func(id uint64) bool { return ro.responsive(id) && !ro.diskFull(id) }
	return majorityOf(ro.conf.state.GetVoters(), takes) && majorityOf(ro.conf.state.GetVotersOutgoing(), takes)
}

// skipsForSpace reports whether a replica's disk is full and the group can commit without that replica. Such a
// replica gets no entries, no snapshots and no mastership.
func (ro *roster) skipsForSpace(id uint64) bool {
	return ro.diskFull(id) && (!ro.conf.isVoter(id) || ro.majorityHasSpace())
}

// blockingDisks names the nodes whose full disks make this master reject writes.
func (ro *roster) blockingDisks() []string {
	if (!ro.host.Network.AnyDiskFull() && !ro.env.DiskFull()) || ro.majorityHasSpace() {
		return nil
	}
	table := ro.env.Table()
	var names []string
	for _, id := range ro.conf.voters() {
		node := ro.peers.node[id]
		if id == ro.env.ID {
			node = ro.env.Cfg.NodeID
		}
		if ro.responsive(id) && ro.diskFull(id) {
			names = append(names, ring.NameOf(table, node))
		}
	}
	slices.Sort(names)
	return names
}

// BlockingDisks names the nodes whose full disks make this replica, if it is the master, reject writes.
func (mb *Member) BlockingDisks() []string {
	if mb.raft.leading == nil {
		return nil
	}
	return mb.roster.blockingDisks()
}

// NoSpace returns why the group takes no more data, or an empty string if it has space.
func (mb *Member) NoSpace() string {
	names := mb.BlockingDisks()
	if len(names) == 0 {
		return ""
	}
	return "the disk is nearly full on " + strings.Join(names, ", ")
}
