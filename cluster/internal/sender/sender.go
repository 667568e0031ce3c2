// Package sender posts signed requests to users' HTTP servers: events to the endpoints of subscriptions, and
// attempts to workers.
package sender

import (
	"bytes"
	"context"
	"errors"
	"io"
	"net/http"
	"strconv"
	"time"

	"github.com/ringmaster/ringmaster/internal/machine"
)

const (
	// IdleConnectionsMax is how many idle connections a transport keeps for each host.
	IdleConnectionsMax = 256
	// RetryAfterMax limits the delay that a server can ask for.
	RetryAfterMax = 24 * time.Hour
	// responseBytesMax limits a response's headers, and how much of its body [Discard] reads.
	responseBytesMax = 64 << 10
)

// Timeouts are those of a transport's connections.
type Timeouts struct {
	// Connect limits the dial, and then the TLS handshake.
	Connect time.Duration
	// Ping is how long an HTTP/2 connection may be silent before a ping, and then before it is closed.
	// Otherwise, all posts would keep using a dead connection.
	Ping time.Duration
	// Idle is how long an unused connection stays open.
	Idle time.Duration
}

// NewTransport returns a transport that uses the system's certificate authorities, and the environment's proxy.
func NewTransport(t Timeouts) *http.Transport {
	return &http.Transport{
		Proxy: http.ProxyFromEnvironment, DialContext: machine.DialOutsideReserve(t.Connect), TLSHandshakeTimeout: t.Connect,
		ForceAttemptHTTP2: true, MaxIdleConnsPerHost: IdleConnectionsMax, IdleConnTimeout: t.Idle,
		MaxResponseHeaderBytes: responseBytesMax, DisableCompression: true,
		HTTP2: &http.HTTP2Config{SendPingTimeout: t.Ping, PingTimeout: t.Ping},
	}
}

// Signer sets the headers that authenticate a request.
type Signer interface {
	Sign(h http.Header, id string, now time.Time, body []byte)
}

// Endpoint is a server that takes signed requests.
type Endpoint struct {
	URL       string
	Signer    Signer
	Transport http.RoundTripper
}

// Post sends one request. The caller closes the response's body. Post uses no http.Client, which would follow
// redirects and put the URL into errors.
func (e Endpoint) Post(ctx context.Context, id, contentType string, body []byte) (*http.Response, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, e.URL, bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	request.Header.Set("Content-Type", contentType)
	request.Header.Set("User-Agent", "ringmaster")
	e.Signer.Sign(request.Header, id, time.Now(), body)
	return e.Transport.RoundTrip(request)
}

// Discard reads the rest of a short body, which makes its connection reusable.
func Discard(body io.Reader) {
	_, _ = io.CopyN(io.Discard, body, responseBytesMax) // an error only costs the connection
}

// RetryAfter reads the header Retry-After, which has seconds or a date. It returns 0 if that is missing or invalid.
func RetryAfter(h http.Header) time.Duration {
	text := h.Get("Retry-After")
	if seconds, err := strconv.ParseUint(text, 10, 64); err == nil || errors.Is(err, strconv.ErrRange) {
		return time.Duration(min(seconds, uint64(RetryAfterMax/time.Second))) * time.Second
	}
	at, err := http.ParseTime(text)
	if err != nil {
		return 0
	}
	now := time.Now()
	if date, err := http.ParseTime(h.Get("Date")); err == nil {
		now = date // the server's clock may differ
	}
	return min(max(at.Sub(now), 0), RetryAfterMax)
}
