package ringowner

import (
	"time"

	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/messages"
)

// raiseClusterLevel raises the feature level when every member supports a higher one.
func (o *owner) raiseClusterLevel() bool {
	if len(o.table.GetMembers()) == 0 {
		return false
	}
	least := o.table.GetMembers()[0].GetLevel()
	for _, m := range o.table.GetMembers() {
		least = min(least, m.GetLevel())
	}
	if least <= o.table.GetLevel() {
		return false
	}
	return o.command(RaiseLevel.Name(), &messages.RaiseLevelRequest{Level: least}, func() { o.observe(Event{Kind: Level, Epoch: uint64(least)}) })
}

// awaitSteps is how many times the owner records the time since an upgrade: hourly by default. A
// new owner loses at most one of these steps.
const awaitSteps = 24

// finalizeUpgrade finalizes an upgrade after FinalizeAfter without a downgrade.
func (o *owner) finalizeUpgrade() bool {
	level, after := ring.CommonLevel(o.table.GetMembers()), int64(o.cfg.Limits.FinalizeAfter)
	if level <= ring.Finalized(o.table) || after < 0 {
		o.upgradeSeen = 0
		return false
	}
	if o.upgradeSeen == 0 {
		o.upgradeSeen = max(o.now, 1)
	}
	passed := o.now - o.upgradeSeen
	waited := o.table.GetUpgrade().GetWaited() + passed
	switch {
	case waited >= after:
		if !o.allReport() {
			return false // a node that is down may be about to return to the older program
		}
		reason := "every member has run a newer program for " + time.Duration(waited).Round(time.Second).String()
		return o.command(Finalize.Name(), &messages.FinalizeUpgradeRequest{Level: level, Reason: reason}, func() { o.upgradeSeen = 0 })
	case passed >= max(after/awaitSteps, 1):
		at := o.now
		return o.command(AwaitUpgrade.Name(), &messages.AwaitUpgradeRequest{Waited: waited}, func() { o.upgradeSeen = at })
	}
	return false
}

func (o *owner) allReport() bool {
	for _, m := range o.table.GetMembers() {
		if !o.reporting(m.GetNodeId()) {
			return false
		}
	}
	return true
}
