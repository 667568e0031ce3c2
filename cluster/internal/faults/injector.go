package faults

import (
	"cmp"
	"encoding/json"
	"errors"
	"io"
	"math/rand/v2"
	"net/http"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/ringmaster/ringmaster/cluster/internal/members"
	"github.com/ringmaster/ringmaster/cluster/storage"
	"github.com/ringmaster/ringmaster/cluster/transport"
)

// Config says which faults a node can have.
type Config struct {
	// Allow enables injection. Without it, only the clock's error below applies.
	Allow bool
	// ClockOffset and ClockDrift, in parts per million, are permanent. Injected errors add to them.
	ClockOffset time.Duration
	ClockDrift  int64
}

// An Injector injects faults into one node. It is safe for concurrent use. Without Config.Allow,
// its hooks are nil, so that they cost nothing.
type Injector struct {
	allow bool
	now   func() int64
	disk  *storage.FaultyDisk
	clock *members.SkewedClock
	pause pauseGate
	links atomic.Pointer[[]Link]

	mu      sync.Mutex
	current Set
	// changes counts the calls of apply, so that the timer of one does not undo a later one.
	changes int
	// newest is the highest Number of a request.
	newest int64
	timer  *time.Timer
}

// New returns an injector without injected faults.
func New(cfg Config) *Injector {
	f := &Injector{allow: cfg.Allow, now: members.WallClock}
	if cfg.ClockOffset != 0 || cfg.ClockDrift != 0 {
		f.now = members.NewSkewedClock(f.now, cfg.ClockOffset, cfg.ClockDrift).Now
	}
	if cfg.Allow {
		f.clock = members.NewSkewedClock(f.now, 0, 0)
		f.now = f.clock.Now
	}
	return f
}

// Clock returns the node's wall clock.
func (f *Injector) Clock() func() int64 { return f.now }

// Disk returns the machine's disk with injected faults. Call it at most once, before Handler.
func (f *Injector) Disk() storage.FS {
	if !f.allow {
		return nil
	}
	f.disk = storage.NewFaultyDisk()
	return f.disk
}

// Names returns a node's name and ID, given its ID or its gossip address.
type Names func(who string) (name, id string)

// InterceptLinks returns the hook for transport.Config.Intercept.
func (f *Injector) InterceptLinks(names Names) func(peer string, lane transport.Lane, size int) (bool, time.Duration) {
	if !f.allow {
		return nil
	}
	return func(peer string, _ transport.Lane, _ int) (bool, time.Duration) {
		return f.faultOf(peer, planeLinks, names)
	}
}

// InterceptGossip returns the hook for gossip.Config.Intercept.
func (f *Injector) InterceptGossip(names Names) func(address string) (bool, time.Duration) {
	if !f.allow {
		return nil
	}
	return func(address string) (bool, time.Duration) { return f.faultOf(address, planeGossip, names) }
}

// Paused returns the hook for runner.Config.Paused.
func (f *Injector) Paused() func() <-chan struct{} {
	if !f.allow {
		return nil
	}
	return f.pause.closed
}

// EndPause ends the current pause and prevents further ones, so that the node can stop.
func (f *Injector) EndPause() { f.pause.end() }

// Handler returns the handler of /v1/chaos.
func (f *Injector) Handler() http.Handler {
	if !f.allow {
		return nil
	}
	return http.HandlerFunc(f.serve)
}

// apply replaces all faults.
func (f *Injector) apply(next Set) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if next.Number != 0 && next.Number < f.newest {
		return
	}
	f.newest, next.Number = max(f.newest, next.Number), 0
	f.changes++
	f.current = next
	f.links.Store(&next.Links)
	f.pause.set(next.Paused)
	f.clock.Set(time.Duration(next.ClockOffsetMs)*time.Millisecond, next.ClockDriftPPM)
	if f.disk != nil {
		f.disk.Set(storage.DiskFaults{
			Full: next.DiskFull, Failing: next.DiskFailing, Slow: time.Duration(next.DiskSlowMs) * time.Millisecond,
		})
	}
	if f.timer != nil {
		f.timer.Stop()
		f.timer = nil
	}
	if next.ForMs > 0 {
		change := f.changes
		f.timer = time.AfterFunc(time.Duration(next.ForMs)*time.Millisecond, func() { f.expire(change) })
	}
}

func (f *Injector) expire(change int) {
	f.mu.Lock()
	latest := f.changes == change
	f.mu.Unlock()
	if latest {
		f.apply(Set{})
	}
}

// faultOf returns what happens to a message to a node.
func (f *Injector) faultOf(who, plane string, names Names) (drop bool, delay time.Duration) {
	if f.pause.closed() != nil {
		return true, 0
	}
	links := f.links.Load()
	if links == nil || len(*links) == 0 {
		return false, 0
	}
	name, id := names(who)
	for _, l := range *links {
		if (l.To != "*" && l.To != name && l.To != id) || (l.Plane != "" && l.Plane != plane) {
			continue
		}
		if l.Drop || l.LossPercent > rand.Int64N(100) {
			return true, 0
		}
		delay += time.Duration(l.DelayMs) * time.Millisecond
		if l.JitterMs > 0 {
			delay += time.Duration(rand.Int64N(l.JitterMs+1)) * time.Millisecond
		}
	}
	return false, delay
}

// serve returns, sets and removes the node's faults.
func (f *Injector) serve(w http.ResponseWriter, r *http.Request) {
	w.Header().Set("Content-Type", "application/json")
	switch r.Method {
	case http.MethodPost:
		next := Set{}
		body := json.NewDecoder(http.MaxBytesReader(w, r.Body, bytesMax))
		body.DisallowUnknownFields()
		err := body.Decode(&next)
		if err == nil && !errors.Is(body.Decode(&struct{}{}), io.EOF) {
			err = errors.New("unexpected data after the JSON object")
		}
		err = cmp.Or(err, next.check())
		if err != nil {
			w.WriteHeader(http.StatusBadRequest)
			writeJSON(w, map[string]string{"code": "invalid", "message": "invalid faults: " + err.Error()})
			return
		}
		f.apply(next)
	case http.MethodDelete:
		f.apply(Set{})
	}
	f.mu.Lock()
	now := f.current
	f.mu.Unlock()
	now.Links = slices.Clone(now.Links)
	writeJSON(w, now)
}

func writeJSON(w io.Writer, value any) {
	// An error means that the caller is gone.
	_ = json.NewEncoder(w).Encode(value)
}
