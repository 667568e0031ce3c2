package scalebench

import (
	"context"
	"math/rand/v2"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/ringmaster/ringmaster/cluster/client"
	"github.com/ringmaster/ringmaster/examples/counter"
	"github.com/ringmaster/ringmaster/examples/counter/counterpb"
	"github.com/ringmaster/ringmaster/internal/load"
)

// counters is a load whose acknowledged writes can be counted afterwards.
type counters struct {
	*load.Load
	nodes  *nodes
	client *client.Client
	prefix string
	// acknowledged has the successful additions of each counter.
	acknowledged [500]atomic.Int64
}

// count starts to add to new counters at a fixed rate per second. A call that fails, even after the client's retries, fails
// the benchmark.
func (n *nodes) count(rate int) *counters {
	c := &counters{nodes: n, client: n.dial(), prefix: strconv.Itoa(rand.Int()) + "-"}
	c.Load = load.New(n.b.Context(), func(err error) { n.failed.CompareAndSwap(nil, &err) })
	c.Pace(rate, func(done func(error)) {
		go func() {
			ctx, cancel := context.WithTimeout(n.b.Context(), time.Minute)
			defer cancel()
			key := rand.IntN(len(c.acknowledged))
			_, err := counter.Add.Call(ctx, c.client, c.prefix+strconv.Itoa(key), &counterpb.AddRequest{Delta: 1})
			if err == nil {
				c.acknowledged[key].Add(1)
			}
			done(err)
		}()
	})
	return c
}

// verify ends the load, and checks that each counter has exactly its acknowledged additions.
func (c *counters) verify(after string) {
	b := c.nodes.b
	c.Stop(b.Context())
	defer c.client.Close()
	c.nodes.checkLoad()
	total := int64(0)
	for key := range c.acknowledged {
		reply, err := counter.Get.Call(b.Context(), c.client, c.prefix+strconv.Itoa(key), &counterpb.GetRequest{})
		c.nodes.check(err)
		if want := c.acknowledged[key].Load(); reply.GetValue() != want {
			b.Fatalf("after %s, counter %d is %d, but %d additions were acknowledged", after, key, reply.GetValue(), want)
		}
		total += reply.GetValue()
	}
	b.Logf("after %s, the counters have all %d acknowledged writes", after, total)
}
