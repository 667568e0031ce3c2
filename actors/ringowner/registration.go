package ringowner

import (
	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/messages"
)

// membership is what the owner knows about the nodes that report to it.
type membership struct {
	reports  map[string]*report
	contacts map[string]*contact
	// justReported are the members that reported since the last tick.
	justReported []*contact
}

// report is a node's newest report.
type report struct {
	*messages.NodeReport
	at int64
	// refused is the entry that the table rejected. It is not retried on the same table,
	// unless it may replace another member.
	refused  *messages.Member
	replaces string
}

// onReport handles a node's report. An inactive owner ignores it; the next report arrives
// within a second.
func (o *owner) onReport(m *messages.NodeReport) {
	id := m.GetMember().GetNodeId()
	if !o.active || id == "" {
		return
	}
	r := o.reports[id]
	if r == nil {
		r = &report{}
		o.reports[id] = r
	}
	if r.NodeReport != nil && m.GetMember().GetBoot() < r.GetMember().GetBoot() {
		return
	}
	r.NodeReport, r.at = m, o.now
	o.recordReport(id, m)
	for _, rep := range m.GetReplicas() {
		o.loads.update(rep, o.now)
	}
	o.balance.settle(o, m)
	if o.table == nil {
		return
	}
	switch epoch := o.table.GetEpoch(); {
	case m.GetEpoch() < epoch:
		o.sendTable(id)
	case m.GetEpoch() > epoch:
		o.stale = true
	}
	o.register(r)
}

// register updates a node's entry in the table, one node at a time. The other nodes
// follow with their next reports.
func (o *owner) register(r *report) {
	member := r.GetMember()
	entry := ring.MemberByID(o.table, member.GetNodeId())
	if o.registering != 0 || o.pending != nil || o.stale || proto.Equal(entry, member) || isOutdated(member, entry) {
		return
	}
	replaces := o.replaced(member)
	if r.refused != nil && proto.Equal(r.refused, member) && r.replaces == replaces {
		return
	}
	r.replaces = replaces
	o.registering = max(o.now, 1)
	o.ask(Register.Name(), &messages.RegisterMemberRequest{Member: member, Replaces: replaces}, answer{member: proto.CloneOf(member)})
}

// replaced returns the silent member whose name a new node has taken. Empty: the name is
// free, or its owner is alive.
func (o *owner) replaced(member *messages.Member) string {
	other := ring.MemberByName(o.table, member.GetName())
	if other == nil || other.GetNodeId() == member.GetNodeId() || o.reporting(other.GetNodeId()) {
		return ""
	}
	if o.silentFor(other.GetNodeId()) <= 2*o.cfg.Limits.ReportAge {
		return "" // it may not have reported to the new owner yet
	}
	return other.GetNodeId()
}

// onRegistered handles the table's reply to a node's entry.
func (o *owner) onRegistered(member *messages.Member, reply *messages.Reply) {
	o.registering = 0
	switch reply.GetCode() {
	case messages.Code_CODE_OK:
		o.observe(Event{Kind: Registered, Node: member.GetNodeId()})
		o.cfg.Logger.Info("member registered", "peer", member.GetNodeId(), "name", member.GetName(), "boot", member.GetBoot())
		o.stale = true
		o.load()
	case messages.Code_CODE_REJECTED:
		if r := o.reports[member.GetNodeId()]; r != nil {
			r.refused = member
		}
		o.observe(Event{Kind: RegisterRefused, Node: member.GetNodeId(), Detail: reply.GetRejection().GetCode()})
		o.cfg.Logger.Warn("member registration rejected", "peer", member.GetNodeId(), "name", member.GetName(),
			"code", reply.GetRejection().GetCode(), "reason", reply.GetRejection().GetMessage())
	default:
		// The node's next report causes another attempt.
		o.stale = true
	}
}
