package workflows

import (
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/internal/verify/committed"
	"github.com/ringmaster/ringmaster/messages/runpb"
)

// recently is longer than the delay between two attempts of a compensation.
const recently = 70 * time.Second

// Stop is the command with which an operator brings a busy run to its end.
type Stop struct {
	Run     actors.ActorID
	Method  string
	Request proto.Message
}

// Busy returns a Stop for each open run that has recently taken a step.
func Busy(log *committed.Log) (stops []Stop) {
	stepped := func(t *committed.Turn) bool {
		return t.At > log.World.Now()-int64(recently) && t.Message.GetState() != nil
	}
	for _, id := range log.Actors() {
		if !log.IsWorkflow(id.Kind) || !slices.ContainsFunc(log.Turns()[id], stepped) {
			continue
		}
		switch info := State(log.Stored(id)).GetInfo(); {
		case info == nil || info.GetEnded() || info.GetParked() != nil:
		case len(info.GetWaiting()) == 1 && info.GetWaiting()[0].GetCompensates() != "" && info.GetWaiting()[0].GetFailure() != nil:
			stops = append(stops, Stop{id, Retry, &runpb.RetryRequest{Skip: true}})
		default:
			stops = append(stops, Stop{id, Cancel, &runpb.CancelRequest{}})
		}
	}
	return stops
}
