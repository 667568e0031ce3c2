package cluster

import (
	"context"
	"io"
	"net/http"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/cluster/certs"
	"github.com/ringmaster/ringmaster/cluster/client"
	"github.com/ringmaster/ringmaster/examples/counter"
	"github.com/ringmaster/ringmaster/examples/counter/counterpb"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/sched"
)

// rotation is a cluster of three nodes, and a client, whose CA is about to be replaced.
type rotation struct {
	home   string
	nodes  []*Node
	owners []*issued
	app    *issued
}

func inRotation(t *testing.T, test func(*testing.T, *rotation)) {
	t.Helper()
	inVirtualTime(t, func(t *testing.T) {
		r := &rotation{home: t.TempDir()}
		ca, err := certs.Create(r.home, certs.Options{})
		if err != nil {
			t.Fatal(err)
		}
		for _, name := range []string{"n1", "n2", "n3"} {
			owner := issue(t, ca, certs.NodeOwner, name)
			cfg := testConfig(t)
			cfg.Certificates, cfg.Expect = owner.source, 3
			if len(r.nodes) > 0 {
				cfg.Join = []string{r.nodes[0].GossipAddr()}
			}
			r.owners = append(r.owners, owner)
			r.nodes = append(r.nodes, startNode(t, cfg))
		}
		for _, n := range r.nodes {
			await(t, n.Name()+" to be ready", n.Ready())
		}
		r.app = issue(t, ca, certs.ClientOwner, "app")
		test(t, r)
	})
}

// replaceCA takes both steps of a rotation, which only some owners follow.
func (r *rotation) replaceCA(t *testing.T, owners ...*issued) {
	t.Helper()
	rotate := func(dir string) (*certs.Authority, error) { return certs.Rotate(dir, certs.Options{}) }
	for _, step := range []func(string) (*certs.Authority, error){rotate, certs.FinishRotation} {
		ca, err := step(r.home)
		if err != nil {
			t.Fatal(err)
		}
		for _, owner := range owners {
			owner.renew(t, ca)
		}
	}
}

func (r *rotation) dial(t *testing.T) *client.Client {
	t.Helper()
	c, err := client.Dial(t.Context(), []string{r.nodes[0].Addr()}, client.WithCurrentTLS(r.app.source.Config))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	return c
}

// get returns a function that sends a request, on the same connection while that is open.
func (r *rotation) get(t *testing.T, http2 bool, path string, header http.Header) func() (*http.Response, error) {
	pool := &http.Transport{DialContext: sched.Dial, TLSClientConfig: r.app.source.Config().Clone(), ForceAttemptHTTP2: http2}
	t.Cleanup(pool.CloseIdleConnections)
	return func() (*http.Response, error) {
		request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, "https://"+r.nodes[0].Addr()+path, http.NoBody)
		if err != nil {
			return nil, err
		}
		request.Header = header
		return pool.RoundTrip(request)
	}
}

func TestRemovedCAEndsLinks(t *testing.T) {
	inRotation(t, func(t *testing.T, r *rotation) {
		old := r.nodes[2]
		linked := func(n *Node) bool {
			return n.members.Linked(old.self.GetNodeId()) || old.members.Linked(n.self.GetNodeId())
		}
		waitFor(t, "the links of n3", func() bool { return linked(r.nodes[0]) && linked(r.nodes[1]) })
		r.replaceCA(t, r.owners[0], r.owners[1], r.app)
		waitFor(t, "the links of n3 to end", func() bool { return !linked(r.nodes[0]) && !linked(r.nodes[1]) })
		mustAdd(t, r.dial(t))
	})
}

func TestRemovedCAEndsClientConnections(t *testing.T) {
	inRotation(t, func(t *testing.T, r *rotation) {
		c := r.dial(t)
		calls := map[string]func() error{"link": func() error {
			ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
			defer cancel()
			_, err := counter.Add.Call(ctx, c, "page", &counterpb.AddRequest{Delta: 1})
			return err
		}}
		for name, http2 := range map[string]bool{"HTTP/1.1": false, "HTTP/2": true} {
			get := r.get(t, http2, "/v1/status", http.Header{}) //nolint:bodyclose // each call closes its response
			calls[name] = func() error {
				response, err := get()
				if err != nil {
					return err
				}
				defer response.Body.Close()
				_, err = io.Copy(io.Discard, response.Body)
				return err
			}
		}
		for name, call := range calls {
			if err := call(); err != nil {
				t.Fatalf("%s: %v", name, err)
			}
		}
		r.replaceCA(t, r.owners...)
		for name, call := range calls {
			waitFor(t, name+" to end", func() bool { return call() != nil })
		}
	})
}

func TestRemovedCAFailsNoCallOfRenewedClients(t *testing.T) {
	inRotation(t, func(t *testing.T, r *rotation) {
		load := startCallers(t, r.dial(t))
		load.await(t, "before the change")
		socket, err := r.get(t, false, apitypes.SocketPath, http.Header{ //nolint:bodyclose // it is closed below
			"Connection": {"Upgrade"}, "Upgrade": {"websocket"},
			"Sec-Websocket-Version": {"13"}, "Sec-Websocket-Key": {"AAAAAAAAAAAAAAAAAAAAAA=="},
		})()
		if err != nil || socket.StatusCode != http.StatusSwitchingProtocols {
			t.Fatalf("got %v, %v; want a WebSocket", socket, err)
		}
		defer socket.Body.Close()
		r.replaceCA(t, append(r.owners, r.app)...)
		// The WebSocket ends together with the client's link, and after those between the nodes. A timeout would send a frame.
		if frames, _ := io.ReadAll(socket.Body); len(frames) > 0 {
			t.Errorf("the WebSocket got %q", frames)
		}
		load.await(t, "on new connections")
		if err := load.stop(); err != nil {
			t.Errorf("a call failed: %v", err)
		}
	})
}
