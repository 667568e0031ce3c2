// Package h2 serves the HTTP/2 connections of an [http.Server], with and without TLS. It runs the
// server's handler for every request, so gRPC and other requests can share a connection.
//
// It replaces the implementation of net/http, which passes each frame between three goroutines and
// needs several system calls for each gRPC call. Here one goroutine reads many frames at a time,
// handlers append theirs to a queue, and one goroutine writes the whole queue. Package
// golang.org/x/net/http2 parses frames and headers.
//
// Whatever a client sends or fails to read, its connection has at most maxHandlers handlers and
// connWindow bytes of unread request bodies. A stream that pauses in either direction blocks no other. A
// response that its client does not accept ends after Config.WriteTimeout, and a flood of frames that
// serve no request ends its connection.
//
// It has no server push, priorities or CONNECT, and it discards the trailers of requests.
package h2

import (
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"io"
	"log/slog"
	"math"
	"net"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/net/http2"
)

// Config configures a Server. The fields from Idle on are optional.
type Config struct {
	// Logger gets protocol errors at level debug, and panics.
	Logger *slog.Logger
	// HeaderBytes limits the headers of a request.
	HeaderBytes int
	// PrefaceTimeout limits the wait for a client's first frame.
	PrefaceTimeout time.Duration
	// IdleTimeout closes a connection without requests.
	IdleTimeout time.Duration
	// WriteTimeout ends a stream or a connection whose client accepts nothing for this long.
	WriteTimeout time.Duration
	// GoAwayTimeout limits how long a closing connection accepts the requests that are on their way.
	GoAwayTimeout time.Duration
	// Idle gets the connections without requests.
	Idle IdleSet
	// WindowBytes limits what the streams of all connections may buffer beyond their first windows.
	WindowBytes int
	// Unstarted counts the requests that wait because their client reads no responses, or has yet to send a body that no
	// handler needs. Unread counts the handlers whose writes it blocks.
	Unstarted, Unread Counter
}

// Counter counts the memory of a stream that waits for its client, until end is called. bodyBytes is what the stream has
// buffered of its request. The Counter may call drop to end the stream.
type Counter func(bodyBytes int, drop func()) (end func())

// IdleSet may end idle connections before their timeout.
type IdleSet interface {
	// Add adds a connection. The set may pass it to end, on another goroutine.
	Add(socket net.Conn, end func(net.Conn))
	// Remove removes a connection, if the set has it.
	Remove(socket net.Conn)
}

// Server tracks the open connections. Its methods are safe for concurrent use.
type Server struct {
	cfg     Config
	handler http.Handler
	base    context.Context
	// connContext is the ConnContext of the hosting HTTP server. It may be nil.
	connContext func(context.Context, net.Conn) context.Context

	// handlers keeps goroutines while there are connections.
	handlers goroutines
	// spareWindow is the part of Config.WindowBytes that no stream has.
	spareWindow atomic.Int64

	mu               sync.Mutex
	conns            map[*conn]struct{}
	draining, closed bool
	// drained is closed when the server is draining and has no connections.
	drained     chan struct{}
	markDrained func()
}

// Install takes over HTTP/2 from a server that has its handler and is not serving yet. After that
// server's Shutdown or Close, call the same method of the result.
func Install(host *http.Server, cfg Config) *Server {
	drained := make(chan struct{})
	s := &Server{
		cfg: cfg, handler: host.Handler, connContext: host.ConnContext, conns: map[*conn]struct{}{},
		// Without this key, httputil.ReverseProxy would end a truncated response as if it were complete.
		base:    context.WithValue(context.Background(), http.ServerContextKey, host),
		drained: drained, markDrained: sync.OnceFunc(func() { close(drained) }),
	}
	s.spareWindow.Store(int64(cmp.Or(cfg.WindowBytes, math.MaxInt32)))
	host.Protocols = new(http.Protocols)
	host.Protocols.SetHTTP1(true)
	host.Protocols.SetHTTP2(true)
	host.TLSNextProto = map[string]func(*http.Server, *tls.Conn, http.Handler){
		http2.NextProtoTLS: func(_ *http.Server, c *tls.Conn, _ http.Handler) { s.serve(c, c) },
	}
	host.Handler = http.HandlerFunc(s.serveHTTP1)
	host.RegisterOnShutdown(s.drain)
	return s
}

// prefaceRequest is the part of the client's preface that net/http reads as a request.
const prefaceRequest = "PRI * HTTP/2.0\r\n\r\n"

// serveHTTP1 takes over the unencrypted connections that start with the preface of HTTP/2.
func (s *Server) serveHTTP1(w http.ResponseWriter, r *http.Request) {
	if r.Method != "PRI" || r.RequestURI != "*" || r.ProtoMajor != 2 || len(r.Header) > 0 || r.TLS != nil {
		s.handler.ServeHTTP(w, r)
		return
	}
	socket, buffers, err := http.NewResponseController(w).Hijack()
	if err != nil {
		panic(http.ErrAbortHandler)
	}
	early, _ := buffers.Peek(buffers.Reader.Buffered()) // cannot fail
	// Returning frees the buffers of HTTP/1.1.
	go s.serve(socket, io.MultiReader(strings.NewReader(prefaceRequest), bytes.NewReader(bytes.Clone(early)), socket))
}

// serve serves a connection until it ends. from has the client's bytes, starting with the preface.
func (s *Server) serve(socket net.Conn, from io.Reader) {
	defer socket.Close()
	c := newConn(socket, s.cfg, &s.spareWindow)
	if !s.add(c) {
		return
	}
	defer s.remove(c)
	var writer sync.WaitGroup
	writer.Go(c.writeFrames)
	defer writer.Wait()
	defer c.abort()
	defer c.recovered()
	ctx := context.WithValue(s.base, http.LocalAddrContextKey, socket.LocalAddr())
	if s.connContext != nil {
		ctx = s.connContext(ctx, socket)
	}
	newReader(ctx, c, from, s.handler, s.handlers.run).run()
}

func (s *Server) add(c *conn) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closed {
		return false
	}
	s.conns[c] = struct{}{}
	s.handlers.setKeep(true)
	if s.draining {
		c.drain()
	}
	return true
}

func (s *Server) remove(c *conn) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.conns, c)
	s.handlers.setKeep(len(s.conns) > 0)
	if s.draining && len(s.conns) == 0 {
		s.markDrained()
	}
}

// drain tells all clients to send no more requests.
func (s *Server) drain() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.draining = true
	for c := range s.conns {
		c.drain()
	}
	if len(s.conns) == 0 {
		s.markDrained()
	}
}

// Shutdown accepts no more requests, and waits until those in flight are answered or the context ends.
func (s *Server) Shutdown(ctx context.Context) error {
	s.drain()
	select {
	case <-s.drained:
		return nil
	default:
	}
	select {
	case <-s.drained:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// Close closes all connections immediately, and cancels their requests.
func (s *Server) Close() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.closed = true
	for c := range s.conns {
		c.abort()
	}
}
