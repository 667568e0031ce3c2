package cmd

import (
	"bytes"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptrace"
	"os"
	"strings"
	"sync/atomic"
	"time"

	"github.com/spf13/cobra"

	"github.com/ringmaster/ringmaster/cluster"
	"github.com/ringmaster/ringmaster/cluster/access"
	"github.com/ringmaster/ringmaster/cluster/api"
	"github.com/ringmaster/ringmaster/internal/files"
)

// remote holds the flags by which a command connects to a cluster.
type remote struct {
	addrs []string
	// https is set if an address begins with https://.
	https    bool
	certsDir string
	// tokenFile has the bearer token.
	tokenFile string
	timeout   time.Duration
}

func (r *remote) flags(c *cobra.Command, timeout time.Duration, what string) {
	r.addrs = []string{cluster.DefaultListen}
	c.Flags().Var(&addressList{to: &r.addrs, https: &r.https}, "addr", "node addresses, tried in order")
	c.Flags().StringVar(&r.certsDir, "certs-dir", "", "directory with ca.crt, client.crt and client.key, for TLS")
	c.Flags().StringVar(&r.tokenFile, "token-file", "", "file with an access token; the variable RINGMASTER_TOKEN can have the token itself")
	c.Flags().DurationVar(&r.timeout, "timeout", timeout, what)
}

// tokenVariable has a token, which must not be on a command line: other users can read it.
const tokenVariable = "RINGMASTER_TOKEN"

// token returns the bearer token; "" if there is none.
func (r *remote) token() (string, error) {
	text, from := os.Getenv(tokenVariable), tokenVariable
	if r.tokenFile != "" {
		file, err := files.ReadText(r.tokenFile)
		if err != nil {
			return "", exitf(ExitUsage, "--token-file: %w", err)
		}
		if text, from = string(file), "--token-file "+r.tokenFile; strings.TrimSpace(text) == "" {
			return "", exitf(ExitUsage, "%s is empty", from)
		}
	}
	token := strings.TrimSpace(text)
	if strings.ContainsFunc(token, func(c rune) bool { return c <= ' ' || c > '~' }) {
		return "", exitf(ExitUsage, "%s has more than a token: one word without spaces", from)
	}
	return token, nil
}

// answerGrace is added to the timeout, so that the node's own timeout error arrives.
const answerGrace = time.Second

// bodyMax limits the size of a response. The status of 4096 partitions fits.
const bodyMax = 64 << 20

// tlsConfig returns nil without certificates.
func (r *remote) tlsConfig() (*tls.Config, error) {
	switch {
	case r.certsDir != "":
		token, err := r.token()
		if err != nil {
			return nil, err
		}
		return readCertificates(r.certsDir, token != "")
	case r.https:
		return nil, exitf(ExitUsage, "--addr has https://, which needs certificates; add --certs-dir or remove https://")
	}
	return nil, nil
}

// apiClient calls the HTTP API of nodes.
type apiClient struct {
	remote *remote
	http   *http.Client
	scheme string
	// lost, if set, gets the error of each request that was sent but not answered.
	lost func(addr string, err error)
}

func (r *remote) client() (*apiClient, error) {
	c, err := r.tlsConfig()
	if err != nil {
		return nil, err
	}
	if len(r.addrs) == 0 {
		return nil, exitf(ExitUsage, "--addr is empty; use the host:port of at least one node")
	}
	if r.timeout <= 0 {
		return nil, exitf(ExitUsage, "--timeout %v must be positive", r.timeout)
	}
	scheme := "http"
	if c != nil {
		scheme = "https"
	}
	// A machine that is down does not refuse connections. It must not use up the time for
	// the other nodes.
	dialer := &net.Dialer{Timeout: r.timeout / time.Duration(len(r.addrs))}
	transport := &http.Transport{TLSClientConfig: c, ForceAttemptHTTP2: true, Proxy: nil, DialContext: dialer.DialContext}
	token, err := r.token()
	if err != nil {
		return nil, err
	}
	return &apiClient{remote: r, http: access.Client(transport, token), scheme: scheme}, nil
}

func (c *apiClient) close() { c.http.CloseIdleConnections() }

// problemError is an error response of a node.
type problemError struct {
	api.Problem
	status int
	addr   string
}

func (e *problemError) Error() string {
	text := e.Message
	if e.Rejection != nil {
		text = fmt.Sprintf("rejected (%s): %s", e.Rejection.Code, e.Rejection.Message)
	}
	return text
}

// request sends a request to one node.
func (c *apiClient) request(ctx context.Context, method, addr, path string, body string, headers map[string]string) (http.Header, []byte, error) {
	var sent atomic.Bool
	ctx = httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{WroteHeaders: func() { sent.Store(true) }})
	req, err := http.NewRequestWithContext(ctx, method, c.scheme+"://"+addr+path, strings.NewReader(body))
	if err != nil {
		return nil, nil, err
	}
	for name, value := range headers {
		req.Header.Set(name, value)
	}
	unanswered := func(err error) error {
		if c.lost != nil && sent.Load() {
			c.lost(addr, err)
		}
		return err
	}
	resp, err := c.http.Do(req)
	if err != nil {
		return nil, nil, unanswered(err)
	}
	defer resp.Body.Close()
	text, err := io.ReadAll(io.LimitReader(resp.Body, bodyMax))
	if err != nil {
		return nil, nil, unanswered(fmt.Errorf("%s: the response ended early: %w", addr, err))
	}
	if resp.StatusCode == http.StatusOK {
		return resp.Header, text, nil
	}
	return resp.Header, nil, problemOf(addr, resp, text)
}

// problemOf converts a response other than 200 to an error.
func problemOf(addr string, resp *http.Response, text []byte) *problemError {
	e := &problemError{status: resp.StatusCode, addr: addr}
	if err := json.Unmarshal(text, &e.Problem); err != nil || e.Code == "" {
		e.Code, e.Message = api.CodeInternal, fmt.Sprintf("%s answered %s and is not a ringmaster node", addr, resp.Status)
		if bytes.Contains(text, []byte("to an HTTPS server")) { // as net/http says it
			e.Message = addr + " requires TLS; add --certs-dir DIR with ca.crt, client.crt and client.key"
		}
	}
	return e
}

// first tries the nodes in order until one responds, also with an error.
func (c *apiClient) first(ctx context.Context, method, path, body string, headers map[string]string) (http.Header, []byte, error) {
	// Nodes have the same timeout, and their timeout error has the details.
	ctx, cancel := context.WithTimeout(ctx, c.remote.timeout+answerGrace)
	defer cancel()
	var errs []error
	for i, addr := range c.remote.addrs {
		began := time.Now()
		attempt, done := ctx, func() {}
		if left := len(c.remote.addrs) - i; method == http.MethodGet && left > 1 {
			// A healthy node answers a GET immediately.
			attempt, done = context.WithTimeout(ctx, c.remote.timeout/time.Duration(len(c.remote.addrs)))
		}
		header, text, err := c.request(attempt, method, addr, path, body, headers)
		done()
		var told *problemError
		if err == nil || errors.As(err, &told) {
			return header, text, err
		}
		if ctx.Err() != nil {
			break
		}
		if errors.Is(err, context.DeadlineExceeded) {
			err = &silentError{addr, time.Since(began).Round(100 * time.Millisecond)}
		}
		errs = append(errs, err)
	}
	if err := context.Cause(ctx); err != nil && ctx.Err() != nil {
		return nil, nil, exitf(ExitDeadline, "request timed out after %v (--timeout): no answer from %s: %w", c.remote.timeout, strings.Join(c.remote.addrs, ", "), err)
	}
	return nil, nil, c.remote.unreached(errors.Join(errs...))
}

// silentError is the error of a node that did not answer in time.
type silentError struct {
	addr  string
	after time.Duration
}

func (e *silentError) Error() string {
	return fmt.Sprintf("%s did not answer within %v", e.addr, e.after)
}

// unreached returns the error if no node responded.
func (r *remote) unreached(err error) error {
	if silent, ok := errors.AsType[*silentError](err); ok {
		return exitf(ExitUnreachable, "no answer from any node at %s: %w\nallow more time with --timeout, or see what is wrong with 'ringmaster status'", strings.Join(r.addrs, ", "), silent)
	}
	next := "start a cluster with 'ringmaster dev', or choose a node with --addr host:port"
	if connected(err) {
		next = "the port does not speak HTTP; use the node's --listen address, not its gossip or peer port"
	}
	if advice := r.certificateAdvice(err); advice != "" {
		next = advice
	}
	return exitf(ExitUnreachable, "cannot reach any node at %s: %w\n%s", strings.Join(r.addrs, ", "), plain(err), next)
}

// connected reports whether a connection was made, but broke or did not speak HTTP.
func connected(err error) bool {
	if op, ok := errors.AsType[*net.OpError](err); ok {
		return op.Op != "dial"
	}
	return errors.Is(err, io.EOF) || strings.Contains(err.Error(), "malformed HTTP")
}

// plain removes the HTTP client's own text from an error.
func plain(err error) error {
	if op, ok := errors.AsType[*net.OpError](err); ok {
		return op
	}
	return err
}

// get returns the view at a path.
func get[V any](ctx context.Context, c *apiClient, path string) (V, error) {
	return ask[V](ctx, c, http.MethodGet, path, nil)
}

// ask sends a request whose response is a view.
func ask[V any](ctx context.Context, c *apiClient, method, path string, headers map[string]string) (V, error) {
	return sendTo[V](ctx, c, method, path, "", headers)
}

// send sends a request with a body in JSON.
func send[V any](ctx context.Context, c *apiClient, method, path, body string) (V, error) {
	return sendTo[V](ctx, c, method, path, body, map[string]string{"Content-Type": "application/json"})
}

func sendTo[V any](ctx context.Context, c *apiClient, method, path, body string, headers map[string]string) (V, error) {
	var view V
	_, text, err := c.first(ctx, method, path, body, headers)
	if err != nil {
		return view, err
	}
	if err := json.Unmarshal(text, &view); err != nil {
		return view, fmt.Errorf("%s %s: this version of ringmaster cannot read the response: %w", method, path, err)
	}
	return view, nil
}
