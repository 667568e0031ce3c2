package client

import (
	"bufio"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math"
	"net"
	"net/textproto"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/client/wire"
	"github.com/ringmaster/ringmaster/internal/backoff"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/internal/sched"
	"github.com/ringmaster/ringmaster/messages"
)

const (
	// dialTimeout limits one attempt to connect, including the handshake.
	dialTimeout = 3 * time.Second
	// redialMin and redialMax limit the pause between two attempts, which doubles. A restarted
	// node is back in use within about a second.
	redialMin = 25 * time.Millisecond
	redialMax = time.Second
)

// peer is a node as a client sees it: an address, and a link while it is connected.
type peer struct {
	client  *Client
	address string
	// seed marks an address that Dial was given; the client never removes it.
	seed bool
	// nodeID is learned from the node.
	nodeID atomic.Pointer[string]
	link   atomic.Pointer[link]
	// local replaces link for the node that the client is part of.
	local *localNode
	// zone is the zone of the node, and handshake the time that its newest link took to open.
	zone      atomic.Pointer[string]
	handshake atomic.Int64
	// failure is why there is no link.
	failure atomic.Pointer[error]
	life    context.Context //nolint:containedctx // the life of the peer, not of a call
	stop    context.CancelFunc

	// route is the node's newest route. Only the goroutine that reads the link uses it.
	route *messages.Route
}

func newPeer(c *Client, address string, seed bool) *peer {
	p := &peer{client: c, address: address, seed: seed}
	p.life, p.stop = context.WithCancel(c.life)
	return p
}

// id is the node ID; empty while it is unknown.
func (p *peer) id() string {
	if id := p.nodeID.Load(); id != nil {
		return *id
	}
	return ""
}

// up reports whether calls can be sent.
func (p *peer) up() bool { return p.local != nil || p.link.Load() != nil }

// healthy reports whether a call is likely to get an answer.
func (p *peer) healthy() bool {
	l := p.link.Load()
	return p.local != nil || (l != nil && !l.suspect.Load())
}

// lastError returns why the peer is not connected.
func (p *peer) lastError() string {
	if err := p.failure.Load(); err != nil {
		return (*err).Error()
	}
	return "no answer yet"
}

// send starts an attempt of a call, which counts as lost after due. It returns false if
// nothing was sent.
func (p *peer) send(op *operation, due int64) bool {
	if p.local != nil {
		return p.local.send(op, due)
	}
	l := p.link.Load()
	return l != nil && l.send(op, due)
}

// sweep removes and returns the calls whose attempt took too long.
func (p *peer) sweep(now int64) []*operation {
	if p.local != nil {
		return p.local.takeOverdue(now)
	}
	if l := p.link.Load(); l != nil {
		return l.sweep(now)
	}
	return nil
}

// run keeps a link to the node until the peer is removed or the client closes.
func (p *peer) run() {
	defer p.stop()
	for retries := 0; p.life.Err() == nil; retries++ {
		l, err := p.dial()
		if err == nil {
			retries = 0
			p.failure.Store(nil)
			p.link.Store(l)
			p.client.opts.logger.Debug("node connected", "address", p.address)
			err = l.serve()
			p.link.Store(nil)
			for _, op := range l.abandon() {
				p.client.retryLost(op, p)
			}
		}
		p.failure.Store(&err)
		p.client.noteDenied()
		if p.life.Err() != nil {
			return
		}
		p.client.opts.logger.Debug("node not connected", "address", p.address, "cause", err)
		timer := time.NewTimer(jittered(backoff.Delay(redialMin, redialMax, retries)))
		select {
		case <-timer.C:
		case <-p.life.Done():
			timer.Stop()
		}
	}
}

func (p *peer) dial() (*link, error) {
	ctx, cancel := context.WithTimeout(p.life, dialTimeout)
	defer cancel()
	var (
		conn net.Conn
		err  error
	)
	// Pings detect a dead node sooner. TCP keepalives are only a fallback.
	dialer := &net.Dialer{KeepAlive: 15 * time.Second}
	if current := p.client.opts.tls; current != nil {
		c := current().Clone()
		c.NextProtos = []string{"http/1.1"} // HTTP/2 has no upgrade
		conn, err = sched.DialWith(ctx, &tls.Dialer{NetDialer: dialer, Config: c}, "tcp", p.address)
		if sched.AskForOwnCertificate(c, err) {
			conn, err = sched.DialWith(ctx, &tls.Dialer{NetDialer: dialer, Config: c}, "tcp", p.address)
		}
	} else {
		conn, err = sched.DialWith(ctx, dialer, "tcp", p.address)
	}
	if err != nil {
		return nil, err
	}
	release := context.AfterFunc(ctx, func() { _ = conn.SetDeadline(time.Unix(1, 0)) })
	began := time.Now()
	l, err := p.upgrade(conn)
	p.handshake.Store(int64(time.Since(began)))
	if err == nil && !p.seed {
		err = l.checkCluster()
	}
	if !release() && err == nil {
		err = ctx.Err()
	}
	if err != nil {
		conn.Close()
		return nil, err
	}
	return l, nil
}

// upgrade asks the node to turn an HTTP connection into a link. It reads the response
// itself: net/http would be a third of a small program that calls actors.
func (p *peer) upgrade(conn net.Conn) (*link, error) {
	request := "GET " + wire.LinkPath + " HTTP/1.1\r\nHost: " + p.address +
		"\r\nConnection: Upgrade\r\nUpgrade: " + wire.LinkProtocol + "\r\n"
	token, err := p.token(conn)
	if err != nil {
		return nil, err
	}
	if token != "" {
		request += "Authorization: Bearer " + token + "\r\n"
	}
	request += "\r\n"
	if _, err := io.WriteString(conn, request); err != nil {
		return nil, err
	}
	in := bufio.NewReaderSize(conn, 64<<10)
	response := textproto.NewReader(in)
	line, err := response.ReadLine()
	version, status, _ := strings.Cut(line, " ")
	if err == nil && !strings.HasPrefix(version, "HTTP/1.") {
		err = fmt.Errorf("%.40q is not an HTTP response", line)
	}
	var header textproto.MIMEHeader
	if err == nil {
		header, err = response.ReadMIMEHeader()
	}
	if err != nil {
		return nil, fmt.Errorf("not a ringmaster node: %w", err)
	}
	if strings.HasPrefix(status, "101") {
		l := newLink(p, conn, in)
		l.frameBytesMax, _ = strconv.Atoi(header.Get(protocol.HeaderLinkFrameBytes)) // 0 without the header
		return l, nil
	}
	text := refusal(in, header)
	switch {
	case strings.HasPrefix(status, "401"):
		return nil, &actors.Error{Code: actors.CodeUnauthenticated, Message: problemMessage(text)}
	case strings.HasPrefix(status, "403"):
		return nil, &actors.Error{Code: actors.CodeForbidden, Message: problemMessage(text)}
	case text != "":
		return nil, fmt.Errorf("%s: %s", status, text)
	}
	return nil, errors.New(status)
}

// problemMessage is the message in a node's error response, or all of another response.
func problemMessage(body string) string {
	var problem struct {
		Message string `json:"message"`
	}
	if err := json.Unmarshal([]byte(body), &problem); err != nil || problem.Message == "" {
		return body
	}
	return problem.Message
}

// denied returns the error of the nodes if all of them reject the client's credentials, else
// nil.
func (c *Client) denied() *actors.Error {
	var denied *actors.Error
	for _, p := range *c.peers.Load() {
		failure := p.failure.Load()
		if p.up() || failure == nil || !errors.As(*failure, &denied) {
			return nil
		}
	}
	return denied
}

// noteDenied lets Dial return if all nodes reject the client's credentials.
func (c *Client) noteDenied() {
	if c.partitions.Load() != 0 {
		return
	}
	if denied := c.denied(); denied != nil {
		select {
		case c.rejected <- denied:
		default: // the first one is enough
		}
	}
}

// token returns the client's token; "" if it has none.
func (p *peer) token(conn net.Conn) (string, error) {
	if p.client.opts.token == nil {
		return "", nil
	}
	token, err := p.client.opts.token()
	token = strings.TrimSpace(token)
	switch {
	case err != nil:
		return "", fmt.Errorf("the client's token: %w", err)
	case strings.ContainsFunc(token, func(c rune) bool { return c <= ' ' || c > '~' }):
		return "", errors.New("the client's token has invalid characters")
	}
	if err := p.client.user.admit(token); err != nil {
		return "", err
	}
	if _, encrypted := conn.(*tls.Conn); encrypted || token == "" {
		return token, nil
	}
	if to, ok := conn.RemoteAddr().(*net.TCPAddr); ok && to.IP.IsLoopback() {
		return token, nil
	}
	return "", errors.New("the connection is not encrypted, so the token was not sent; use WithTLS")
}

// refusal returns the start of a response's body, which explains why the upgrade failed.
func refusal(in io.Reader, header textproto.MIMEHeader) string {
	if header.Get("Transfer-Encoding") != "" {
		return ""
	}
	size, err := strconv.ParseInt(header.Get("Content-Length"), 10, 64)
	if err != nil {
		size = math.MaxInt64 // the body ends with the connection
	}
	text, _ := io.ReadAll(io.LimitReader(in, min(size, 512)))
	return strings.TrimSpace(string(text))
}
