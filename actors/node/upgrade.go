package node

import (
	"github.com/asynkron/protoactor-go/actor"
	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors/fault"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/messages"
)

// prepared reports that the store is marked for a level.
type prepared struct{ level uint32 }

// atLevel returns a node's own entry while its store is marked for a level.
func atLevel(self *messages.Member, level uint32) *messages.Member {
	self = proto.CloneOf(self)
	self.NewestLevel = ring.NewestLevel(self)
	self.Level = min(self.GetNewestLevel(), max(level, ring.FirstLevel))
	return self
}

// prepare marks the store after an upgrade was finalized, so that older programs refuse
// to open it. The mark is submitted before anything that follows from the table, and
// writes take effect in order.
func (r *root) prepare(ctx actor.Context) {
	level := min(ring.Finalized(r.table), r.cfg.Self.GetNewestLevel())
	if level <= max(r.marked, r.cfg.Self.GetLevel()) {
		return
	}
	r.marked = level
	fault.Here(r.cfg.Faults, "node.prepare")
	system := r.cfg.System.Root
	self := ctx.Self()
	r.cfg.Identities.SubmitIdentity(func(id *messages.Identity) { id.Level = max(id.GetLevel(), level) }, func(err error) {
		if err == nil { // a store that fails reports this itself
			system.Send(self, &prepared{level})
		}
	})
}

// onPrepared reports the node's new level to the ring owner immediately.
func (r *root) onPrepared(ctx actor.Context, m *prepared) {
	r.cfg.Self = atLevel(r.cfg.Self, m.level)
	r.cfg.Logger.Info("store marked for the new feature level; older programs can no longer open it", "level", m.level)
	r.startReport(ctx)
}
