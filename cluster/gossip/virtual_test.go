package gossip

import (
	"context"
	"fmt"
	"net"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/memberlist"
)

// A fabric is an in-memory network for tests in virtual time: packets arrive after a
// latency, or never at an end that is cut off. It counts the traffic.
type fabric struct {
	latency time.Duration

	mu   sync.Mutex
	ends map[string]*end

	// Packets and their bytes; streams and the bytes in both directions; packets lost in
	// the receiver's full queue.
	packets, packetBytes, streams, streamBytes, dropped atomic.Int64
}

// traffic is what was sent in some time.
type traffic struct{ packets, packetBytes, streams, streamBytes, dropped int64 }

func (f *fabric) sent() traffic {
	return traffic{f.packets.Load(), f.packetBytes.Load(), f.streams.Load(), f.streamBytes.Load(), f.dropped.Load()}
}

func (t traffic) since(before traffic) traffic {
	return traffic{
		t.packets - before.packets, t.packetBytes - before.packetBytes,
		t.streams - before.streams, t.streamBytes - before.streamBytes, t.dropped - before.dropped,
	}
}

// queueMax is how many packets fit into an end's queue; a kernel's socket buffer holds
// several hundred of this size.
const queueMax = 512

// end is one node's connection to the fabric: memberlist's transport.
type end struct {
	fabric  *fabric
	address *net.UDPAddr
	packets chan *memberlist.Packet
	streams chan net.Conn
	// cut: nothing is sent or received; deaf: no packet is received.
	cut, deaf atomic.Bool
}

var _ memberlist.Transport = (*end)(nil)

func (f *fabric) join(number int) *end {
	e := &end{
		fabric: f, packets: make(chan *memberlist.Packet, queueMax), streams: make(chan net.Conn, queueMax),
		address: &net.UDPAddr{IP: net.IPv4(10, byte(number>>16), byte(number>>8), byte(number)), Port: 7422},
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	f.ends[e.address.String()] = e
	return e
}

func (f *fabric) at(address string) *end {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.ends[address]
}

func (e *end) FinalAdvertiseAddr(string, int) (net.IP, int, error) {
	return e.address.IP, e.address.Port, nil
}

func (e *end) WriteTo(b []byte, address string) (time.Time, error) {
	now := time.Now()
	to := e.fabric.at(address)
	if e.cut.Load() {
		return now, nil
	}
	e.fabric.packets.Add(1)
	e.fabric.packetBytes.Add(int64(len(b)))
	if to == nil || to.cut.Load() || to.deaf.Load() {
		return now, nil
	}
	p := &memberlist.Packet{Buf: append([]byte(nil), b...), From: e.address}
	time.AfterFunc(e.fabric.latency, func() {
		p.Timestamp = time.Now()
		select {
		case to.packets <- p:
		default:
			e.fabric.dropped.Add(1)
		}
	})
	return now, nil
}

func (e *end) PacketCh() <-chan *memberlist.Packet { return e.packets }

// DialTimeout connects or is refused immediately, as by a machine whose process has
// ended.
func (e *end) DialTimeout(address string, _ time.Duration) (net.Conn, error) {
	to := e.fabric.at(address)
	if to == nil || to.cut.Load() || e.cut.Load() {
		return nil, fmt.Errorf("connection refused by %s", address)
	}
	ours, theirs := net.Pipe()
	select {
	case to.streams <- counted{theirs, e.fabric}:
	default:
		return nil, fmt.Errorf("%s accepts no more connections", address)
	}
	e.fabric.streams.Add(1)
	return counted{ours, e.fabric}, nil
}

func (e *end) StreamCh() <-chan net.Conn { return e.streams }

func (e *end) Shutdown() error {
	e.cut.Store(true)
	return nil
}

// counted counts the bytes written to a stream.
type counted struct {
	net.Conn
	fabric *fabric
}

func (c counted) Write(b []byte) (int, error) {
	n, err := c.Conn.Write(b)
	c.fabric.streamBytes.Add(int64(n))
	return n, err
}

// watcher receives the events of all nodes. expect sets the kind and number of events to
// wait for; done is closed after the last one. most is when nine tenths had arrived.
type watcher struct {
	mu          sync.Mutex
	kind        EventKind
	count, left int
	most        time.Time
	done        chan struct{}
}

func (w *watcher) expect(kind EventKind, count int) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.kind, w.count, w.left = kind, count, count
	w.done = make(chan struct{})
}

func (w *watcher) markAnnounced(e Event) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if e.Kind != w.kind || w.left == 0 {
		return
	}
	w.left--
	if w.left == w.count/10 {
		w.most = time.Now()
	}
	if w.left == 0 {
		close(w.done)
	}
}

// missing returns the number of events still to come.
func (w *watcher) missing() int {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.left
}

// simCluster is many nodes on one fabric, in virtual time.
type simCluster struct {
	t       *testing.T
	fabric  *fabric
	watcher watcher
	nodes   []*Gossip
	ends    []*end
}

// start adds a node that joins through others. It does the same as Start on another
// transport: memberlist has the same configuration and delegates; only the hello at the
// start of each stream is missing.
func (c *simCluster) start(join ...string) *Gossip {
	c.t.Helper()
	number := len(c.nodes) + 1
	e := c.fabric.join(number)
	host := e.address.IP.String()
	config, err := Config{
		// As long as real ones.
		NodeID: fmt.Sprintf("01j%023d", number), Name: fmt.Sprintf("node-%04d", number), Boot: 1,
		ClusterID: func() string { return "01j00000000000000000000000" },
		Bind:      e.address.String(), Join: join, Notify: c.watcher.markAnnounced, MembersMax: 1 << 20,
		Meta: Meta{
			APIAddress: net.JoinHostPort(host, "7420"), PeerAddress: net.JoinHostPort(host, "7421"),
			Zone: fmt.Sprintf("zone-%d", number%3), Version: "v0.4.0", Weight: 1, Expect: 3,
		},
	}.withDefaults()
	if err != nil {
		c.t.Fatal(err)
	}
	g := newGossip(config)
	g.streams = &streams{}
	self := g.self(net.JoinHostPort(host, strconv.Itoa(e.address.Port)))
	meta, err := encodeMeta(self)
	if err != nil {
		c.t.Fatal(err)
	}
	g.meta.Store(&meta)
	g.name = memberName(&self.Member)
	g.directory = newDirectory(self, config.Forget, time.Now)
	mc := g.memberlistConfig(host, e.address.Port, memberlistLog{config.Logger, &g.logLimit}.asLogger())
	mc.Transport = e
	g.list, err = memberlist.Create(mc)
	if err != nil {
		c.t.Fatal(err)
	}
	g.running.Go(g.dispatch)
	g.running.Go(g.searchMembers)
	c.nodes = append(c.nodes, g)
	c.ends = append(c.ends, e)
	return g
}

// await waits in virtual time for the expected events, and returns the elapsed time.
func (c *simCluster) await(what string, began time.Time) time.Duration {
	c.t.Helper()
	timer := time.NewTimer(10 * time.Minute)
	defer timer.Stop()
	select {
	case <-c.watcher.done:
	case <-timer.C:
		c.t.Fatalf("%d nodes: %s: %d events are missing after 10 minutes", len(c.nodes), what, c.watcher.missing())
	}
	return time.Since(began)
}

// pass advances virtual time.
func (c *simCluster) pass(d time.Duration) {
	ctx, cancel := context.WithTimeout(context.Background(), d)
	defer cancel()
	<-ctx.Done()
}

func (c *simCluster) close() {
	for _, e := range c.ends {
		e.cut.Store(true)
	}
	for _, g := range c.nodes {
		if err := g.Close(); err != nil {
			c.t.Error(err)
		}
	}
	// memberlist does not wait for current probes.
	c.pass(10 * time.Second)
}
