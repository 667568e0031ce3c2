package health

import (
	"maps"
	"slices"

	"github.com/ringmaster/ringmaster/messages"
)

// zonesOf returns the zones of the members, all of which can fail so far; nil unless there are several.
func zonesOf(table *messages.Table) (zones []*messages.ZoneHealth, zoneOf map[string]string) {
	zoneOf = map[string]string{}
	for _, m := range table.GetMembers() {
		zoneOf[m.GetNodeId()] = m.GetZone()
	}
	names := slices.Compact(slices.Sorted(maps.Values(zoneOf)))
	if len(names) < 2 {
		return nil, zoneOf
	}
	for _, name := range names {
		zones = append(zones, &messages.ZoneHealth{Name: name, CanFail: true})
	}
	return zones, zoneOf
}

// countZones marks the zones without which a partition could elect no master. Without a current replica, that is every zone.
func (as *assessment) countZones(halves [][]uint64, current []uint64, nodes map[uint64]string) {
	for _, z := range as.zones {
		left := slices.DeleteFunc(slices.Clone(current), func(id uint64) bool {
			return nodes[id] == "" || as.zoneOf[nodes[id]] == z.GetName()
		})
		z.CanFail = z.GetCanFail() && as.canElect(halves, left, nodes)
	}
}
