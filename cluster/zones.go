package cluster

import (
	"errors"
	"fmt"
	"slices"
	"strings"
)

// masterZonesMax limits the list, which the table has for every member.
const masterZonesMax = 16

// masterZones returns Config.MasterZones without the spaces that people put after commas.
func (c *Config) masterZones() (zones []string) {
	for _, zone := range c.MasterZones {
		zones = append(zones, strings.TrimSpace(zone))
	}
	return zones
}

func (c *Config) checkMasterZones() error {
	const field = "MasterZones (--master-zones)"
	zones := c.masterZones()
	switch {
	case len(zones) > masterZonesMax:
		return fmt.Errorf("%s has %d zones; the limit is %d", field, len(zones), masterZonesMax)
	case len(zones) > 0 && c.Zone == "":
		return errors.New(field + " needs the node's own Zone (--zone)")
	}
	for i, zone := range zones {
		switch {
		case zone == "" || slices.Contains(zones[:i], zone):
			return fmt.Errorf("%s is %q; name each zone once", field, strings.Join(zones, ","))
		case zone != c.Zone && strings.EqualFold(zone, c.Zone):
			return fmt.Errorf("%s has %q, but the node's zone is %q; letter case matters", field, zone, c.Zone)
		}
	}
	return nil
}
