package api

import (
	"container/list"
	"crypto/tls"
	"net"
	"net/http"
	"sync"
)

// These estimate the memory of an idle connection: its buffers and goroutines.
const idleBytes, idleBytesWithTLS = 24 << 10, 56 << 10

// idleConnections limits the connections that wait for another request. Beyond the limit, it ends the one that has waited
// longest, as the idle timeout would later. It is safe for concurrent use.
type idleConnections struct {
	limit func() int

	mu sync.Mutex
	// order has an idleConnection for each key of byConn, oldest first.
	order  list.List
	byConn map[net.Conn]*list.Element
}

type idleConnection struct {
	conn net.Conn
	end  func(net.Conn)
}

func newIdleConnections(cfg *Config) *idleConnections {
	each := idleBytes
	if cfg.TLS != nil {
		each = idleBytesWithTLS
	}
	limit := func() int { return max(int(cfg.MemoryShare()*float64(cfg.Limits.IdleConnectionBytes/each)), 1) }
	return &idleConnections{limit: limit, byConn: map[net.Conn]*list.Element{}}
}

// Add implements h2.IdleSet.
func (s *idleConnections) Add(conn net.Conn, end func(net.Conn)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.byConn[conn] != nil {
		return
	}
	s.byConn[conn] = s.order.PushBack(idleConnection{conn, end})
	for s.order.Len() > s.limit() {
		oldest, _ := s.order.Remove(s.order.Front()).(idleConnection)
		delete(s.byConn, oldest.conn)
		go oldest.end(oldest.conn)
	}
}

// Remove implements h2.IdleSet.
func (s *idleConnections) Remove(conn net.Conn) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if e := s.byConn[conn]; e != nil {
		s.order.Remove(e)
		delete(s.byConn, conn)
	}
}

// stateChanged follows the connections of HTTP/1.1.
func (s *idleConnections) stateChanged(conn net.Conn, state http.ConnState) {
	if state == http.StateIdle {
		s.Add(conn, closeSocket)
	} else {
		s.Remove(conn)
	}
}

// closeSocket closes a connection without the last message of TLS, which could block.
func closeSocket(conn net.Conn) {
	if secure, ok := conn.(*tls.Conn); ok {
		conn = secure.NetConn()
	}
	conn.Close()
}
