// Code generated from the exported API of d8fed1c by internal/dev/released/generate. DO NOT EDIT.

package released

import (
	context "context"
	cluster_gossip "github.com/ringmaster/ringmaster/cluster/gossip"
	log_slog "log/slog"
	time "time"
)

func _(v *cluster_gossip.Config) {
	var _ *string = &v.NodeID
	var _ *string = &v.Name
	var _ *uint64 = &v.Boot
	var _ *func() string = &v.ClusterID
	var _ *cluster_gossip.Meta = &v.Meta
	var _ *string = &v.Bind
	var _ *string = &v.Advertise
	var _ *[]string = &v.Join
	var _ *func() []cluster_gossip.Known = &v.Known
	var _ *[][]byte = &v.Keys
	var _ *func() int64 = &v.Clock
	var _ *func(nodeID string, clock int64) = &v.Probed
	var _ *func(address string) (drop bool, delay time.Duration) = &v.Intercept
	var _ *func(cluster_gossip.Event) = &v.Notify
	var _ **log_slog.Logger = &v.Logger
	var _ *time.Duration = &v.ProbeInterval
	var _ *time.Duration = &v.ProbeTimeout
	var _ *int = &v.SuspicionMult
	var _ *time.Duration = &v.GossipInterval
	var _ *time.Duration = &v.PushPullInterval
	var _ *time.Duration = &v.StreamTimeout
	var _ *time.Duration = &v.RejoinInterval
	var _ *int = &v.MembersMax
	var _ *time.Duration = &v.Forget
}

var _ func(text string) ([]byte, error) = cluster_gossip.DecodeKey
var _ func(key []byte) string = cluster_gossip.EncodeKey
var _ func(keys [][]byte) []byte = cluster_gossip.FormatKeys

func _(v *cluster_gossip.Gossip) {
	var _ func(key []byte) error = v.AddKey
	var _ func() string = v.Address
	var _ func() error = v.Close
	var _ func() int = v.Health
	var _ func(ctx context.Context) error = v.Introduced
	var _ func(addresses ...string) error = v.Join
	var _ func() [][]byte = v.Keys
	var _ func(timeout time.Duration) error = v.Leave
	var _ func() []cluster_gossip.Member = v.Members
	var _ func() map[string]error = v.Problems
	var _ func(key []byte) error = v.RemoveKey
	var _ func(keys [][]byte) error = v.SetKeys
	var _ func() error = v.UpdateMeta
	var _ func(key []byte) error = v.UseKey
}

var _ func(text string) bool = cluster_gossip.IsKeyID
var _ func(key []byte) string = cluster_gossip.KeyID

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

var _ func() []byte = cluster_gossip.NewKey
var _ func(text string) ([][]byte, error) = cluster_gossip.ParseKeys
