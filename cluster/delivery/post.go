package delivery

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/ringmaster/ringmaster/actors/subscription"
	"github.com/ringmaster/ringmaster/cluster/api"
	"github.com/ringmaster/ringmaster/cluster/internal/sender"
	"github.com/ringmaster/ringmaster/cluster/webhook"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// postTimeout limits one attempt. A slow post does not delay other actors' events, so the
// limit can be generous.
const postTimeout = 15 * time.Second

func newTransport() *http.Transport {
	return sender.NewTransport(sender.Timeouts{Connect: postTimeout, Ping: 5 * time.Second, Idle: time.Minute})
}

// post makes one attempt to deliver an event.
func post(ctx context.Context, transport http.RoundTripper, to *messages.Subscription, e *messages.OutboundEvent) error {
	return send(ctx, transport, to, e.GetId(), webhook.ContentType, cloudEvent(e))
}

// send posts a value as JSON. Errors are stored and shown, so they have nothing of the response's body.
func send(ctx context.Context, transport http.RoundTripper, to *messages.Subscription, id, contentType string, value any) error {
	ctx, cancel := context.WithTimeout(ctx, postTimeout)
	defer cancel()
	body, err := apitypes.JSONText(value)
	if err != nil {
		return err
	}
	endpoint := sender.Endpoint{URL: to.GetUrl(), Signer: webhook.Secret(to.GetSecret()), Transport: transport}
	response, err := endpoint.Post(ctx, id, contentType, body)
	if errors.Is(err, context.DeadlineExceeded) {
		return fmt.Errorf("no response within %v", postTimeout)
	} else if err != nil {
		return err
	}
	defer response.Body.Close()
	sender.Discard(response.Body) // only the status counts
	switch status := response.StatusCode; status / 100 {
	case 2:
		return nil
	case 3:
		return fmt.Errorf("HTTP %d: redirects are not followed; use the final URL", status)
	default:
		if err := feedError(response); err != nil && to.GetChanges() {
			return err
		}
		wait := sender.RetryAfter(response.Header)
		return &subscription.EndpointError{
			Message: strings.TrimSpace(fmt.Sprintf("HTTP %d %s", status, http.StatusText(status))) + reasonOf(response), RetryAfter: wait,
			Overloaded:  status == http.StatusBadGateway || status == http.StatusServiceUnavailable || status == http.StatusGatewayTimeout,
			RateLimited: status == http.StatusTooManyRequests || (status == http.StatusServiceUnavailable && wait > 0),
			Gone:        status == http.StatusGone,
		}
	}
}

// feedError returns the error for a status that has a meaning of its own in change feeds, or nil.
func feedError(response *http.Response) error {
	switch response.StatusCode {
	case http.StatusConflict:
		return fmt.Errorf("%w%s", protocol.ErrCopyWanted, reasonOf(response))
	case http.StatusRequestEntityTooLarge:
		details := &subscription.EndpointError{Message: reasonOf(response), RetryAfter: sender.RetryAfter(response.Header)}
		return fmt.Errorf("%w%w", protocol.ErrBatchTooLarge, details)
	case http.StatusPreconditionFailed:
		return protocol.CheckpointMismatch(response.Header.Get(webhook.CheckpointHeader))
	}
	return nil
}

// reasonOf returns the endpoint's explanation of a failure as the end of an error's text; "" if it gave none.
func reasonOf(response *http.Response) string {
	if reason := response.Header.Get(webhook.ErrorHeader); reason != "" {
		return ": " + reason
	}
	return ""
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
		out.DataContentType = "application/protobuf"
		out.Binary = row.GetPayload()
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
