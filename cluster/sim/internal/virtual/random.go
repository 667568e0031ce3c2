package virtual

import (
	"crypto/rand"
	"encoding/binary"
	"fmt"
	"io"
	mathrand "math/rand/v2"
	"sync"

	"github.com/cespare/xxhash/v2"
)

// This file has the random numbers of a simulation. All of them follow from the seed. The
// names of the streams and the order of the draws are part of the meaning of a seed.

// Streams are the sources of random numbers, one for each subsystem, so that an additional
// draw in one of them does not change the others.
type Streams struct {
	Schedule *mathrand.Rand // which runnable actor is next, how ties are broken
	Network  *mathrand.Rand // losses and delays of messages
	Disk     *mathrand.Rand // how long a sync takes
	Crash    *mathrand.Rand // what survives a power loss, which fault points fire
	Faults   *mathrand.Rand // which faults happen, when and to whom
	Workload *mathrand.Rand // what clients do
	Requests *mathrand.Rand // what Explore generates
	Clocks   *mathrand.Rand // how the nodes' clocks are wrong
	Tasks    *mathrand.Rand // how long tasks take
	Moves    *mathrand.Rand // which nodes come and go
	Workers  *mathrand.Rand // which turns run outside the loop, and how long they take
	Entropy  *mathrand.Rand // stands in for the machine's source of randomness
}

// NewStreams returns the streams of a seed. A shuffle other than 0 changes all of them except
// Faults and Moves.
func NewStreams(seed, shuffle uint64) Streams {
	shuffled := seed
	if shuffle != 0 {
		shuffled = Stream(seed, fmt.Sprintf("shuffle %d", shuffle)).Uint64()
	}
	return Streams{
		Schedule: Stream(shuffled, "schedule"),
		Network:  Stream(shuffled, "network"),
		Disk:     Stream(shuffled, "disk"),
		Crash:    Stream(shuffled, "crash"),
		Faults:   Stream(seed, "faults"),
		Workload: Stream(shuffled, "workload"),
		Requests: Stream(shuffled, "requests"),
		Clocks:   Stream(shuffled, "clocks"),
		Tasks:    Stream(shuffled, "works"),
		Moves:    Stream(seed, "moves"),
		Workers:  Stream(shuffled, "workers"),
		Entropy:  Stream(shuffled, "entropy"),
	}
}

// Stream returns the random numbers of one name under a seed.
func Stream(seed uint64, name string) *mathrand.Rand {
	return mathrand.New(mathrand.NewPCG(seed, xxhash.Sum64String(name)))
}

// Between draws an integer of [from, to], evenly.
func Between[T ~int | ~int64](r *mathrand.Rand, from, to T) T {
	if to <= from {
		return from
	}
	return from + T(r.Int64N(int64(to-from)+1))
}

// Chance is true with probability p.
func Chance(r *mathrand.Rand, p float64) bool {
	return p > 0 && r.Float64() < p
}

// entropyLock serializes runs: crypto/rand.Reader, from which Raft draws its election
// timeouts, is global.
var entropyLock sync.Mutex

// ReplaceEntropy replaces the process's source of randomness by r until release is called.
func ReplaceEntropy(r *mathrand.Rand) (release func()) {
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
