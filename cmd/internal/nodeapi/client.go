package nodeapi

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/http/httptrace"
	"net/url"
	"sync/atomic"
	"time"

	"github.com/ringmaster/ringmaster/cluster/access"
	"github.com/ringmaster/ringmaster/cmd/internal/exit"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/nodehttp"
)

// answerGrace is added to the timeout, so that the node's own timeout error arrives.
const answerGrace = time.Second

// BodyMax limits the size of a response. The status of 4096 partitions fits.
const BodyMax = 64 << 20

// Client calls the HTTP API of nodes.
type Client struct {
	Remote Remote
	http   *http.Client
	secure bool
	routes *nodehttp.Routes
	// lost, if set, gets the error of each request that was sent but not answered.
	lost func(addr string, err error)
}

// NewClient checks the settings and reads their files. It does not connect yet.
func (r *Remote) NewClient() (*Client, error) {
	c, err := r.TLSConfig()
	if err != nil {
		return nil, err
	}
	if len(r.Addrs) == 0 {
		return nil, exit.Errorf(exit.Usage, "--addr is empty; use the host:port of at least one node")
	}
	if r.Timeout <= 0 {
		return nil, exit.Errorf(exit.Usage, "--timeout %v must be positive", r.Timeout)
	}
	// A machine that is down does not refuse connections. It must not use up the time for
	// the other nodes.
	dialer := &net.Dialer{Timeout: r.Timeout / time.Duration(len(r.Addrs))}
	transport := &http.Transport{TLSClientConfig: c, ForceAttemptHTTP2: true, Proxy: nil, DialContext: dialer.DialContext}
	token, err := r.Token()
	if err != nil {
		return nil, err
	}
	return &Client{Remote: *r, http: access.Client(transport, token), secure: c != nil, routes: &nodehttp.Routes{Entries: r.Addrs}}, nil
}

// At returns a client of one node, which shares the connections of c.
func (c *Client) At(addr string) *Client {
	one := *c
	one.Remote.Addrs = []string{addr}
	return &one
}

// Close closes idle connections.
func (c *Client) Close() { c.http.CloseIdleConnections() }

// Scheme returns "http" or "https".
func (c *Client) Scheme() string { return c.nodes().Scheme() }

func (c *Client) nodes() nodehttp.Client {
	return nodehttp.Client{Do: c.http.Do, Secure: c.secure, BytesMax: BodyMax, Routes: c.routes}
}

// Request sends a request to one node. For a member, addr comes from [nodehttp.AddressOf].
func (c *Client) Request(
	ctx context.Context, method, addr, path string, body string, headers map[string]string,
) (http.Header, []byte, error) {
	var sent atomic.Int32
	ctx = httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{WroteHeaders: func() { sent.Add(1) }})
	r := nodehttp.Request{Method: method, Address: addr, Path: path, Header: headers, Body: []byte(body)}
	header, text, err := c.nodes().Read(ctx, r)
	if e, answered := errors.AsType[*nodehttp.Error](err); answered {
		// When a reused connection breaks, net/http repeats a request that has an idempotency key.
		if c.lost != nil && sent.Load() > 1 {
			c.lost(addr, err)
		}
		return nil, nil, problemOf(e)
	}
	if err != nil && c.lost != nil && sent.Load() > 0 {
		c.lost(addr, err)
	}
	return header, text, err
}

// droppedPatienceMax limits how long a read is retried while a load balancer drops it.
const droppedPatienceMax = 10 * time.Second

// First tries the nodes in order until one responds. An error response counts as a response. A GET that was dropped is repeated for
// half of the timeout; see [nodehttp.ErrDropped].
func (c *Client) First(ctx context.Context, method, path, body string, headers map[string]string) (h http.Header, text []byte, err error) {
	// Nodes have the same timeout, and their timeout error has the details.
	ctx, cancel := context.WithTimeout(ctx, c.Remote.Timeout+answerGrace)
	defer cancel()
	var patience time.Duration
	if method == http.MethodGet {
		patience = min(c.Remote.Timeout/2, droppedPatienceMax)
	}
	err = nodehttp.RetryDropped(ctx, patience, func() (err error) {
		h, text, err = c.tryEach(ctx, method, path, body, headers)
		return err
	})
	if _, answered := errors.AsType[*ProblemError](err); err == nil || answered {
		return h, text, err
	}
	if err := context.Cause(ctx); err != nil {
		return nil, nil, exit.Errorf(exit.Deadline, "request timed out after %v (--timeout): no answer from %s: %w",
			c.Remote.Timeout, c.Remote.addrsText(), err)
	}
	return nil, nil, c.Remote.unreached(err)
}

// tryEach returns the first response, or the errors of all nodes.
func (c *Client) tryEach(ctx context.Context, method, path, body string, headers map[string]string) (http.Header, []byte, error) {
	var errs []error
	for i, addr := range c.Remote.Addrs {
		began := time.Now()
		attempt, done := ctx, func() {}
		if left := len(c.Remote.Addrs) - i; method == http.MethodGet && left > 1 {
			// A healthy node answers a GET immediately.
			attempt, done = context.WithTimeout(ctx, c.Remote.Timeout/time.Duration(len(c.Remote.Addrs)))
		}
		header, text, err := c.Request(attempt, method, addr, path, body, headers)
		done()
		problem, answered := errors.AsType[*ProblemError](err)
		if err == nil || (answered && !(problem.dropped && method == http.MethodGet)) {
			return header, text, err
		}
		if errors.Is(err, context.DeadlineExceeded) {
			err = &silentError{nodehttp.HostPort(addr), time.Since(began).Round(100 * time.Millisecond)}
		}
		errs = append(errs, err)
		if ctx.Err() != nil {
			break
		}
	}
	return nil, nil, errors.Join(errs...)
}

// Get returns the view at a path.
func Get[V any](ctx context.Context, c *Client, path string) (V, error) {
	return Ask[V](ctx, c, http.MethodGet, path, nil)
}

// Decode is [Get] for a view of any type.
func (c *Client) Decode(ctx context.Context, path string, into any) error {
	text, err := Get[json.RawMessage](ctx, c, path)
	if err != nil {
		return err
	}
	return json.Unmarshal(text, into)
}

// Ask sends a request whose response is a view.
func Ask[V any](ctx context.Context, c *Client, method, path string, headers map[string]string) (V, error) {
	return sendTo[V](ctx, c, method, path, "", headers)
}

// Post sends a value as JSON.
func Post[V any](ctx context.Context, c *Client, path string, value any) (view V, err error) {
	body, err := apitypes.JSONText(value)
	if err != nil {
		return view, err
	}
	return PostText[V](ctx, c, path, string(body))
}

// PostText sends a body that is JSON already.
func PostText[V any](ctx context.Context, c *Client, path, body string) (V, error) {
	return sendTo[V](ctx, c, http.MethodPost, path, body, map[string]string{"Content-Type": "application/json"})
}

func sendTo[V any](ctx context.Context, c *Client, method, path, body string, headers map[string]string) (V, error) {
	var view V
	_, text, err := c.First(ctx, method, path, body, headers)
	if err != nil {
		return view, err
	}
	if err := json.Unmarshal(text, &view); err != nil {
		return view, fmt.Errorf("%s %s: this version of ringmaster cannot read the response: %w", method, path, err)
	}
	return view, nil
}

// ActorPath is the URL path of an actor. The key "watch" is escaped, because the path of a
// kind's watch would be the same.
func ActorPath(kind, key string) string {
	escaped := url.PathEscape(key)
	if key == "watch" {
		escaped = "%77atch"
	}
	return "/v1/actors/" + url.PathEscape(kind) + "/" + escaped
}
