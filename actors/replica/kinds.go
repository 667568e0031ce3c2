package replica

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/internal/mode"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/messages"
)

// During a rolling upgrade, some nodes have a kind or a behavior version that others lack. A
// master without one that its partition needs transfers its mastership to a replica whose
// node has it, and has all kinds and versions of this node. Masterships therefore move in
// one direction only.

// transferForKindTicks is how long such a master waits before it asks another slave to take
// over.
const transferForKindTicks = 20

// kindsOf are the kinds that another node serves; empty: unknown.
func (h *Host) kindsOf(node string) []string {
	if h.node.Cfg.KindsOf == nil || node == h.node.Cfg.NodeID {
		return nil
	}
	return h.node.Cfg.KindsOf(node)
}

// replies returns why a turn cannot ask for replies to its sends; nil: it can. Programs of
// the first level would lose them.
func (h *Host) replies() *actors.Error {
	table := h.node.Table()
	switch {
	case ring.Allows(table, ring.Level2):
		return nil
	case ring.Finalized(table) >= ring.Level2:
		return &actors.Error{
			Code: actors.CodeOverloaded, RetryAfter: 100 * time.Millisecond,
			Message: "the nodes are preparing their stores for schedules and replies to sends (actors.ReplyTo); retry in a moment",
		}
	}
	return &actors.Error{
		Code:    actors.CodeFailed,
		Message: "schedules (actors.Cron, actors.AtMost) and replies to sends (actors.ReplyTo) need a finalized upgrade: once every node runs the new version, run 'ringmaster upgrade finalize'",
	}
}

// versionOf is the version of a behavior on another node; 0: unknown.
func (h *Host) versionOf(node, kind string) uint64 {
	if h.node.Cfg.VersionOf == nil {
		return 0
	}
	return h.node.Cfg.VersionOf(node, kind)
}

// lacks reports whether another node lacks a kind of this one, or has an older version of it.
func (h *Host) lacks(node string, kinds []string, kind string) bool {
	version := h.versionOf(node, kind)
	return !actors.ReservedKind(kind) && (!slices.Contains(kinds, kind) || version > 0 && version < h.node.Cfg.Behaviors[kind].Version())
}

// servesMore reports whether a node has a kind or a version of it that this one lacks, and all
// of its own.
func (h *Host) servesMore(node, kind string) bool {
	kinds := h.kindsOf(node)
	for own := range h.node.Cfg.Behaviors {
		if h.lacks(node, kinds, own) {
			return false
		}
	}
	if b := h.node.Cfg.Behaviors[kind]; b != nil {
		return h.versionOf(node, kind) > b.Version()
	}
	return slices.Contains(kinds, kind)
}

// nodesWith names the members that serve a kind.
func (h *Host) nodesWith(kind string) []string {
	if h.node.Cfg.Table == nil {
		return nil
	}
	var names []string
	for _, m := range h.node.Cfg.Table().GetMembers() {
		if slices.Contains(h.kindsOf(m.GetNodeId()), kind) {
			names = append(names, m.GetName())
		}
	}
	slices.Sort(names)
	return names
}

// successorFor is the next voter that can master actors of a kind; 0: none can.
func (m *master) successorFor(kind string) uint64 {
	r, ids := m.r, m.r.conf.voters()
	for i := range ids {
		id := ids[(m.transferTries+i)%len(ids)]
		if node := r.peers.node[id]; id != r.env.ID && r.active(id) && !r.nodes.stopping[node] && !r.nodes.drained[node] && r.host.servesMore(node, kind) {
			return id
		}
	}
	return 0
}

// transferForKind transfers the mastership if this node lacks a kind or a behavior version that
// the partition has actors of, or a kind that was called.
func (m *master) transferForKind() {
	r := m.r
	if !m.mode.Allows(mode.HandOn) || r.env.Tick < r.transfers.handOnAt {
		return
	}
	needed := slices.Sorted(maps.Keys(m.wanted))
	for _, k := range r.rows.Base.GetKinds() {
		needed = append(needed, k.GetKind())
	}
	needed = slices.DeleteFunc(needed, func(kind string) bool { return r.env.Cfg.Behaviors[kind] != nil })
	for _, k := range m.newer.kinds {
		needed = append(needed, k.name)
	}
	for _, kind := range needed {
		id := m.successorFor(kind)
		if id == 0 {
			continue
		}
		m.transferTries++
		r.transfers.handOnAt = r.env.Tick + transferForKindTicks
		if r.transfers.start(id); r.transfers.current != nil {
			r.env.Logger.Info("this node lacks an actor kind or its newest version; transferring mastership", "kind", kind, "node", r.peers.node[id])
			r.env.Wake()
			return
		}
	}
}

// keepsFrom reports whether a replica's node lacks a kind or a version that the partition has
// actors of and that this node serves. Such a node gets no mastership for balance.
func (r *Replica) keepsFrom(id uint64) bool {
	node := r.peers.node[id]
	kinds := r.host.kindsOf(node)
	return len(kinds) > 0 && slices.ContainsFunc(r.rows.Base.GetKinds(), func(k *messages.KindVersion) bool {
		return r.env.Cfg.Behaviors[k.GetKind()] != nil && r.host.lacks(node, kinds, k.GetKind()) && r.host.versionOf(node, k.GetKind()) < max(k.GetVersion(), 1)
	})
}

// serveElsewhere answers a call to a kind that only other nodes serve. False: no linked
// node serves it.
func (m *master) serveElsewhere(t *turn) bool {
	kind := t.req.Call.GetKind()
	successor, nodes := m.successorFor(kind), m.r.host.nodesWith(kind)
	if successor == 0 && len(nodes) == 0 {
		return false
	}
	if m.wanted == nil {
		m.wanted = map[string]bool{}
	}
	first := !m.wanted[kind]
	m.wanted[kind] = true
	if successor != 0 {
		m.transferForKind()
		m.abandon(t, &messages.Reply{Code: messages.Code_CODE_NOT_MASTER}) // the next master gets it
		return true
	}
	if first {
		m.r.env.Logger.Warn("no node with a replica of the partition serves a kind; its calls fail and sends to it wait; upgrade this node", "kind", kind, "served_by", nodes)
	}
	reply := &messages.Reply{Code: messages.Code_CODE_NOT_FOUND, Message: fmt.Sprintf(
		"no behavior of kind %q on this node, the master of partition %d; %s: run the same program on every node", kind, t.pt.Number, haveIt(nodes))}
	if t.req.Call.GetCause() != nil {
		// A send waits for the upgrade, however long that takes.
		waitForProgram(reply)
	}
	m.conclude(t, reply)
	return true
}

// waitForProgram turns a refusal into one that makes a send, timer or task wait.
func waitForProgram(reply *messages.Reply) *messages.Reply {
	reply.Code, reply.RetryAfterMs, reply.NeedsProgram = messages.Code_CODE_OVERLOADED, 1000, true
	return reply
}

// haveIt names the nodes that serve a kind.
func haveIt(nodes []string) string {
	if len(nodes) == 1 {
		return nodes[0] + " has it"
	}
	return strings.Join(nodes, ", ") + " have it"
}
