package transport

import (
	"context"
	"fmt"
	"net"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/ringmaster/ringmaster/cluster/internal/loglimit"
	"github.com/ringmaster/ringmaster/internal/machine"
	"github.com/ringmaster/ringmaster/internal/sched"
)

// Transport manages a node's links. Its methods may be called from any goroutine, but a callback must not call Close.
type Transport struct {
	config   Config
	types    *Types
	instance []byte
	targets  targets
	pool     chunkPool

	listener net.Listener
	tunnels  atomic.Pointer[tunnelListener]
	// ctx ends with Close; everything that waits observes it.
	ctx  context.Context
	stop context.CancelFunc
	// running counts the transport's goroutines.
	running sync.WaitGroup

	// linked counts the fast lanes that are connected.
	linked   atomic.Int64
	counters counters
	refusals loglimit.Limiter[refusalKey]

	// mu guards the following fields.
	mu        sync.Mutex
	clusterID string
	peers     map[string]*peer
	inbound   map[inboundKey]*inbound
	// accepted counts open accepted connections, including those in the handshake.
	accepted int
	closed   bool

	// known is a copy of peers for the resolver's fast path.
	known sync.Map
	done  atomic.Bool
}

// Start starts to listen, and to serve the remote PIDs of the actor system. An actor system can
// only ever have one transport.
func Start(config Config) (*Transport, error) {
	config, err := config.withDefaults()
	if err != nil {
		return nil, err
	}
	types, err := NewTypes(config.Types)
	if err != nil {
		return nil, fmt.Errorf("transport config: %w", err)
	}
	listener, err := sched.Listen(config.Listen)
	if err != nil {
		return nil, listenError(config.Listen, err)
	}
	t := &Transport{
		config:    config,
		types:     types,
		instance:  newInstance(),
		targets:   newTargets(config.Targets),
		listener:  listener,
		clusterID: config.ClusterID,
		peers:     make(map[string]*peer),
		inbound:   make(map[inboundKey]*inbound),
	}
	t.ctx, t.stop = context.WithCancel(context.Background())
	config.System.ProcessRegistry.RegisterAddressResolver(t.resolve)
	t.running.Go(t.accept)
	if t.config.CurrentTLS() != nil {
		t.running.Go(t.followCAs)
	}
	return t, nil
}

func listenError(address string, err error) error {
	if machine.Is(err, syscall.EADDRINUSE) {
		return fmt.Errorf("listen for other nodes on %s: another process uses this address; "+
			"stop it or choose another one with --peer-listen: %w", address, err)
	}
	return fmt.Errorf("listen for other nodes on %s: choose another address with --peer-listen: %w", address, err)
}

// Addr returns the address for connections of other nodes.
func (t *Transport) Addr() net.Addr { return t.listener.Addr() }

// Close ends all links and waits for every goroutine of the transport. Later messages are
// dropped, and there are no further events.
func (t *Transport) Close() error {
	t.mu.Lock()
	if t.closed {
		t.mu.Unlock()
		t.running.Wait()
		return nil
	}
	t.closed = true
	t.done.Store(true)
	t.stop()
	for _, in := range t.inbound {
		in.conn.Close()
	}
	t.mu.Unlock()
	err := t.listener.Close()
	t.running.Wait()
	return err
}

// ClusterID returns this node's cluster; empty: none.
func (t *Transport) ClusterID() string {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.clusterID
}

// SetClusterID sets the node's cluster. Links with nodes of other clusters end. A node
// cannot change from one cluster to another.
func (t *Transport) SetClusterID(id string) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.clusterID == id {
		return nil
	}
	if t.clusterID != "" {
		return fmt.Errorf("set cluster ID %q: the node already belongs to cluster %s", id, t.clusterID)
	}
	t.clusterID = id
	foreign := func(theirs string) bool { return theirs != "" && theirs != id }
	for _, in := range t.inbound {
		if foreign(in.hello.GetClusterId()) {
			in.conn.Close()
		}
	}
	for _, p := range t.peers {
		p.closeLinks(foreign)
	}
	return nil
}

// Connect opens the fast lane to a node and keeps it open, so that Notify reports the
// node's state even if nothing is sent. If the lane is pausing between attempts, it tries
// immediately: call Connect when the node's address becomes known.
func (t *Transport) Connect(nodeID string) {
	if p := t.peer(nodeID); p != nil {
		p.lane(Fast)
		p.kick()
	}
}

// Check pings a node now. Call it when something else suggests that the node has failed: a resting link would
// notice that much later.
func (t *Transport) Check(nodeID string) {
	if p := t.knownPeer(nodeID); p != nil {
		if l := p.lanes[Fast].Load(); l != nil {
			sched.Notify(l.check)
		}
	}
}

// RoundTrip returns the shortest round trip to a node during the last minute or two; 0: unknown.
func (t *Transport) RoundTrip(nodeID string) time.Duration {
	if p := t.knownPeer(nodeID); p != nil {
		return time.Duration(p.roundTrip.value.Load())
	}
	return 0
}

// Forget closes the links to a former member. A message to it opens them again. Notify
// reports that the node is down, if it was up.
func (t *Transport) Forget(nodeID string) {
	if p := t.knownPeer(nodeID); p != nil {
		p.forget()
	}
}

// knownPeer returns a node's peer, or nil. Unlike Transport.peer, it creates none.
func (t *Transport) knownPeer(nodeID string) *peer {
	value, _ := t.known.Load(nodeID)
	p, _ := value.(*peer)
	return p
}

// resolve is protoactor's address resolver.
func (t *Transport) resolve(pid *actor.PID) (actor.Process, bool) {
	if p := t.peer(pid.GetAddress()); p != nil {
		return p, true
	}
	return nil, false
}

// peer returns the peer for a node ID; nil: there cannot be one.
func (t *Transport) peer(nodeID string) *peer {
	if p := t.knownPeer(nodeID); p != nil {
		return p
	}
	if nodeID == "" || len(nodeID) > nodeIDMax || nodeID == t.config.NodeID {
		return nil
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if p := t.peers[nodeID]; p != nil {
		return p
	}
	if len(t.peers) >= t.config.PeersMax {
		t.counters.peersRefused.Add(1)
		return nil
	}
	p := &peer{t: t, id: nodeID}
	t.peers[nodeID] = p
	t.known.Store(nodeID, p)
	return p
}

// pause waits until ctx ends or a kick arrives, at most for d.
func pause(ctx context.Context, d time.Duration, kick <-chan struct{}) {
	_ = sched.SleepOr(ctx, d, kick) // the callers notice the end themselves
}
