package transport

import (
	"context"
	"errors"
	"math/rand/v2"
	"net"
	"sync"
	"time"

	"github.com/ringmaster/ringmaster/internal/backoff"
	"github.com/ringmaster/ringmaster/messages"
)

// lane keeps one connection to a peer open, and writes the queued messages to it.
//
// Messages are queued during the first attempt to connect, and during the immediate
// second one after a connection broke. After a failed attempt they are refused until one
// succeeds.
type lane struct {
	t    *Transport
	peer *peer
	kind Lane

	ctx    context.Context
	cancel context.CancelFunc
	// before is closed when an earlier lane of this kind has ended; nil: there is none.
	before <-chan struct{}
	ended  chan struct{}
	// kick and check have capacity for one signal: try to connect now; send a ping now.
	kick, check chan struct{}
	queue       queue

	// mu guards link.
	mu   sync.Mutex
	link *link
}

// errSilent: the peer has acknowledged nothing for too long.
var errSilent = errors.New("no acknowledgement for too long")

// errForgotten: the link is no longer needed.
var errForgotten = errors.New("the node was removed")

func (l *lane) run() {
	defer close(l.ended)
	if l.before != nil {
		<-l.before
	}
	delay := l.t.config.BackoffMin
	for l.ctx.Err() == nil {
		conn, err := l.connect()
		if err == nil {
			began := time.Now()
			err = l.serve(conn)
			l.broke(err)
			// After a connection that lasted for a while, reconnect immediately, unless
			// the other side is silent rather than gone.
			if time.Since(began) >= l.t.config.Silence && !errors.Is(err, errSilent) {
				delay = l.t.config.BackoffMin
				continue
			}
		}
		l.down(err)
		pause(l.ctx, delay/2+rand.N(delay), l.kick)
		delay = backoff.Delay(delay, l.t.config.BackoffMax, 1)
	}
	l.refuseAll(DropClosed)
	if l.kind == Fast && l.peer.isUp() {
		l.peer.setState(peerDown, errForgotten)
	}
}

func (p *peer) isUp() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.state == peerUp
}

// up marks the lane as connected.
func (l *lane) up(k *link) {
	l.queue.accept(int(k.hello.GetEntryBytes()))
	if l.kind == Fast {
		l.peer.setState(peerUp, nil)
	}
}

// broke drops the messages of a broken connection. New ones are accepted, because another
// connection is tried.
func (l *lane) broke(err error) {
	l.setLink(nil)
	if n := l.queue.clear(0); n > 0 {
		l.peer.drop(Drop{Lane: l.kind, Reason: DropBroken, Count: n})
	}
	l.t.config.Logger.Debug("link broke", "peer", l.peer.id, "lane", l.kind.String(), "cause", err)
}

// down drops queued messages, and refuses new ones until there is a connection.
func (l *lane) down(err error) {
	if l.ctx.Err() != nil {
		return
	}
	l.refuseAll(DropDown)
	if h, ok := errors.AsType[*HandshakeError](err); ok {
		l.t.refused(h)
	}
	if l.kind == Fast {
		l.peer.setState(peerDown, err)
	}
}

func (l *lane) refuseAll(reason Reason) {
	if n := l.queue.clear(reason); n > 0 {
		l.peer.drop(Drop{Lane: l.kind, Reason: reason, Count: n})
	}
}

func (l *lane) setLink(k *link) {
	l.mu.Lock()
	l.link = k
	l.mu.Unlock()
}

// closeLink ends the current connection if it is with another cluster.
func (l *lane) closeLink(foreign func(clusterID string) bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.link != nil && foreign(l.link.hello.GetClusterId()) {
		l.link.conn.Close()
	}
}

// link is a dialed connection, after the hellos.
type link struct {
	conn  net.Conn
	hello *messages.LinkHello
}
