package api

import (
	"container/list"
	"context"
	"net"
	"net/http"
	"sync"
	"time"

	"github.com/ringmaster/ringmaster/internal/sched"
)

// This file ends HTTP/1.1 connections at a shutdown. That protocol can announce the end only in a response. net/http closes idle
// connections at once, and drops a request that is already on its way, whose client can't know that it has not run.

const (
	// busyWithin is how recently a client must have used its connection to be likely to send another request.
	busyWithin = time.Second
	busyPoll   = 10 * time.Millisecond
)

// keepAlive ends connections after their next request.
type keepAlive struct {
	// allowed ends when the shutdown begins.
	allowed     context.Context
	end         context.CancelFunc
	connections *connections
}

func newKeepAlive(c *connections) *keepAlive {
	allowed, end := context.WithCancel(context.Background())
	return &keepAlive{allowed: allowed, end: end, connections: c}
}

func (k *keepAlive) ended() bool { return k.allowed.Err() != nil }

func (k *keepAlive) handler(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.ProtoMajor == 1 && k.ended() {
			w.Header().Set("Connection", "close")
		}
		next.ServeHTTP(w, r)
	})
}

// listener returns a listener that closes when the shutdown begins, so that clients reconnect to another node.
func (k *keepAlive) listener(l net.Listener) (_ net.Listener, release func() bool) {
	closing := closeOnceListener{l, sync.OnceValue(l.Close)}
	return closing, context.AfterFunc(k.allowed, func() { _ = closing.Close() }) // the server closes it too, and gets the same error
}

// finish waits until each busy client has had its last response, at most for busyWithin.
func (k *keepAlive) finish(ctx context.Context) {
	k.end()
	ctx, cancel := context.WithTimeout(ctx, busyWithin)
	defer cancel()
	for k.connections.expectRequest() {
		if sched.Sleep(ctx, busyPoll) != nil {
			return
		}
	}
}

// expectRequest reports whether a connection has just opened, or has just had a response in HTTP/1.1.
func (s *connections) expectRequest() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	recent := time.Now().Add(-busyWithin)
	isRecent := func(c *waitingConnection) bool { return c.accepted.After(recent) || c.answered.After(recent) }
	// The response to a request that began before the shutdown may not announce the end.
	for _, c := range s.serving {
		if isRecent(c) {
			return true
		}
	}
	for _, l := range []*list.List{&s.fresh, &s.idle} {
		for e := l.Back(); e != nil; e = e.Prev() {
			if c, _ := e.Value.(*waitingConnection); isRecent(c) {
				return true
			}
		}
	}
	return false
}

type closeOnceListener struct {
	net.Listener
	close func() error
}

// Close implements net.Listener.
func (l closeOnceListener) Close() error { return l.close() }
