package operator

import (
	"slices"

	"github.com/ringmaster/ringmaster/internal/apitypes"
)

// zoneTolerance returns the zones by the ring owner's verdict. The nodes that answered may know of a newer failure. A zone
// then can't fail, unless all failed nodes are in it.
func (c *ClusterStatus) zoneTolerance() []apitypes.ZoneHealth {
	if c.health == nil {
		return nil
	}
	zones := slices.Clone(c.health.Zones)
	for i := range zones {
		failedElsewhere := slices.ContainsFunc(c.Members, func(m apitypes.MemberStatus) bool {
			return m.State != "alive" && m.Zone != zones[i].Name
		})
		zones[i].CanFail = zones[i].CanFail && c.CanLose >= 0 && (c.CanLose >= c.health.CanLose || !failedElsewhere)
	}
	return zones
}
