package node

import (
	"github.com/asynkron/protoactor-go/actor"

	"github.com/ringmaster/ringmaster/actors/ringowner"
	"github.com/ringmaster/ringmaster/messages"
)

// announceCrashes sends crash records to some nodes, unless there are none. Programs before level 4
// ignore them.
func (r *root) announceCrashes(ctx actor.Context, records *messages.CrashRecords, nodes func() []string) {
	if records == nil {
		return
	}
	for _, node := range nodes() {
		ctx.Request(actor.NewPID(node, ringowner.NodeName), &messages.MasterAnnounce{Crashes: records})
	}
}
