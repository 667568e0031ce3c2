package membership

import (
	"bufio"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"io"
	"net"
	"time"

	"github.com/gobwas/ws"
	"github.com/gobwas/ws/wsutil"

	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/sched"
)

const (
	// dialTimeout is what a silent node costs of a grace period.
	dialTimeout = 3 * time.Second
	// firstHeartbeat applies until the node has named its own.
	firstHeartbeat = 5 * time.Second
	silentBeatsMax = 2
	// closeTimeout limits the last write.
	closeTimeout = time.Second
	// messageBytesMax is far above the size of a broadcast.
	messageBytesMax = 1 << 20
)

// socket is one WebSocket. One goroutine receives, and any may send or close.
type socket struct {
	conn      net.Conn
	in        *wsutil.Reader
	heartbeat time.Duration
	// life ends before the connection, and closed after it.
	life   context.Context
	end    context.CancelFunc
	closed chan struct{}
}

// dial opens a socket, which ends with ctx at the latest.
func dial(ctx context.Context, address string, currentTLS func() *tls.Config) (*socket, error) {
	dialer, scheme := ws.Dialer{NetDial: sched.Dial}, "ws://"
	if currentTLS != nil {
		scheme = "wss://"
		dialer.TLSConfig = currentTLS().Clone()
	}
	if dialer.TLSConfig != nil {
		dialer.TLSConfig.NextProtos = nil // the upgrade needs HTTP/1.1
	}
	dialing, cancel := context.WithTimeout(ctx, dialTimeout)
	defer cancel()
	conn, buffered, _, err := dialer.Dial(dialing, scheme+address+apitypes.SocketPath)
	if dialer.TLSConfig != nil && sched.AskForOwnCertificate(dialer.TLSConfig, err) {
		conn, buffered, _, err = dialer.Dial(dialing, scheme+address+apitypes.SocketPath)
	}
	if err != nil {
		return nil, err
	}
	if buffered == nil {
		buffered = bufio.NewReader(conn)
	}
	s := &socket{conn: conn, in: wsutil.NewClientSideReader(buffered), heartbeat: firstHeartbeat, closed: make(chan struct{})}
	s.life, s.end = context.WithCancel(ctx)
	context.AfterFunc(s.life, s.hangUp)
	return s, nil
}

func (s *socket) close() {
	s.end()
	<-s.closed
}

// hangUp closes the connection. Only a close frame makes the member leave.
func (s *socket) hangUp() {
	defer close(s.closed)
	if errors.Is(context.Cause(s.life), ErrLeft) {
		s.conn.SetWriteDeadline(time.Now().Add(closeTimeout))
		s.write(ws.NewCloseFrame(ws.NewCloseFrameBody(ws.StatusNormalClosure, "")))
	}
	s.conn.Close()
}

// private reports whether the socket is encrypted or stays on this machine.
func (s *socket) private() bool {
	_, encrypted := s.conn.(*tls.Conn)
	to, ok := s.conn.RemoteAddr().(*net.TCPAddr)
	return encrypted || (ok && to.IP.IsLoopback())
}

func (s *socket) send(r *apitypes.SocketRequest) {
	text, _ := apitypes.JSONText(r) // its raw parts come from an encoder
	s.write(ws.NewTextFrame(text))
}

// write needs no lock, because a connection does not interleave writes.
func (s *socket) write(f ws.Frame) {
	f = ws.MaskFrameInPlace(f)
	if _, err := s.conn.Write(ws.MustCompileFrame(f)); err != nil {
		s.end()
	}
}

// receive returns the next message, and answers pings. Its deadline also limits all writes.
func (s *socket) receive() (*apitypes.SocketMessage, error) {
	for s.life.Err() == nil {
		s.conn.SetDeadline(time.Now().Add(silentBeatsMax * s.heartbeat))
		header, err := s.in.NextFrame()
		if err != nil {
			return nil, err
		}
		payload, err := io.ReadAll(io.LimitReader(s.in, messageBytesMax))
		switch {
		case err != nil:
			return nil, err
		case header.OpCode == ws.OpClose:
			return nil, errors.New("the node has closed the socket")
		case header.OpCode == ws.OpPing:
			s.write(ws.NewPongFrame(payload))
		case header.OpCode.IsData():
			in := &apitypes.SocketMessage{}
			return in, json.Unmarshal(payload, in)
		}
	}
	return nil, net.ErrClosed
}
