//go:build linux

package main

import (
	"context"
	"crypto/rand"
	"encoding/base64"
	mathrand "math/rand/v2"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"
)

// The phases of a load.
const (
	warming = iota
	measuring
	stopped
)

const (
	// connections is how many connections a gRPC client opens.
	connections = 8
	// callTimeout is the deadline of each write.
	callTimeout = 10 * time.Second
)

// text is random. Values are cut from it at random places, so that no system gains from
// compressing a value or from storing its difference to the previous one.
var text = sync.OnceValue(func() string {
	random := make([]byte, 12<<20)
	rand.Read(random)
	return base64.StdEncoding.EncodeToString(random)
})

// A load is callers that each wait for a reply before they write again.
type load struct {
	phase   atomic.Int32
	callers []*caller
}

func newLoad(keys int, j job) *load {
	l := &load{}
	for range j.callers {
		l.callers = append(l.callers, &caller{phase: &l.phase, keys: keys, valueBytes: j.valueBytes, text: text()})
	}
	return l
}

// latencies returns the times of the measured writes. The callers must have stopped.
func (l *load) latencies() (all []time.Duration) {
	for _, c := range l.callers {
		all = append(all, c.took...)
	}
	return all
}

// A caller chooses writes and times them, one at a time.
type caller struct {
	phase            *atomic.Int32
	keys, valueBytes int
	text             string
	began            time.Time
	took             []time.Duration
}

// next starts a write, unless the load has stopped.
func (c *caller) next() (key int, value string, ok bool) {
	c.began = time.Now()
	from := mathrand.IntN(len(c.text) - c.valueBytes)
	return mathrand.IntN(c.keys), c.text[from : from+c.valueBytes], c.phase.Load() != stopped
}

// done records that the write succeeded.
func (c *caller) done() {
	if c.phase.Load() == measuring {
		c.took = append(c.took, time.Since(c.began))
	}
}

// runBlocking gives each caller a goroutine that calls write with the caller's number.
func runBlocking(ctx context.Context, callers []*caller, write func(ctx context.Context, caller, key int, value string) error) error {
	group, ctx := errgroup.WithContext(ctx)
	for i, c := range callers {
		group.Go(func() error {
			// With a parent of its own, the callers don't contend for the lock of a shared context.
			own, cancel := context.WithCancel(ctx)
			defer cancel()
			for key, value, ok := c.next(); ok; key, value, ok = c.next() {
				call, cancel := context.WithTimeout(own, callTimeout)
				err := write(call, i, key, value)
				cancel()
				if err != nil {
					return err
				}
				c.done()
			}
			return nil
		})
	}
	return group.Wait()
}
