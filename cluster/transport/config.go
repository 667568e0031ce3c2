package transport

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/internal/machine"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/internal/sched"
	"github.com/ringmaster/ringmaster/messages"
)

// Lane is one of the connections to a peer. Messages on one lane stay in order; a lane
// never waits for another.
type Lane uint8

// The lanes.
const (
	// Fast carries everything small and urgent: raft, calls, control messages. Its state
	// is the peer's state.
	Fast Lane = iota
	// Bulk carries snapshots, which must never delay a heartbeat.
	Bulk

	laneCount
)

func (l Lane) String() string {
	switch l {
	case Fast:
		return "fast"
	case Bulk:
		return "bulk"
	}
	return fmt.Sprintf("lane %d", uint8(l))
}

// DefaultLane assigns snapshot chunks and repaired rows to the bulk lane, and other messages
// to the fast one.
func DefaultLane(m proto.Message) Lane {
	switch m.(type) {
	case *messages.SnapshotChunk, *messages.RepairResponse:
		return Bulk
	}
	return Fast
}

// Config describes this node, its peers and the messages that it accepts. The first group
// of fields is required; other zero values mean the defaults. Callbacks are called from
// the transport's goroutines and from senders. They must not block.
type Config struct {
	// System is the actor system whose remote PIDs the transport serves. Its address must
	// already be NodeID.
	System *actor.ActorSystem
	NodeID string
	// Listen is the host:port for connections of other nodes; port 0 selects one.
	Listen string
	// Types are the messages that may be sent and received; nothing else is ever decoded.
	// At most 1024.
	Types []proto.Message
	// Targets are the actors to which other nodes may send: a name, or a prefix that ends
	// in "/".
	Targets []string
	// Resolve returns the host:port of a node's links; false: unknown.
	Resolve func(nodeID string) (address string, ok bool)
	// ResolveOther returns another host:port to try if the address from Resolve does not lead to the
	// node. Default: none.
	ResolveOther func(nodeID string) (address string, ok bool)

	// Name, Boot and Version describe this node to its peers. A newer boot of a node
	// replaces the connections of an older one.
	Name    string
	Boot    uint64
	Version string
	// Level is the highest feature level that this program supports. Links to programs
	// that differ by more than MaxSkew are refused. Behaviors are the versions of the
	// program's behaviors, for its peers.
	Level     uint32
	Behaviors []*messages.KindVersion
	// Schedules lists the schedules that the program declares, which are sent to its peers.
	Schedules []*messages.DeclaredSchedule
	// LevelNeeded returns the level that peers need to read this node's messages; older
	// programs are refused. Nil: 0.
	LevelNeeded func() uint32
	// ClusterID is empty while the node belongs to no cluster. Nodes of different
	// clusters refuse each other; an empty ID matches any.
	ClusterID string

	// TLS holds this node's certificate and the root certificates for its peers (RootCAs).
	// Both sides are authenticated, with TLS 1.3. Nil: plain TCP, for loopback and tests.
	TLS *tls.Config
	// CurrentTLS returns TLS for each new connection, for certificates that change. When a CA leaves its
	// RootCAs, the open links with certificates of that CA end. Default: always TLS.
	CurrentTLS func() *tls.Config
	// VerifyPeer compares a verified certificate with the node ID and name that the peer
	// claims. Default: the certificate must be valid for the node ID as a DNS name.
	VerifyPeer func(cert *x509.Certificate, nodeID, name string) error

	// Lane selects a message's lane. Default: [DefaultLane].
	Lane func(proto.Message) Lane
	// Notify is called when a peer is first found to be up or down, and after each
	// change. Calls for one peer are made in order, one at a time.
	Notify func(nodeID string, up bool)
	// Dropped receives messages that were dropped on the sending side. It is called by
	// the sender, or by the lane when a link breaks.
	Dropped func(Drop)
	// Refused receives failed handshakes that need attention: another cluster, another
	// certificate, two processes with one node ID.
	Refused func(*HandshakeError)
	// Logger may be nil.
	Logger *slog.Logger
	// Dial opens connections. Default: TCP.
	Dial func(ctx context.Context, address string) (net.Conn, error)
	// Intercept injects faults. It is called before each write to a peer with the number
	// of bytes, and with size 0 before each dial. Drop loses the bytes or fails the dial;
	// delay blocks the lane. Nil in production.
	Intercept func(peer string, lane Lane, size int) (drop bool, delay time.Duration)

	// Heartbeat is how often a lane proves that it is alive. Default: 250 ms, a quarter
	// of Silence, so that one late heartbeat has no effect.
	Heartbeat time.Duration
	// Silence is how long a peer may acknowledge nothing before it is down. Default: 1 s, about
	// an election timeout; faster detection has no benefit.
	Silence time.Duration
	// DialTimeout limits one attempt to connect. Default: 1 s.
	DialTimeout time.Duration
	// HandshakeTimeout limits TLS and hello on a new connection. Default: 5 s, enough for
	// an overloaded machine.
	HandshakeTimeout time.Duration
	// BackoffMin and BackoffMax limit the pause between attempts, which doubles and has a
	// jitter of half. Defaults: 50 ms and 1 s. A node that returns dials this node itself,
	// which ends the pause.
	BackoffMin, BackoffMax time.Duration
	// QueueBytes limits the queued data of one lane of one peer, including the current
	// write. Default: 64 MiB, about half a second of a gigabit link.
	QueueBytes int
	// FrameBytes limits one envelope. Default: 16 MiB; a raft batch has at most 4.
	FrameBytes int
	// EntryBytes replaces FrameBytes for an envelope with a log entry, because its group can't continue without it. Masters refuse
	// the turns that would need this, but a log may already have one. Default: 512 MiB, more than any transaction can write.
	EntryBytes int
	// ElementsMax limits the fields and elements of one received message, because an
	// empty element takes 2 bytes on the wire and 50 in memory. Default: 524288. The
	// largest table, with 4096 partitions of 9 replicas that all move by an approved
	// plan, has 400,000.
	ElementsMax int
	// PeersMax limits the known peers. Default: 1024.
	PeersMax int
	// ConnectionsMax limits accepted connections, including handshakes. Default: 4096. A node allows at most an eighth
	// of 'ulimit -n'.
	ConnectionsMax int
}

// MaxSkew is the maximum difference between the feature levels of connected programs. A
// cluster is upgraded node by node, and each level can read the previous one. Levels 3 to 7
// count as level 2 here: they can also read level 1.
const MaxSkew = 1

// typesMax limits Config.Types and the types that a peer may announce.
const typesMax = 1024

// The defaults of Config.FrameBytes, Config.EntryBytes and Config.ElementsMax.
const (
	frameBytes  = protocol.MessageBytesMax
	entryBytes  = 512 << 20
	elementsMax = 1 << 19
)

// nodeIDMax limits a node ID in bytes.
const nodeIDMax = 128

// withDefaults validates the config and fills in the defaults.
func (c Config) withDefaults() (Config, error) {
	if err := c.check(); err != nil {
		return c, fmt.Errorf("transport config: %w", err)
	}
	c.Heartbeat = cmp.Or(c.Heartbeat, 250*time.Millisecond)
	c.Silence = cmp.Or(c.Silence, time.Second)
	c.DialTimeout = cmp.Or(c.DialTimeout, time.Second)
	c.HandshakeTimeout = cmp.Or(c.HandshakeTimeout, 5*time.Second)
	c.BackoffMin = cmp.Or(c.BackoffMin, 50*time.Millisecond)
	c.BackoffMax = cmp.Or(c.BackoffMax, time.Second)
	c.QueueBytes = cmp.Or(c.QueueBytes, 64<<20)
	c.FrameBytes = cmp.Or(c.FrameBytes, frameBytes)
	c.EntryBytes = cmp.Or(c.EntryBytes, entryBytes)
	c.ElementsMax = cmp.Or(c.ElementsMax, elementsMax)
	c.PeersMax = cmp.Or(c.PeersMax, 1024)
	c.ConnectionsMax = cmp.Or(c.ConnectionsMax, 4096)
	c.ConnectionsMax = min(c.ConnectionsMax, machine.DivideDescriptors().Peers)
	if c.Lane == nil {
		c.Lane = DefaultLane
	}
	if c.Logger == nil {
		c.Logger = slog.New(slog.DiscardHandler)
	}
	if c.VerifyPeer == nil {
		c.VerifyPeer = verifyNodeID
	}
	if c.CurrentTLS == nil {
		c.CurrentTLS = func() *tls.Config { return c.TLS }
	}
	if c.Dial == nil {
		c.Dial = func(ctx context.Context, address string) (net.Conn, error) {
			return sched.Dial(ctx, "tcp", address)
		}
	}
	if c.FrameBytes > c.QueueBytes {
		return c, fmt.Errorf("transport config: FrameBytes %d must not be more than QueueBytes %d", c.FrameBytes, c.QueueBytes)
	}
	if c.Heartbeat*2 > c.Silence {
		return c, fmt.Errorf("transport config: Heartbeat %s must be at most half of Silence %s", c.Heartbeat, c.Silence)
	}
	return c, nil
}

func (c *Config) check() error {
	secure := c.TLS
	if c.CurrentTLS != nil {
		secure = c.CurrentTLS()
	}
	switch {
	case c.System == nil:
		return errors.New("System is missing")
	case c.NodeID == "" || len(c.NodeID) > nodeIDMax:
		return fmt.Errorf("NodeID must have 1 to %d bytes, got %d", nodeIDMax, len(c.NodeID))
	case c.System.Address() != c.NodeID:
		return fmt.Errorf("the actor system's address is %q; set ProcessRegistry.Address to the node ID %q before the first spawn",
			c.System.Address(), c.NodeID)
	case c.Listen == "":
		return errors.New("Listen is missing")
	case len(c.Targets) == 0:
		return errors.New("Targets is empty: other nodes could not reach any actor")
	case c.Resolve == nil:
		return errors.New("Resolve is missing")
	case secure != nil && secure.RootCAs == nil:
		return errors.New("TLS.RootCAs is missing: peers' certificates could not be checked")
	case secure != nil && len(secure.Certificates) == 0 && secure.GetCertificate == nil:
		return errors.New("TLS has no certificate for this node")
	}
	return nil
}
