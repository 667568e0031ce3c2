package bench

import (
	"context"
	"crypto/rand"
	"encoding/binary"
	"encoding/hex"
	mathrand "math/rand/v2"
	"strconv"
	"sync"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/client"
	"github.com/ringmaster/ringmaster/messages"
)

// Config describes the load.
type Config struct {
	// Clients is the number of concurrent clients, and Keys the number of actors that they call.
	Clients, Keys int
	// Duration is the measured time, which follows Warmup.
	Duration, Warmup time.Duration
	// Timeout limits one command, including retries.
	Timeout time.Duration
	// Receipt gets the receipt of each acknowledged command, concurrently. It may be nil.
	Receipt func(actors.Receipt)
}

// Run is one measurement. Clients have no goroutines: the reply to a command starts
// the next one.
type Run struct {
	*meter
	cfg    Config
	load   *Workload
	client *client.Client
	keys   []keyState
}

// keyState is one actor with the outcomes of its commands.
type keyState struct {
	name string

	mu sync.Mutex
	// issued numbers the commands; acked and unknown count outcomes. last is the newest
	// acknowledged command, open lists those with an unknown outcome.
	issued, acked, unknown int64
	last                   int64
	open                   []int64
	// success is the time of the last success, in nanoseconds of the run; gap the longest
	// outage so far.
	success, gap int64
}

// ended records the outcome of a command.
func (k *keyState) ended(number, start, now int64, code messages.Code) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.gap = max(k.gap, now-max(start, k.success))
	switch code {
	case messages.Code_CODE_OK:
		k.acked++
		k.last = max(k.last, number)
		k.success = max(k.success, now)
	case messages.Code_CODE_OUTCOME_UNKNOWN, messages.Code_CODE_SESSION_EXPIRED:
		k.unknown++
		k.open = append(k.open, number)
	}
}

// caller is one client. It waits for a reply before its next command.
type caller struct {
	run   *Run
	shard *shard
	rand  *mathrand.PCG
	index int

	key    *keyState
	number int64
	start  int64
	call   *messages.Call
	// done is onReply, allocated once.
	done func(*messages.Reply)
}

// New prepares a run. It adds keys if the workload needs one for each client.
func New(cfg Config, load *Workload, c *client.Client) *Run {
	r := &Run{meter: newMeter(), cfg: cfg, load: load, client: c}
	if load.exclusive {
		// Each key has one client, so that the last acknowledged value is known.
		cfg.Keys = max(cfg.Keys, cfg.Clients)
	}
	prefix := newPrefix()
	r.keys = make([]keyState, cfg.Keys)
	for i := range r.keys {
		r.keys[i].name = prefix + strconv.Itoa(i)
	}
	return r
}

// newPrefix returns the start of keys that no earlier measurement has used.
func newPrefix() string {
	var id [4]byte
	_, _ = rand.Read(id[:]) // it never fails: see crypto/rand
	return "bench-" + hex.EncodeToString(id[:]) + "-"
}

// Measure runs the clients and returns their results.
func (r *Run) Measure(ctx context.Context) *Report {
	var seed [8]byte
	_, _ = rand.Read(seed[:])
	for i := range r.cfg.Clients {
		c := &caller{
			run: r, shard: &r.shards[i%shardCount], index: i,
			rand: mathrand.NewPCG(binary.BigEndian.Uint64(seed[:]), uint64(i)),
		}
		c.done = c.onReply
		r.pending.Add(1)
		c.next()
	}
	report := r.measure(ctx, r.cfg)
	report.Workload, report.Keys, report.ValueBytes = r.load.Name, len(r.keys), r.load.valueBytes
	for i := range r.keys {
		report.MaxGapMs = max(report.MaxGapMs, float64(r.keys[i].gap)/1e6)
	}
	return report
}

// next sends the client's next command, or stops the client.
func (c *caller) next() {
	r := c.run
	if r.stopping.Load() {
		r.pending.Done()
		return
	}
	if r.load.exclusive {
		// This client owns the keys index, index+clients, index+2*clients, ...
		own := (len(r.keys) - c.index + r.cfg.Clients - 1) / r.cfg.Clients
		c.key = &r.keys[c.index+int(c.rand.Uint64()%uint64(own))*r.cfg.Clients]
	} else {
		c.key = &r.keys[c.rand.Uint64()%uint64(len(r.keys))]
	}
	c.key.mu.Lock()
	c.key.issued++
	c.number = c.key.issued
	c.key.mu.Unlock()
	c.start = r.now()
	// client.Go owns a call until its reply, so each call is a new one.
	c.call = &messages.Call{
		Kind: r.load.kind, Key: c.key.name, Method: r.load.command, Payload: r.load.payload(c.number), Query: r.load.reads,
		TimeoutMs: uint32(r.cfg.Timeout.Milliseconds()),
	}
	r.client.Go(c.call, c.done)
}

func (c *caller) onReply(reply *messages.Reply) {
	now, code := c.run.now(), reply.GetCode()
	c.key.ended(c.number, c.start, now, code)
	if c.run.cfg.Receipt != nil && code == messages.Code_CODE_OK && !c.run.load.reads {
		c.run.cfg.Receipt(actors.ReceiptOf(c.call, reply))
	}
	c.run.record(c.shard, c.start, now, reply)
	c.next()
}

// Verify reads back every key that got a command, and adds the results to the report. The
// workload must be verifiable.
func (r *Run) Verify(ctx context.Context, report *Report) {
	ctx, cancel := context.WithTimeout(ctx, 2*r.cfg.Timeout+time.Minute)
	defer cancel()
	var mu sync.Mutex
	var readers sync.WaitGroup
	work := make(chan *keyState)
	for range min(r.cfg.Clients, 256) {
		readers.Go(func() {
			for key := range work {
				lost, duplicated, err := r.load.verify(ctx, r.client, key)
				mu.Lock()
				report.Lost += lost
				report.Duplicated += duplicated
				if err != nil {
					report.Unread++
					if report.ErrorSample == "" {
						report.ErrorSample = "verification: " + err.Error()
					}
				} else {
					report.Verified++
				}
				mu.Unlock()
			}
		})
	}
	for i := range r.keys {
		if key := &r.keys[i]; key.issued > 0 {
			work <- key
		}
	}
	close(work)
	readers.Wait()
}
