package scalebench

import (
	"flag"
	"math/rand/v2"
	"runtime/debug"
	"strconv"
	"sync/atomic"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/client"
	"github.com/ringmaster/ringmaster/examples/register/registerpb"
	"github.com/ringmaster/ringmaster/internal/load"
	"github.com/ringmaster/ringmaster/messages"
)

var (
	callers  = flag.Int("callers", 256, "callers, each of which waits for its reply")
	active   = flag.Int("active", 10_000, "actors that the callers write to")
	warmup   = flag.Duration("warmup", 10*time.Second, "time under load before a measurement")
	duration = flag.Duration("duration", 10*time.Second, "length of a measurement")
)

const valueBytes = 64

func (n *nodes) dial() *client.Client {
	c, err := client.Dial(n.b.Context(), n.Addresses())
	n.check(err)
	return c
}

// writeCall returns a call that writes a random value to a register.
func writeCall(key, size int, timeout time.Duration) *messages.Call {
	payload, _ := proto.Marshal(&registerpb.WriteRequest{Value: load.Value(size)})
	return &messages.Call{
		Kind: "register", Key: strconv.Itoa(key), Method: "Write", Payload: payload, TimeoutMs: uint32(timeout.Milliseconds()),
	}
}

// write starts callers that write values of a size to random registers, and warms up. With a rate, calls
// start at fixed intervals instead. stop ends the load, and fails the benchmark if a call failed.
func (n *nodes) write(keys, size, rate int) (l *load.Load, stop func()) {
	debug.SetGCPercent(400) // as in "ringmaster bench"
	c := n.dial()
	var failed atomic.Int64
	var newest atomic.Pointer[error]
	l = load.New(n.b.Context(), func(err error) {
		failed.Add(1)
		newest.Store(&err)
	})
	start := func(done func(error)) {
		c.Go(writeCall(rand.IntN(keys), size, 5*time.Second), func(reply *messages.Reply) { done(actors.FromReply(reply)) })
	}
	if rate > 0 {
		l.Pace(rate, start)
	} else {
		for range n.callers {
			l.Chain(start)
		}
	}
	l.Wait(*warmup)
	return l, func() {
		l.Stop(n.b.Context())
		c.Close()
		if failed.Load() > 0 {
			n.b.Errorf("%d calls failed, the last one with: %v", failed.Load(), *newest.Load())
		}
	}
}

// cpuPerWrite applies load, and returns the CPU time of all nodes per write in microseconds.
func (n *nodes) cpuPerWrite() float64 {
	l, stop := n.write(*active, valueBytes, 0)
	defer stop()
	before := n.cpu()
	s := l.Measure(*duration)
	return s.MicrosPerCall(n.cpu() - before)
}
