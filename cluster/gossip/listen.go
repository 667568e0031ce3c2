package gossip

import (
	"errors"
	"fmt"
	"log"
	"net"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/hashicorp/memberlist"

	"github.com/ringmaster/ringmaster/internal/machine"
	"github.com/ringmaster/ringmaster/internal/sched"
)

// pickTries limits the attempts to find a port that is free for both TCP and UDP.
const pickTries = 10

// sockets is a memberlist.NetTransport, or its replacement in virtual time.
type sockets interface {
	FinalAdvertiseAddr(ip string, port int) (net.IP, int, error)
	GetAutoBindPort() int
	WriteToAddress(packet []byte, a memberlist.Address) (time.Time, error)
	PacketCh() <-chan *memberlist.Packet
	StreamCh() <-chan net.Conn
	Shutdown() error
}

// listen opens TCP and UDP on one port.
func listen(bind string, logger *log.Logger) (sockets, error) {
	if virtual := sched.VirtualNetwork(); virtual != nil {
		opened, err := virtual.ListenGossip(bind)
		s, _ := opened.(sockets)
		return s, err
	}
	host, portText, err := net.SplitHostPort(bind)
	if err != nil {
		return nil, fmt.Errorf("%w on %q: it is not host:port; set --gossip-listen: %w", ErrListen, bind, err)
	}
	port, err := strconv.ParseUint(portText, 10, 16)
	if err != nil {
		return nil, fmt.Errorf("%w on %q: the port is not a number from 0 to 65535; set --gossip-listen", ErrListen, bind)
	}
	ip := "0.0.0.0"
	if host != "" {
		ip, err = lookUp(host)
		if err != nil {
			return nil, fmt.Errorf("%w on %s: %w; set --gossip-listen", ErrListen, bind, err)
		}
	}
	tries := 1
	if port == 0 {
		tries = pickTries
	}
	for range tries {
		var t *memberlist.NetTransport
		t, err = memberlist.NewNetTransport(&memberlist.NetTransportConfig{BindAddrs: []string{ip}, BindPort: int(port), Logger: logger})
		if err == nil {
			return t, nil
		}
	}
	// memberlist returns the cause as text only.
	isCause := func(e syscall.Errno) bool { return strings.Contains(err.Error(), e.Error()) }
	if slices.ContainsFunc(machine.Errnos(syscall.EADDRINUSE), isCause) {
		return nil, fmt.Errorf("%w on %s: another process uses this address (TCP or UDP); "+
			"stop it or choose another one with --gossip-listen: %w", ErrListen, bind, syscall.EADDRINUSE)
	}
	return nil, fmt.Errorf("%w on %s: choose another address with --gossip-listen: %w", ErrListen, bind, err)
}

// advertised returns the address to announce to the others.
func advertised(advertise string, t sockets) (host string, port int, err error) {
	if advertise == "" {
		ip, port, err := t.FinalAdvertiseAddr("", 0)
		if err == nil && ip.IsUnspecified() {
			err = errors.New("the node listens on all addresses")
		}
		if err != nil {
			return "", 0, fmt.Errorf("no address to advertise for gossip: %w; set --advertise", err)
		}
		return ip.String(), port, nil
	}
	port = t.GetAutoBindPort()
	host = strings.Trim(advertise, "[]")
	if h, p, err := net.SplitHostPort(advertise); err == nil {
		n, err := strconv.ParseUint(p, 10, 16)
		if err != nil {
			return "", 0, fmt.Errorf("advertise %q for gossip: the port is not a number from 0 to 65535; set --advertise", advertise)
		}
		host = h
		if n != 0 {
			port = int(n)
		}
	}
	ip, err := lookUp(host)
	if err == nil && net.ParseIP(ip).IsUnspecified() {
		err = errors.New("it is not a reachable address")
	}
	if err != nil {
		return "", 0, fmt.Errorf("advertise %q for gossip: %w; set --advertise", advertise, err)
	}
	return ip, port, nil
}

// lookUp returns the first address of a host, preferably IPv4.
func lookUp(host string) (string, error) {
	a, err := net.ResolveIPAddr("ip", host)
	if err != nil {
		return "", err
	}
	return a.String(), nil
}

// discard shuts down a transport that memberlist did not accept. Its packets must be
// drained.
func discard(s *streams) {
	done := make(chan struct{})
	drained := make(chan struct{})
	go func() {
		defer close(drained)
		for {
			select {
			case <-s.PacketCh():
			case <-done:
				return
			}
		}
	}()
	_ = s.Shutdown() // it was never used, and the caller returns the original error
	close(done)
	<-drained
}
