package links

import (
	"bufio"
	"bytes"
	"context"
	"fmt"
	"io"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/ringmaster/ringmaster/cluster/access"
	"github.com/ringmaster/ringmaster/cluster/api/internal/auth"
	"github.com/ringmaster/ringmaster/cluster/client/wire"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/internal/sched"
	"github.com/ringmaster/ringmaster/messages"
)

// link is the connection of one Go client. One goroutine reads and submits calls. The
// engine queues their replies, and another goroutine writes the whole queue at once.
type link struct {
	cfg    *Config
	routes *routes
	conn   net.Conn
	in     *bufio.Reader
	// address is the client's, for the audit log.
	address string
	// cancel ends the reader's wait for memory.
	cancel context.CancelFunc
	// caller is the client. A change of the access rules replaces it.
	caller atomic.Pointer[access.Identity]
	// user is the client if it is an end user, whose share of unread replies the link counts toward.
	user *access.Identity

	// calls and bytes count the calls in flight and their payloads.
	calls, bytes atomic.Int64

	mu sync.Mutex
	// ready are the replies to be written, readyBytes their approximate size.
	ready      []*messages.Reply
	readyBytes int
	unread     unread
	// reserved is their part of the budget of watches.
	reserved int
	// pong means that a keepalive waits for its answer.
	pong bool
	// ending means that no more calls are read; the link closes once all calls in flight
	// are answered, or immediately if immediate is set.
	ending, immediate bool
	closed            bool
	// polls are the long polls for events in flight, and live the long polls of live queries.
	polls map[*longPoll]struct{}
	live  map[*liveRequest]struct{}

	// wake signals the writer, drained the reader.
	wake, drained chan struct{}
}

// serve runs the link until it ends.
func (l *link) serve(ctx context.Context, conn net.Conn, buffered int, early io.Reader) {
	l.mu.Lock()
	l.conn = conn
	ending := l.ending
	l.mu.Unlock()
	defer conn.Close()
	if conn.SetDeadline(time.Time{}) != nil || ending {
		return
	}
	in := io.Reader(conn)
	if buffered > 0 {
		first := make([]byte, buffered)
		if _, err := io.ReadFull(early, first); err != nil {
			return
		}
		in = io.MultiReader(bytes.NewReader(first), conn)
	}
	l.in = bufio.NewReaderSize(in, readBytes)
	if _, err := fmt.Fprintf(conn, "HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: %s\r\n%s: %d\r\n\r\n",
		wire.LinkProtocol, protocol.HeaderLinkFrameBytes, l.cfg.Limits.FrameBytes); err != nil {
		return
	}
	var writer sync.WaitGroup
	writer.Go(l.write)
	l.read(ctx)
	writer.Wait()
}

// setCaller changes the rights of the client. Without any, the link ends.
func (l *link) setCaller(i *access.Identity) {
	before := l.caller.Swap(i)
	if !i.Has(access.Describe) {
		l.end(false, &messages.Reply{Code: messages.Code_CODE_UNAUTHENTICATED, Message: auth.EndOf(before, i).Message})
	}
}

func (l *link) partitions() uint32 { return l.cfg.Engine.Route().GetPartitionCount() }

func (l *link) isEnding() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.ending || l.closed
}

// end closes the link once all calls in flight are answered, or immediately. last, if
// set, is a reply without an ID that tells the client why.
func (l *link) end(immediate bool, last *messages.Reply) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if (l.ending && !immediate) || l.closed {
		return
	}
	l.ending, l.immediate = true, immediate
	l.cancel()
	l.endPolls()
	l.endLive()
	if last != nil {
		l.ready = append(l.ready, last)
	}
	if l.conn != nil {
		_ = l.conn.SetReadDeadline(time.Unix(1, 0)) // wakes the reader
	}
	sched.Notify(l.wake)
	sched.Notify(l.drained)
}

// abort closes the link immediately.
func (l *link) abort() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.ending, l.immediate, l.closed = true, true, true
	l.cancel()
	l.endLive()
	if l.conn != nil {
		l.conn.Close()
	}
	sched.Notify(l.wake)
	sched.Notify(l.drained)
}
