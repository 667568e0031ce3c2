package replica

import (
	"fmt"

	"go.etcd.io/raft/v3"
)

// A node whose program has an older version of a behavior than the one that wrote effects
// of this partition does not serve as its master: its handlers cannot interpret the newer
// state. Its replica remains a slave and does not stand for election. If it is elected
// anyway because its log is the longest, it transfers the mastership without running a
// turn. If no node of the newer version is left, requests fail with that reason.

// transferOutdatedTicks is how long an outdated master waits before it asks another slave
// to take over.
const transferOutdatedTicks = 20

// outdated names a behavior of this node that is older than the rows; empty if there is
// none. A kind that this node lacks does not count: see transferForKind.
func (r *Replica) outdated() string {
	worst := ""
	check := func(kind string, version uint64) {
		if b := r.host.cfg.Behaviors[kind]; b != nil && worst == "" && version > b.Version() {
			worst = fmt.Sprintf("this node has version %d of behavior %q, but version %d wrote to partition %d; upgrade this node", b.Version(), kind, version, r.group)
		}
	}
	for _, k := range r.rows.base.GetKinds() {
		check(k.GetKind(), k.GetVersion())
	}
	if r.master == nil {
		return worst
	}
	for i := range r.rows.waiting {
		for _, t := range r.rows.waiting[i].effects().GetTurns() {
			check(t.GetKind(), t.GetBehaviorVersion())
		}
	}
	return worst
}

// refuseOutdated makes an outdated master transfer its mastership, and reports whether it
// is one.
func (m *master) refuseOutdated() bool {
	m.outdated = m.r.outdated()
	if m.outdated == "" {
		return false
	}
	m.r.logger.Warn("behavior version too old; transferring mastership", "reason", m.outdated)
	m.transferOutdated()
	return true
}

// transferOutdated asks the slaves to take over, one after the other, until one of them
// can.
func (m *master) transferOutdated() {
	r := m.r
	if m.outdated == "" || r.transfers.current != nil || r.role != raft.StateLeader || r.tick < r.transfers.handOnAt {
		return
	}
	r.transfers.handOnAt = r.tick + transferOutdatedTicks // two outdated nodes must not alternate
	ids := r.conf.voters()
	for range ids {
		m.transferTries++
		if id := ids[m.transferTries%len(ids)]; id != r.id {
			if r.transfers.start(id); r.transfers.current != nil {
				r.wake()
				return
			}
		}
	}
}
