package runlist

import (
	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages/runpb"
)

// MayHaveMapped reports whether an actor is a run whose maps may have left items in other partitions. That includes
// any deleted run of a workflow with tasks.
func MayHaveMapped(b *actors.Behavior, key string, state *runpb.Run) bool {
	return IsWorkflow(b) && len(b.Works()) > 0 && !state.GetNoItems() && !protocol.IsMapWorker(key)
}

// Origins returns the runs that have given a run its data, as KIND/ID: its parent, or the source of a fork.
func Origins(kind string, state *runpb.Run) (names []string) {
	if parent := state.GetInfo().GetParent(); parent != "" {
		names = append(names, parent)
	}
	if source := state.GetInfo().GetForkedFrom(); source != nil {
		names = append(names, kind+"/"+source.GetId())
	}
	return names
}
