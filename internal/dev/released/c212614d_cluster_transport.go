// Code generated from the exported API of c212614d by internal/dev/released/generate. DO NOT EDIT.

package released

import (
	crypto_x509 "crypto/x509"
	cluster_transport "github.com/ringmaster/ringmaster/cluster/transport"
	messages "github.com/ringmaster/ringmaster/messages"
	net "net"
	time "time"
)

func _(v *cluster_transport.Transport) {
	var _ func() net.Addr = v.Addr
	var _ func(nodeID string) = v.Check
	var _ func() error = v.Close
	var _ func() string = v.ClusterID
	var _ func(nodeID string) = v.Connect
	var _ func(rejected func(*crypto_x509.Certificate) bool) = v.Disconnect
	var _ func(nodeID string) = v.Forget
	var _ func(nodeID string) []string = v.KindsOf
	var _ func() []cluster_transport.PeerStatus = v.Peers
	var _ func(nodeID string) time.Duration = v.RoundTrip
	var _ func(nodeID string) (list []*messages.DeclaredSchedule, connected bool) = v.SchedulesOf
	var _ func(id string) error = v.SetClusterID
	var _ func() cluster_transport.Stats = v.Stats
	var _ func(nodeID string, kind string) uint64 = v.VersionOf
}
