package delivery

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/ringmaster/ringmaster/actors/subscription"
	"github.com/ringmaster/ringmaster/cluster/api"
	"github.com/ringmaster/ringmaster/cluster/webhook"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

const (
	// postTimeout limits one attempt. A slow post does not delay other actors' events, so the
	// limit can be generous.
	postTimeout = 15 * time.Second
	// responseBytesMax limits a response's headers, and how much of its body is read to reuse
	// the connection.
	responseBytesMax = 64 << 10
	// pingTimeout is how long an HTTP/2 connection may be silent before a ping, and then before it
	// is closed. Otherwise, all posts would keep using a dead connection.
	pingTimeout = 5 * time.Second
	// retryAfterMax limits the delay that an endpoint can ask for.
	retryAfterMax = 24 * time.Hour
)

// newTransport keeps enough idle connections for several subscriptions to one host.
func newTransport() *http.Transport {
	return &http.Transport{
		Proxy: http.ProxyFromEnvironment, DialContext: (&net.Dialer{Timeout: postTimeout}).DialContext, TLSHandshakeTimeout: postTimeout,
		ForceAttemptHTTP2: true, MaxIdleConnsPerHost: 256, IdleConnTimeout: time.Minute, MaxResponseHeaderBytes: responseBytesMax,
		HTTP2: &http.HTTP2Config{SendPingTimeout: pingTimeout, PingTimeout: pingTimeout},
	}
}

// post makes one attempt to deliver an event.
func post(ctx context.Context, transport http.RoundTripper, to *messages.Subscription, e *messages.OutboundEvent) error {
	return send(ctx, transport, to, e.GetId(), webhook.ContentType, cloudEvent(e))
}

// send posts a value as JSON. It uses no http.Client, which would follow redirects and put the URL
// into errors. Errors are stored and shown, so they have nothing of the response's body.
func send(ctx context.Context, transport http.RoundTripper, to *messages.Subscription, id, contentType string, value any) error {
	ctx, cancel := context.WithTimeout(ctx, postTimeout)
	defer cancel()
	body, err := apitypes.JSONText(value)
	if err != nil {
		return err
	}
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, to.GetUrl(), bytes.NewReader(body))
	if err != nil {
		return err
	}
	request.Header.Set("Content-Type", contentType)
	request.Header.Set("User-Agent", "ringmaster")
	webhook.Secret(to.GetSecret()).Sign(request.Header, id, time.Now(), body)
	response, err := transport.RoundTrip(request)
	if errors.Is(err, context.DeadlineExceeded) {
		return fmt.Errorf("no response within %v", postTimeout)
	} else if err != nil {
		return err
	}
	defer response.Body.Close()
	_, _ = io.CopyN(io.Discard, response.Body, responseBytesMax) // only the status counts
	switch status := response.StatusCode; status / 100 {
	case 2:
		return nil
	case 3:
		return fmt.Errorf("HTTP %d: redirects are not followed; use the final URL", status)
	default:
		if status == http.StatusConflict && to.GetChanges() {
			return protocol.ErrCopyWanted
		}
		wait := retryAfter(response.Header, time.Now())
		return &subscription.EndpointError{
			Message: strings.TrimSpace(fmt.Sprintf("HTTP %d %s", status, http.StatusText(status))), RetryAfter: wait,
			Overloaded:  status == http.StatusBadGateway || status == http.StatusServiceUnavailable || status == http.StatusGatewayTimeout,
			RateLimited: status == http.StatusTooManyRequests || status == http.StatusServiceUnavailable && wait > 0,
			Gone:        status == http.StatusGone,
		}
	}
}

// retryAfter reads the header Retry-After, which has seconds or a date; 0: it is missing or invalid.
func retryAfter(h http.Header, now time.Time) time.Duration {
	text := h.Get("Retry-After")
	if seconds, err := strconv.ParseUint(text, 10, 64); err == nil || errors.Is(err, strconv.ErrRange) {
		return time.Duration(min(seconds, uint64(retryAfterMax/time.Second))) * time.Second
	}
	at, err := http.ParseTime(text)
	if err != nil {
		return 0
	}
	if date, err := http.ParseTime(h.Get("Date")); err == nil {
		now = date // the endpoint's clock may differ
	}
	return min(max(at.Sub(now), 0), retryAfterMax)
}

func cloudEvent(e *messages.OutboundEvent) *webhook.Event {
	row := e.GetEvent()
	out := envelope(e.GetId(), row.GetKind(), row.GetKey(), row.GetType(), row.GetTime())
	if row.GetType() == subscription.GapType {
		out.Data = fmt.Appendf(nil, `{"partition":%d}`, subscription.PartitionOf(e.GetId()))
	} else {
		out.Data = api.EventJSON(row)
	}
	if out.Data == nil {
		out.DataContentType, out.Binary = "application/protobuf", row.GetPayload()
	}
	return out
}

// envelope returns a CloudEvent without its data.
func envelope(id, kind, key, eventType string, at int64) *webhook.Event {
	return &webhook.Event{
		SpecVersion: "1.0", ID: id, Source: "/actors/" + kind, Subject: key, Type: eventType, Time: timeOf(at),
		DataContentType: "application/json",
	}
}

func timeOf(nanos int64) time.Time { return time.Unix(0, nanos).UTC() }
