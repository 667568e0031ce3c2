package gossip

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"log"
	"net"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/memberlist"

	"github.com/ringmaster/ringmaster/cluster/internal/loglimit"
)

// Gossip is this node's participation in gossip. Its methods may be called from any
// goroutine.
type Gossip struct {
	config Config
	// name is this boot's name in memberlist.
	name    string
	list    *memberlist.Memberlist
	streams *streams
	keyring *memberlist.Keyring
	// keyChange is held while keys are removed.
	keyChange sync.Mutex
	meta      atomic.Pointer[[]byte]
	mailbox   *mailbox
	logLimit  loglimit.Limiter[string]
	// goodbyes may be used while mu is held.
	goodbyes *memberlist.TransmitLimitedQueue

	ctx     context.Context
	cancel  context.CancelFunc
	running sync.WaitGroup
	// rejoin has capacity for one signal: look for missing members now.
	rejoin chan struct{}

	// life guards the order of UpdateMeta, Leave and Close. They wait for time, so a mutex would stop a virtual clock.
	life         chan struct{}
	left, closed bool

	// introduced is closed when a member has admitted this node, or none was reachable.
	introduced chan struct{}
	// searched is set after that, once Notify has had the members that were known by then.
	searched atomic.Bool

	// mu guards the following fields.
	mu        sync.Mutex
	directory *directory
	join      []string
	problems  map[string]error
	// gossipAt maps the ports for clients among the addresses to join, as ip:port, to their nodes' gossip addresses.
	gossipAt map[string]string
	// duplicates are processes that seem to run with this node's identity.
	duplicates []Member
	// copied is why this node must not take part: its data directory is a copy.
	copied error
	// resolved are the conflicts that were resolved and reported.
	resolved map[string]bool
}

// Start starts to listen and gossip. It returns as soon as the node is reachable, and
// looks for the nodes to join in the background, without a time limit.
func Start(config Config) (*Gossip, error) {
	config, err := config.withDefaults()
	if err != nil {
		return nil, err
	}
	g := newGossip(config)
	if err := g.open(); err != nil {
		g.cancel()
		return nil, err
	}
	g.running.Go(g.dispatch)
	g.running.Go(g.searchMembers)
	return g, nil
}

func newGossip(config Config) *Gossip {
	g := &Gossip{
		config: config, mailbox: newMailbox(), goodbyes: newGoodbyes(config.MembersMax),
		life: make(chan struct{}, 1), rejoin: make(chan struct{}, 1), introduced: make(chan struct{}), join: config.Join,
		problems: make(map[string]error), gossipAt: make(map[string]string), resolved: make(map[string]bool),
	}
	g.ctx, g.cancel = context.WithCancel(context.Background())
	return g
}

// open starts to listen, and creates the memberlist.
func (g *Gossip) open() error {
	if len(g.config.Keys) > 0 {
		keyring, err := memberlist.NewKeyring(g.config.Keys, g.config.Keys[0])
		if err != nil {
			return fmt.Errorf("gossip keys: %w", err)
		}
		g.keyring = keyring
	}
	logger := memberlistLog{g.config.Logger, &g.logLimit}.asLogger()
	inner, err := listen(g.config.Bind, logger)
	if err != nil {
		return err
	}
	g.streams = &streams{
		sockets: inner, keyring: g.keyring, clusterID: g.config.ClusterID,
		instance: make([]byte, instanceSize), timeout: g.config.StreamTimeout, refused: g.onRefused,
		self: g.record, rivalOf: g.rivalOf, checkRival: g.checkRival, intercept: g.config.Intercept,
		metCluster: g.config.MetCluster, reached: g.config.Reached,
	}
	rand.Read(g.streams.instance) // Never fails.
	g.streams.start()
	if err := g.create(logger); err != nil {
		discard(g.streams)
		return err
	}
	return nil
}

func (g *Gossip) create(logger *log.Logger) error {
	host, port, err := advertised(g.config.Advertise, g.streams.sockets)
	if err != nil {
		return err
	}
	self := g.self(net.JoinHostPort(host, strconv.Itoa(port)))
	meta, err := encodeMeta(self)
	if err != nil {
		return err
	}
	g.meta.Store(&meta)
	g.name = memberName(&self.Member)
	g.mu.Lock() // other nodes may already send a hello
	g.directory = newDirectory(self, g.config.Forget, time.Now)
	g.mu.Unlock()
	list, err := memberlist.Create(g.memberlistConfig(host, port, logger))
	if err != nil {
		return fmt.Errorf("gossip at %s: %w", self.GossipAddress, err)
	}
	g.list = list
	return nil
}

// self returns this node's own record.
func (g *Gossip) self(address string) record {
	m := g.config.Meta
	now := time.Now()
	return record{Member: Member{
		NodeID: g.config.NodeID, Name: g.config.Name, Boot: g.config.Boot, ClusterID: g.config.ClusterID(),
		APIAddress: m.APIAddress, PeerAddress: m.PeerAddress, GossipAddress: address,
		Zone: m.Zone, Version: m.Version, Weight: m.Weight, Level: m.Level, Expect: m.Expect, Loops: m.Loops,
		Started: time.Unix(0, now.UnixNano()), State: Alive, Since: now, Self: true,
	}}
}

// memberlistConfig is based on memberlist's defaults for local networks.
func (g *Gossip) memberlistConfig(host string, port int, logger *log.Logger) *memberlist.Config {
	c := memberlist.DefaultLANConfig()
	c.Name = g.name
	c.Transport = g.streams
	c.AdvertiseAddr, c.AdvertisePort, c.BindPort = host, port, port
	c.Logger = logger
	c.Keyring = g.keyring
	c.TCPTimeout = g.config.StreamTimeout
	c.ProbeInterval, c.ProbeTimeout = g.config.ProbeInterval, g.config.ProbeTimeout
	c.SuspicionMult = g.config.SuspicionMult
	c.GossipInterval = g.config.GossipInterval
	c.PushPullInterval = g.config.PushPullInterval
	// Each boot has its own name, so the names of dead boots are not needed for long.
	c.GossipToTheDeadTime = 15 * time.Second
	// A dead boot's name may be used at another address almost at once.
	c.DeadNodeReclaimTime = time.Second
	// Compression costs more than it saves for such small records.
	c.EnableCompression = false
	d := delegate{g}
	c.Delegate, c.Events, c.Alive = d, d, d
	c.Conflict, c.Ping = d, d
	return c
}

// Address returns the host:port at which others reach this node's gossip.
func (g *Gossip) Address() string {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.directory.self.GossipAddress
}

// Members returns all known members including this node, in the order of node IDs.
func (g *Gossip) Members() []Member {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.directory.list()
}

// Health returns memberlist's score of how well this node keeps up; 0 is best.
func (g *Gossip) Health() int { return g.list.GetHealthScore() }

// UpdateMeta announces a new value of ClusterID. It waits up to a second until the
// announcement is sent.
func (g *Gossip) UpdateMeta() error { return g.announce(false, time.Second) }

func (g *Gossip) announce(leaving bool, timeout time.Duration) error {
	g.life <- struct{}{}
	defer func() { <-g.life }()
	if g.closed || g.left {
		return nil
	}
	g.mu.Lock()
	self := g.directory.self
	self.ClusterID = g.config.ClusterID()
	self.leaving = leaving
	meta, err := encodeMeta(self)
	if err == nil {
		g.directory.self = self
		g.meta.Store(&meta)
		if leaving {
			g.goodbyes.QueueBroadcast(newGoodbye(self.Member))
		}
	}
	g.mu.Unlock()
	if err != nil {
		return err
	}
	if err := g.list.UpdateNode(timeout); err != nil {
		// Not lost: the next full synchronization includes it.
		g.config.Logger.Debug("gossip record not sent yet", "cause", err)
	}
	g.searchNow()
	return nil
}

// Close ends gossip immediately; the others will report a failure unless the node left.
// There is no event afterwards.
func (g *Gossip) Close() error {
	g.life <- struct{}{}
	defer func() { <-g.life }()
	if g.closed {
		return nil
	}
	g.closed = true
	g.cancel()
	// Current exchanges end with the transport.
	err := g.list.Shutdown()
	g.running.Wait()
	return err
}

// checkCapacity reports whether another member fits into the directory.
func (g *Gossip) checkCapacity(nodeID string) error {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.directory.members[nodeID] == nil && len(g.directory.members) >= g.config.MembersMax {
		return fmt.Errorf("more than %d members", g.config.MembersMax)
	}
	return nil
}

// onRefused logs streams that were refused here.
func (g *Gossip) onRefused(from string, err error) {
	if errors.Is(err, io.EOF) { // a check whether the port is open
		g.config.Logger.Debug("gossip stream without data", "from", from)
		return
	}
	host, _, _ := net.SplitHostPort(from)
	if g.ctx.Err() == nil && g.logLimit.Allow(host+" "+err.Error()) {
		g.config.Logger.Warn("gossip stream refused", "from", from, "cause", err)
	}
}
