package noderun

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"syscall"

	"github.com/ringmaster/ringmaster/cmd/internal/certdir"
	"github.com/ringmaster/ringmaster/cmd/internal/exit"
	"github.com/ringmaster/ringmaster/cmd/internal/nodeapi"
	"github.com/ringmaster/ringmaster/internal/machine"
	"github.com/ringmaster/ringmaster/internal/nodehttp"
)

const (
	// peerOffset and gossipOffset are the distances of a node's other ports from its port for clients.
	peerOffset, gossipOffset = 1, 2
	portMax                  = 65535 - gossipOffset
	// portStep is the distance between the ports of two nodes on one machine.
	portStep = 10
	// blockStep is the distance between the port blocks that a local cluster tries, and
	// blocksMax is how many it tries.
	blockStep = 100
	blocksMax = 20
)

// usePort applies --port. The flags for single addresses, and for the name and the directory, override it.
func (s *Settings) usePort() error {
	if !s.Given("port") {
		return nil
	}
	if s.Port < 1 || s.Port > portMax {
		return exit.Errorf(exit.Usage, "--port is %d; it must be between 1 and %d, as the node uses the next two too", s.Port, portMax)
	}
	host, _, _ := net.SplitHostPort(s.Listen) // the flag has checked the address
	at := func(offset int) string { return net.JoinHostPort(host, strconv.Itoa(s.Port+offset)) }
	s.Listen = at(0)
	s.PeerListen = cmp.Or(s.PeerListen, at(peerOffset))
	s.GossipListen = cmp.Or(s.GossipListen, at(gossipOffset))
	if !s.hasName() {
		s.Name = "node-" + strconv.Itoa(s.Port)
	}
	if s.Dir == "" && !s.InMemory {
		s.Dir = "ringmaster-" + strconv.Itoa(s.Port)
	}
	return nil
}

// hasName reports whether a flag, a certificate or an earlier start with --data-dir names the node.
func (s *Settings) hasName() bool {
	secure := s.CertsDir != "" || s.JoinToken != "" || s.SecretFile != "" || os.Getenv(certdir.SecretVariable) != ""
	return s.Name != "" || secure || s.hasStore()
}

func (s *Settings) hasStore() bool {
	_, err := os.Stat(filepath.Join(s.Dir, storeDir))
	return s.Dir != "" && err == nil
}

// listenOn changes the host of the addresses that no flag has set. An empty host means all.
func (s *Settings) listenOn(host string) {
	if s.Given("listen") {
		return
	}
	for flag, address := range map[string]*string{"listen": &s.Listen, "peer-listen": &s.PeerListen, "gossip-listen": &s.GossipListen} {
		if _, port, err := net.SplitHostPort(*address); err == nil && !s.Given(flag) {
			*address = net.JoinHostPort(host, port)
		}
	}
}

// suggestPort adds a free --port to the error of a start, if a port was taken.
func (s *Settings) suggestPort(ctx context.Context, err error) error {
	// With the same --port, the start fails earlier, on the data directory.
	sameDirectory := s.Given("port") && !s.Given("data-dir") && !isFree(ctx, s.Listen)
	if !machine.Is(err, syscall.EADDRINUSE) && !sameDirectory {
		return err
	}
	free, none := freeAddress(ctx, s.Listen)
	if none != nil {
		return err
	}
	_, port, _ := net.SplitHostPort(free)
	return fmt.Errorf("%w\nFor another node on this machine, set all three ports with --port %s, and name a running node with --join",
		err, port)
}

// portTakenError is the error of a port that another process uses.
type portTakenError struct{ port int }

func (e portTakenError) Error() string {
	return fmt.Sprintf("port %d is in use by another process", e.port)
}

func (e portTakenError) Unwrap() error { return syscall.EADDRINUSE }

func blockIsFree(ctx context.Context, host string, port, nodes int) error {
	var lc net.ListenConfig
	for i := range nodes {
		for j := range 3 {
			at := port + i*portStep + j
			l, err := lc.Listen(ctx, "tcp", net.JoinHostPort(host, strconv.Itoa(at)))
			if machine.Is(err, syscall.EADDRINUSE) {
				return portTakenError{at}
			}
			if err != nil {
				return nodeapi.NetCause(err)
			}
			l.Close()
		}
	}
	return nil
}

// isFree reports whether the ports of a node that listens for clients at an address are free.
func isFree(ctx context.Context, address string) bool {
	host, text, err := net.SplitHostPort(address)
	port, wrong := strconv.Atoi(text)
	return err == nil && wrong == nil && blockIsFree(ctx, host, port, 1) == nil
}

// freeAddress returns a client address whose port and the next two are free. It tries the port of
// another node first, then those that are 10, 20, ... higher. The host is loopback if that
// node is reached there.
func freeAddress(ctx context.Context, other string) (string, error) {
	const blocks = 100
	_, text, err := net.SplitHostPort(other)
	if err != nil {
		return "", err
	}
	first, err := strconv.Atoi(text)
	if err != nil {
		return "", fmt.Errorf("--join-token: the port %q is not a number", text)
	}
	host := ""
	if nodehttp.IsLoopback(other) {
		host = "127.0.0.1"
	}
	for port := first; port < min(first+blocks*portStep, portMax); port += portStep {
		switch err := blockIsFree(ctx, host, port, 1); {
		case err == nil:
			return net.JoinHostPort(host, strconv.Itoa(port)), nil
		case !machine.Is(err, syscall.EADDRINUSE):
			return "", err
		}
	}
	return "", exit.Errorf(exit.Usage, "no free ports from %d; choose others with --port", first)
}
