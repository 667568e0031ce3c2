package testnodes

import (
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"net"
	"net/netip"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/hashicorp/memberlist"

	"github.com/ringmaster/ringmaster/internal/sched"
)

const (
	// latency is the time that data takes. Without it, a client that calls in a loop would stop the clock.
	latency = time.Millisecond
	// backlog limits the connections and the packets that wait at a port.
	backlog = 512
	// firstPort and portCount are the range from which the network chooses ports. It is above the ports that tests get
	// on Linux, in case a client uses a socket by mistake.
	firstPort, portCount = 61_000, 4500
)

// shared serves all tests of a process, so they must let it choose their ports.
var shared = &network{ports: map[netip.AddrPort]*port{}}

// network is a sched.Network in memory.
type network struct {
	mu    sync.Mutex
	ports map[netip.AddrPort]*port
	// Ports are chosen in turn, so a node that restarts finds its own still free.
	chosen, dialed int
}

// Applies implements sched.Network. The clock of synctest starts in 2000.
func (*network) Applies() bool { return time.Now().Year() < 2020 }

// Listen implements sched.Network.
func (n *network) Listen(address string) (net.Listener, error) {
	p, err := n.open(address)
	if err != nil {
		return nil, err
	}
	return p, nil
}

// ListenGossip implements sched.Network.
func (n *network) ListenGossip(address string) (any, error) { return n.open(address) }

func parseAddress(address string) (netip.AddrPort, error) {
	return netip.ParseAddrPort(strings.Replace(address, "localhost:", "127.0.0.1:", 1))
}

func (n *network) open(address string) (*port, error) {
	at, err := parseAddress(address)
	if err != nil {
		return nil, err
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	if at.Port() == 0 {
		n.chosen++
		at = netip.AddrPortFrom(at.Addr(), uint16(firstPort+n.chosen%portCount))
	}
	if n.ports[at] != nil {
		return nil, &net.OpError{Op: "listen", Net: "tcp", Addr: net.TCPAddrFromAddrPort(at), Err: syscall.EADDRINUSE}
	}
	n.ports[at] = &port{
		network: n, at: at, closed: make(chan struct{}),
		conns: make(chan net.Conn, backlog), packets: make(chan *memberlist.Packet, backlog),
	}
	return n.ports[at], nil
}

// Dial implements sched.Network.
func (n *network) Dial(ctx context.Context, d sched.Dialer, address string) (net.Conn, error) {
	to, err := parseAddress(address)
	if err == nil {
		err = sched.Sleep(ctx, latency)
	}
	var plain net.Conn
	if err == nil {
		plain, err = n.connect(to)
	}
	if err != nil {
		return nil, &net.OpError{Op: "dial", Net: "tcp", Addr: net.TCPAddrFromAddrPort(to), Err: err}
	}
	withTLS, ok := d.(*tls.Dialer)
	if !ok {
		return plain, nil
	}
	config := withTLS.Config.Clone()
	host, _, _ := net.SplitHostPort(address) // it was parsed above
	config.ServerName = cmp.Or(config.ServerName, host)
	secure := tls.Client(plain, config)
	if err := secure.HandshakeContext(ctx); err != nil {
		plain.Close()
		return nil, err
	}
	return secure, nil
}

func (n *network) connect(to netip.AddrPort) (net.Conn, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	p := n.ports[to]
	if p == nil || p.blocked || len(p.conns) == backlog {
		return nil, syscall.ECONNREFUSED
	}
	n.dialed++
	from := &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1), Port: firstPort + n.dialed%portCount}
	up := newStream()
	down := newStream()
	p.conns <- &conn{in: up, out: down, local: p.Addr(), remote: from}
	return &conn{in: down, out: up, local: from, remote: p.Addr()}, nil
}

// A port takes connections and packets. It has the methods of net.Listener, and those of memberlist.NetTransport that gossip uses.
type port struct {
	network *network
	at      netip.AddrPort
	conns   chan net.Conn
	packets chan *memberlist.Packet
	closed  chan struct{}
	// blocked needs the network's lock.
	blocked bool
}

// BlockPort refuses new connections to an open port in virtual time, as a firewall would.
func BlockPort(t testing.TB, address string) {
	t.Helper()
	at, err := parseAddress(address)
	shared.mu.Lock()
	defer shared.mu.Unlock()
	if err != nil || shared.ports[at] == nil {
		t.Fatalf("no port is open at %s: %v", address, err)
	}
	shared.ports[at].blocked = true
}

// Addr implements net.Listener.
func (p *port) Addr() net.Addr { return net.TCPAddrFromAddrPort(p.at) }

// Accept implements net.Listener.
func (p *port) Accept() (net.Conn, error) {
	select {
	case c := <-p.conns:
		return c, nil
	case <-p.closed:
		return nil, net.ErrClosed
	}
}

// Close implements net.Listener. It also closes the connections that wait.
func (p *port) Close() error {
	p.network.mu.Lock()
	defer p.network.mu.Unlock()
	if p.network.ports[p.at] != p {
		return net.ErrClosed
	}
	delete(p.network.ports, p.at)
	close(p.closed)
	for {
		select {
		case c := <-p.conns:
			c.Close()
		default:
			return nil
		}
	}
}

// Shutdown closes the port.
func (p *port) Shutdown() error { return p.Close() }

// StreamCh has the new connections.
func (p *port) StreamCh() <-chan net.Conn { return p.conns }

// PacketCh has the packets that have arrived.
func (p *port) PacketCh() <-chan *memberlist.Packet { return p.packets }

// GetAutoBindPort returns the number of the port.
func (p *port) GetAutoBindPort() int { return int(p.at.Port()) }

// FinalAdvertiseAddr returns the given address, or else the port's own.
func (p *port) FinalAdvertiseAddr(ip string, number int) (net.IP, int, error) {
	at, err := netip.ParseAddr(cmp.Or(ip, p.at.Addr().String()))
	return at.AsSlice(), cmp.Or(number, p.GetAutoBindPort()), err
}

// WriteToAddress sends a packet. As with UDP, it is lost if the receiver is closed or full.
func (p *port) WriteToAddress(data []byte, a memberlist.Address) (time.Time, error) {
	select {
	case <-p.closed:
		return time.Time{}, net.ErrClosed
	default:
	}
	to, err := parseAddress(a.Addr)
	if err != nil {
		return time.Time{}, err
	}
	packet := &memberlist.Packet{Buf: bytes.Clone(data), From: net.UDPAddrFromAddrPort(p.at), Timestamp: time.Now().Add(latency)}
	time.AfterFunc(latency, func() {
		p.network.mu.Lock()
		defer p.network.mu.Unlock()
		if receiver := p.network.ports[to]; receiver != nil && len(receiver.packets) < backlog {
			receiver.packets <- packet
		}
	})
	return time.Now(), nil
}
