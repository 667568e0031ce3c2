package machine

import (
	"context"
	"errors"
	"math/rand/v2"
	"net"
	"strconv"
)

// This file reserves ports for tests and chaos runs, which may share a machine.

// PortsPerBlock is the number of ports in a block.
const PortsPerBlock = 127

// The blocks are below the system's ephemeral ports, so no other socket takes the port of
// a node while it restarts. A listener on the port after a block reserves it.
const (
	from, to = 10_000, 32_000
	step     = PortsPerBlock + 1
)

// ClaimPorts reserves a block of free loopback ports until release, and returns the first one.
func ClaimPorts(ctx context.Context) (first int, release func(), err error) {
	for _, block := range rand.Perm((to - from) / step) {
		first := from + block*step
		claim, err := listenAt(ctx, first+PortsPerBlock)
		if err != nil {
			continue
		}
		free := true
		for port := first; free && port < first+PortsPerBlock; port++ {
			free = portIsFree(ctx, port)
		}
		if free {
			return first, func() { claim.Close() }, nil
		}
		claim.Close()
	}
	return 0, nil, errors.New("no free block of ports")
}

func listenAt(ctx context.Context, port int) (net.Listener, error) {
	var lc net.ListenConfig
	return lc.Listen(ctx, "tcp", "127.0.0.1:"+strconv.Itoa(port))
}
