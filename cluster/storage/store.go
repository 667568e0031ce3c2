package storage

import (
	"context"
	"sync"
	"sync/atomic"

	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/messages"
)

// Store is a node's store with one queue of writes. It implements rows.Store. All
// methods may be called from any goroutine.
type Store struct {
	engine *Engine
	queue  queue
	space  spaceWatch
	// stopCollecting stops the collector of value files, and waits until it has ended.
	stopCollecting func()
	// stopChecking does the same for the search for damage.
	stopChecking func()
	purges       purges

	// slots limits how many groups wait for the disk. free holds groups for reuse. applied
	// passes groups from the writer to the waiter, in order. See pipeline.go.
	//
	// The writer and the waiter each hold at most one group, and with n = Config.Pipeline:
	//
	//	len(applied) <= len(slots) <= n
	//	len(free) + len(applied) + the groups of the writer and the waiter = n + 1
	//
	// So the writer waits only for a slot or for writes, never for free or applied.
	slots   chan struct{}
	free    chan *group
	applied chan *group
	workers sync.WaitGroup
	close   func() error
}

var _ rows.Store = (*Store)(nil)

// queue holds the submitted writes that the writer has not taken yet. mu guards writes, bulks and closed.
//
//	bulks[i].after <= bulks[i+1].after <= len(writes)
//	bytes = the sum of size(w) over all submitted writes that are not answered yet
type queue struct {
	mu     sync.Mutex
	wake   sync.Cond // signals the writer: there are writes, or the queue is closed
	writes []*rows.Write
	bulks  []queuedBulk
	closed bool
	// bytes counts from Submit until Done, including writes that the writer has taken.
	bytes atomic.Int64
}

// queuedBulk is a submitted bulk, and the number of queued writes before it.
type queuedBulk struct {
	bulk  *bulk
	after int
}

// Open opens the store in cfg.Dir, creates it if necessary, and increments the boot
// number in its identity. Every error is an *Error.
func Open(cfg Config) (*Store, error) {
	engine, err := OpenEngine(cfg)
	if err != nil {
		return nil, err
	}
	n := engine.cfg.Pipeline
	s := &Store{
		engine:  engine,
		slots:   make(chan struct{}, n),
		free:    make(chan *group, n+1), // one more, whose writes are being answered
		applied: make(chan *group, n+1),
	}
	s.queue.wake.L = &s.queue.mu
	s.close = sync.OnceValue(s.shutDown)
	for range n + 1 {
		s.free <- &group{batch: engine.newBatch()}
	}
	s.space.start(engine)
	s.purges.turn = make(chan struct{}, 1)
	s.purges.ctx, s.purges.cancel = context.WithCancel(context.Background()) //nolint:fatcontext // it lasts as long as the store
	s.stopCollecting = engine.collectValues()
	s.stopChecking = engine.check.start()
	s.workers.Add(2)
	go s.write()
	go s.wait()
	return s, nil
}

// Get returns a copy of the value at key. It includes every write whose Done was called,
// and possibly later ones.
func (s *Store) Get(key []byte) (value []byte, found bool, err error) { return s.engine.Get(key) }

// Scan calls visit for the rows with from <= key < to in order, as of one moment. It
// stops at the first error of visit and returns it. Key and value are valid during visit.
func (s *Store) Scan(from, to []byte, visit func(key, value []byte) error) error {
	return s.engine.Scan(from, to, visit)
}

// ScanBack implements rows.Store.
func (s *Store) ScanBack(from, to []byte, visit func(key, value []byte) error) error {
	return s.engine.ScanBack(from, to, visit)
}

// Snapshot returns an unchanging view of the rows. It retains disk space, so close it
// soon.
func (s *Store) Snapshot() rows.Snapshot { return s.engine.Snapshot() }

// Submit queues a write and returns immediately, however long the queue is: see Pressure.
// On a closed store it calls w.Done itself, with ErrClosed.
func (s *Store) Submit(w *rows.Write) {
	s.queue.bytes.Add(int64(size(w)))
	q := &s.queue
	q.mu.Lock()
	if q.closed {
		q.mu.Unlock()
		s.answer(w, ErrClosed)
		return
	}
	q.writes = append(q.writes, w)
	if len(q.writes) == 1 {
		q.wake.Signal()
	}
	q.mu.Unlock()
}

// AcceptsSplices implements rows.Splicer.
func (*Store) AcceptsSplices() {}

// SubmitAll queues writes one after the other, without others in between. It is cheaper
// than several calls of Submit.
func (s *Store) SubmitAll(writes []*rows.Write) {
	total := 0
	for _, w := range writes {
		total += size(w)
	}
	s.queue.bytes.Add(int64(total))
	q := &s.queue
	q.mu.Lock()
	if q.closed {
		q.mu.Unlock()
		for _, w := range writes {
			s.answer(w, ErrClosed)
		}
		return
	}
	q.writes = append(q.writes, writes...)
	q.wake.Signal()
	q.mu.Unlock()
}

// Pressure returns how full the queue is: 0 is empty, 1 is Config.QueueBytesMax. Above 1
// the caller should accept no new requests.
func (s *Store) Pressure() float64 {
	return float64(s.queue.bytes.Load()) / float64(s.engine.cfg.QueueBytesMax)
}

// Identity returns a copy of the node's identity.
func (s *Store) Identity() *messages.Identity { return s.engine.Identity() }

// ClusterID returns the cluster ID of the identity, without copying its ring table.
func (s *Store) ClusterID() string {
	i := &s.engine.identity
	i.mu.Lock()
	defer i.mu.Unlock()
	return i.durable.GetClusterId()
}

// UpdateIdentity changes the node's identity, and returns when the change is durable. It
// waits for the disk, so actors use SubmitIdentity.
func (s *Store) UpdateIdentity(update func(*messages.Identity)) error {
	done := make(chan error, 1)
	s.SubmitIdentity(update, func(err error) { done <- err })
	return <-done
}

// SubmitIdentity changes the node's identity, and calls done when the change is durable
// and visible. done must not block. The operations in with are part of the same write.
func (s *Store) SubmitIdentity(update func(*messages.Identity), done func(error), with ...rows.Op) {
	err := s.engine.identity.change(update, func(w *rows.Write, next *messages.Identity) {
		w.Ops = append(w.Ops, with...)
		w.Done = func(err error) {
			if err == nil {
				s.engine.identity.set(next)
			}
			done(err)
		}
		s.Submit(w)
	})
	if err != nil {
		done(err)
	}
}

// Err returns the failure that ended the store, or nil.
func (s *Store) Err() error { return s.engine.Err() }

// Metrics returns the store's statistics.
func (s *Store) Metrics() Metrics {
	m := s.engine.Metrics()
	m.QueueBytes = s.queue.bytes.Load()
	return m
}

// Close commits and syncs the submitted writes, then releases the directory. Further
// calls return the same result.
func (s *Store) Close() error { return s.close() }

// Kill closes the store as if the process had died: waiting writes are discarded and get
// ErrClosed.
func (s *Store) Kill() error {
	s.engine.failure.first.CompareAndSwap(nil, &Error{
		Dir: s.engine.cfg.Dir, What: "the node was killed",
		Next: "restart it", Err: ErrClosed,
	})
	return s.Close()
}

func (s *Store) shutDown() error {
	s.queue.mu.Lock()
	s.queue.closed = true
	s.queue.wake.Broadcast()
	s.queue.mu.Unlock()
	s.workers.Wait()
	s.purges.stop()
	s.stopCollecting()
	s.stopChecking()
	s.space.stop()
	return s.engine.Close()
}

func (s *Store) answer(w *rows.Write, err error) {
	s.queue.bytes.Add(-int64(size(w)))
	if w.Done != nil {
		w.Done(err)
	}
}

// opOverhead is the size of an operation without key and value.
const opOverhead = 16

func size(w *rows.Write) int {
	n := 0
	for i := range w.Ops {
		head, data, tail := w.Ops[i].Parts()
		n += len(w.Ops[i].Key) + len(head) + len(data) + len(tail) + opOverhead
	}
	return n
}
