// Package devclock is the clock of a development cluster, which a client can move ahead.
//
// Only the command dev gives its nodes such a clock. It passes the clock in the context of cluster.StartLocal, so no
// flag and no field of cluster.Config can enable it.
package devclock

import (
	"context"
	"fmt"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"github.com/ringmaster/ringmaster/cluster/api"
	"github.com/ringmaster/ringmaster/internal/apitypes"
)

// Path is the route that advances the clock.
const Path = "/v1/dev/advance"

// offsetMax keeps the time within the range of timers, which ends in 2262.
const offsetMax = 100 * 365 * 24 * time.Hour

// Request is the body of [Path].
type Request struct {
	// By is a duration such as "30d".
	By string `json:"by"`
}

// View is the response of [Path].
type View struct {
	Now          time.Time `json:"now"`
	OffsetMillis int64     `json:"offset_ms"`
}

// Clock is the offset that all nodes of a cluster add to their time. It is safe for concurrent use.
type Clock struct {
	offset atomic.Int64
	// mu serializes the calls of store.
	mu    sync.Mutex
	store func(offset time.Duration) error
}

// New returns a clock that stores each new offset before it takes effect. Partitions never go back in time, so
// after a restart with a smaller offset their time would disagree with the clock.
func New(offset time.Duration, store func(offset time.Duration) error) *Clock {
	c := &Clock{store: store}
	c.offset.Store(int64(offset))
	return c
}

// Offset returns how far the clock is ahead; 0 for a nil clock.
func (c *Clock) Offset() time.Duration {
	if c == nil {
		return 0
	}
	return time.Duration(c.offset.Load())
}

type contextKey struct{}

// NewContext returns a context that carries the clock.
func NewContext(ctx context.Context, c *Clock) context.Context {
	return context.WithValue(ctx, contextKey{}, c)
}

// FromContext returns the clock of a context, or nil.
func FromContext(ctx context.Context) *Clock {
	c, _ := ctx.Value(contextKey{}).(*Clock)
	return c
}

// Routes returns the routes for api.Config. Those of a nil clock reject every request.
func (c *Clock) Routes() map[string]http.Handler {
	return map[string]http.Handler{"POST " + Path: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		view, err := c.serve(w, r)
		api.Respond(w, view, err)
	})}
}

func (c *Clock) serve(w http.ResponseWriter, r *http.Request) (*View, error) {
	if c == nil {
		return nil, invalid("this node is not part of a dev cluster; only 'ringmaster dev' has a clock that can advance")
	}
	var req Request
	if err := api.ReadJSON(w, r, &req); err != nil {
		return nil, err
	}
	by, err := apitypes.ParseDuration(req.By)
	if err != nil {
		return nil, invalid("by %.40q: %v", req.By, err)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if by > offsetMax-c.Offset() {
		return nil, invalid("the clock can be at most 100 years ahead")
	}
	offset := c.Offset() + by
	if err := c.store(offset); err != nil {
		return nil, fmt.Errorf("store the clock's offset: %w", err)
	}
	c.offset.Store(int64(offset))
	return &View{Now: time.Now().Add(offset).UTC(), OffsetMillis: offset.Milliseconds()}, nil
}

func invalid(format string, args ...any) error {
	return &api.RouteError{Status: http.StatusBadRequest, Code: "invalid", Message: fmt.Sprintf(format, args...)}
}
