// Package streams runs the open watches of a node, over server-sent events and gRPC. [Pusher]
// sends the server-sent events of live queries.
//
// It guarantees:
//
//  1. At most Config.Max watches are open.
//  2. A watch ends when the server shuts down, when its client loses the permission for it, and
//     when its client reads nothing for Config.WriteTimeout.
//  3. Streams use at most half of the cores for encoding, and a client that does not read blocks
//     no other stream.
package streams

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"runtime"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/api/internal/auth"
	"github.com/ringmaster/ringmaster/cluster/api/internal/httpio"
	"github.com/ringmaster/ringmaster/cluster/client/directory"
	"github.com/ringmaster/ringmaster/internal/apitypes"
)

// ErrShutdown ends a watch when the node shuts down.
var ErrShutdown = errors.New("this node is shutting down")

// Config configures Watches. All fields are required.
type Config struct {
	Reader  *directory.Reader
	Callers auth.Callers
	Names   *httpio.Names
	// Max limits the open watches, and Open counts them.
	Max  int
	Open prometheus.Gauge
	// WriteTimeout limits one write, Wait one long poll of a partition. Heartbeat is the interval of
	// keepalives.
	WriteTimeout, Wait, Heartbeat time.Duration
}

// Watches are the open watches. Its methods are safe for concurrent use.
type Watches struct {
	cfg  Config
	life context.Context
	// encoders is a semaphore that limits how many streams encode an event at a time. The Go scheduler shares
	// time equally, so each further busy stream would delay the engine's loop by another time slice.
	encoders chan struct{}

	mu   sync.Mutex
	open int
}

// New returns watches that end with life.
func New(life context.Context, cfg Config) *Watches {
	return &Watches{cfg: cfg, life: life, encoders: make(chan struct{}, max(runtime.GOMAXPROCS(0)/2, 1))}
}

// Begin registers a watch until release is called. The returned context ends with the request, the
// server or the client's permission.
func (ws *Watches) Begin(ctx context.Context) (watch context.Context, release func(), p *httpio.Problem) {
	ws.mu.Lock()
	defer ws.mu.Unlock()
	switch {
	case ws.life.Err() != nil:
		return nil, nil, httpio.ShuttingDown()
	case ws.open >= ws.cfg.Max:
		return nil, nil, httpio.Overloaded(
			fmt.Sprintf("this node has %d watches, its limit (--watches-max); use another node, or close some watches", ws.open),
		)
	}
	permitted, unfollow, p := ws.cfg.Callers.Stream(ctx)
	if p != nil {
		return nil, nil, p
	}
	ws.open++
	ws.cfg.Open.Inc()
	watch, cancel := context.WithCancelCause(permitted)
	stop := context.AfterFunc(ws.life, func() { cancel(ErrShutdown) })
	return watch, func() {
		stop()
		unfollow()
		cancel(nil)
		ws.cfg.Open.Dec()
		ws.mu.Lock()
		defer ws.mu.Unlock()
		ws.open--
	}, nil
}

// Request describes the watch of an actor, or of a kind if key is empty.
func (ws *Watches) Request(kind, key string, from actors.Position) directory.WatchRequest {
	return directory.WatchRequest{Kind: kind, Key: key, From: from, Wait: ws.cfg.Wait, Beat: ws.cfg.Heartbeat}
}

// Serve streams a watch as server-sent events until it ends.
func (ws *Watches) Serve(w http.ResponseWriter, r *http.Request, watching directory.WatchRequest, show Show) {
	ctx, release, p := ws.Begin(r.Context())
	if p != nil {
		p.Write(w)
		return
	}
	defer release()
	stream := ws.NewSSE(w, show)
	err := ws.cfg.Reader.Watch(ctx, watching, stream.emit)
	ended := auth.Ended(ctx)
	if ended != nil {
		err = ended
	}
	switch {
	case !stream.begun && errors.Is(context.Cause(ctx), ErrShutdown):
		httpio.ShuttingDown().Write(w)
	case !stream.begun:
		httpio.Error(w, err, ws.cfg.Names)
	case errors.Is(context.Cause(ctx), ErrShutdown):
		stream.Comment(ErrShutdown.Error() + "; continue the watch at another node")
	case (ctx.Err() == nil || ended != nil) && stream.failure == nil:
		stream.event(apitypes.EventProblem, "", httpio.ProblemOf(err, ws.cfg.Names))
	}
	_ = stream.Flush() // fails only if the client is gone
}

// ReportEnd sends the last event of a stream, if it ended because its client lost its rights.
func (ws *Watches) ReportEnd(ctx context.Context, stream *SSE) {
	if ended := auth.Ended(ctx); ended != nil {
		stream.event(apitypes.EventProblem, "", httpio.ProblemOf(ended, ws.cfg.Names))
		_ = stream.Flush() // fails only if the client is gone
	}
}
