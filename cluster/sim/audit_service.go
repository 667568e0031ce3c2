package sim

import (
	"slices"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/messages"
)

// guaranteeAnswers holds once the faults have ended, whatever the cluster reports about its health.
const guaranteeAnswers = "a healed cluster answers"

// checkService checks that every member gets a command committed in every partition, including
// those that the workload left alone. It deletes actors that don't exist: that works for any kind,
// and changes nothing that a test can see.
func (w *World) checkService() {
	served := slices.DeleteFunc(slices.Clone(w.cfg.Behaviors), func(b *actors.Behavior) bool { return actors.ReservedKind(b.Kind()) })
	if len(served) == 0 {
		return
	}
	c := w.newClient(w.director)
	c.Typical()
	c.Patience(answerTime)
	for _, h := range w.hosts {
		if ring.MemberByID(w.ring.table, h.id) == nil || !w.takes(w.ring.table, h.id) {
			continue
		}
		c.Only(h.index)
		for i := range w.cfg.Partitions {
			kind, partition := served[(h.index+i)%len(served)].Kind(), uint64(i+1)
			reply := c.ask(&messages.Call{Kind: kind, Key: w.keyIn("sim.unused", kind, partition), Delete: true})
			if reply.GetCode() != messages.Code_CODE_OK {
				w.violate(guaranteeAnswers, "node %d does not serve a new %s in partition %d: %v; last answer: %s",
					h.index, kind, partition, actors.FromReply(reply), c.heard.GetMessage())
				return
			}
		}
	}
}
