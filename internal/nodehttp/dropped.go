package nodehttp

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"net/http"
	"time"

	"github.com/ringmaster/ringmaster/internal/backoff"
	"github.com/ringmaster/ringmaster/internal/sched"
)

// ErrDropped matches, with [errors.Is], the error of a request that something has accepted but no node has answered. A load balancer
// or a forwarded port does that if the node behind it is down, so the next connection may succeed.
var ErrDropped = errors.New("the request was dropped")

// Is matches [ErrDropped] unless the cause is one that lasts. net/http has many errors for a closed connection, and exports few.
func (e *NoAnswerError) Is(target error) bool {
	if target != ErrDropped {
		return false
	}
	if op, ok := errors.AsType[*net.OpError](e.Err); ok {
		return (op.Op == "read" || op.Op == "write") && !op.Timeout()
	}
	_, unverified := errors.AsType[*tls.CertificateVerificationError](e.Err)
	_, undelivered := errors.AsType[*UndeliveredError](e.Err)
	ended := errors.Is(e.Err, context.Canceled) || errors.Is(e.Err, context.DeadlineExceeded)
	return !unverified && !undelivered && !ended && !errors.Is(e.Err, http.ErrSchemeMismatch)
}

// Is matches [ErrDropped] for a proxy's report that it has found no node.
func (e *Error) Is(target error) bool {
	ofGateway := e.StatusCode >= http.StatusBadGateway && e.StatusCode <= http.StatusGatewayTimeout
	return target == ErrDropped && ofGateway && e.Problem.Code == ""
}

// cutError is the error of a response that ended early.
type cutError struct{ error }

func (e cutError) Unwrap() error { return e.error }

func (e cutError) Is(target error) bool { return (&NoAnswerError{e.error}).Is(target) }

// RetryDropped repeats a request that is safe to repeat while it is dropped, and patience has not passed. It returns the last error.
func RetryDropped(ctx context.Context, patience time.Duration, request func() error) error {
	deadline := time.Now().Add(patience)
	for attempt := 0; ; attempt++ {
		err := request()
		pause := backoff.Delay(20*time.Millisecond, time.Second, attempt)
		if !errors.Is(err, ErrDropped) || pause > time.Until(deadline) || sched.Sleep(ctx, pause) != nil {
			return err
		}
	}
}
