package api

import (
	"container/list"
	"net"
	"net/http"
	"sync"
	"time"

	"github.com/ringmaster/ringmaster/cluster/api/internal/streams"
	"github.com/ringmaster/ringmaster/internal/sched"
)

const (
	// These estimate the memory of a connection without a request: its buffers and goroutines.
	connectionBytes, connectionBytesWithTLS = 24 << 10, 56 << 10
	// These are the time that a new connection has for its first request while others wait. Without TLS, the request follows
	// the connection immediately. With it, a handshake takes up to two round trips, and competes for the processor.
	firstRequestGrace, firstRequestGraceWithTLS = 250 * time.Millisecond, time.Second
)

// connections limits the connections without a request. It is safe for concurrent use.
//
// Beyond the limit of idle connections, it ends the one that has waited longest, as the idle timeout would later. At the limit
// of new connections, further ones wait in the kernel until a request arrives, or the oldest has used up its grace period.
type connections struct {
	idleMax  func() int
	freshMax int
	grace    time.Duration
	// freshLeft signals that fresh has become shorter.
	freshLeft chan struct{}

	mu sync.Mutex
	// Each key of byConn has a waitingConnection in one of the lists, oldest first. fresh are those before their first request.
	idle, fresh list.List
	byConn      map[net.Conn]*list.Element
	// serving has the connections of HTTP/1.1 with a request, as they were before it.
	serving map[net.Conn]*waitingConnection
	// shedding is set while the work of shedIdle is pending.
	shedding bool
}

type waitingConnection struct {
	conn net.Conn
	end  func(net.Conn)
	// accepted is zero unless the connection is fresh, and answered unless it is idle and speaks HTTP/1.1.
	accepted, answered time.Time
}

func newConnections(cfg *Config) *connections {
	each, grace := connectionBytes, firstRequestGrace
	if cfg.TLS != nil {
		each, grace = connectionBytesWithTLS, firstRequestGraceWithTLS
	}
	return &connections{
		idleMax:  func() int { return max(int(cfg.MemoryShare()*float64(cfg.Limits.IdleConnectionBytes/each)), 1) },
		freshMax: max(cfg.Limits.RequestBytes/newConnectionShare/each, 1), grace: grace,
		freshLeft: make(chan struct{}, 1), byConn: map[net.Conn]*list.Element{}, serving: map[net.Conn]*waitingConnection{},
	}
}

// Add implements h2.IdleSet.
func (s *connections) Add(conn net.Conn, end func(net.Conn)) {
	s.addIdle(&waitingConnection{conn: conn, end: end})
}

func (s *connections) addIdle(c *waitingConnection) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.remove(c.conn)
	s.byConn[c.conn] = s.idle.PushBack(c)
	for s.idle.Len() > s.idleMax() {
		s.evict(oldestOf(&s.idle))
	}
}

// Remove implements h2.IdleSet.
func (s *connections) Remove(conn net.Conn) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.remove(conn)
}

// stateChanged follows all connections until package h2 or a handler takes them over.
func (s *connections) stateChanged(conn net.Conn, state http.ConnState) {
	switch state {
	case http.StateNew:
		s.mu.Lock()
		defer s.mu.Unlock()
		s.byConn[conn] = s.fresh.PushBack(&waitingConnection{conn: conn, end: streams.CloseNow, accepted: time.Now()})
	case http.StateIdle:
		s.addIdle(&waitingConnection{conn: conn, end: streams.CloseNow, answered: time.Now()})
	case http.StateActive:
		s.mu.Lock()
		defer s.mu.Unlock()
		if c := s.remove(conn); c != nil {
			s.serving[conn] = c
		}
	default:
		s.Remove(conn)
	}
}

// shedIdle frees descriptors: it ends the older half of the idle connections beyond keep. It waits first, because the
// connections of a burst are about to be used again.
func (s *connections) shedIdle(keep int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.shedding {
		return
	}
	s.shedding = true
	time.AfterFunc(s.grace, func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.shedding = false
		for range (s.idle.Len() - keep) / 2 {
			s.evict(oldestOf(&s.idle))
		}
	})
}

// awaitRoom waits until another new connection fits, at most for the grace period.
func (s *connections) awaitRoom() {
	for left := s.makeRoom(); left > 0; left = s.makeRoom() {
		timer := time.NewTimer(left)
		select {
		case <-s.freshLeft:
		case <-timer.C:
		}
		timer.Stop()
	}
}

// makeRoom returns how long it takes until another new connection fits; 0: it does.
func (s *connections) makeRoom() time.Duration {
	s.mu.Lock()
	defer s.mu.Unlock()
	for s.fresh.Len() >= s.freshMax {
		oldest := oldestOf(&s.fresh)
		if left := s.grace - time.Since(oldest.accepted); left > 0 {
			return left
		}
		s.evict(oldest)
	}
	return 0
}

// remove returns the connection if it was waiting. It needs the mutex, as evict does.
func (s *connections) remove(conn net.Conn) *waitingConnection {
	e := s.byConn[conn]
	if e == nil {
		delete(s.serving, conn)
		return nil
	}
	delete(s.byConn, conn)
	c, _ := e.Value.(*waitingConnection)
	if c.accepted.IsZero() {
		s.idle.Remove(e)
		return c
	}
	s.fresh.Remove(e)
	sched.Notify(s.freshLeft)
	return c
}

func (s *connections) evict(c *waitingConnection) {
	s.remove(c.conn)
	go c.end(c.conn)
}

func oldestOf(l *list.List) *waitingConnection {
	c, _ := l.Front().Value.(*waitingConnection)
	return c
}

// pacedListener passes on a connection only when there is room for it.
type pacedListener struct {
	net.Listener
	connections *connections
	spare       *spareConnections
}

// Accept implements net.Listener. It accepts first, so that no connection is closed unless another needs its room.
func (l pacedListener) Accept() (net.Conn, error) {
	conn, err := l.Listener.Accept()
	if err == nil {
		l.connections.awaitRoom()
	}
	if tcp, ok := conn.(*net.TCPConn); ok {
		conn = l.spare.admit(tcp)
	}
	return conn, err
}
