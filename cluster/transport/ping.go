package transport

import (
	"errors"
	"net"
	"os"
	"sync"
	"sync/atomic"
	"time"
)

// pinger numbers the pings of a connection, measures their round trips, and reads the connection with a limit
// on its silence.
type pinger struct {
	conn    net.Conn
	silence time.Duration
	// mayRest is set if the peer accepts long pauses between pings.
	mayRest bool
	// rtt gets the newest round trip, and so does shortest unless it is nil.
	rtt      *atomic.Int64
	shortest *roundTrip

	mu     sync.Mutex
	number uint64
	// timed is the ping whose round trip is being measured, and timedAt its time. On a long link, others follow it
	// before its answer.
	timed   uint64
	timedAt time.Time
	// restNext is set if the link rests once the newest ping is answered. While it is resting, no answer is due.
	restNext, resting bool
}

// next appends a ping.
func (p *pinger) next(b []byte, now time.Time, rest bool) []byte {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.number++
	if p.timed == 0 {
		p.timed, p.timedAt = p.number, now
	}
	p.restNext = rest
	if p.resting {
		p.resting = false
		p.setDeadlineLocked()
	}
	return appendRecord(b, kindPing, p.number)
}

// answered takes an acknowledgement. Its number is 0 unless it answers a ping.
func (p *pinger) answered(number uint64) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if number == p.timed && number != 0 {
		now := time.Now()
		p.rtt.Store(int64(now.Sub(p.timedAt)))
		p.shortest.add(now.Sub(p.timedAt), now)
	}
	if number >= p.timed {
		p.timed = 0
	}
	p.resting = p.resting || (p.restNext && number == p.number)
}

// Read implements io.Reader. It fails once the connection has been silent for some time in which this process ran. A process that
// was stopped or starved finds its deadline expired, although it has sent no ping and read no answer. So the last
// third of the time starts only when the process has noticed the end of the rest.
func (p *pinger) Read(b []byte) (int, error) {
	p.mu.Lock()
	p.setDeadlineLocked()
	p.mu.Unlock()
	n, err := p.conn.Read(b)
	if n > 0 || !errors.Is(err, os.ErrDeadlineExceeded) {
		return n, err
	}
	p.conn.SetReadDeadline(time.Now().Add(p.silence / 3))
	return p.conn.Read(b)
}

func (p *pinger) setDeadlineLocked() {
	var deadline time.Time
	if !p.resting {
		deadline = time.Now().Add(p.silence - p.silence/3) // on a healthy link, an acknowledgement arrives earlier
	}
	p.conn.SetReadDeadline(deadline)
}

// roundTripMemory is how long the shortest round trip counts at least. It outlasts bursts of load, whose queues
// say nothing about the distance.
const roundTripMemory = time.Minute

// roundTrip is the shortest recent round trip to a peer.
type roundTrip struct {
	value atomic.Int64

	// least is the shortest one since began. Only the reader of the peer's fast lane uses them.
	least time.Duration
	began time.Time
}

// add takes a measurement. r may be nil.
func (r *roundTrip) add(d time.Duration, now time.Time) {
	if r == nil {
		return
	}
	if now.Sub(r.began) >= roundTripMemory {
		r.value.Store(int64(r.least))
		r.least, r.began = d, now
	}
	r.least = min(r.least, d)
	if old := r.value.Load(); old == 0 || int64(d) < old {
		r.value.Store(int64(d))
	}
}
