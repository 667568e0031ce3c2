package delivery

import (
	"context"
	"errors"
	"net"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ringmaster/ringmaster/actors/subscription"
	"github.com/ringmaster/ringmaster/cluster/internal/sender"
	"github.com/ringmaster/ringmaster/messages"
)

func TestResponsesControlTheRate(t *testing.T) {
	for _, test := range []struct {
		status     int
		retryAfter string
		want       subscription.EndpointError
	}{
		{429, "30", subscription.EndpointError{RetryAfter: 30 * time.Second, RateLimited: true}},
		{429, "-1", subscription.EndpointError{RateLimited: true}},
		{429, "99999999999999999999999", subscription.EndpointError{RetryAfter: sender.RetryAfterMax, RateLimited: true}},
		{
			503, "Sun, 06 Nov 1994 08:51:00 GMT",
			subscription.EndpointError{RetryAfter: 2 * time.Minute, RateLimited: true, Overloaded: true},
		},
		{503, "Sun, 06 Nov 1994 08:00:00 GMT", subscription.EndpointError{Overloaded: true}},
		{502, "", subscription.EndpointError{Overloaded: true}},
		{500, "5", subscription.EndpointError{RetryAfter: 5 * time.Second}},
		{410, "", subscription.EndpointError{Gone: true}},
	} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Date", "Sun, 06 Nov 1994 08:49:00 GMT")
			w.Header().Set("Retry-After", test.retryAfter)
			w.WriteHeader(test.status)
		}))
		err := post(t.Context(), server.Client().Transport, &messages.Subscription{Url: server.URL},
			&messages.OutboundEvent{Event: &messages.EventRow{}})
		server.Close()
		got, ok := errors.AsType[*subscription.EndpointError](err)
		if !ok {
			t.Fatalf("%+v: got %v", test, err)
		}
		test.want.Message = got.Message
		if *got != test.want {
			t.Errorf("%+v: got %+v", test, *got)
		}
	}
}

// The endpoint's first connection stops passing data after one post, without being closed.
func TestDeadHTTP2ConnectionIsReplaced(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		protocols := new(http.Protocols)
		protocols.SetUnencryptedHTTP2(true)
		pipes := &pipeListener{conns: make(chan net.Conn, 8)}
		server := &http.Server{Protocols: protocols, Handler: http.HandlerFunc(func(http.ResponseWriter, *http.Request) {})}
		go server.Serve(pipes)
		defer server.Close()
		var dead *atomic.Bool
		transport := newTransport()
		transport.Protocols, transport.Proxy = protocols, nil
		transport.DialContext = func(context.Context, string, string) (net.Conn, error) {
			near, far := net.Pipe()
			pipes.conns <- far
			dead = new(atomic.Bool)
			return lossyConn{near, dead}, nil
		}
		attempt := func() error {
			return post(t.Context(), transport, &messages.Subscription{Url: "http://endpoint"},
				&messages.OutboundEvent{Event: &messages.EventRow{}})
		}
		if err := attempt(); err != nil {
			t.Fatal(err)
		}
		synctest.Wait()
		dead.Store(true)
		if attempt() == nil {
			t.Fatal("a post over the dead connection succeeded")
		}
		if err := attempt(); err != nil {
			t.Errorf("the next attempt: %v", err)
		}
	})
}

type pipeListener struct{ conns chan net.Conn }

func (l *pipeListener) Addr() net.Addr { return &net.TCPAddr{} }

func (l *pipeListener) Close() error {
	close(l.conns)
	return nil
}

func (l *pipeListener) Accept() (net.Conn, error) {
	if c, ok := <-l.conns; ok {
		return c, nil
	}
	return nil, net.ErrClosed
}

// lossyConn discards its writes once it is dead.
type lossyConn struct {
	net.Conn
	dead *atomic.Bool
}

func (c lossyConn) Write(p []byte) (int, error) {
	if c.dead.Load() {
		return len(p), nil
	}
	return c.Conn.Write(p)
}
