package machine

import (
	"context"
	"fmt"
	"math"
	"net"
	"syscall"
	"time"

	"github.com/ringmaster/ringmaster/internal/sched"
)

// Descriptors divides the files and connections that a process may open, so that connections leave some for the store.
//
// The kernel gives out the lowest free number. So a new descriptor's number tells that as many others are open, including
// those of users' code and of other nodes in the process, which a count of one's own would miss.
type Descriptors struct {
	Limit int
	// Connections from clients stay below the number ClientsBelow, and those to other servers below OutgoingBelow.
	ClientsBelow, OutgoingBelow int
	// These are counts: of brief connections from further clients, of connections from nodes, and of a store's open tables.
	Spare, Peers, Tables int
}

// DivideDescriptors divides the current limit of this process.
func DivideDescriptors() Descriptors {
	files, err := OpenFilesMax()
	if err != nil {
		files = math.MaxInt32
	}
	limit := int(min(files, math.MaxInt32))
	reserve := min(max(limit/5, 512), limit/2)
	return Descriptors{
		Limit: limit, ClientsBelow: limit - reserve, OutgoingBelow: limit - reserve/2,
		Spare: max(reserve/8, 1), Peers: limit / 8, Tables: reserve / 4,
	}
}

// DescriptorOf returns the number of a connection's descriptor; 0 if it is closed.
func DescriptorOf(conn syscall.RawConn) (number int) {
	_ = conn.Control(func(fd uintptr) { number = int(fd) })
	return number
}

// OutOfDescriptors reports whether an error means that the process or the machine can open no more files.
func OutOfDescriptors(err error) bool {
	return Is(err, syscall.EMFILE) || Is(err, syscall.ENFILE)
}

// DescriptorPause is the time between two attempts to get a descriptor.
const DescriptorPause = 50 * time.Millisecond

// KeepReserve is the Control of a [net.Dialer] that fails rather than take a descriptor from the store's reserve.
func KeepReserve(_, _ string, conn syscall.RawConn) error {
	if d := DivideDescriptors(); DescriptorOf(conn) >= d.OutgoingBelow {
		return fmt.Errorf("%w: the rest of the node's %d are reserved for its store; raise 'ulimit -n'", syscall.EMFILE, d.Limit)
	}
	return nil
}

// DialOutsideReserve returns a dial function that waits for a descriptor outside the store's reserve, within its timeout.
func DialOutsideReserve(timeout time.Duration) func(ctx context.Context, network, address string) (net.Conn, error) {
	return func(ctx context.Context, network, address string) (net.Conn, error) {
		dialer := net.Dialer{Deadline: time.Now().Add(timeout), Control: KeepReserve}
		for {
			conn, err := sched.DialWith(ctx, &dialer, network, address)
			// Another attempt would report only the timeout.
			last := time.Until(dialer.Deadline) < 2*DescriptorPause
			if !OutOfDescriptors(err) || last || sched.Sleep(ctx, DescriptorPause) != nil {
				return conn, err
			}
		}
	}
}
