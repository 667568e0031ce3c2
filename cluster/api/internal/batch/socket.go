package batch

import (
	"github.com/ringmaster/ringmaster/cluster/access"
	"github.com/ringmaster/ringmaster/cluster/api/internal/dispatch"
	"github.com/ringmaster/ringmaster/cluster/api/internal/httpio"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/messages"
)

// SocketCalls runs the calls of one WebSocket. Start and Finish must not run at the same time, nor Take and Close.
type SocketCalls struct {
	server   *Server
	results  *queue
	defaults defaults
}

// NewSocketCalls returns the calls of a client at an address. wake is called when Take has results. stalled reports whether the
// client is behind with reading. Neither may block.
func (s *Server) NewSocketCalls(client *access.Identity, address string, wake func(), stalled func() bool) *SocketCalls {
	q := newQueue(s.share(), budget{node: s.unsent, users: s.cfg.Callers.Limits, client: client}, s.cfg.Metrics.dropped)
	q.wake, q.stalled = wake, stalled
	return &SocketCalls{server: s, results: q, defaults: defaults{timeout: s.cfg.Parser.Timeouts.Default, address: address}}
}

// Start starts a call, or returns why it can't run.
func (sc *SocketCalls) Start(caller *access.Identity, id uint64, in *apitypes.BatchCall) *httpio.Problem {
	s := sc.server
	if limit := s.cfg.Limits.BodyBytes; len(in.Request) > limit { // a socket's message may be a little larger
		return httpio.TooLarge(limit)
	}
	c, p := s.checkJSON(caller, in)
	if p != nil {
		return p
	}
	weight := s.weight(1, len(c.call.GetPayload()))
	if !s.inFlight.TryAcquire(int64(weight)) {
		return tooManyInFlight()
	}
	sc.results.expect(weight)
	s.start(c, &sc.defaults, sc.results, id, weight)
	return nil
}

// Take passes the results so far to send.
func (sc *SocketCalls) Take(send func(id uint64, r *apitypes.BatchResult)) {
	results := sc.results.take(nil)
	for i := range results {
		r := &results[i]
		view := sc.server.viewOf(r, &apitypes.BatchCall{Delete: r.method.Name == dispatch.DeletionName})
		send(r.id, &view)
	}
	sc.results.release(results)
}

// Finish declares that no more calls start. The channel is closed when all have their results.
func (sc *SocketCalls) Finish() <-chan struct{} {
	sc.results.seal()
	return sc.results.complete
}

// Close discards all results.
func (sc *SocketCalls) Close() { sc.results.close() }

// Validate checks the permissions, names and request of a call, for a caller that runs it itself.
func (s *Server) Validate(caller *access.Identity, in *apitypes.BatchCall) (*dispatch.Method, *messages.Call, *httpio.Problem) {
	c, p := s.validateJSON(caller, in)
	return c.method, c.call, p
}
