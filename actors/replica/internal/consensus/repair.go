package consensus

import (
	"bytes"
	"cmp"
	"maps"
	"slices"

	"github.com/ringmaster/ringmaster/actors/replica/internal/apply"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/messages"
)

// repairer repairs the damage that the store has recorded in a replica's log and rows. It needs no master.
//
// It asks one other voter at a time for the damaged rows, and passes them to apply.State.Replace. So replicas
// repair each other as long as every row is readable on one of them. It keeps nothing on disk: after a
// restart, the store lists the damage again.
type repairer struct {
	env    *shared.Env
	state  *apply.State
	host   *Host
	roster *roster
	raft   *machine

	// round is the request that is in flight, or whose rows wait for their write; nil if there is none.
	round *repairRound
	// turn selects the voter to ask. It stays with a voter that has supplied rows.
	turn int
	// late is set after a response was older than the rows here. Writes of rows then wait for the next response.
	late bool
	// recorded is the length of the store's list at the last check, which is repeated at the tick checkAt.
	recorded int
	checkAt  uint64
	// logWrite is the number of the newest write that repairs the log.
	logWrite uint64
	// warnAt is the tick from which stalled repairs are logged again.
	warnAt uint64
}

// repairRound is one request for rows.
type repairRound struct {
	id, began, minIndex uint64
	node                string
	repairs             []*shared.Repair
	answered            bool
}

const (
	// roundTicks limits the wait for a response, and for its entry: two seconds by default.
	roundTicks = 40
	// recheckTicks is the interval at which rows are requested that no voter could supply.
	recheckTicks = 20
	// stalledWarnTicks is the interval of the log message about stalled repairs: a minute by default.
	stalledWarnTicks = 1200
	// rangesPerRound limits a request, far below the elements that a link accepts in a message.
	rangesPerRound = 1024
)

// ticked compares the repairs with the store's list of damage, and takes the next step.
func (rp *repairer) ticked() {
	all := rows.RecordedDamage(rp.env.Cfg.Store)
	if (len(all) == 0 && len(rp.env.Repairs) == 0 && rp.round == nil) || rp.env.Planted("damage-forgotten") {
		return
	}
	// A round ends when its time is up, or when nothing of its response is left to write.
	if r := rp.round; r != nil &&
		(rp.env.Tick-r.began > roundTicks || (r.answered && rp.state.Replacement() == nil && !rp.state.Writing())) {
		if !r.answered || rp.state.Replacement() != nil {
			// This voter was silent, or its rows could not be written in time.
			rp.turn, rp.late = rp.turn+1, false
		}
		rp.endRound()
	}
	if len(all) == rp.recorded && rp.env.Tick < rp.checkAt {
		return
	}
	rp.recorded, rp.checkAt = len(all), rp.env.Tick+recheckTicks
	rp.repairLog(all)
	rp.follow(all)
	if rp.round == nil {
		rp.request()
	}
	rp.warn()
}

func (rp *repairer) endRound() {
	rp.round, rp.checkAt = nil, 0
	rp.state.Replace(nil)
}

// repairLog drops old entries only while the group commits. Until then, a replica that a majority needs may
// depend on the undamaged ones.
func (rp *repairer) repairLog(all []rows.Damage) {
	from, to := rows.LogSpan(rp.env.Group.First())
	if rp.raft.lead == 0 || rp.raft.log.TermOf(rp.state.Applied) != rp.env.Term {
		from = rows.LogKey(rp.env.Group.First(), rp.raft.log.Start()+1)
	}
	damage := rows.DamageIn(all, from, to)
	if len(damage) == 0 || !rp.host.Disk.IsDone(rp.logWrite) {
		return
	}
	rp.env.Logger.Warn("rewriting or dropping damaged log entries",
		"count", len(damage), "data", damage[0].Subject(), "cause", damage[0].Cause)
	for _, d := range damage {
		rp.host.Disk.Add(rp.raft.log.Repair(d), true, nil)
	}
	rp.logWrite = rp.host.Disk.Next()
}

// follow makes the repairs match the store's list of damage.
func (rp *repairer) follow(all []rows.Damage) {
	from, to := rp.state.Span(rp.state.Base.GetGeneration())
	own := rows.DamageIn(all, from, to)
	before := rp.env.Repairs
	voters := rp.voters()
	rp.env.Repairs = make(map[string]*shared.Repair, len(own))
	var found []rows.Damage
	for _, pt := range rp.state.Partitions() {
		from, to := rows.SpaceSpan(pt.Space)
		for _, d := range rows.DamageIn(own, from, to) {
			r := before[string(d.From)]
			delete(before, string(d.From))
			if r == nil {
				r = &shared.Repair{Since: rp.env.Tick}
				found = append(found, d)
			}
			r.Damage = d
			r.Lost = !slices.ContainsFunc(voters, func(node string) bool { return !slices.Contains(r.Lacking, node) })
			rp.env.Repairs[string(d.From)] = r
		}
	}
	if len(found) > 0 {
		rp.env.Logger.Warn("found damaged data on disk", "count", len(found), "data", found[0].Subject(), "cause", found[0].Cause)
	}
	if len(before) > 0 {
		rp.env.Logger.Info("damaged data was repaired or replaced",
			"count", len(before), "data", before[slices.Min(slices.Collect(maps.Keys(before)))].Subject(), "left", len(rp.env.Repairs))
	}
}

// voters returns the nodes of the other voters, except nodes whose disk was replaced.
func (rp *repairer) voters() (nodes []string) {
	for _, id := range rp.roster.conf.voters() {
		if node := rp.roster.peers.node[id]; id != rp.env.ID && ring.MemberState(rp.env.Table(), node).GetReplacedBy() == "" {
			nodes = append(nodes, node)
		}
	}
	return nodes
}

// sorted returns the repairs that match, the least recently requested first.
func (rp *repairer) sorted(match func(*shared.Repair) bool) []*shared.Repair {
	list := slices.DeleteFunc(slices.Collect(maps.Values(rp.env.Repairs)), func(r *shared.Repair) bool { return !match(r) })
	slices.SortFunc(list, func(a, b *shared.Repair) int {
		return cmp.Or(cmp.Compare(a.AskedAt, b.AskedAt), bytes.Compare(a.From, b.From))
	})
	return list
}

// request asks the next voter that may have some of the rows.
func (rp *repairer) request() {
	voters := rp.voters()
	for range voters {
		node := voters[rp.turn%len(voters)]
		repairs := rp.sorted(func(r *shared.Repair) bool {
			return !slices.Contains(r.Lacking, node) || rp.env.Tick-r.AskedAt >= recheckTicks
		})
		if node == "" || rp.roster.nodes.down[node] || len(repairs) == 0 {
			rp.turn++
			continue
		}
		rp.host.repairRounds++
		rp.round = &repairRound{
			id: rp.host.repairRounds, began: rp.env.Tick, minIndex: rp.state.Base.GetIndex(), node: node,
			repairs: repairs[:min(len(repairs), rangesPerRound)],
		}
		ask := &messages.RepairRequest{Group: rp.env.Group.First(), Id: rp.round.id, MinIndex: rp.round.minIndex}
		for _, r := range rp.round.repairs {
			r.AskedAt = rp.env.Tick
			ask.Ranges = append(ask.Ranges, rp.state.PartitionAt(rows.PartitionOf(r.From)).RangeOf(r.Damage))
		}
		rp.host.Network.SendTo(node, ask)
		return
	}
}

// answered handles a response.
func (rp *repairer) answered(m *messages.RepairResponse) {
	round := rp.round
	applied := m.GetApplied()
	if round == nil || round.id != m.GetId() || round.answered {
		return
	}
	round.answered, rp.late = true, false
	switch {
	case applied == nil || !rp.fits(m):
		rp.turn++
	case applied.GetIndex() < round.minIndex:
		// The voter lags, so its rows may be outdated.
		rp.takeUnchanged(m.GetRanges())
		rp.turn++
	case applied.GetIndex() < rp.state.Base.GetIndex():
		// This replica has written newer rows since it asked. Under load that would happen every time, unless writes wait.
		rp.late = true
	case len(m.GetRanges()) > 0:
		rp.state.Replace(&apply.Replacement{Applied: applied, Ranges: m.GetRanges()})
		rp.env.Wake()
	default:
		for _, r := range round.repairs {
			if !slices.Contains(r.Lacking, round.node) {
				r.Lacking = append(r.Lacking, round.node)
			}
		}
		rp.turn++
	}
}

// takeUnchanged repairs rows from a replica that lags, if their checksums show that they have not changed since. It is
// the last resort: that replica may need a snapshot to catch up, which waits for the repair.
func (rp *repairer) takeUnchanged(ranges []*messages.RowRange) {
	if rp.state.Writing() {
		return // the store may not show the newest rows
	}
	for _, r := range ranges {
		if len(r.GetKeys()) != 1 {
			continue
		}
		key := rows.Key(rp.state.PartitionAt(r.GetPartition()).Space, r.GetKeys()[0])
		value := r.GetValues()[0]
		if !rp.env.Repairs[string(key)].Stalled(rp.env.Tick) {
			continue
		}
		_, _, err := rp.env.Cfg.Store.Get(key)
		if d, damaged := rows.AsDamage(err); damaged && d.Matches != nil && d.Matches(value) {
			rp.host.Disk.Add([]rows.Op{{Kind: rows.Put, Key: key, Value: value}}, false, nil)
		}
	}
}

// fits reports whether a response is well-formed, and of this group's partitions.
func (rp *repairer) fits(m *messages.RepairResponse) bool {
	return rows.Count(m.GetApplied()) == rp.state.Count() && !slices.ContainsFunc(m.GetRanges(), func(r *messages.RowRange) bool {
		return rp.state.PartitionAt(r.GetPartition()) == nil || len(r.GetKeys()) != len(r.GetValues())
	})
}

// allowsFlush reports whether rows may be written now. It cancels a replacement that no longer matches the log.
func (rp *repairer) allowsFlush() bool {
	if rp.round == nil {
		return true
	}
	if !rp.round.answered {
		return !rp.late
	}
	r := rp.state.Replacement()
	if r == nil {
		return true
	}
	// The applied row gets the newest configuration, so the write must include its entry.
	index := r.Applied.GetIndex()
	if rp.state.Splitting() || rp.roster.conf.changedAt > index ||
		(rp.state.ReplacementDue() && rp.raft.log.TermOf(index) != r.Applied.GetTerm()) {
		rp.endRound()
		return true
	}
	// An earlier write of the same entry must not be mistaken for this one.
	return !rp.state.ReplacementDue() || rp.state.Stored == rp.state.Base.GetIndex()
}

// warn logs the repairs that have stalled.
func (rp *repairer) warn() {
	if rp.env.Tick < rp.warnAt {
		return
	}
	if stalled := rp.sorted(func(r *shared.Repair) bool { return r.Stalled(rp.env.Tick) }); len(stalled) > 0 {
		rp.warnAt = rp.env.Tick + stalledWarnTicks
		rp.env.Logger.Error("no other replica has supplied damaged data (RM-0108); keep the data directories, and see 'ringmaster status'",
			"count", len(stalled), "data", stalled[0].Subject(), "cause", stalled[0].Cause)
	}
}

// Peers returns the nodes that may have other replicas of the group. The member need not be loaded.
func (mb *Member) Peers() []string {
	nodes := slices.Compact(slices.Sorted(maps.Values(mb.roster.peers.node)))
	return slices.DeleteFunc(nodes, func(node string) bool { return node == mb.env.Cfg.NodeID })
}

// Receiving reports whether the next generation of the rows has a part of a snapshot.
func (mb *Member) Receiving() bool { return mb.receiver.incoming != nil }
