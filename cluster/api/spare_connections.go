package api

import (
	"container/list"
	"context"
	"crypto/tls"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/ringmaster/ringmaster/cluster/api/internal/calls"
	"github.com/ringmaster/ringmaster/cluster/api/internal/httpio"
	"github.com/ringmaster/ringmaster/cluster/api/internal/streams"
	"github.com/ringmaster/ringmaster/cluster/client/wire"
	"github.com/ringmaster/ringmaster/cluster/internal/loglimit"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/machine"
	"github.com/ringmaster/ringmaster/internal/sched"
)

// spareConnections limits the connections beyond the clients' share of descriptors. It is safe for concurrent use.
//
// Each serves one request that is not a stream. If the node stopped accepting instead, its probes would fail, and no client
// would learn why.
type spareConnections struct {
	life        context.Context
	connections *connections
	// requestTime is how long a request may keep its connection while others wait.
	requestTime time.Duration
	logger      *slog.Logger
	warnings    loglimit.Limiter[struct{}]
	total       prometheus.Counter
	// closed signals that open has become shorter.
	closed chan struct{}

	mu sync.Mutex
	// open has each *spareConn, oldest first.
	open list.List
}

func newSpareConnections(life context.Context, cfg *Config, c *connections, total prometheus.Counter) *spareConnections {
	return &spareConnections{
		life: life, connections: c, requestTime: cfg.Limits.CallTimeout, logger: cfg.Logger, total: total, closed: make(chan struct{}, 1),
	}
}

// admit returns a connection unchanged if it is within the share. Otherwise it waits until another spare one fits.
func (s *spareConnections) admit(conn *net.TCPConn) net.Conn {
	raw, err := conn.SyscallConn()
	if err != nil {
		return conn
	}
	shares := machine.DivideDescriptors()
	free := shares.ClientsBelow - machine.DescriptorOf(raw)
	if free < shares.Spare {
		s.connections.shedIdle(shares.Spare)
	}
	if free > 0 {
		return conn
	}
	s.total.Inc()
	if s.warnings.Allow(struct{}{}) {
		s.logger.Warn("few file descriptors are left, so new connections get no streams; raise 'ulimit -n'", "limit", shares.Limit)
	}
	s.awaitRoom(shares.Spare)
	spare := &spareConn{TCPConn: conn, set: s, admitted: time.Now()}
	s.mu.Lock()
	defer s.mu.Unlock()
	spare.element = s.open.PushBack(spare)
	return spare
}

func (s *spareConnections) awaitRoom(most int) {
	again := time.NewTicker(machine.DescriptorPause)
	defer again.Stop()
	for !s.makeRoom(most) && s.life.Err() == nil {
		select {
		case <-s.closed:
		case <-again.C:
		}
	}
}

// makeRoom reports whether another connection fits. For that, it closes those whose time is up.
func (s *spareConnections) makeRoom(most int) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	for e := s.open.Front(); e != nil && s.open.Len() >= most; {
		c, _ := e.Value.(*spareConn)
		e = e.Next()
		limit := s.connections.grace
		if c.hasRequest.Load() {
			limit += s.requestTime
		}
		if time.Since(c.admitted) > limit {
			s.open.Remove(c.element)
			streams.CloseNow(c.TCPConn)
		}
	}
	return s.open.Len() < most
}

type spareConn struct {
	*net.TCPConn
	set        *spareConnections
	element    *list.Element
	admitted   time.Time
	hasRequest atomic.Bool
}

// Close implements net.Conn.
func (c *spareConn) Close() error {
	err := c.TCPConn.Close()
	c.set.mu.Lock()
	defer c.set.mu.Unlock()
	c.set.open.Remove(c.element)
	sched.Notify(c.set.closed)
	return err
}

type spareKey struct{}

// connContext lets requests find their connection.
func connContext(ctx context.Context, conn net.Conn) context.Context {
	ctx = withCertified(streams.ConnContext(ctx, conn), conn)
	if secure, ok := conn.(*tls.Conn); ok {
		conn = secure.NetConn()
	}
	if tunnel, ok := conn.(interface{ SecureTunnel() bool }); ok {
		ctx = calls.WithTunnel(ctx, tunnel.SecureTunnel())
	}
	spare, _ := conn.(*spareConn)
	return context.WithValue(ctx, spareKey{}, spare)
}

// endSpare makes a request the last one of a spare connection. It returns a problem if the request would keep it open.
func endSpare(w http.ResponseWriter, r *http.Request) *httpio.Problem {
	spare, _ := r.Context().Value(spareKey{}).(*spareConn)
	if spare == nil {
		return nil
	}
	spare.hasRequest.Store(true)
	w.Header().Set("Connection", "close")
	upgrades := r.URL.Path == apitypes.SocketPath || r.URL.Path == wire.LinkPath
	if !upgrades && !httpio.OpensStream(r) && !httpio.AwaitsRun(r) && !r.URL.Query().Has("until") {
		return nil
	}
	return httpio.Overloaded(fmt.Sprintf("this node has too many connections for its limit of %d open files ('ulimit -n'); "+
		"retry later, or use another node", machine.DivideDescriptors().Limit))
}
