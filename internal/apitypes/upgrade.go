package apitypes

import (
	"fmt"
	"strings"
	"time"

	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/messages"
)

// UpgradeView is the response of GET /v1/upgrade and POST /v1/upgrade/finalize.
type UpgradeView struct {
	Node  string `json:"node"`
	Epoch uint64 `json:"epoch"`
	State string `json:"state"`
	// Level is the feature level that the cluster uses, NewestLevel the newest that any
	// member's program supports.
	Level       uint32 `json:"level"`
	NewestLevel uint32 `json:"newest_level"`
	// WaitedMillis is the recorded time that every member has run the newer program. The
	// ring owner finalizes an upgrade automatically after a day.
	WaitedMillis int64           `json:"waited_ms"`
	Members      []UpgradeMember `json:"members"`
	// Message explains the state and the next step.
	Message string `json:"message"`
}

// Values of UpgradeView.State.
const (
	// UpgradeNone: the cluster uses the newest feature level of its programs.
	UpgradeNone = "none"
	// UpgradeMixed: some members run an older program.
	UpgradeMixed = "mixed"
	// UpgradeOpen: every member runs the newer program; a downgrade is still possible.
	UpgradeOpen = "not-finalized"
	// UpgradeFinalizing: the members prepare their stores.
	UpgradeFinalizing = "finalizing"
)

// UpgradeMember is one member in an upgrade.
type UpgradeMember struct {
	Name    string `json:"name"`
	Version string `json:"version"`
	// Level is what its store is prepared for, NewestLevel what its program supports.
	Level       uint32 `json:"level"`
	NewestLevel uint32 `json:"newest_level"`
}

// UpgradeOf returns the progress of an upgrade according to the ring's table.
func UpgradeOf(table *messages.Table) *UpgradeView {
	v := &UpgradeView{
		Epoch: table.GetEpoch(), State: UpgradeNone, Level: table.GetLevel(), Members: []UpgradeMember{},
		WaitedMillis: time.Duration(table.GetUpgrade().GetWaited()).Milliseconds(),
	}
	for _, m := range table.GetMembers() {
		newest := ring.NewestLevel(m)
		v.NewestLevel = max(v.NewestLevel, newest)
		v.Members = append(v.Members, UpgradeMember{Name: m.GetName(), Version: m.GetVersion(), Level: m.GetLevel(), NewestLevel: newest})
	}
	var older []string
	for _, m := range v.Members {
		if m.NewestLevel < v.NewestLevel {
			older = append(older, m.Name)
		}
	}
	switch {
	case v.NewestLevel <= v.Level:
		v.Message = fmt.Sprintf("no upgrade in progress: the cluster uses feature level %d, the newest that its nodes support", v.Level)
	case len(older) > 0:
		v.State = UpgradeMixed
		v.Message = fmt.Sprintf("the upgrade to feature level %d is incomplete: %s still on an old version. "+
			"Upgrade the remaining nodes, or downgrade the others", v.NewestLevel, areOrIs(older))
	case ring.Finalized(table) < v.NewestLevel:
		v.State = UpgradeOpen
		v.Message = fmt.Sprintf("the upgrade to feature level %d is not finalized: all members run the new version and can still be "+
			"downgraded. It finalizes automatically after the time set by --finalize-after (default: "+
			"a day), or with 'ringmaster upgrade finalize'", v.NewestLevel)
	default:
		v.State = UpgradeFinalizing
		v.Message = fmt.Sprintf("the upgrade to feature level %d is finalized; "+
			"the members are updating their stores, those that are down when they start", v.NewestLevel)
	}
	return v
}

func areOrIs(names []string) string {
	if len(names) == 1 {
		return names[0] + " is"
	}
	return strings.Join(names, ", ") + " are"
}
