package limiter_test

import (
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/actorstest"
	"github.com/ringmaster/ringmaster/examples/limiter"
	pb "github.com/ringmaster/ringmaster/examples/limiter/limiterpb"
)

// gate is one limiter in memory.
type gate struct {
	*testing.T
	world *actorstest.World
}

func start(t *testing.T) gate { return gate{t, actorstest.New(t, limiter.Behavior())} }

func (g gate) configure(rate float64, burst uint32) {
	g.Helper()
	if _, err := limiter.Configure.Call(g.Context(), g.world, "k", &pb.ConfigureRequest{Rate: rate, Burst: burst}); err != nil {
		g.Fatal(err)
	}
}

// allows checks that tokens are granted, and how many remain.
func (g gate) allows(cost, remaining uint32) {
	g.Helper()
	got, err := limiter.Allow.Call(g.Context(), g.world, "k", &pb.AllowRequest{Cost: cost})
	if err != nil || !got.GetAllowed() || got.GetRemaining() != remaining {
		g.Errorf("Allow %d: got %v, %v; want %d remaining", cost, got, err, remaining)
	}
}

// delays checks that tokens are denied, and when to retry.
func (g gate) delays(cost, remaining uint32, retry time.Duration) {
	g.Helper()
	got, err := limiter.Allow.Call(g.Context(), g.world, "k", &pb.AllowRequest{Cost: cost})
	wait := time.Duration(got.GetRetryAfterMs()) * time.Millisecond
	if err != nil || got.GetAllowed() || got.GetRemaining() != remaining || wait != retry {
		g.Errorf("Allow %d: got %v, %v; want a delay of %v and %d remaining", cost, got, err, retry, remaining)
	}
}

func TestLimit(t *testing.T) {
	g := start(t)
	g.configure(2, 5)
	g.allows(0, 4) // costs 1
	g.allows(4, 0)
	g.delays(1, 0, 500*time.Millisecond)
	g.delays(5, 0, 2500*time.Millisecond)
	g.world.Advance(499 * time.Millisecond)
	g.delays(1, 0, time.Millisecond)
	g.world.Advance(time.Millisecond)
	g.allows(1, 0)
	g.world.Advance(time.Hour) // refills to the burst only
	g.allows(5, 0)
	g.delays(1, 0, 500*time.Millisecond)
}

// A retry after retry_after_ms succeeds.
func TestRetryAfter(t *testing.T) {
	for _, rate := range []float64{2e-3, 0.7, 3, 7, 1000.0 / 3, 12345} {
		g := start(t)
		g.configure(rate, 3)
		g.allows(3, 0)
		for range 100 {
			got, err := limiter.Allow.Call(t.Context(), g.world, "k", &pb.AllowRequest{Cost: 2})
			if err != nil || got.GetAllowed() {
				t.Fatalf("rate %g: got %v, %v; want a delay", rate, got, err)
			}
			g.world.Advance(time.Duration(got.GetRetryAfterMs()) * time.Millisecond)
			got, err = limiter.Allow.Call(t.Context(), g.world, "k", &pb.AllowRequest{Cost: 2})
			if err != nil || !got.GetAllowed() {
				t.Fatalf("rate %g: got %v, %v after the time it named", rate, got, err)
			}
			for got.GetAllowed() { // tokens from rounding up
				got, err = limiter.Allow.Call(t.Context(), g.world, "k", &pb.AllowRequest{})
				if err != nil {
					t.Fatal(err)
				}
			}
		}
	}
}

// A limiter has a default limit.
func TestDefault(t *testing.T) {
	g := start(t)
	g.allows(10, 0)
	g.delays(1, 0, 100*time.Millisecond)
	g.world.Advance(time.Second)
	g.allows(10, 0)
}

// Tokens that were taken stay taken under a new limit.
func TestConfigureLater(t *testing.T) {
	g := start(t)
	g.allows(4, 6)
	g.configure(1, 6)
	g.allows(1, 1)
	g.configure(2, 3) // less than the five that were taken
	g.delays(1, 0, 500*time.Millisecond)
	g.configure(2, 3) // the same again changes nothing
	g.delays(1, 0, 500*time.Millisecond)
	g.configure(1, 100)
	g.world.Advance(2 * time.Second)
	got, err := limiter.Limit.Call(t.Context(), g.world, "k", &pb.LimitRequest{})
	if err != nil || got.GetRate() != 1 || got.GetBurst() != 100 || got.GetRemaining() != 99 {
		t.Errorf("Limit: got %v, %v; want rate 1, burst 100, 99 remaining", got, err)
	}
}

// The extremes of rate and burst do not overflow.
func TestExtremes(t *testing.T) {
	g := start(t)
	for _, limit := range []struct {
		rate  float64
		burst uint32
	}{{1e-3, 1_000_000}, {1e6, 1}, {1e-3, 1_000_000}, {1e6, 1_000_000}, {1e-3, 1}} {
		g.configure(limit.rate, limit.burst)
		if got, err := limiter.Allow.Call(t.Context(), g.world, "k", &pb.AllowRequest{Cost: limit.burst}); err != nil {
			t.Fatal(err)
		} else if got.GetAllowed() {
			g.delays(1, 0, time.Duration(1/limit.rate*float64(time.Second)+999_999)/time.Millisecond*time.Millisecond)
		}
		g.world.Advance(40 * 365 * 24 * time.Hour)
	}
}

// If the clock is behind after a failover, no tokens are granted or lost.
func TestClockBehind(t *testing.T) {
	g := start(t)
	g.configure(1, 5)
	g.world.Put(actors.ActorID{Kind: "limiter", Key: "k"}, &pb.Limiter{Rate: 1, Burst: 5, Full: g.world.Now().Add(time.Hour).UnixNano()}, 1)
	g.delays(1, 0, time.Hour-4*time.Second)
}

// A denied request writes nothing, so a flood of requests is not replicated.
func TestDeniedRequestsWriteNothing(t *testing.T) {
	g := start(t)
	g.allows(10, 0)
	before, err := g.world.ReadActor(t.Context(), actors.ActorID{Kind: "limiter", Key: "k"})
	if err != nil {
		t.Fatal(err)
	}
	g.world.Advance(50 * time.Millisecond)
	g.delays(1, 0, 50*time.Millisecond)
	after, err := g.world.ReadActor(t.Context(), actors.ActorID{Kind: "limiter", Key: "k"})
	if err != nil || after.GetVersion() != before.GetVersion() {
		t.Errorf("version %d before and %d after a refusal, %v", before.GetVersion(), after.GetVersion(), err)
	}
}

func TestRejections(t *testing.T) {
	g := start(t)
	for _, test := range []struct {
		rate  float64
		burst uint32
		code  string
	}{
		{0, 1, "bad_rate"},
		{-1, 1, "bad_rate"},
		{1e7, 1, "bad_rate"},
		{1e-9, 1, "bad_rate"},
		{1, 0, "bad_burst"},
		{1, 1_000_001, "bad_burst"},
	} {
		_, err := limiter.Configure.Call(t.Context(), g.world, "k", &pb.ConfigureRequest{Rate: test.rate, Burst: test.burst})
		if got := actors.RejectionOf(err).GetCode(); got != test.code {
			t.Errorf("Configure %g %d: got %v, want %s", test.rate, test.burst, err, test.code)
		}
	}
	_, err := limiter.Allow.Call(t.Context(), g.world, "k", &pb.AllowRequest{Cost: 11})
	if got := actors.RejectionOf(err).GetCode(); got != "too_costly" {
		t.Errorf("Allow 11 of 10: got %v, want too_costly", err)
	}
}
