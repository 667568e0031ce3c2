package ringowner

import (
	"time"

	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/messages"
)

// upgrade finalizes upgrades and raises the cluster's feature level.
type upgrade struct {
	*env
	cluster *clusterState
	// seen is when the wait for the end of an upgrade was last recorded; 0: no upgrade is in
	// progress.
	seen int64
}

// raiseLevel raises the feature level when every member supports a higher level.
func (u *upgrade) raiseLevel() *command {
	if len(u.cluster.table.GetMembers()) == 0 {
		return nil
	}
	least := u.cluster.table.GetMembers()[0].GetLevel()
	for _, m := range u.cluster.table.GetMembers() {
		least = min(least, m.GetLevel())
	}
	if least <= u.cluster.table.GetLevel() {
		return nil
	}
	return newCommand(RaiseLevel.Name(), &messages.RaiseLevelRequest{Level: least}, func() {
		u.observe(Event{Kind: Level, Epoch: uint64(least)})
	})
}

// awaitSteps is how many times the owner records the time since an upgrade: hourly by default. A
// new owner loses at most one of these steps.
const awaitSteps = 24

// finalize finalizes an upgrade after FinalizeAfter without a downgrade.
func (u *upgrade) finalize() *command {
	level := ring.CommonLevel(u.cluster.table.GetMembers())
	after := int64(u.cfg.Limits.FinalizeAfter)
	if level <= ring.Finalized(u.cluster.table) || after < 0 {
		u.seen = 0
		return nil
	}
	if u.seen == 0 {
		u.seen = max(u.now, 1)
	}
	passed := u.now - u.seen
	waited := u.cluster.table.GetUpgrade().GetWaited() + passed
	switch {
	case waited >= after:
		if !u.cluster.allReport() {
			return nil // a node that is down may be about to return to the older program
		}
		reason := "every member has run a newer program for " + time.Duration(waited).Round(time.Second).String()
		return newCommand(Finalize.Name(), &messages.FinalizeUpgradeRequest{Level: level, Reason: reason}, func() { u.seen = 0 })
	case passed >= max(after/awaitSteps, 1):
		at := u.now
		return newCommand(AwaitUpgrade.Name(), &messages.AwaitUpgradeRequest{Waited: waited}, func() { u.seen = at })
	}
	return nil
}
