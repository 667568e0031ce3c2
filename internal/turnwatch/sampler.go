package turnwatch

import (
	"math"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/ringmaster/ringmaster/messages"
)

const (
	// ReadersMax limits the readers of a node, and queueBytes what waits for each.
	ReadersMax = 4
	queueBytes = 1 << 20
	// SampleBytesMax limits a sample for a reader.
	SampleBytesMax = 1 << 20
	// KeptBytesMax limits a sample for the log.
	KeptBytesMax = 64 << 10
	// firstTurns is how many turns of each method a reader gets in each period besides its share, so that rare methods appear. It
	// gets as many failed turns.
	firstTurns = 20
)

// Sampler chooses turns for its readers.
type Sampler struct {
	methodCount int
	readers     [ReadersMax]atomic.Pointer[Reader]
}

// Reader receives samples. Only one goroutine may call its methods.
type Reader struct {
	place *atomic.Pointer[Reader]
	share float64
	kinds []string
	// quotas is indexed by the number of a method.
	quotas  []quota
	bytes   atomic.Int64
	dropped atomic.Uint64

	mu       sync.Mutex
	samples  [][]byte
	tooLarge map[string]uint64
}

// quota counts a method's turns in the current period.
type quota struct{ turns, failed atomic.Int64 }

// Open returns a reader of a share of the turns, or nil if the node has too many. Without kinds, it reads all.
func (s *Sampler) Open(share float64, kinds []string) *Reader {
	r := &Reader{share: share, kinds: kinds, quotas: make([]quota, s.methodCount)}
	for i := range s.readers {
		r.place = &s.readers[i]
		if r.place.CompareAndSwap(nil, r) {
			return r
		}
	}
	return nil
}

// Close ends the sampling.
func (r *Reader) Close() { r.place.CompareAndSwap(r, nil) }

// NextPeriod renews the turns that the reader gets besides its share.
func (r *Reader) NextPeriod() {
	for i := range r.quotas {
		r.quotas[i].turns.Store(0)
		r.quotas[i].failed.Store(0)
	}
}

// Take returns all that has arrived.
func (r *Reader) Take() *messages.TurnSamples {
	r.mu.Lock()
	defer r.mu.Unlock()
	batch := &messages.TurnSamples{Samples: r.samples, TooLarge: r.tooLarge, Dropped: r.dropped.Swap(0)}
	r.samples, r.tooLarge = nil, nil
	r.bytes.Store(0)
	return batch
}

// Filling reports whether enough samples wait that the reader should take them soon.
func (r *Reader) Filling() bool { return r.bytes.Load() >= queueBytes/16 }

func (r *Reader) full() bool { return r.bytes.Load() >= queueBytes }

// chooses decides by a turn's seed. The seeds of a batch are consecutive, so a multiplication scatters them.
func (r *Reader) chooses(m *Method, seed uint64) bool {
	const goldenRatio = 0x9e3779b97f4a7c15
	if float64(seed*goldenRatio) <= r.share*math.MaxUint64 {
		return true
	}
	turns := &r.quotas[m.number].turns
	return turns.Load() < firstTurns && turns.Add(1) <= firstTurns // most turns only read, so cores share the cache line
}

func (r *Reader) add(m *Method, sample []byte) {
	r.mu.Lock()
	defer r.mu.Unlock()
	switch {
	case r.full():
		r.dropped.Add(1)
	case sample == nil:
		if r.tooLarge == nil {
			r.tooLarge = map[string]uint64{}
		}
		r.tooLarge[m.String()]++
		r.quotas[m.number].turns.Store(firstTurns) // further attempts would be as expensive
	default:
		r.samples = append(r.samples, sample)
		r.bytes.Add(int64(len(sample)))
	}
}

// Audience is the readers that want a turn.
type Audience struct {
	// Open is set if any reader wants the turn in case it fails, and Chosen if one wants it in any case.
	Open, Chosen bool

	readers [ReadersMax]*Reader
	chose   [ReadersMax]bool
}

// Audience returns the readers that want a turn. A reader whose queue is full wants none, so it costs nothing.
func (s *Sampler) Audience(m *Method, seed uint64) (a Audience) {
	for i := range s.readers {
		r := s.readers[i].Load()
		if r == nil || (len(r.kinds) > 0 && !slices.Contains(r.kinds, m.Kind)) {
			continue
		}
		chose := r.chooses(m, seed)
		switch {
		case r.full() && chose:
			r.dropped.Add(1)
		case r.full():
		case chose || r.quotas[m.number].failed.Load() < firstTurns:
			a.readers[i], a.chose[i] = r, chose
			a.Open, a.Chosen = true, a.Chosen || chose
		}
	}
	return a
}

// Deliver passes on an encoded messages.TurnSample. nil stands for one that was too large.
func (a *Audience) Deliver(m *Method, o Outcome, sample []byte) {
	for i, r := range a.readers {
		if r != nil && (a.chose[i] || (o.Fails() && r.quotas[m.number].failed.Add(1) <= firstTurns)) {
			r.add(m, sample)
		}
	}
}
