package cluster

import (
	"context"
	"log/slog"
	"slices"
	"time"

	"github.com/asynkron/protoactor-go/actor"
)

// newSystem returns the actor system of a node. The address is set before any actor is
// spawned, because a PID keeps the address that it was created with.
func newSystem(nodeID string, logger *slog.Logger) *actor.ActorSystem {
	quiet := slog.New(atLeast{logger.Handler(), slog.LevelWarn}).With("part", "actors")
	system := actor.NewActorSystem(
		actor.WithLoggerFactory(func(*actor.ActorSystem) *slog.Logger { return quiet }),
		// Replies to callers that left are normal, and not worth the goroutine that
		// protoactor keeps for a second to count them.
		actor.WithDeadLetterRequestLogging(false),
		actor.WithDeadLetterThrottleInterval(time.Millisecond),
	)
	system.ProcessRegistry.Address = nodeID
	shrinkRegistry(system.ProcessRegistry.LocalPIDs)
	return system
}

// shrinkRegistry keeps one of the registry's 1,024 buckets, which has 32 locks. Only the engine's actors have PIDs, and each
// garbage collection would visit the 32,000 maps of the other buckets.
func shrinkRegistry(r *actor.SliceMap) {
	for _, bucket := range r.LocalPIDs[1:] {
		bucket.IterCb(r.LocalPIDs[0].Set)
	}
	r.LocalPIDs = slices.Clone(r.LocalPIDs[:1])
}

// atLeast drops records below a level: what protoactor logs at Info matters only to its
// authors.
type atLeast struct {
	slog.Handler
	level slog.Level
}

// Enabled implements slog.Handler.
func (h atLeast) Enabled(ctx context.Context, level slog.Level) bool {
	return level >= h.level && h.Handler.Enabled(ctx, level)
}

// WithAttrs implements slog.Handler.
func (h atLeast) WithAttrs(attrs []slog.Attr) slog.Handler {
	return atLeast{h.Handler.WithAttrs(attrs), h.level}
}

// WithGroup implements slog.Handler.
func (h atLeast) WithGroup(name string) slog.Handler {
	return atLeast{h.Handler.WithGroup(name), h.level}
}
