// Code generated from the exported API of 909014db by internal/dev/released/generate. DO NOT EDIT.

package released

import (
	context "context"
	cluster_gossip "github.com/ringmaster/ringmaster/cluster/gossip"
	time "time"
)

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
	var _ func() bool = v.Searched
	var _ func(keys [][]byte) error = v.SetKeys
	var _ func() error = v.UpdateMeta
	var _ func(key []byte) error = v.UseKey
}
