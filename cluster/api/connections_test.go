package api_test

import (
	"bufio"
	"context"
	"io"
	"net"
	"net/http"
	"sync"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/cluster/api"
)

// reportingConn reports that its client has closed it.
type reportingConn struct {
	net.Conn
	closed func()
}

func (c *reportingConn) Close() error {
	c.closed()
	return c.Conn.Close()
}

func TestIdleConnectionsAreLimited(t *testing.T) {
	const clients, kept = 6, 2
	for _, major := range []int{1, 2} {
		n := start(t, func(c *api.Config) { c.Limits.IdleConnectionBytes, c.Limits.IdleTimeout = kept*24<<10, time.Hour })
		closed := make(chan struct{}, clients)
		for range clients {
			transport := &http.Transport{Protocols: new(http.Protocols)}
			transport.Protocols.SetHTTP1(major == 1)
			transport.Protocols.SetUnencryptedHTTP2(major == 2)
			transport.DialContext = func(_ context.Context, network, address string) (net.Conn, error) {
				conn, err := net.Dial(network, address)
				return &reportingConn{conn, sync.OnceFunc(func() { closed <- struct{}{} })}, err
			}
			t.Cleanup(transport.CloseIdleConnections)
			response, err := (&http.Client{Transport: transport}).Get("http://" + n.addr + "/healthz")
			if err != nil {
				t.Fatal(err)
			}
			io.Copy(io.Discard, response.Body)
			response.Body.Close()
		}
		for i := range clients - kept {
			select {
			case <-closed:
			case <-time.After(time.Minute):
				t.Fatalf("HTTP/%d: %d connections are open, want %d", major, clients-i, kept)
			}
		}
		if len(closed) > 0 {
			t.Errorf("HTTP/%d: the server closed connections within its limit", major)
		}
	}
}

// A client can't tell whether a request has run if its connection closes without notice.
func TestShutdownAnnouncesTheEndOfKeptConnections(t *testing.T) {
	const clients = 16
	n := start(t)
	var busy, ended sync.WaitGroup
	for range clients {
		conn, err := net.Dial("tcp", n.addr)
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close()
		busy.Add(1)
		answered := sync.OnceFunc(busy.Done)
		ended.Go(func() {
			defer answered()
			for responses := bufio.NewReader(conn); ; answered() {
				io.WriteString(conn, "GET /healthz HTTP/1.1\r\nHost: localhost\r\n\r\n")
				response, err := http.ReadResponse(responses, nil)
				if err != nil {
					t.Errorf("a request got no answer: %v", err)
					return
				}
				io.Copy(io.Discard, response.Body)
				response.Body.Close()
				if response.Close {
					return
				}
			}
		})
	}
	busy.Wait()
	if err := n.server.Shutdown(t.Context()); err != nil {
		t.Error(err)
	}
	ended.Wait()
}
