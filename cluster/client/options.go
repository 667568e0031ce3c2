package client

import (
	"context"
	"crypto/tls"
	"log/slog"
	"time"

	"github.com/ringmaster/ringmaster/messages"
)

// Option configures a [Client].
type Option func(*options)

type options struct {
	// tls returns the configuration of a new connection; nil: plain TCP.
	tls func() *tls.Config
	// token returns the token of a new connection; nil: none.
	token    func() (string, error)
	logger   *slog.Logger
	timeout  time.Duration
	failFast bool
	// interceptors wrap calls, the first outermost.
	interceptors []Interceptor
	// listTrace returns the span that a list continues; nil: lists carry none.
	listTrace func(context.Context) *messages.TraceContext
}

// WithTLS encrypts the connections to nodes. Default: plain TCP.
func WithTLS(c *tls.Config) Option {
	if c == nil {
		return WithCurrentTLS(nil)
	}
	return WithCurrentTLS(func() *tls.Config { return c })
}

// WithCurrentTLS is WithTLS for certificates that change: it calls current for each new
// connection, for example the method Config of a certs.Source.
func WithCurrentTLS(current func() *tls.Config) Option { return func(o *options) { o.tls = current } }

// WithToken authenticates with a bearer token. It is sent only over TLS or to this machine.
func WithToken(token string) Option {
	return WithCurrentToken(func() (string, error) { return token, nil })
}

// WithCurrentToken is WithToken for tokens that expire: it calls current for each new
// connection, from several goroutines. The tokens of an end user must all name that user; the client refuses a ticket of another.
func WithCurrentToken(current func() (string, error)) Option {
	return func(o *options) { o.token = current }
}

// WithListTrace makes the nodes' spans of a list join the trace of its context, because interceptors don't see lists.
// For OpenTelemetry, pass the function Context of package clienttrace.
func WithListTrace(spanOf func(context.Context) *messages.TraceContext) Option {
	return func(o *options) { o.listTrace = spanOf }
}

// WithLogger logs, at debug level, when a node connects or disconnects. Default: no log.
func WithLogger(l *slog.Logger) Option { return func(o *options) { o.logger = l } }

// WithTimeout limits calls whose context has no deadline. Default, also for 0: 30 s.
func WithTimeout(d time.Duration) Option { return func(o *options) { o.timeout = d } }

// WithFailFast returns the first CODE_UNAVAILABLE of a node to the caller. By default
// the client retries until the caller's deadline.
func WithFailFast() Option { return func(o *options) { o.failFast = true } }

// defaultTimeout outlasts any failover.
const defaultTimeout = 30 * time.Second
