package machine

import (
	"context"
	"errors"
	"math/rand/v2"
	"net"
	"runtime"
	"strconv"
	"syscall"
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
	// A process that starts during a probe inherits its socket, and keeps the port busy until its exec. On macOS, package
	// net takes this lock itself.
	if runtime.GOOS == "linux" {
		syscall.ForkLock.RLock()
		defer syscall.ForkLock.RUnlock()
	}
	var lc net.ListenConfig
	listen := func(port int) (net.Listener, error) {
		return lc.Listen(ctx, "tcp", "127.0.0.1:"+strconv.Itoa(port))
	}
	for _, block := range rand.Perm((to - from) / step) {
		first := from + block*step
		claim, err := listen(first + PortsPerBlock)
		if err != nil {
			continue
		}
		free := true
		for port := first; free && port < first+PortsPerBlock; port++ {
			var l net.Listener
			l, err = listen(port)
			if err == nil {
				err = l.Close()
			}
			free = err == nil
		}
		if free {
			return first, func() { claim.Close() }, nil
		}
		claim.Close()
	}
	return 0, nil, errors.New("no free block of ports")
}
