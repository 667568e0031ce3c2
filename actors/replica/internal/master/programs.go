package master

import (
	"slices"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/internal/feature"
	"github.com/ringmaster/ringmaster/internal/protocol"
)

// programs compares the program of this node with those of the others.
type programs struct{ node *shared.Node }

// kindsOf returns the kinds that another node serves; empty if they are unknown.
func (p programs) kindsOf(node string) []string {
	if p.node.Cfg.KindsOf == nil || node == p.node.Cfg.NodeID {
		return nil
	}
	return p.node.Cfg.KindsOf(node)
}

// replies returns why a turn cannot ask for replies to its sends, or nil if it can. Nodes that
// support only the first feature level would lose them.
func (p programs) replies() *actors.Error {
	return p.require(feature.Replies, "schedules (actors.Cron, actors.AtMost) and replies to sends (actors.ReplyTo)")
}

// taskOptions returns why a turn cannot start a workflow, erase its actor, label or cancel tasks or take
// their reports, or nil if it can.
func (p programs) taskOptions() *actors.Error {
	if p.node.Writes(feature.TaskOptions) {
		return nil
	}
	return p.require(feature.TaskOptions,
		"workflows, Tx.Erase, and the labels, cancellation and progress of tasks (actors.Labeled, Task.Cancel, actors.OnProgress)")
}

// builtins returns why admins cannot store the data of actors, or nil if they can. A node of an older
// release might pass such a call on from any caller.
func (p programs) builtins() *actors.Error {
	if p.node.Writes(feature.StoredStates) {
		return nil
	}
	return p.require(feature.StoredStates, "imports of states, restores of single actors and upgrades of stored actors")
}

// require returns the error of a turn that uses a feature, or nil if the cluster allows it.
func (p programs) require(f feature.Feature, features string) *actors.Error {
	table := p.node.Table()
	switch {
	case f.InUse(table):
		return nil
	case f.Finalized(table):
		return &actors.Error{
			Code: actors.CodeOverloaded, RetryAfter: 100 * time.Millisecond,
			Message: "the nodes are preparing their stores for " + features + "; retry in a moment",
		}
	}
	return &actors.Error{
		Code:    actors.CodeFailed,
		Message: features + " " + protocol.NeedFinalizedUpgrade,
	}
}

// versionOf is the version of a behavior on another node; 0: unknown.
func (p programs) versionOf(node, kind string) uint64 {
	if p.node.Cfg.VersionOf == nil {
		return 0
	}
	return p.node.Cfg.VersionOf(node, kind)
}

// lacks reports whether another node lacks a kind that this node serves, or has an older version of that kind.
func (p programs) lacks(node string, kinds []string, kind string) bool {
	version := p.versionOf(node, kind)
	return !actors.ReservedKind(kind) &&
		(!slices.Contains(kinds, kind) || (version > 0 && version < p.node.Cfg.Behaviors[kind].Version()))
}

// servesMore reports whether another node has a kind, or a version of it, that this node lacks, and also
// everything that this node serves.
func (p programs) servesMore(node, kind string) bool {
	kinds := p.kindsOf(node)
	for own := range p.node.Cfg.Behaviors {
		if p.lacks(node, kinds, own) {
			return false
		}
	}
	if b := p.node.Cfg.Behaviors[kind]; b != nil {
		return p.versionOf(node, kind) > b.Version()
	}
	return slices.Contains(kinds, kind)
}

// nodesWith names the members that serve a kind.
func (p programs) nodesWith(kind string) []string {
	var names []string
	for _, m := range p.node.Table().GetMembers() {
		if slices.Contains(p.kindsOf(m.GetNodeId()), kind) {
			names = append(names, m.GetName())
		}
	}
	slices.Sort(names)
	return names
}

// hasPresence reports whether clients can join one of this node's kinds.
func (p programs) hasPresence() bool {
	for _, b := range p.node.Cfg.Behaviors {
		if b.JoinMethod() != nil {
			return true
		}
	}
	return false
}
