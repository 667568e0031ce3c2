package sockets

import (
	"net"
	"net/http"
	"runtime/debug"
	"sync"
	"sync/atomic"
	"time"

	"github.com/gobwas/ws"
	"golang.org/x/time/rate"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/access"
	"github.com/ringmaster/ringmaster/cluster/api/internal/batch"
	"github.com/ringmaster/ringmaster/cluster/api/internal/httpio"
	"github.com/ringmaster/ringmaster/cluster/api/internal/streams"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/messages/actorpb"
)

const (
	// silentBeatsMax is the number of unanswered heartbeats after which a client has vanished.
	silentBeatsMax = 2
	// wasteRate and wasteBurst limit the messages that achieve nothing, such as refused ones. More are a flood.
	wasteRate, wasteBurst = 200, 2000
	// closeTimeout is how long a client has to read the cause of its socket's end.
	closeTimeout = time.Second
	// statusRestart and statusTryLater are in IANA's registry, but not in the library.
	statusRestart, statusTryLater ws.StatusCode = 1012, 1013
)

// cause is why a socket ends.
type cause struct {
	// label is for the metric.
	label  string
	status ws.StatusCode
	// reason ends the socket's memberships, after the delay. Without one, they end with the node's lease.
	reason actorpb.Departure_Reason
	delay  time.Duration
}

var (
	byClient = cause{"client", ws.StatusNormalClosure, actors.Closed, 0}
	// A closed tab is "going away", but so is a proxy that reloads. Its clients resume within the delay.
	byGoingAway  = cause{"client", ws.StatusGoingAway, actors.Closed, time.Second}
	byNetwork    = cause{"network", statusTryLater, actors.TimedOut, 0}
	bySilence    = cause{"silence", statusTryLater, actors.TimedOut, 0}
	byExpiry     = cause{"access", ws.StatusPolicyViolation, actors.TimedOut, 0}
	byRevocation = cause{"access", ws.StatusPolicyViolation, actors.Revoked, 0}
	byProtocol   = cause{"protocol", ws.StatusProtocolError, actors.TimedOut, 0}
	byBinary     = cause{"protocol", ws.StatusUnsupportedData, actors.TimedOut, 0}
	byEncoding   = cause{"protocol", ws.StatusInvalidFramePayloadData, actors.TimedOut, 0}
	bySize       = cause{"protocol", ws.StatusMessageTooBig, actors.TimedOut, 0}
	byPanic      = cause{"protocol", ws.StatusInternalServerError, actors.TimedOut, 0}
	byFlood      = cause{"flood", ws.StatusPolicyViolation, actors.TimedOut, 0}
	byUnread     = cause{"unread", statusTryLater, actors.TimedOut, 0}
	byShutdown   = cause{"shutdown", statusRestart, 0, 0}
)

// socket is one WebSocket.
type socket struct {
	server  *Server
	cfg     *Config
	conn    net.Conn
	address string
	refund  func()
	out     writer
	account account
	// silentBeats counts the heartbeats since the client's last sign of life.
	silentBeats atomic.Int32
	openCalls   atomic.Int32
	// Only the reader uses these.
	waste, broadcasts *rate.Limiter

	// mu is held while a message is handled. Callbacks of the engine never wait for it: they leave their work to the writer.
	mu sync.Mutex
	session
	subscriptions subscriptions
	// calls is nil before the first call.
	calls            *batch.SocketCalls
	heartbeat        *time.Timer
	draining, closed bool
}

func newSocket(s *Server, conn net.Conn, r *http.Request, refund func()) *socket {
	sk := &socket{
		server: s, cfg: &s.cfg, conn: conn, address: r.RemoteAddr, refund: refund, session: session{credentials: access.CredentialsOf(r)},
		waste: rate.NewLimiter(wasteRate, wasteBurst), broadcasts: rate.NewLimiter(broadcastRate, broadcastBurst),
		account: account{node: s.buffers, users: s.cfg.Callers.Limits, user: access.Nobody()},
	}
	sk.out.socket = sk
	limitSendBuffer(conn)
	return sk
}

// start begins to read. early has the bytes that arrived with the request.
func (sk *socket) start(early []byte) {
	sk.mu.Lock()
	defer sk.mu.Unlock()
	sk.heartbeat = time.AfterFunc(sk.cfg.Limits.Heartbeat, sk.beat)
	go newReader(sk, early).run()
}

// beat sends a ping, which even a frozen page answers, and a message, which is all that a page can see.
func (sk *socket) beat() {
	sk.mu.Lock()
	defer sk.mu.Unlock()
	switch {
	case sk.closed:
	case sk.silentBeats.Add(1) > silentBeatsMax:
		sk.closeLocked(bySilence, httpio.Unavailable("the client did not answer pings"))
	default:
		sk.heartbeat.Reset(sk.cfg.Limits.Heartbeat)
		sk.out.do(sk.out.heartbeat)
	}
}

// drain starts no more calls, and closes the socket after their results.
func (sk *socket) drain() {
	sk.mu.Lock()
	defer sk.mu.Unlock()
	if sk.calls == nil {
		sk.closeLocked(byShutdown, httpio.ShuttingDown())
	}
	if sk.closed || sk.draining {
		return
	}
	sk.draining = true
	finished := sk.calls.Finish()
	go func() {
		select {
		case <-finished:
			sk.out.do(func() { sk.close(byShutdown, httpio.ShuttingDown()) })
		case <-sk.server.life.Done():
		}
	}()
}

// close ends the socket's subscriptions, and tells the client why. p may be nil. Only the first call has an effect.
func (sk *socket) close(why cause, p *httpio.Problem) {
	sk.mu.Lock()
	defer sk.mu.Unlock()
	sk.closeLocked(why, p)
}

func (sk *socket) closeLocked(why cause, p *httpio.Problem) {
	if sk.closed {
		return
	}
	if sk.draining && why.reason == actors.TimedOut {
		why = byShutdown
	}
	sk.closed = true
	sk.cfg.Metrics.closed.WithLabelValues(why.label).Inc()
	sk.heartbeat.Stop()
	for id := range sk.subscriptions.byID {
		sk.unsubscribe(id, why)
	}
	sk.endSession()
	// The reader closes the connection earlier if the client does. Closing it with unread input would discard the last messages.
	sk.heartbeat = time.AfterFunc(closeTimeout, func() { streams.CloseNow(sk.conn) })
	sk.out.do(func() {
		if p != nil {
			sk.out.message(0, encode(&apitypes.SocketMessage{Type: apitypes.SocketClose, Error: bodyOf(p)}))
		}
		sk.out.last(ws.NewCloseFrameBody(why.status, ""))
	})
}

// finish frees a closed socket, once its reader has ended.
func (sk *socket) finish() {
	sk.out.do(func() {
		streams.CloseNow(sk.conn)
		sk.heartbeat.Stop()
		sk.out.stop()
		if sk.calls != nil {
			sk.calls.Close()
		}
		sk.account.close()
		sk.refund()
		sk.server.remove(sk)
	})
}

// recovered ends a socket instead of the node.
func (sk *socket) recovered() {
	if p := recover(); p != nil {
		sk.cfg.Logger.Error("request handler panicked", "path", apitypes.SocketPath, "cause", p, "stack", string(debug.Stack()))
		sk.close(byPanic, httpio.Internal("this node failed while it handled a message; its log has the details"))
	}
}

func bodyOf(p *httpio.Problem) *apitypes.Problem {
	if p == nil {
		return nil
	}
	p.SetErrorID()
	return &p.Problem
}

// encode returns the JSON object of a message.
func encode(message any) []byte {
	text, _ := apitypes.JSONText(message) // nodes have encoded its raw parts
	return text
}
