// Package nodehttp sends requests to the HTTP API of nodes, for commands and for other nodes.
//
// A request for one member goes to its address or through a relay; see [Routes].
//
// A request runs at most once. Timeouts, retries, credentials and redirects are up to the caller, through the context and [Client.Do].
// An [*Error] means that the node has answered. After any other error the request may have run, even after a [*NoAnswerError].
package nodehttp

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"

	"github.com/ringmaster/ringmaster/internal/apitypes"
)

// Client sends requests to nodes. Its methods may be called from any goroutine.
type Client struct {
	// Do is the method Do of an http.Client, or the method RoundTrip of a transport, which follows no redirects.
	Do func(*http.Request) (*http.Response, error)
	// Secure selects https.
	Secure bool
	// BytesMax limits each body that the client reads.
	BytesMax int
	// Routes is needed for requests to a [MemberAddress].
	Routes *Routes
}

// Request is a request to one node.
type Request struct {
	Method string
	// Address is the node's host:port, or its [MemberAddress].
	Address string
	// Path is escaped, and may end with a query.
	Path   string
	Header map[string]string
	Body   []byte
}

// Error is a response that reports a failure, or that exceeds [Client.BytesMax].
type Error struct {
	Address string
	// StatusCode and Status are those of the http.Response, such as 404 and "404 Not Found".
	StatusCode int
	Status     string
	// Problem is the node's explanation. Its Code is empty if the body has none, as with a server that is not a node.
	Problem apitypes.Problem
	Body    []byte
	// delivery is the value of apitypes.HeaderDelivery.
	delivery string
}

// Error returns the node's explanation, or else the status and the start of the body.
func (e *Error) Error() string {
	if e.Problem.Message != "" {
		return e.Problem.Message
	}
	if text := bytes.TrimSpace(e.Body); len(text) > 0 {
		return fmt.Sprintf("%s answered %s: %.200q", e.Address, e.Status, text)
	}
	return fmt.Sprintf("%s answered %s", e.Address, e.Status)
}

// NoAnswerError is an error of [Client.Do]: no part of a response has arrived.
type NoAnswerError struct{ Err error }

func (e *NoAnswerError) Error() string { return e.Err.Error() }

func (e *NoAnswerError) Unwrap() error { return e.Err }

// Scheme returns "http" or "https".
func (c Client) Scheme() string {
	if c.Secure {
		return "https"
	}
	return "http"
}

// Open sends a request and returns the response if its status is 200 or 202. The body is not limited, and the caller closes it.
func (c Client) Open(ctx context.Context, r Request) (*http.Response, error) {
	if HostPort(r.Address) != r.Address && c.Routes != nil {
		return c.Routes.open(ctx, c, r)
	}
	return c.open(ctx, r)
}

func (c Client) open(ctx context.Context, r Request) (*http.Response, error) {
	request, err := http.NewRequestWithContext(ctx, r.Method, c.Scheme()+"://"+r.Address+r.Path, bytes.NewReader(r.Body))
	if err != nil {
		return nil, err
	}
	for name, value := range r.Header {
		request.Header.Set(name, value)
	}
	if id := OperationOf(ctx); id != "" {
		request.Header.Set(apitypes.HeaderOperation, id)
	}
	response, err := c.Do(request)
	if err != nil {
		return nil, &NoAnswerError{err}
	}
	if response.StatusCode == http.StatusOK || response.StatusCode == http.StatusAccepted {
		return response, nil
	}
	defer response.Body.Close()
	body, err := readBody(r.Address, response.Body, c.BytesMax)
	if err != nil {
		return nil, err
	}
	e := &Error{Address: r.Address, StatusCode: response.StatusCode, Status: response.Status, Body: body}
	e.delivery = response.Header.Get(apitypes.HeaderDelivery)
	if json.Unmarshal(body, &e.Problem) != nil {
		e.Problem = apitypes.Problem{}
	}
	return nil, e
}

// Read sends a request and returns the header and the whole body of a successful response.
func (c Client) Read(ctx context.Context, r Request) (http.Header, []byte, error) {
	response, err := c.Open(ctx, r)
	if err != nil {
		return nil, nil, err
	}
	defer response.Body.Close()
	r.Address = HostPort(r.Address)
	body, err := readBody(r.Address, response.Body, c.BytesMax+1)
	if err != nil {
		return nil, nil, err
	}
	if len(body) > c.BytesMax {
		message := fmt.Sprintf("the response of %s has more than %d bytes", r.Address, c.BytesMax)
		problem := apitypes.Problem{Code: apitypes.CodeInternal, Message: message}
		return nil, nil, &Error{Address: r.Address, StatusCode: response.StatusCode, Status: response.Status, Problem: problem}
	}
	return response.Header, body, nil
}

// IsLoopback reports whether a host:port is on loopback.
func IsLoopback(address string) bool {
	host, _, _ := net.SplitHostPort(address) // after an error, the host is empty
	return host == "localhost" || net.ParseIP(host).IsLoopback()
}

func readBody(address string, body io.Reader, limit int) ([]byte, error) {
	text, err := io.ReadAll(io.LimitReader(body, int64(limit)))
	if err != nil {
		return nil, cutError{fmt.Errorf("%s: the response ended early: %w", address, err)}
	}
	return text, nil
}

// JSON sends in as the body of a request, and decodes the response into out. Either may be nil.
func (c Client) JSON(ctx context.Context, r Request, in, out any) error {
	if in != nil {
		body, err := json.Marshal(in)
		if err != nil {
			return err
		}
		header := map[string]string{"Content-Type": "application/json"}
		maps.Copy(header, r.Header)
		r.Header, r.Body = header, body
	}
	_, body, err := c.Read(ctx, r)
	if err != nil || out == nil {
		return err
	}
	if err := json.Unmarshal(body, out); err != nil {
		return fmt.Errorf("%s: invalid response to %s: %w", HostPort(r.Address), r.Path, err)
	}
	return nil
}

// Get decodes the JSON at a path of the node with the given address.
func (c Client) Get(ctx context.Context, address, path string, out any) error {
	return c.JSON(ctx, Request{Method: http.MethodGet, Address: address, Path: path}, nil, out)
}
