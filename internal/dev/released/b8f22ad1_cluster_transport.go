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

const _ = cluster_transport.Bulk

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

var _ func(t *cluster_transport.Types, b []byte) (cluster_transport.Envelope, error) = cluster_transport.DecodeEnvelope
var _ func(m google_golang_org_protobuf_proto.Message) cluster_transport.Lane = cluster_transport.DefaultLane

func _(v *cluster_transport.Drop) {
	var _ *string = &v.Peer
	var _ *cluster_transport.Lane = &v.Lane
	var _ *cluster_transport.Reason = &v.Reason
	var _ *int = &v.Count
	var _ *string = &v.Target
}

const _ = cluster_transport.DropBroken
const _ = cluster_transport.DropClosed
const _ = cluster_transport.DropDown
const _ = cluster_transport.DropFull
const _ = cluster_transport.DropIntercepted
const _ = cluster_transport.DropInvalid
const _ = cluster_transport.DropSender
const _ = cluster_transport.DropTooLarge
const _ = cluster_transport.DropType

var _ func(t *cluster_transport.Types, dst []byte, e cluster_transport.Envelope) ([]byte, error) = cluster_transport.EncodeEnvelope

func _(v *cluster_transport.Envelope) {
	var _ *string = &v.Target
	var _ *string = &v.Sender
	var _ *google_golang_org_protobuf_proto.Message = &v.Message
}

var _ = &cluster_transport.ErrCertificateRevoked

const _ = cluster_transport.Fast

func _(v *cluster_transport.HandshakeError) {
	var _ *string = &v.Peer
	var _ *string = &v.Address
	var _ *messages.LinkRefusalCode = &v.Code
	var _ *string = &v.Reason
	var _ *bool = &v.Remote
	var _ func() string = v.Error
}
func _(v *cluster_transport.Lane) {
	var _ func() string = v.String
}

const _ = cluster_transport.MaxSkew

var _ func(prototypes []google_golang_org_protobuf_proto.Message) (*cluster_transport.Types, error) = cluster_transport.NewTypes

func _(v *cluster_transport.PeerStatus) {
	var _ *string = &v.NodeID
	var _ *bool = &v.Known
	var _ *bool = &v.Up
	var _ *time.Time = &v.Since
	var _ *error = &v.Err
	var _ *uint64 = &v.Boot
	var _ *string = &v.Name
	var _ *string = &v.Version
	var _ *uint32 = &v.Level
	var _ *[]*messages.KindVersion = &v.Behaviors
	var _ *time.Duration = &v.RTT
	var _ *[2]uint64 = &v.Sent
	var _ *[2]uint64 = &v.SentBytes
	var _ *[2]uint64 = &v.Queued
	var _ *uint64 = &v.Received
	var _ *map[cluster_transport.Reason]uint64 = &v.Dropped
}
func _(v *cluster_transport.Reason) {
	var _ func() string = v.String
}

var _ func(config cluster_transport.Config) (*cluster_transport.Transport, error) = cluster_transport.Start

func _(v *cluster_transport.Stats) {
	var _ *uint64 = &v.Accepted
	var _ *uint64 = &v.Refused
	var _ *uint64 = &v.PeersRefused
	var _ *uint64 = &v.UnknownType
	var _ *uint64 = &v.UnknownTarget
	var _ *uint64 = &v.RefusedTarget
	var _ *uint64 = &v.Malformed
	var _ *uint64 = &v.SystemDropped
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
func _(v *cluster_transport.Types) {
	var _ func() []string = v.Names
}
