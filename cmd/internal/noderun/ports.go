package noderun

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strconv"
	"syscall"

	"github.com/ringmaster/ringmaster/cmd/internal/exit"
	"github.com/ringmaster/ringmaster/cmd/internal/nodeapi"
)

const (
	// portStep is the distance between the ports of two nodes on one machine.
	portStep = 10
	// blockStep is the distance between the port blocks that a local cluster tries, and
	// blocksMax is how many it tries.
	blockStep = 100
	blocksMax = 20
)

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
			if errors.Is(err, syscall.EADDRINUSE) {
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
// the token's node first, then those that are 10, 20, ... higher. The host is loopback if that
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
	if nodeapi.IsLoopback(other) {
		host = "127.0.0.1"
	}
	for port := first; port < min(first+blocks*portStep, 65535-2); port += portStep {
		switch err := blockIsFree(ctx, host, port, 1); {
		case err == nil:
			return net.JoinHostPort(host, strconv.Itoa(port)), nil
		case !errors.Is(err, syscall.EADDRINUSE):
			return "", err
		}
	}
	return "", exit.Errorf(exit.Usage, "no free ports from %d; choose others with --listen, --peer-listen and --gossip-listen", first)
}
