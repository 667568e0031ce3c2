package delivery

import (
	"context"
	"log/slog"
	"net/http"
	"sync"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/subscription"
	"github.com/ringmaster/ringmaster/messages"
)

// Engine is the node; see api.Engine.
type Engine interface {
	Submit(c *messages.Call, done func(*messages.Reply))
	Route() *messages.Route
	Table() *messages.Table
	Kinds() []*actors.Behavior
}

// Service delivers the events of the partitions that its node masters. Without subscriptions,
// it does nothing. Its methods are safe for concurrent use.
type Service struct {
	engine    Engine
	transport *http.Transport
	metrics   metrics
	started   time.Time
	life      context.Context //nolint:containedctx // ends the posts when the node stops
	end       context.CancelFunc
	running   sync.WaitGroup
	// types maps each kind with a change feed to its valueTypes.
	types sync.Map

	mu        sync.Mutex
	deliverer *subscription.Deliverer
	schemas   map[string]uint64
	// reconciling starts keepCursors when this node first masters the catalog.
	reconciling sync.Once

	// woken lists the cursors whose change the deliverer has not seen. It has its own lock, so that Wake does not block.
	wokenMu sync.Mutex
	woken   []string
}

// New returns a Service. It does not use the engine before the first Wake or request.
func New(engine Engine, logger *slog.Logger) *Service {
	s := &Service{engine: engine, transport: newTransport(), metrics: newMetrics(), started: time.Now(), schemas: map[string]uint64{}}
	s.life, s.end = context.WithCancel(context.Background())
	s.deliverer = subscription.NewDeliverer(environment{s}, logger, nil)
	return s
}

// Wake is for node.Observer.Subscription. It does not block.
func (s *Service) Wake(key string) {
	s.wokenMu.Lock()
	s.woken = append(s.woken, key)
	s.wokenMu.Unlock()
	go s.run(func() {})
}

func (s *Service) takeWoken() (keys []string) {
	s.wokenMu.Lock()
	defer s.wokenMu.Unlock()
	keys, s.woken = s.woken, nil
	return keys
}

// Close cancels the posts in flight. The next masters repeat them.
func (s *Service) Close() {
	s.run(s.end)
	s.running.Wait()
	s.transport.CloseIdleConnections()
}

// run gives f exclusive access to the deliverer, unless the service is closed. The deliverer first sees all earlier
// wakes: goroutines run in any order, and f could otherwise post a later event with an outdated URL or secret.
func (s *Service) run(f func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	woken := s.takeWoken()
	if s.life.Err() != nil {
		return
	}
	for _, key := range woken {
		if key == subscription.CatalogKey {
			s.reconciling.Do(func() { s.running.Go(s.keepCursors) })
		}
		s.deliverer.Wake(key)
	}
	f()
}

// environment implements subscription.Environment.
type environment struct{ *Service }

func (e environment) Route() *messages.Route { return e.engine.Route() }

func (e environment) Table() *messages.Table { return e.engine.Table() }

func (e environment) Steady() time.Duration { return time.Since(e.started) }

func (e environment) After(d time.Duration, f func()) { time.AfterFunc(d, func() { e.run(f) }) }

func (e environment) Submit(c *messages.Call, done func(*messages.Reply)) {
	e.engine.Submit(c, func(r *messages.Reply) { go e.run(func() { done(r) }) })
}

func (e environment) Post(to *messages.Subscription, event *messages.OutboundEvent, done func(error)) {
	e.running.Go(func() {
		var err error
		if batch := event.GetBatch(); batch != nil {
			err = e.postBatch(to, batch)
		} else {
			err = post(e.life, e.transport, to, event)
		}
		e.metrics.attempted(to, event, err)
		e.run(func() { done(err) })
	})
}
