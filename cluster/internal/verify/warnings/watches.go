package warnings

import (
	"fmt"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/coverage"
	"github.com/ringmaster/ringmaster/cluster/internal/verify/committed"
	"github.com/ringmaster/ringmaster/internal/protocol"
)

// checkWatches finds actors that were reported as gone, although the watching turn had just started them.
func (c *checker) checkWatches() {
	previous := map[actors.ActorID]*committed.Turn{}
	for _, t := range c.log.Ordered() {
		start := previous[t.Actor]
		if !protocol.IsRelationMethod(t.Method) {
			previous[t.Actor] = t
		}
		if t.Method != protocol.WatchMethod || start == nil || start.Origin != t.Origin || !reportsGone(t) {
			continue
		}
		if start.Message.GetRejection() == nil && start.Message.GetState() == nil {
			c.warn(t.Actor, coverage.Warning{
				Code: codeEmptyChild, Handler: start.Method, Detail: "watched by " + t.Origin.Actor.String(),
				Text: fmt.Sprintf("%s.%s stored nothing, so the watch that followed it reported Gone", t.Actor.Kind, start.Method),
				Fix:  "An actor without a state, bucket, timer or task does not exist: set a field of its state.",
			})
		}
	}
}

func reportsGone(t *committed.Turn) bool {
	sends := t.Message.GetSends()
	n := &actors.Notice{}
	return len(sends) > 0 && proto.Unmarshal(sends[0].GetPayload(), n) == nil && n.GetChange() == actors.Gone
}
