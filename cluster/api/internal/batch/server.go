// Package batch serves the requests that carry many calls: POST /v1/batch, POST /v1/read-together,
// POST /v1/live, and the methods of ringmaster.batch.BatchService.
//
// It guarantees:
//
//  1. Each call has its own result, with the codes of a single call. Calls run in any order. In a read of
//     one moment, any error but a rejection fails the whole request.
//  2. Each call is checked against the client's current permissions. A stream ends when its client
//     may no longer call.
//  3. Limits.Bytes bounds the calls in flight, and separately the unsent replies. A stream waits for
//     room for its next call. A reply without room is dropped, and its result says so.
//  4. Before the node ends a stream, it sends the results of all calls that it has started.
//
// It assumes that the server's guard has authenticated the request.
//
// No call has a goroutine. The request's calls are checked and started one after the other, and the
// engine adds their results to a queue. A stream sends all that is in its queue at once, so a busy
// stream makes few, large writes.
package batch

import (
	"context"
	"io"
	"log/slog"
	"math"
	"net/http"
	"strconv"
	"sync/atomic"

	"connectrpc.com/connect"
	"github.com/prometheus/client_golang/prometheus"
	"golang.org/x/sync/semaphore"

	"github.com/ringmaster/ringmaster/cluster/api/internal/auth"
	"github.com/ringmaster/ringmaster/cluster/api/internal/calls"
	"github.com/ringmaster/ringmaster/cluster/api/internal/dispatch"
	"github.com/ringmaster/ringmaster/cluster/api/internal/httpio"
	"github.com/ringmaster/ringmaster/cluster/api/internal/streams"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/sched"
)

// ServiceName is the full name of the gRPC service.
const ServiceName = "ringmaster.batch.BatchService"

// Config configures a Server. All fields are required.
type Config struct {
	Kinds      *dispatch.Kinds
	Dispatcher *dispatch.Dispatcher
	Callers    auth.Callers
	Names      *httpio.Names
	Parser     calls.Parser
	// Subscribers and Pusher serve live queries.
	Subscribers *calls.Subscribers
	Pusher      *streams.Pusher
	// Watches limits how long a write may take.
	Watches *streams.Watches
	Metrics *Metrics
	Logger  *slog.Logger
	Limits  Limits
}

// Limits holds the fields of api.Limits that apply to batches and streams.
type Limits struct {
	// Calls limits one batch or message, and BodyBytes a batch in JSON and the request of each call.
	Calls, BodyBytes int
	// Bytes limits the node's calls in flight, and separately its unsent replies.
	Bytes int
	// Streams limits the open streams.
	Streams int
}

// Server serves the batches and streams of one node. Its methods are safe for concurrent use.
type Server struct {
	cfg  Config
	life context.Context
	// inFlight counts the weights of the calls in the engine. These calls end within their timeouts, so a
	// client that does not read blocks no other client.
	inFlight *semaphore.Weighted
	// unsent counts the bytes of large replies that are not sent yet.
	unsent  *sched.Budget
	streams atomic.Int64
}

// NewServer returns a server whose streams accept calls until life ends.
func NewServer(life context.Context, cfg Config) *Server {
	return &Server{
		cfg: cfg, life: life, inFlight: semaphore.NewWeighted(int64(cfg.Limits.Bytes)), unsent: sched.NewBudget(cfg.Limits.Bytes),
	}
}

// Endpoints returns the HTTP routes and the methods of the service.
func (s *Server) Endpoints(shared []connect.HandlerOption) httpio.Endpoints {
	const prefix = "/" + ServiceName + "/"
	const invokePath, streamPath, togetherPath = prefix + "Invoke", prefix + "Stream", prefix + "ReadTogether"
	// Most gRPC clients accept gzip, which would cost more than the calls.
	options := connect.WithHandlerOptions(connect.WithHandlerOptions(shared...),
		codecs(s.cfg.Limits.Calls), connect.WithCompressMinBytes(math.MaxInt))
	stream := httpio.RPC(s.withExchange(connect.NewBidiStreamHandler(streamPath, s.stream, options)))
	stream.Streams = true
	return httpio.Endpoints{
		httpio.BatchPath: httpio.Batch(s.withExchange(http.HandlerFunc(s.serveJSON)).ServeHTTP),
		invokePath:       httpio.RPC(s.withExchange(connect.NewUnaryHandler(invokePath, s.invoke, options))),
		streamPath:       stream,
		httpio.LivePath:  httpio.Batch(s.serveLive),

		httpio.TogetherPath: httpio.Batch(s.withExchange(http.HandlerFunc(s.serveTogether)).ServeHTTP),
		togetherPath:        httpio.RPC(s.withExchange(connect.NewUnaryHandler(togetherPath, s.readTogether, options))),
	}
}

// exchange is the state of one request that connect does not pass to its handlers.
type exchange struct {
	results *queue
	body    io.Closer
}

type exchangeKey struct{}

// withExchange gives a handler its exchange. The replies count as unsent until the response is
// written, which is after an RPC's method has returned.
func (s *Server) withExchange(h http.Handler) http.Handler {
	return s.cfg.Watches.Streaming(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		b := budget{node: s.unsent, users: s.cfg.Callers.Limits, client: s.cfg.Callers.Of(r.Context()).Identity}
		x := &exchange{results: newQueue(s.share(), b, s.cfg.Metrics.dropped), body: r.Body}
		defer x.results.close()
		if count := s.cfg.Dispatcher.Engine.Route().GetPartitionCount(); count > 0 {
			w.Header().Set(apitypes.HeaderPartitions, strconv.Itoa(int(count)))
		}
		h.ServeHTTP(w, r.WithContext(context.WithValue(r.Context(), exchangeKey{}, x)))
	}))
}

func exchangeOf(ctx context.Context) *exchange {
	x, _ := ctx.Value(exchangeKey{}).(*exchange)
	return x
}

// share is the part of Limits.Bytes that one request may use.
func (s *Server) share() int { return s.cfg.Limits.Bytes / 4 }

// Metrics describe batches and streams. Their calls are counted with all others.
type Metrics struct {
	streams prometheus.Gauge
	size    prometheus.Histogram
	dropped prometheus.Counter
}

// NewMetrics returns metrics that are not registered yet.
func NewMetrics() *Metrics {
	return &Metrics{
		streams: prometheus.NewGauge(prometheus.GaugeOpts{
			Name: "ringmaster_call_streams",
			Help: "Open streams of calls.",
		}),
		size: prometheus.NewHistogram(prometheus.HistogramOpts{
			Name:    "ringmaster_batch_calls",
			Help:    "Calls in one batch, or in one message of a stream.",
			Buckets: prometheus.ExponentialBuckets(1, 4, 6),
		}),
		dropped: prometheus.NewCounter(prometheus.CounterOpts{
			Name: "ringmaster_batch_replies_dropped_total",
			Help: "Replies that a batch or stream dropped because its unsent replies were at their limit.",
		}),
	}
}

// Collectors returns the metrics for a registry.
func (m *Metrics) Collectors() []prometheus.Collector {
	return []prometheus.Collector{m.streams, m.size, m.dropped}
}
