package scalebench

import (
	"bufio"
	"bytes"
	"flag"
	"fmt"
	"net"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/cluster"
	"github.com/ringmaster/ringmaster/cluster/client"
	"github.com/ringmaster/ringmaster/examples/register"
	"github.com/ringmaster/ringmaster/examples/register/registerpb"
	"github.com/ringmaster/ringmaster/internal/load"
)

var (
	followers = flag.Int("followers", 10_000, "live queries in BenchmarkLive, each on its own connection")
	liveRate  = flag.Int("live-rate", 1000, "writes per second to the followed actors in BenchmarkLive")
)

// BenchmarkLive opens live queries at one of three nodes, over server-sent events. It reports the
// time from the start of a write until the last follower of the actor has the value, and the
// node's highest memory, which includes a period under load.
func BenchmarkLive(b *testing.B) {
	b.Run("one-actor", func(b *testing.B) { measureLive(b, 1, 31) })
	b.Run("own-actors", func(b *testing.B) { measureLive(b, *followers, 501) })
}

func measureLive(b *testing.B, keys, changes int) {
	n := start(b, cluster.DefaultPartitions)
	node := n.Nodes()[0]
	a := n.follow(n.Addresses()[0], keys)
	defer a.close()
	b.ReportMetric(float64(n.usage(node).Resident)/1e6, "open-MB")

	c := n.dial()
	defer c.Close()
	var writes, arrivals []time.Duration
	before := n.usage(node).CPU
	for i := range changes {
		write, arrival := a.change(c, i%keys)
		writes = append(writes, write)
		arrivals = append(arrivals, arrival)
	}
	b.ReportMetric((n.usage(node).CPU-before).Seconds()*1000/float64(changes), "cpu-ms/change")
	b.ReportMetric(load.Median(writes).Seconds()*1000, "write-p50-ms")
	b.ReportMetric(load.Median(arrivals).Seconds()*1000, "arrival-p50-ms")
	b.ReportMetric(slices.Max(arrivals).Seconds()*1000, "arrival-max-ms")

	l, stop := n.write(keys, valueBytes, *liveRate)
	events := a.events.Load()
	loaded := l.Measure(*duration)
	b.ReportMetric(float64(a.events.Load()-events)/duration.Seconds(), "loaded-events/s")
	b.ReportMetric(loaded.Millis(99), "loaded-write-p99-ms")
	stop()
	a.change(c, 0)
	b.ReportMetric(float64(n.usage(node).Peak)/1e6, "peak-MB")
}

// audience is the followers of some registers.
type audience struct {
	nodes   *nodes
	keys    int
	conns   []net.Conn
	reading sync.WaitGroup
	events  atomic.Int64
	// round is the change that the followers look for.
	round   atomic.Pointer[round]
	changes int
	// ended gets the error of the first stream that ends.
	ended chan error
}

// round is a value on its way to the followers.
type round struct {
	value   []byte
	missing atomic.Int64
	arrived chan time.Time
}

// follow connects the followers, and waits until each has its first value.
func (n *nodes) follow(address string, keys int) *audience {
	a := &audience{nodes: n, keys: keys, ended: make(chan error, 1)}
	const together = 500
	for len(a.conns) < *followers {
		count := min(together, *followers-len(a.conns))
		r := a.expect("", count)
		for range count {
			conn, err := (&net.Dialer{}).DialContext(n.b.Context(), "tcp", address)
			n.check(err)
			_, err = fmt.Fprintf(conn, "GET /v1/actors/register/%d/Read/live HTTP/1.1\r\nHost: %s\r\n\r\n", len(a.conns)%keys, address)
			n.check(err)
			a.conns = append(a.conns, conn)
			a.reading.Go(func() { a.read(conn) })
		}
		a.await(r)
	}
	return a
}

func (a *audience) read(conn net.Conn) {
	lines := bufio.NewScanner(conn)
	lines.Buffer(make([]byte, 512), 4096)
	var last string
	for lines.Scan() {
		line := lines.Bytes()
		if bytes.HasPrefix(line, []byte("{")) || bytes.HasPrefix(line, []byte(`data: {"code"`)) {
			last = string(line)
			break
		}
		if !bytes.HasPrefix(line, []byte("data: ")) {
			continue
		}
		a.events.Add(1)
		if r := a.round.Load(); bytes.Contains(line, r.value) && r.missing.Add(-1) == 0 {
			r.arrived <- time.Now()
		}
	}
	select {
	case a.ended <- fmt.Errorf("a stream ended: %v %s", lines.Err(), last): //nolint:errorlint // the error may be nil
	default:
	}
}

func (a *audience) expect(value string, count int) *round {
	r := &round{value: []byte(`"value":"` + value + `"`), arrived: make(chan time.Time, 1)}
	r.missing.Store(int64(count))
	a.round.Store(r)
	return r
}

func (a *audience) await(r *round) (at time.Time) {
	limit := time.NewTimer(time.Minute)
	defer limit.Stop()
	select {
	case at = <-r.arrived:
	case err := <-a.ended:
		a.nodes.b.Fatal(err)
	case <-limit.C:
		a.nodes.b.Fatalf("%d followers did not get %s", r.missing.Load(), r.value)
	}
	return at
}

// change writes to a register. It returns the times until the reply, and until the last follower
// has the value.
func (a *audience) change(c *client.Client, key int) (write, arrival time.Duration) {
	a.changes++
	value := fmt.Sprintf("%0*d", valueBytes, a.changes)
	r := a.expect(value, *followers/a.keys)
	began := time.Now()
	_, err := register.Write.Call(a.nodes.b.Context(), c, strconv.Itoa(key), &registerpb.WriteRequest{Value: value})
	write = time.Since(began)
	a.nodes.check(err)
	return write, a.await(r).Sub(began)
}

func (a *audience) close() {
	for _, conn := range a.conns {
		conn.Close()
	}
	a.reading.Wait()
}
