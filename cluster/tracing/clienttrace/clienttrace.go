// Package clienttrace traces the calls of a Go client with OpenTelemetry. The spans of the
// cluster continue the trace of the caller:
//
//	c, err := client.Dial(ctx, addresses, client.WithInterceptor(clienttrace.Interceptor()))
//
// It is a package of its own so that programs without OpenTelemetry do not link it.
package clienttrace

import (
	"context"

	"go.opentelemetry.io/otel"
	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/codes"
	"go.opentelemetry.io/otel/trace"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/client"
	"github.com/ringmaster/ringmaster/messages"
)

// Option is an option of [Interceptor].
type Option func(*options)

type options struct{ provider trace.TracerProvider }

// WithTracerProvider sets the source of spans. Default: [otel.GetTracerProvider].
func WithTracerProvider(p trace.TracerProvider) Option {
	return func(o *options) { o.provider = p }
}

// Interceptor starts a span for each call, below the span in the call's context.
func Interceptor(opts ...Option) client.Interceptor {
	o := options{provider: otel.GetTracerProvider()}
	for _, set := range opts {
		set(&o)
	}
	tracer := o.provider.Tracer("github.com/ringmaster/ringmaster/cluster/client")
	return func(next client.Invoker) client.Invoker {
		return func(ctx context.Context, inv actors.Invocation) ([]byte, error) {
			name := inv.Method // a read of one moment has no kind
			if inv.Together == nil {
				name = inv.Actor.Kind + "." + name
			}
			ctx, span := tracer.Start(ctx, name, trace.WithSpanKind(trace.SpanKindClient))
			defer span.End()
			inv.Trace = Context(ctx)
			reply, err := next(ctx, inv)
			if !span.IsRecording() {
				return reply, err
			}
			code := actors.CodeOK
			if err != nil {
				code = actors.CodeOf(err)
			}
			span.SetAttributes(attribute.String("ringmaster.code", actors.CodeName(code)))
			if code != actors.CodeOK && code != actors.CodeRejected {
				span.SetStatus(codes.Error, actors.CodeName(code))
			}
			return reply, err
		}
	}
}

// Context returns the span in a context, for the field Trace of a call with
// [client.Client.Go]; nil: there is none.
func Context(ctx context.Context) *messages.TraceContext {
	c := trace.SpanContextFromContext(ctx)
	if !c.IsValid() {
		return nil
	}
	traceID := c.TraceID()
	spanID := c.SpanID()
	return &messages.TraceContext{TraceId: traceID[:], SpanId: spanID[:], Sampled: c.IsSampled(), State: c.TraceState().String()}
}
