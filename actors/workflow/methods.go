package workflow

import (
	"google.golang.org/protobuf/types/known/emptypb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages/runpb"
)

// methods makes the tokens of the methods that all workflows have. Its value is the kind.
type methods string

const startMethod = "Start"

func (k methods) cancel() actors.Command[*runpb.CancelRequest, *runpb.Info] {
	return actors.NewCommand[*runpb.CancelRequest, *runpb.Info](string(k), "Cancel")
}

func (k methods) retry() actors.Command[*runpb.RetryRequest, *runpb.Info] {
	return actors.NewCommand[*runpb.RetryRequest, *runpb.Info](string(k), "Retry")
}

func (k methods) status() actors.Query[*runpb.StatusRequest, *runpb.Info] {
	return actors.NewQuery[*runpb.StatusRequest, *runpb.Info](string(k), "Status")
}

func (k methods) timeline() actors.Query[*runpb.TimelineRequest, *runpb.Timeline] {
	return actors.NewQuery[*runpb.TimelineRequest, *runpb.Timeline](string(k), "Timeline")
}

func (k methods) launch() actors.Command[*runpb.Launch, *emptypb.Empty] {
	return actors.NewInternalCommand[*runpb.Launch, *emptypb.Empty](string(k), "Launch")
}

func (k methods) tick() actors.Command[*runpb.Launch, *emptypb.Empty] {
	return actors.NewInternalCommand[*runpb.Launch, *emptypb.Empty](string(k), "Tick")
}

func (k methods) cancelChild() actors.Command[*runpb.CancelChild, *emptypb.Empty] {
	return actors.NewInternalCommand[*runpb.CancelChild, *emptypb.Empty](string(k), "CancelChild")
}

func (k methods) childEnded() actors.Command[*runpb.Info, *emptypb.Empty] {
	return actors.NewInternalCommand[*runpb.Info, *emptypb.Empty](string(k), "ChildEnded")
}

func (k methods) stepEnded() actors.Command[raw, *emptypb.Empty] {
	return actors.NewInternalCommand[raw, *emptypb.Empty](string(k), "StepEnded")
}

func (k methods) wake() actors.Command[*emptypb.Empty, *emptypb.Empty] {
	return actors.NewInternalCommand[*emptypb.Empty, *emptypb.Empty](string(k), "Wake")
}

// Signals are commands too, so the following methods have names that no signal is likely to have.

func (k methods) erase() actors.Command[*runpb.EraseRequest, *emptypb.Empty] {
	return actors.NewCommand[*runpb.EraseRequest, *emptypb.Empty](string(k), protocol.EraseRunMethod)
}

func (k methods) lastRunChecked() actors.Command[*runpb.Info, *emptypb.Empty] {
	return actors.NewInternalCommand[*runpb.Info, *emptypb.Empty](string(k), "LastRunChecked")
}

func (k methods) startItem() actors.Command[*runpb.StartItem, *emptypb.Empty] {
	return actors.NewInternalCommand[*runpb.StartItem, *emptypb.Empty](string(k), protocol.StartMapItemMethod)
}

func (k methods) stopItems() actors.Command[*runpb.StopItems, *emptypb.Empty] {
	return actors.NewInternalCommand[*runpb.StopItems, *emptypb.Empty](string(k), "StopMapItems")
}

func (k methods) itemReturned() actors.Command[raw, *emptypb.Empty] {
	return actors.NewInternalCommand[raw, *emptypb.Empty](string(k), "MapItemReturned")
}

func (k methods) itemEnded() actors.Command[*runpb.ItemEnded, *emptypb.Empty] {
	return actors.NewInternalCommand[*runpb.ItemEnded, *emptypb.Empty](string(k), "MapItemEnded")
}
