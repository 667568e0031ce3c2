package replica

import (
	"bytes"
	"cmp"
	"slices"

	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// examplesMax limits the examples in a report, which a node sends every second.
const examplesMax = 5

// DamageReport sums up the damage that the store has recorded; nil if there is none. It is called on the loop.
func (h *Host) DamageReport() *messages.DamageReport {
	all := rows.RecordedDamage(h.node.Cfg.Store)
	if len(all) == 0 || h.node.Planted("damage-forgotten") {
		return nil
	}
	report := &messages.DamageReport{Count: uint64(len(all))}
	var lost, stalled, other []rows.Damage
	replicated, _ := rows.ReplicatedSpan()
	for _, d := range all {
		if bytes.Compare(d.From, replicated) < 0 {
			report.NodeRecords = true
		}
	}
	h.eachPresent(func(r *Replica) {
		if report.GetNodeRecords() || r.isDamaged(all) {
			report.Groups = append(report.Groups, r.env.Group.First())
		}
		for _, repair := range r.env.Repairs {
			if repair.Lost {
				lost = append(lost, repair.Damage)
			} else if repair.Stalled(r.env.Tick) {
				stalled = append(stalled, repair.Damage)
			}
		}
	})
	slices.Sort(report.Groups)
	report.Lost, report.Unrepaired = uint64(len(lost)), uint64(len(lost)+len(stalled))
	report.Count = max(report.GetCount(), report.GetUnrepaired()) // a range has one repair in each partition
	if report.GetUnrepaired() == 0 {
		other = slices.Clone(all[:min(len(all), examplesMax)])
	}
	for _, list := range [][]rows.Damage{lost, stalled, other} {
		slices.SortFunc(list, func(a, b rows.Damage) int { return bytes.Compare(a.From, b.From) })
		for _, d := range list[:min(len(list), examplesMax-len(report.GetExamples()))] {
			report.Examples = append(report.Examples, d.Subject())
		}
	}
	return report
}

// eachPresent visits the replicas whose actors run, in no order.
func (h *Host) eachPresent(f func(*Replica)) {
	h.eachLoop(func(l *loopHost) {
		for _, r := range l.present {
			f(r)
		}
	})
}

// isDamaged reports whether some damage is in the replica's log or rows.
func (r *Replica) isDamaged(all []rows.Damage) bool {
	if !r.member.Loaded() {
		return r.entry != nil
	}
	return slices.ContainsFunc(r.spans(), func(s span) bool {
		return slices.ContainsFunc(all, func(d rows.Damage) bool { return d.Overlaps(s.from, s.to) })
	})
}

// span is the keys with from <= key < to.
type span struct{ from, to []byte }

func spanOf(from, to []byte) span { return span{from, to} }

// spans returns the log and the rows of a loaded replica.
func (r *Replica) spans() []span {
	spans := []span{spanOf(rows.LogSpan(r.env.Group.First())), spanOf(r.state.Span(r.state.Base.GetGeneration()))}
	if r.member.Receiving() {
		spans = append(spans, spanOf(r.state.Span(r.state.Staging())))
	}
	return spans
}

// DeleteUnusedDamage ends the damage between the replicas of a node, where a damaged range has covered no row
// that is in use. stored must be all replicas that are in the store. It is called on the loop.
func (h *Host) DeleteUnusedDamage(stored []*messages.ReplicaRow) {
	if len(rows.RecordedDamage(h.node.Cfg.Store)) == 0 {
		return
	}
	// A replica must not begin to use a range between the look at its rows and the deletion.
	h.withLoopsStopped(h.loops[1:], func() { h.deleteUnusedDamage(stored) })
}

// withLoopsStopped calls f while some loops are stopped. What f writes precedes their next writes.
func (h *Host) withLoopsStopped(loops []*loopHost, f func()) {
	if len(loops) > 0 {
		h.visit(loops[0], func(*loopHost) { h.withLoopsStopped(loops[1:], f) })
		return
	}
	f()
	if len(h.loops) > 1 {
		h.members.Disk.Submit()
	}
}

func (h *Host) deleteUnusedDamage(stored []*messages.ReplicaRow) {
	all := rows.RecordedDamage(h.node.Cfg.Store)
	from, end := rows.ReplicatedSpan()
	used := []span{{end, end}}
	for _, row := range stored {
		g := protocol.GroupOf(row)
		r := h.loopOf(g).replicas[g]
		if r == nil || r.state.Splitting() || r.state.Count() != int(row.GetOthers())+1 {
			return // it is unknown which rows are in use
		}
		used = append(used, r.spans()...)
	}
	slices.SortFunc(used, func(a, b span) int { return cmp.Or(bytes.Compare(a.from, b.from), bytes.Compare(a.to, b.to)) })
	for _, s := range used {
		if bytes.Compare(from, s.from) < 0 {
			for _, d := range rows.DamageIn(all, from, s.from) {
				h.members.Disk.Add([]rows.Op{d.Deletion()}, false, nil)
			}
		}
		from = s.to
	}
}
