package sched

import (
	"runtime"
	"sync/atomic"
	"time"
)

// interval is the least time between two checks of the network.
const interval = 2 * time.Millisecond

// Yielder lets a group of goroutines that compute without pause yield to goroutines that wait for the network. The
// zero value is ready to use.
//
// Go checks sockets only when a processor has nothing to run, and otherwise every 10 ms or so.
// runtime.Gosched does not help, because its caller stays runnable.
type Yielder struct {
	// polling is set while a goroutine owns next.
	polling atomic.Bool
	next    time.Time
}

// Yield is runtime.Gosched, but from time to time it first wakes the goroutines whose sockets are ready.
func (y *Yielder) Yield() {
	if y.polling.CompareAndSwap(false, true) {
		if now := time.Now(); now.After(y.next) {
			y.next = now.Add(interval)
			poll()
		}
		y.polling.Store(false)
	}
	runtime.Gosched()
}

// Parked reports whether a goroutine in Yield appears to be blocked, although it has work.
func (y *Yielder) Parked() bool { return y.polling.Load() }
