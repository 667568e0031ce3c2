// Code generated from the exported API of b8f22ad1 by internal/dev/released/generate. DO NOT EDIT.

package released

import (
	context "context"
	crypto_tls "crypto/tls"
	crypto_x509 "crypto/x509"
	github_com_asynkron_protoactor_go_actor "github.com/asynkron/protoactor-go/actor"
	cluster_transport "github.com/ringmaster/ringmaster/cluster/transport"
	messages "github.com/ringmaster/ringmaster/messages"
	google_golang_org_protobuf_proto "google.golang.org/protobuf/proto"
	log_slog "log/slog"
	net "net"
	time "time"
)

func _(v *cluster_transport.Config) {
	var _ **github_com_asynkron_protoactor_go_actor.ActorSystem = &v.System
	var _ *string = &v.NodeID
	var _ *string = &v.Listen
	var _ *[]google_golang_org_protobuf_proto.Message = &v.Types
	var _ *[]string = &v.Targets
	var _ *func(nodeID string) (address string, ok bool) = &v.Resolve
	var _ *func(nodeID string) (address string, ok bool) = &v.ResolveOther
	var _ *string = &v.Name
	var _ *uint64 = &v.Boot
	var _ *string = &v.Version
	var _ *uint32 = &v.Level
	var _ *[]*messages.KindVersion = &v.Behaviors
	var _ *[]*messages.DeclaredSchedule = &v.Schedules
	var _ *func() uint32 = &v.LevelNeeded
	var _ *string = &v.ClusterID
	var _ **crypto_tls.Config = &v.TLS
	var _ *func() *crypto_tls.Config = &v.CurrentTLS
	var _ *func(cert *crypto_x509.Certificate, nodeID string, name string) error = &v.VerifyPeer
	var _ *func(google_golang_org_protobuf_proto.Message) cluster_transport.Lane = &v.Lane
	var _ *func(nodeID string, up bool) = &v.Notify
	var _ *func(cluster_transport.Drop) = &v.Dropped
	var _ *func(*cluster_transport.HandshakeError) = &v.Refused
	var _ **log_slog.Logger = &v.Logger
	var _ *func(ctx context.Context, address string) (net.Conn, error) = &v.Dial
	var _ *func(peer string, lane cluster_transport.Lane, size int) (drop bool, delay time.Duration) = &v.Intercept
	var _ *time.Duration = &v.Heartbeat
	var _ *time.Duration = &v.Silence
	var _ *time.Duration = &v.DialTimeout
	var _ *time.Duration = &v.HandshakeTimeout
	var _ *time.Duration = &v.BackoffMin
	var _ *time.Duration = &v.BackoffMax
	var _ *int = &v.QueueBytes
	var _ *int = &v.FrameBytes
	var _ *int = &v.ElementsMax
	var _ *int = &v.PeersMax
	var _ *int = &v.ConnectionsMax
}
func _(v *cluster_transport.Transport) {
	var _ func() net.Addr = v.Addr
	var _ func() error = v.Close
	var _ func() string = v.ClusterID
	var _ func(nodeID string) = v.Connect
	var _ func(rejected func(*crypto_x509.Certificate) bool) = v.Disconnect
	var _ func(nodeID string) = v.Forget
	var _ func(nodeID string) []string = v.KindsOf
	var _ func() []cluster_transport.PeerStatus = v.Peers
	var _ func(nodeID string) (list []*messages.DeclaredSchedule, connected bool) = v.SchedulesOf
	var _ func(id string) error = v.SetClusterID
	var _ func() cluster_transport.Stats = v.Stats
	var _ func(nodeID string, kind string) uint64 = v.VersionOf
}
