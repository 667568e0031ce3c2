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
func (f *finalChecks) checkService() {
	served := slices.DeleteFunc(slices.Clone(f.served()), func(b *actors.Behavior) bool { return actors.ReservedKind(b.Kind()) })
	if len(served) == 0 {
		return
	}
	c := f.clients.add(f.director)
	c.Typical()
	c.Patience(answerTime)
	for _, h := range f.fleet.Hosts {
		if ring.MemberByID(f.fleet.Ring.Table(), h.ID) == nil || !f.fleet.Ring.Takes(f.fleet.Ring.Table(), h.ID) {
			continue
		}
		c.Only(h.Index)
		for i := range f.cfg.Partitions {
			kind := served[(h.Index+i)%len(served)].Kind()
			partition := uint64(i + 1)
			reply := c.ask(&messages.Call{Kind: kind, Key: f.cfg.keyIn("sim.unused", kind, partition), Delete: true})
			if reply.GetCode() != messages.Code_CODE_OK {
				f.journal.Violate(guaranteeAnswers, "node %d does not serve a new %s in partition %d: %v; last answer: %s",
					h.Index, kind, partition, actors.FromReply(reply), c.heard.GetMessage())
				return
			}
		}
	}
}
