package node

import (
	"fmt"
	"log/slog"
	"slices"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/loop"
	"github.com/ringmaster/ringmaster/actors/replica"
	"github.com/ringmaster/ringmaster/actors/supervisor"
	"github.com/ringmaster/ringmaster/internal/protocol"
)

// children spawns and finds the actors that the root supervises.
type children struct {
	supervisor.Children
	loops  *loops
	logger *slog.Logger
}

func (c *children) props(l *loop.Loop, produce actor.Producer) *actor.Props {
	guarded := supervisor.Guard(produce, func(who *actor.PID, reason any) {
		c.logger.Error("actor panicked while stopping", "actor", who.GetId(), "reason", fmt.Sprint(reason))
	})
	return actor.PropsFromProducer(guarded, call.OnLoop(l))
}

func (c *children) spawn(ctx actor.Context, name string, props *actor.Props) *actor.PID {
	pid, err := c.Children.Spawn(ctx, name, props)
	if err != nil {
		c.logger.Error("cannot spawn actor", "actor", name, "error", err)
		return nil
	}
	return pid
}

// hasChild reports whether the supervisor has a child of this name, running or not.
func (c *children) hasChild(name string) bool {
	return slices.ContainsFunc(c.Statuses(), func(s supervisor.Status) bool { return s.Name == name })
}

func replicaName(g protocol.GroupID) string { return replica.Name(g.First()) }

func (c *children) toReplica(ctx actor.Context, g protocol.GroupID, m any) {
	if pid, ok := c.PID(replicaName(g)); ok {
		ctx.Send(pid, m)
	}
}
