// Code generated from the exported API of c212614d by internal/dev/released/generate. DO NOT EDIT.

package released

import (
	cluster_gossip "github.com/ringmaster/ringmaster/cluster/gossip"
	time "time"
)

func _(v *cluster_gossip.Member) {
	var _ *string = &v.NodeID
	var _ *string = &v.Name
	var _ *uint64 = &v.Boot
	var _ *string = &v.ClusterID
	var _ *string = &v.APIAddress
	var _ *string = &v.PeerAddress
	var _ *string = &v.GossipAddress
	var _ *string = &v.Zone
	var _ *string = &v.Version
	var _ *uint32 = &v.Weight
	var _ *uint32 = &v.Loops
	var _ *uint32 = &v.Level
	var _ *uint32 = &v.Expect
	var _ *time.Time = &v.Started
	var _ *cluster_gossip.State = &v.State
	var _ *time.Time = &v.Since
	var _ *time.Duration = &v.RTT
	var _ *time.Duration = &v.ClockAhead
	var _ *bool = &v.ClockKnown
	var _ *bool = &v.Self
}
func _(v *cluster_gossip.Meta) {
	var _ *string = &v.APIAddress
	var _ *string = &v.PeerAddress
	var _ *string = &v.Zone
	var _ *string = &v.Version
	var _ *uint32 = &v.Weight
	var _ *uint32 = &v.Loops
	var _ *uint32 = &v.Level
	var _ *uint32 = &v.Expect
}
