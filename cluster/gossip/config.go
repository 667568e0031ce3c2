package gossip

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"time"
)

// Config describes this node and the nodes that it looks for. NodeID, Name and Bind are
// required; other zero values mean the defaults.
type Config struct {
	// NodeID never changes. Name is human-readable and must be unique in the cluster. Boot grows
	// with each start of the node.
	NodeID string
	Name   string
	Boot   uint64
	// ClusterID returns the node's cluster, empty for none. Members of other clusters are
	// refused. It is called from any goroutine; call UpdateMeta after its value has
	// changed. Default: none.
	ClusterID func() string
	// Meta has further data about this node for the others.
	Meta Meta

	// Bind is the host:port for TCP and UDP; port 0 selects one.
	Bind string
	// Advertise is the host or host:port at which others reach this node. Default: the
	// bound address, or a private address of the machine if all are bound.
	Advertise string
	// Join lists addresses, host:port, of other nodes. This node's own address is
	// allowed, and so are nodes that are not running yet. A host name may stand for
	// several nodes; it is looked up again while one of them is missing.
	Join []string
	// Known returns members from another source, such as the ring's table. The node repeatedly tries to reach
	// the members that gossip does not see alive. Known is called from any goroutine. Default: none.
	Known func() []Known
	// Keys encrypt all gossip with AES-GCM; each has 16, 24 or 32 bytes. The first one
	// encrypts, all of them decrypt. Empty: no encryption, for loopback only.
	Keys [][]byte

	// Clock returns this node's wall clock, nanoseconds since 1970, which others compare
	// with theirs. It is called from any goroutine. Default: the machine's clock.
	Clock func() int64
	// Probed, if set, receives the other member's clock at a join and at each answered probe.
	// It is called from any goroutine and must not block.
	Probed func(nodeID string, clock int64)
	// MetCluster, if set, receives the ID of another cluster whenever one of its nodes is met. The address is that node's
	// host:port, or only its host if it made the connection. It is called from any goroutine and must not block.
	MetCluster func(clusterID, address string)
	// Reached, if set, receives this machine's end of each stream that a welcome node opens. It is called from any
	// goroutine and must not block.
	Reached func(nodeID string, local net.Addr)

	// Intercept injects faults. It is called, from any goroutine, before each packet and
	// each stream to an address, host:port. Drop loses the packet or fails the stream;
	// delay delays it. Nil in production.
	Intercept func(address string) (drop bool, delay time.Duration)
	// Notify receives the events one at a time, in order. It may call the methods of
	// Gossip except Close and Leave. It may be nil.
	Notify func(Event)
	// Logger may be nil.
	Logger *slog.Logger

	// ProbeInterval and ProbeTimeout control the failure detector. Defaults: 500 ms and
	// 200 ms, which reports a crash everywhere within about 3 s with 3 to 9 nodes.
	ProbeInterval, ProbeTimeout time.Duration
	// SuspicionMult scales how long a suspected member may refute the suspicion. Default:
	// 3, without a false alarm in 240 simulated runs.
	SuspicionMult int
	// GossipInterval is how often news is passed on. Default: 200 ms.
	GossipInterval time.Duration
	// PushPullInterval is how often two members synchronize their full state. Default: 15
	// s.
	PushPullInterval time.Duration
	// StreamTimeout limits one exchange over TCP. Default: 2 s.
	StreamTimeout time.Duration
	// RejoinInterval is how often missing members are tried, with a jitter of a fifth;
	// until the first success it is a fifth of that. Default: 5 s, the time in which a
	// two-minute network split heals. memberlist alone would never heal it.
	RejoinInterval time.Duration
	// MembersMax limits the known members, so that forged ones cannot exhaust the memory.
	// Further ones are refused. Default: 1024.
	MembersMax int
	// Forget is how long a failed or departed member stays known. Default: 24 h.
	Forget time.Duration

	// lookUpHost returns the addresses of a host name. Tests replace it.
	lookUpHost func(ctx context.Context, host string) ([]string, error)
}

// Meta is what a node announces about itself, besides its identity.
type Meta struct {
	// APIAddress and PeerAddress are where clients and other nodes reach it, as
	// host:port. The gossip address is filled in.
	APIAddress  string
	PeerAddress string
	Zone        string
	Version     string
	// Weight is the relative capacity; 0 means 1.
	Weight uint32
	// Loops is the number of loops for groups; 0: the node has one loop.
	Loops uint32
	// Level is the highest feature level that the node's program supports.
	Level uint32
	// Expect is the number of nodes that form a new cluster.
	Expect uint32
}

// Known is a member from another source than gossip.
type Known struct {
	NodeID string
	// GossipAddress is its host:port.
	GossipAddress string
}

// identityMax limits names and IDs in bytes, so that a member's record fits into
// memberlist's 512 bytes.
const identityMax = 64

func (c Config) withDefaults() (Config, error) {
	if err := c.check(); err != nil {
		return c, fmt.Errorf("%w: %w", ErrConfig, err)
	}
	c.ProbeInterval = cmp.Or(c.ProbeInterval, 500*time.Millisecond)
	c.ProbeTimeout = cmp.Or(c.ProbeTimeout, 200*time.Millisecond)
	c.SuspicionMult = cmp.Or(c.SuspicionMult, 3)
	c.GossipInterval = cmp.Or(c.GossipInterval, 200*time.Millisecond)
	c.PushPullInterval = cmp.Or(c.PushPullInterval, 15*time.Second)
	c.StreamTimeout = cmp.Or(c.StreamTimeout, 2*time.Second)
	c.RejoinInterval = cmp.Or(c.RejoinInterval, 5*time.Second)
	c.MembersMax = cmp.Or(c.MembersMax, 1024)
	c.Forget = cmp.Or(c.Forget, 24*time.Hour)
	if c.ClusterID == nil {
		c.ClusterID = func() string { return "" }
	}
	if c.Known == nil {
		c.Known = func() []Known { return nil }
	}
	if c.Notify == nil {
		c.Notify = func(Event) {}
	}
	if c.MetCluster == nil {
		c.MetCluster = func(string, string) {}
	}
	if c.Reached == nil {
		c.Reached = func(string, net.Addr) {}
	}
	if c.Clock == nil {
		c.Clock = func() int64 { return time.Now().UnixNano() }
	}
	c.Logger = cmp.Or(c.Logger, slog.New(slog.DiscardHandler))
	if c.lookUpHost == nil {
		c.lookUpHost = net.DefaultResolver.LookupHost
	}
	return c, nil
}

func (c *Config) check() error {
	switch {
	case !identityOK(c.NodeID):
		return fmt.Errorf("NodeID %q must have 1 to %d bytes and no # or control character", c.NodeID, identityMax)
	case !identityOK(c.Name):
		return fmt.Errorf("the name %q must have 1 to %d bytes and no #; choose another with --name", c.Name, identityMax)
	case c.Bind == "":
		return errors.New("Bind is missing")
	}
	for i, key := range c.Keys {
		if n := len(key); !keyLength(n) {
			return fmt.Errorf("gossip key %d has %d bytes; it must have 16, 24 or 32 (--gossip-key)", i+1, n)
		}
	}
	for _, address := range c.Join {
		if _, _, err := net.SplitHostPort(address); err != nil {
			return fmt.Errorf("--join %q is not host:port: %w", address, err)
		}
	}
	return nil
}
