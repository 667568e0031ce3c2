//go:build linux

package main

import (
	"bufio"
	"context"
	"fmt"
	"net"
	"net/http"
)

// An httpConn sends HTTP/1.1 requests one at a time. It needs much less CPU time than an
// http.Client, which would take that time from the servers.
type httpConn struct {
	net.Conn
	responses *bufio.Reader
	request   []byte
}

// withHTTP calls use with connections that are spread across the nodes. They close when the context ends.
func withHTTP(ctx context.Context, addresses []string, count int, use func([]*httpConn) error) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var conns []*httpConn
	for i := range count {
		conn, err := (&net.Dialer{}).DialContext(ctx, "tcp", addresses[i%len(addresses)])
		if err != nil {
			return err
		}
		context.AfterFunc(ctx, func() { conn.Close() })
		conns = append(conns, &httpConn{Conn: conn, responses: bufio.NewReader(conn)})
	}
	return use(conns)
}

// post returns the body of a successful response.
func (c *httpConn) post(ctx context.Context, path, contentType string, body []byte) ([]byte, error) {
	deadline, _ := ctx.Deadline()
	c.SetDeadline(deadline)
	c.request = fmt.Appendf(c.request[:0], "POST %s HTTP/1.1\r\nHost: %s\r\nContent-Type: %s\r\nContent-Length: %d\r\n\r\n%s",
		path, c.RemoteAddr(), contentType, len(body), body)
	if _, err := c.Write(c.request); err != nil {
		return nil, err
	}
	response, err := http.ReadResponse(c.responses, nil)
	if err != nil {
		return nil, err
	}
	return readBody(response)
}

const addOne = `{"delta":1}`

// addOverHTTP adds to the counters at a path, which has a %d for the key. Each caller has its own connection.
func addOverHTTP(path string) func(context.Context, []string, []*caller) error {
	return func(ctx context.Context, addresses []string, callers []*caller) error {
		return withHTTP(ctx, addresses, len(callers), func(conns []*httpConn) error {
			return runBlocking(ctx, callers, func(ctx context.Context, caller, key int, _ string) error {
				_, err := conns[caller].post(ctx, fmt.Sprintf(path, key), "application/json", []byte(addOne))
				return err
			})
		})
	}
}
