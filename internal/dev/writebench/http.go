//go:build linux

package main

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"strconv"
	"strings"
	"sync/atomic"
)

// An httpConn sends HTTP/1.1 requests one at a time. It needs much less CPU time than an
// http.Client, which would take that time from the servers.
type httpConn struct {
	net.Conn
	responses *bufio.Reader
	// request and length are buffers.
	request, length []byte
}

// dialHTTP returns connections that are spread across the nodes.
func dialHTTP(r *run, count int) (conns []*httpConn, err error) {
	for i := range count {
		conn, err := (&net.Dialer{}).DialContext(r.ctx, "tcp", r.addresses[i%len(r.addresses)])
		if err != nil {
			return nil, err
		}
		r.closeLater(func() { conn.Close() })
		conns = append(conns, &httpConn{Conn: conn, responses: bufio.NewReader(conn)})
	}
	return conns, nil
}

// post sends JSON, and returns the body of a successful response.
func (c *httpConn) post(ctx context.Context, path string, body []byte) ([]byte, error) {
	deadline, _ := ctx.Deadline()
	c.SetDeadline(deadline)
	c.request = fmt.Appendf(c.request[:0], "POST %s HTTP/1.1\r\nHost: %s\r\nContent-Type: application/json\r\nContent-Length: %d\r\n\r\n%s",
		path, c.RemoteAddr(), len(body), body)
	if _, err := c.Write(c.request); err != nil {
		return nil, err
	}
	if body, ok := c.readUsual(); ok {
		return body, nil
	}
	response, err := http.ReadResponse(c.responses, nil)
	if err != nil {
		return nil, err
	}
	return readBody(response)
}

// readUsual reads a response with status 200 and a Content-Length, if it has arrived whole. It builds no map of
// headers, and the body is valid until the next request.
func (c *httpConn) readUsual() (body []byte, ok bool) {
	_, _ = c.responses.Peek(1) // http.ReadResponse reports the error
	text, _ := c.responses.Peek(c.responses.Buffered())
	head, body, ok := bytes.Cut(text, []byte("\r\n\r\n"))
	c.length = strconv.AppendInt(append(c.length[:0], "ength: "...), int64(len(body)), 10) // servers differ in letter case
	_, rest, found := bytes.Cut(head, c.length)
	if !ok || !found || (len(rest) > 0 && rest[0] != '\r') || !bytes.HasPrefix(head, []byte("HTTP/1.1 200 ")) {
		return nil, false
	}
	_, _ = c.responses.Discard(len(text))
	return body, true
}

const addOne = `{"delta":1}`

// addOverHTTP adds to the counters at a path, which has a %d for the key. Each caller has its own connection.
func addOverHTTP(path string) func(*run) error {
	return func(r *run) error {
		conns, err := dialHTTP(r, r.callers)
		if err != nil {
			return err
		}
		r.startBlocking(func(ctx context.Context, caller int) error {
			_, err := conns[caller].post(ctx, fmt.Sprintf(path, r.randomKey()), []byte(addOne))
			return err
		})
		return nil
	}
}

// restateConflict is Restate's occasional answer to the first request for a run. The run has started, so the caller waits for its result.
const restateConflict = "the workflow method was already invoked"

// executeOverHTTP runs the workflow at a path, which has a %d for the run's ID. One request starts a new
// run and waits for its result, which must equal the number of steps. Each caller has its own connection.
func executeOverHTTP(path string, result func(response []byte) (int, error)) func(*run) error {
	return func(r *run) error {
		conns, err := dialHTTP(r, r.callers)
		if err != nil {
			return err
		}
		var ids atomic.Int64
		steps := []byte(strconv.Itoa(r.size))
		r.startBlocking(func(ctx context.Context, caller int) error {
			id := ids.Add(1)
			response, err := conns[caller].post(ctx, fmt.Sprintf(path, id), steps)
			if err != nil && strings.Contains(err.Error(), restateConflict) {
				response, err = fetch(ctx, fmt.Sprintf("http://%s/restate/workflow/Steps/%d/attach", conns[caller].RemoteAddr(), id), "")
			}
			if err != nil {
				return err
			}
			if counted, err := result(response); err != nil || counted != r.size {
				return fmt.Errorf("a run of %d steps answered %.300s", r.size, response)
			}
			return nil
		})
		return nil
	}
}

// ringmasterResult finds the result in the status of a run. Decoding all of it would take as long as sending the request.
func ringmasterResult(response []byte) (int, error) {
	_, rest, _ := bytes.Cut(response, []byte(`UInt32Value","value":`))
	digits, _, _ := bytes.Cut(rest, []byte("}"))
	return strconv.Atoi(string(digits))
}

func restateResult(response []byte) (result int, err error) {
	err = json.Unmarshal(response, &result)
	return result, err
}
