package sim

import (
	"crypto/rand"
	"encoding/binary"
	"fmt"
	"io"
	mathrand "math/rand/v2"
	"sync"

	"github.com/cespare/xxhash/v2"
)

// streams are the sources of random numbers, one for each subsystem, so that an additional
// draw in one of them does not change the others.
type streams struct {
	schedule *mathrand.Rand // which runnable actor is next, how ties are broken
	network  *mathrand.Rand // losses and delays of messages
	disk     *mathrand.Rand // how long a sync takes
	crash    *mathrand.Rand // what survives a power loss, which fault points fire
	faults   *mathrand.Rand // which faults happen, when and to whom
	workload *mathrand.Rand // what clients do
	requests *mathrand.Rand // what Explore generates
	clocks   *mathrand.Rand // how the nodes' clocks are wrong
	tasks    *mathrand.Rand // how long tasks take
	moves    *mathrand.Rand // which nodes come and go
	workers  *mathrand.Rand // which turns run outside the loop, and how long they take
	entropy  *mathrand.Rand // stands in for the machine's source of randomness
}

func newStreams(seed, shuffle uint64) streams {
	shuffled := seed
	if shuffle != 0 {
		shuffled = stream(seed, fmt.Sprintf("shuffle %d", shuffle)).Uint64()
	}
	return streams{
		schedule: stream(shuffled, "schedule"),
		network:  stream(shuffled, "network"),
		disk:     stream(shuffled, "disk"),
		crash:    stream(shuffled, "crash"),
		faults:   stream(seed, "faults"),
		workload: stream(shuffled, "workload"),
		requests: stream(shuffled, "requests"),
		clocks:   stream(shuffled, "clocks"),
		tasks:    stream(shuffled, "works"),
		moves:    stream(seed, "moves"),
		workers:  stream(shuffled, "workers"),
		entropy:  stream(shuffled, "entropy"),
	}
}

// stream returns the random numbers of one name under a seed.
func stream(seed uint64, name string) *mathrand.Rand {
	return mathrand.New(mathrand.NewPCG(seed, xxhash.Sum64String(name)))
}

// between draws an integer of [from, to], evenly.
func between[T ~int | ~int64](r *mathrand.Rand, from, to T) T {
	if to <= from {
		return from
	}
	return from + T(r.Int64N(int64(to-from)+1))
}

// chance is true with probability p.
func chance(r *mathrand.Rand, p float64) bool {
	return p > 0 && r.Float64() < p
}

// entropyLock serializes runs: crypto/rand.Reader, from which Raft draws its election
// timeouts, is global.
var entropyLock sync.Mutex

// replaceEntropy replaces the process's source of randomness by r until release is called.
func replaceEntropy(r *mathrand.Rand) (release func()) {
	entropyLock.Lock()
	before := rand.Reader
	rand.Reader = &entropy{from: r}
	return func() {
		rand.Reader = before
		entropyLock.Unlock()
	}
}

// entropy is an io.Reader over a seeded source. Like the Reader that it replaces, it may be
// read by several goroutines.
type entropy struct {
	mu   sync.Mutex
	from *mathrand.Rand
}

var _ io.Reader = (*entropy)(nil)

func (e *entropy) Read(p []byte) (int, error) {
	e.mu.Lock()
	defer e.mu.Unlock()
	var word [8]byte
	for i := 0; i < len(p); i += len(word) {
		binary.LittleEndian.PutUint64(word[:], e.from.Uint64())
		copy(p[i:], word[:])
	}
	return len(p), nil
}
