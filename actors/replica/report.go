package replica

import (
	"slices"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/tracker"

	"github.com/ringmaster/ringmaster/messages"
)

// reportMembers adds what a master knows about its group to a report.
func (r *Replica) reportMembers(rep *messages.ReplicaReport) {
	m := r.leading
	if r.role != raft.StateLeader || m == nil {
		return
	}
	sorted := func(ids []uint64) []uint64 { return slices.Sorted(slices.Values(ids)) }
	rep.Voters, rep.Outgoing, rep.Learners = sorted(r.conf.state.GetVoters()), sorted(r.conf.state.GetVotersOutgoing()), sorted(r.conf.state.GetLearners())
	rep.TableEpoch = r.placement.epoch
	rep.Recovered = r.conf.epoch > r.placement.epoch && len(r.conf.voters()) == 1
	progress := r.rn.Status().Progress
	for _, id := range r.conf.voters() {
		p := progress[id]
		if id == r.env.ID || r.active(id) && p.Match+r.env.Cfg.Limits.PromoteLag >= r.lastIndex {
			rep.CaughtUp = append(rep.CaughtUp, id)
		}
		if id == r.env.ID || r.active(id) && p.Match > 0 && p.Match+r.env.Cfg.Limits.PromoteLag >= r.followed() {
			rep.Current = append(rep.Current, id)
		}
	}
	for _, id := range rep.GetLearners() {
		p := progress[id]
		rep.Copies = append(rep.Copies, r.copyOf(id, &p))
	}
}

// followed is the index that every voter should have by now: what was committed at least an
// election timeout ago. Right after the election it is the whole log.
func (r *Replica) followed() uint64 {
	f := &r.leading.following
	if f.at == 0 {
		*f = following{at: r.env.Tick, due: r.lastIndex, next: r.lastIndex}
	}
	if r.env.Tick-f.at >= uint64(r.env.Cfg.Limits.ElectionTicks) {
		*f = following{at: r.env.Tick, due: f.next, next: r.rn.BasicStatus().GetCommit()}
	}
	return f.due
}

// following is the entry that slaves are measured by: due is the current one, next that of
// the next period, which was committed at the tick at.
type following struct {
	at, due, next uint64
}

// copyOf reports the progress of a new replica.
func (r *Replica) copyOf(id uint64, p *tracker.Progress) *messages.CopyProgress {
	c := &messages.CopyProgress{ReplicaId: id, Match: p.Match, Last: r.lastIndex}
	o := r.snapshots.outgoing[id]
	switch {
	case o != nil:
		c.Step, c.SnapshotSent, c.SnapshotTotal = "receiving a snapshot", o.bytes, max(o.bytes, r.size())
		if o.away {
			c.Step = "waiting for its node to resume a snapshot"
		}
	case !r.active(id):
		c.Step = "waiting for its node"
	case p.State == tracker.StateReplicate:
		c.Step = "catching up"
	default:
		c.Step = "waiting for a snapshot"
	}
	if m := r.leading; m.moves.progress.steady[id] >= caughtUpTicks {
		c.Step = "caught up"
	}
	return c
}

// size estimates the bytes that the replica takes in the store.
func (r *Replica) size() uint64 { return r.rows.Size(r.host.background) + uint64(r.log.bytes) }
