package client

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/ringmaster/ringmaster/cluster/client/wire"
	"github.com/ringmaster/ringmaster/internal/sched"
	"github.com/ringmaster/ringmaster/messages"
)

const (
	// replyFrameMax limits the frames that a node may send.
	replyFrameMax = 16 << 20
	// callFrameBytes is the size at which a frame of calls is closed and the next one starts, so
	// that the node can begin on the first calls.
	callFrameBytes = 256 << 10
	// linkCallsMax limits the calls in flight on one link, to half of the node's own
	// limit. Further calls wait.
	linkCallsMax = 8192
	// linkPollsMax is the same limit for the polls of live queries.
	linkPollsMax = 65536
	// linkBacklogMax limits the bytes that wait to be written, if the node stops reading. Further
	// calls wait.
	linkBacklogMax = 32 << 20
	// bufferKeptMax is the size up to which a written buffer is reused. A larger one results from
	// a burst, and is released.
	bufferKeptMax = 8 << 20
	// pingAfter is how long a link with calls in flight may be silent before the client
	// sends a ping; pingIdle applies to a link without calls.
	pingAfter = 500 * time.Millisecond
	pingIdle  = 5 * time.Second
	// suspectAfter is how long a ping may stay unanswered before the node's calls are
	// retried elsewhere, under the same request IDs. By then the other nodes have
	// noticed, too, and elect new masters. If the node was only busy, some calls are
	// sent twice.
	suspectAfter = 500 * time.Millisecond
	// brokenAfter is how long a ping may stay unanswered before the link is closed. It is
	// more than a busy machine needs.
	brokenAfter = 2 * time.Second
)

// buffers has written buffers for reuse. Garbage collections empty it, so idle links hold none.
var buffers sync.Pool

// link is a connection to a node. Callers append frames to a buffer, a writer sends the
// whole buffer at once, and a reader settles the calls that were answered.
type link struct {
	peer *peer
	conn net.Conn
	in   *wire.FrameReader
	// frameBytesMax is the largest frame that the node reads; 0: unknown.
	frameBytesMax int

	mu       sync.Mutex
	inflight inflight
	// unsent holds the frames to be written; the last one, at frame, is open.
	unsent []byte
	frame  int
	closed bool
	// corked means that uncork wakes the writer; see Client.cork.
	corked bool
	// pinged is when the unanswered ping was sent; 0: there is none.
	pinged int64

	// heard is when the last frame arrived.
	heard atomic.Int64
	// suspect means that the node may be down: it gets calls only if no other node can
	// take them.
	suspect atomic.Bool
	wake    chan struct{}
	// reason is why the node closes the link, if it said so.
	reason string
}

func newLink(p *peer, conn net.Conn, in *bufio.Reader) *link {
	l := &link{peer: p, conn: conn, in: wire.NewFrameReader(in, replyFrameMax), wake: make(chan struct{}, 1)}
	l.heard.Store(p.client.now())
	return l
}

// send queues a call for the writer. It returns false if the link is closed or full.
func (l *link) send(op *operation, due int64) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.closed || l.inflight.full(op) || len(l.unsent) > linkBacklogMax {
		return false
	}
	first := len(l.unsent) == 0
	if first || len(l.unsent)-l.frame+len(op.call.GetPayload()) > callFrameBytes {
		l.openFrame()
	}
	id := l.inflight.put(op, due)
	op.call.Id = id
	if err := l.appendCall(op.call); err != nil {
		l.inflight.take(id)
		go l.peer.client.settle(op, l.peer, &messages.Reply{Code: messages.Code_CODE_INVALID, Message: err.Error()})
	}
	switch {
	case !first:
	case l.peer.client.settling.Load() > 0:
		l.corked = true
	default:
		sched.Notify(l.wake)
	}
	return true
}

// appendCall adds a call to the open frame, unless it has a string that is not valid UTF-8, or is so large that the node
// would close the link. A frame that stays empty is a keepalive.
func (l *link) appendCall(call *messages.Call) error {
	out, err := wire.AppendCall(l.unsent, call)
	if err != nil {
		return fmt.Errorf("cannot encode the call: %w", err)
	}
	if size := len(out) - len(l.unsent); l.frameBytesMax > 0 && size > l.frameBytesMax {
		return fmt.Errorf("the request has %d bytes, more than %s accepts (--request-size-max); keep messages small, or split them",
			size, l.peer.address)
	}
	l.unsent = out
	return nil
}

// cork delays the writers of all links while a reader settles the replies of one frame:
// replies often cause further calls, which then leave in one write.
func (c *Client) cork() { c.settling.Add(1) }

func (c *Client) uncork() {
	c.settling.Add(-1)
	// A sender that still saw the old count has set corked before this gets its lock.
	for _, p := range *c.peers.Load() {
		if l := p.link.Load(); l != nil {
			l.uncork()
		}
	}
}

func (l *link) uncork() {
	l.mu.Lock()
	corked := l.corked
	l.corked = false
	l.mu.Unlock()
	if corked {
		sched.Notify(l.wake)
	}
}

// openFrame closes the open frame, if any, and begins another.
func (l *link) openFrame() {
	if len(l.unsent) > 0 {
		wire.EndFrame(l.unsent, l.frame)
	} else if spare, ok := buffers.Get().(*[]byte); ok {
		l.unsent = (*spare)[:0]
	}
	l.unsent, l.frame = wire.BeginFrame(l.unsent)
}

// serve reads until the link ends and returns why it did.
func (l *link) serve() error {
	var writer sync.WaitGroup
	writer.Go(l.write)
	stop := make(chan struct{})
	writer.Go(func() {
		select {
		case <-l.peer.life.Done():
			l.close()
		case <-stop:
		}
	})
	err := l.read()
	l.close()
	close(stop)
	writer.Wait()
	switch {
	case l.reason != "":
		return errors.New(l.reason)
	case errors.Is(err, io.EOF):
		return errors.New("the node closed the link")
	}
	return err
}

func (l *link) read() error {
	for {
		body, err := l.in.Next()
		if err != nil {
			return err
		}
		l.heard.Store(l.peer.client.now())
		l.peer.client.cork()
		err = wire.DecodeReplies(body, l.onReply, l.onRoute)
		l.peer.client.uncork()
		if err != nil {
			return fmt.Errorf("the node sent an invalid frame: %w", err)
		}
	}
}

// checkCluster reads the first frame of a link, before any call is sent. On this machine, the address that a member advertises may
// belong to another cluster, such as a local one beside a forwarded port.
func (l *link) checkCluster() error {
	body, err := l.in.Next()
	if err != nil {
		return err
	}
	var route *messages.Route
	if err := wire.DecodeReplies(body, l.onReply, func(r *messages.Route) { route = r }); err != nil {
		return fmt.Errorf("the node sent an invalid frame: %w", err)
	}
	if route == nil || !l.peer.client.isOwn(route) {
		return errors.New("the node at this address is not a member of the cluster")
	}
	l.onRoute(route)
	return nil
}

func (l *link) onReply(r *messages.Reply) {
	if r.GetId() == 0 {
		l.reason = r.GetMessage()
		return
	}
	l.mu.Lock()
	op := l.inflight.take(r.GetId())
	l.mu.Unlock()
	if op != nil {
		l.peer.client.settle(op, l.peer, wire.CheckReplay(r))
	}
}

func (l *link) onRoute(r *messages.Route) {
	l.peer.client.learnRoute(l.peer, r)
}

// write sends queued frames until the link is closed.
func (l *link) write() {
	for range l.wake {
		l.mu.Lock()
		if l.closed {
			l.mu.Unlock()
			return
		}
		if len(l.unsent) == 0 {
			l.mu.Unlock()
			continue
		}
		wire.EndFrame(l.unsent, l.frame)
		full := l.unsent
		l.unsent = nil
		l.mu.Unlock()
		if _, err := l.conn.Write(full); err != nil {
			l.close() // the reader reports the error
			return
		}
		if cap(full) <= bufferKeptMax {
			buffers.Put(&full)
		}
	}
}

// close ends the link; serve then returns.
func (l *link) close() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.closed = true
	l.conn.Close()
	sched.Notify(l.wake)
}

// abandon removes all unanswered calls and accepts no more.
func (l *link) abandon() []*operation {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.closed = true
	return l.inflight.takeAll()
}

// sweep removes and returns late calls, and pings a silent node.
func (l *link) sweep(now int64) []*operation {
	l.mu.Lock()
	late := l.inflight.takeOverdue(now)
	waiting, pinged := l.inflight.count > 0 || len(late) > 0, l.pinged
	silent := time.Duration(now - l.heard.Load())
	switch {
	case pinged != 0 && l.heard.Load() > pinged:
		l.pinged = 0
		l.suspect.Store(false)
	case pinged != 0 && time.Duration(now-pinged) > brokenAfter:
		l.mu.Unlock()
		l.close()
		return late
	case pinged != 0 && time.Duration(now-pinged) > suspectAfter && !l.suspect.Load() && l.peer.client.hasAlternative(l.peer):
		l.suspect.Store(true)
		late = append(late, l.inflight.takeAll()...)
	case pinged == 0 && ((waiting && silent > pingAfter) || silent > pingIdle):
		l.pinged = now
		l.ping()
	}
	l.mu.Unlock()
	return late
}

// ping queues an empty frame. The caller holds the lock.
func (l *link) ping() {
	l.openFrame()
	l.openFrame() // closes the empty frame; the calls that follow go into this one
	sched.Notify(l.wake)
}
