// Package faults injects faults into a running node, for chaos runs and the dashboard.
//
// An [Injector] sits between one node and its links, disk, clock and loop. Each request replaces
// all of its faults. [Cluster] turns an operator's command, such as "isolate n2", into requests to
// the injectors of the members.
package faults

import (
	"fmt"
	"slices"

	"github.com/ringmaster/ringmaster/internal/apitypes"
)

// Set is the body of /v1/chaos: all faults of one node. Clients know it as cluster.InjectedFaults,
// which documents the fields.
type Set struct {
	Links         []Link `json:"links,omitempty"`
	DiskFull      bool   `json:"disk_full,omitempty"`
	DiskFailing   bool   `json:"disk_failing,omitempty"`
	DiskSlowMs    int64  `json:"disk_slow_ms,omitempty"`
	ClockOffsetMs int64  `json:"clock_offset_ms,omitempty"`
	ClockDriftPPM int64  `json:"clock_drift_ppm,omitempty"`
	Paused        bool   `json:"paused,omitempty"`
	ForMs         int64  `json:"for_ms,omitempty"`
	Number        int64  `json:"number,omitempty"`
}

// Link is cluster.LinkFault.
type Link struct {
	To          string `json:"to"`
	Drop        bool   `json:"drop,omitempty"`
	LossPercent int64  `json:"loss_percent,omitempty"`
	DelayMs     int64  `json:"delay_ms,omitempty"`
	JitterMs    int64  `json:"jitter_ms,omitempty"`
	Plane       string `json:"plane,omitempty"`
}

// The planes of a Link.
const (
	planeLinks  = "links"
	planeGossip = "gossip"
)

// Limits of a Set; times are in milliseconds.
const (
	linksMax    = 1000
	bytesMax    = 1 << 20
	delayMax    = 60_000
	durationMax = 3600_000
)

func (s *Set) check() error {
	if len(s.Links) > linksMax {
		return fmt.Errorf("links has %d entries; at most %d", len(s.Links), linksMax)
	}
	for i, l := range s.Links {
		switch {
		case l.To == "":
			return fmt.Errorf("links[%d].to is missing; name a node, or \"*\" for all", i)
		case l.LossPercent < 0 || l.LossPercent > 100:
			return fmt.Errorf("links[%d].loss_percent is %d; it is from 0 to 100", i, l.LossPercent)
		case l.DelayMs < 0 || l.DelayMs > delayMax || l.JitterMs < 0 || l.JitterMs > delayMax:
			return fmt.Errorf("links[%d]: delay_ms and jitter_ms are from 0 to %d", i, delayMax)
		case l.Plane != "" && l.Plane != planeLinks && l.Plane != planeGossip:
			return fmt.Errorf("links[%d].plane is %q; it is %q, %q or left out", i, l.Plane, planeLinks, planeGossip)
		}
	}
	switch {
	case s.DiskSlowMs < 0 || s.DiskSlowMs > delayMax:
		return fmt.Errorf("disk_slow_ms is %d; it is from 0 to %d", s.DiskSlowMs, delayMax)
	case s.ClockDriftPPM <= -1_000_000 || s.ClockDriftPPM > 1_000_000:
		return fmt.Errorf("clock_drift_ppm is %d; it is above -1000000, where time would stand still, and at most 1000000", s.ClockDriftPPM)
	case s.ForMs < 0 || s.ForMs > durationMax:
		return fmt.Errorf("for_ms is %d; it is from 0 to %d", s.ForMs, durationMax)
	}
	return nil
}

// nodeFault returns which of the faults of api.NodeFaults a node has.
func (s *Set) nodeFault() string {
	at := slices.IndexFunc(s.Links, func(l Link) bool { return l.To == "*" })
	switch {
	case s.Paused:
		return apitypes.FaultPause
	case at >= 0 && s.Links[at].Drop:
		return apitypes.FaultIsolate
	case at >= 0 && s.Links[at].DelayMs > 0:
		return apitypes.FaultSlow
	}
	return ""
}
