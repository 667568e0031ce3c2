package cluster

import (
	"errors"
	"fmt"
	"net"
	"strings"
	"syscall"

	"github.com/ringmaster/ringmaster/internal/sched"
)

// listen opens a port of the node.
func listen(p port) (net.Listener, error) {
	opened, err := sched.Listen(p.address)
	if errors.Is(err, syscall.EADDRINUSE) {
		return nil, fmt.Errorf("%s (%s) %s: address in use by another process; stop it, or choose another address with %s: %w",
			p.field, p.flag, p.address, p.flag, err)
	}
	if err != nil {
		return nil, fmt.Errorf("%s (%s) %s: not an address of this machine; choose one with %s: %w",
			p.field, p.flag, p.address, p.flag, err)
	}
	return opened, nil
}

// checkAdvertise rejects a value that no other node could connect to.
func checkAdvertise(advertise string) error {
	_, _, noPort := net.SplitHostPort(advertise)
	if noPort == nil || strings.ContainsAny(advertise, "/ ") || net.ParseIP(strings.Trim(advertise, "[]")).IsUnspecified() {
		return fmt.Errorf("Advertise (--advertise) is %q; "+
			"it must be a host name or IP address at which others reach this node, without a scheme or port", advertise)
	}
	return nil
}

// advertised returns the host:port to advertise for an open port.
func advertised(advertise string, bound net.Addr) (string, error) {
	host, port, err := net.SplitHostPort(bound.String())
	if err != nil {
		return "", fmt.Errorf("advertise %s: %w", bound, err)
	}
	if advertise != "" {
		return net.JoinHostPort(strings.Trim(advertise, "[]"), port), nil
	}
	if ip := net.ParseIP(host); ip == nil || !ip.IsUnspecified() {
		return bound.String(), nil
	}
	ip, err := firstAddress()
	if err != nil {
		return "", fmt.Errorf("Advertise (--advertise) must name this machine, as the node listens on all its addresses: %w", err)
	}
	return net.JoinHostPort(ip.String(), port), nil
}

// firstAddress returns the machine's first address that is not loopback, IPv4 if
// there is one.
func firstAddress() (net.IP, error) {
	addresses, err := net.InterfaceAddrs()
	if err != nil {
		return nil, err
	}
	var found net.IP
	for _, a := range addresses {
		n, ok := a.(*net.IPNet)
		if !ok || !n.IP.IsGlobalUnicast() {
			continue
		}
		if n.IP.To4() != nil {
			return n.IP, nil
		}
		if found == nil {
			found = n.IP
		}
	}
	if found == nil {
		return nil, errors.New("the machine has no address but loopback")
	}
	return found, nil
}
