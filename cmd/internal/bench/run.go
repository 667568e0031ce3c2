package bench

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	mathrand "math/rand/v2"
	"strconv"
	"sync"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/client"
	"github.com/ringmaster/ringmaster/internal/load"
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
}

// Run is one measurement. Clients have no goroutines: the reply to a command starts
// the next one.
type Run struct {
	cfg      Config
	workload *Workload
	client   *client.Client
	receipts *Receipts
	keys     []keyState
	// zero is the origin of the times in keys.
	zero time.Time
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
	switch {
	case code == messages.Code_CODE_OK:
		k.acked++
		k.last = max(k.last, number)
		k.success = max(k.success, now)
	case outcomeUnknown(code):
		k.unknown++
		k.open = append(k.open, number)
	}
}

// New prepares a run. It adds keys if the workload needs one for each client.
func New(cfg Config, workload *Workload) *Run {
	r := &Run{cfg: cfg, workload: workload, zero: time.Now()}
	if workload.exclusive {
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

// Name is the workload's name.
func (r *Run) Name() string { return r.workload.Name }

// Verifiable reports whether [Run.Verify] can check the workload's effects.
func (r *Run) Verifiable() bool { return r.workload.check != nil }

// Measure runs the clients and returns their results. receipts may be nil.
func (r *Run) Measure(ctx context.Context, c *client.Client, receipts *Receipts) (*Report, error) {
	r.client, r.receipts = c, receipts
	report := measure(ctx, r.cfg, func(l *load.Load) {
		for i := range r.cfg.Clients {
			l.Chain(func(done func(error)) { r.send(r.chooseKey(i), done) })
		}
	})
	report.Workload, report.Keys, report.ValueBytes = r.workload.Name, len(r.keys), r.workload.valueBytes
	for i := range r.keys {
		report.MaxGapMs = max(report.MaxGapMs, float64(r.keys[i].gap)/1e6)
	}
	return report, nil
}

// chooseKey returns a random key for the client with an index.
func (r *Run) chooseKey(index int) *keyState {
	if !r.workload.exclusive {
		return &r.keys[mathrand.IntN(len(r.keys))]
	}
	// This client owns the keys index, index+clients, index+2*clients, ...
	own := (len(r.keys) - index + r.cfg.Clients - 1) / r.cfg.Clients
	return &r.keys[index+mathrand.IntN(own)*r.cfg.Clients]
}

// send starts a key's next command.
func (r *Run) send(key *keyState, done func(error)) {
	key.mu.Lock()
	key.issued++
	number := key.issued
	key.mu.Unlock()
	w := r.workload
	start := r.now()
	call := &messages.Call{
		Kind: w.kind, Key: key.name, Method: w.command, Payload: w.payload(number), Query: w.reads,
		TimeoutMs: uint32(r.cfg.Timeout.Milliseconds()),
	}
	r.client.Go(call, func(reply *messages.Reply) {
		key.ended(number, start, r.now(), reply.GetCode())
		if r.receipts != nil && reply.GetCode() == messages.Code_CODE_OK && !w.reads {
			r.receipts.Add(actors.ReceiptOf(call, reply))
		}
		done(actors.FromReply(reply))
	})
}

func (r *Run) now() int64 { return int64(time.Since(r.zero)) }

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
				lost, duplicated, err := r.workload.verify(ctx, r.client, key)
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
