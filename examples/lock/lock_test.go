package lock_test

import (
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/actorstest"
	"github.com/ringmaster/ringmaster/examples/lock"
	pb "github.com/ringmaster/ringmaster/examples/lock/lockpb"
)

// door is one lock in memory.
type door struct {
	*testing.T
	world *actorstest.World
}

func start(t *testing.T) door { return door{t, actorstest.New(t, lock.Behavior())} }

// acquires checks the token; 0: not granted.
func (d door) acquires(owner string, ttl time.Duration, want uint64) {
	d.Helper()
	got, err := lock.Acquire.Call(d.Context(), d.world, "door", &pb.AcquireRequest{Owner: owner, TtlMs: ttl.Milliseconds()})
	if err != nil || got.GetGranted() != (want > 0) || got.GetToken() != want {
		d.Errorf("%s acquires: got %v, %v; want token %d", owner, got, err, want)
	}
}

func (d door) releases(owner string, token uint64, want bool) {
	d.Helper()
	got, err := lock.Release.Call(d.Context(), d.world, "door", &pb.ReleaseRequest{Owner: owner, Token: token})
	if err != nil || got.GetReleased() != want {
		d.Errorf("%s releases %d: got %v, %v; want %t", owner, token, got, err, want)
	}
}

func (d door) isHeldBy(owner string, token uint64) {
	d.Helper()
	got, err := lock.Holder.Call(d.Context(), d.world, "door", &pb.HolderRequest{})
	if err != nil || got.GetHeld() != (owner != "") || got.GetOwner() != owner || got.GetToken() != token {
		d.Errorf("holder: got %v, %v; want %q with token %d", got, err, owner, token)
	}
}

func TestOneHolder(t *testing.T) {
	d := start(t)
	d.isHeldBy("", 0)
	d.acquires("ann", time.Second, 1)
	d.acquires("bob", time.Second, 0)
	d.isHeldBy("ann", 1)
	d.releases("bob", 0, false)
	d.releases("bob", 1, false)
	d.releases("ann", 7, false)
	d.isHeldBy("ann", 1)
	d.releases("ann", 1, true)
	d.releases("ann", 1, false)
	d.isHeldBy("", 0)
	d.acquires("bob", time.Second, 2)
	d.releases("bob", 0, true)
	d.acquires("bob", time.Second, 3) // a new grant has a new token
}

func TestExpiry(t *testing.T) {
	d := start(t)
	d.acquires("ann", time.Second, 1)
	d.world.Advance(999 * time.Millisecond)
	d.isHeldBy("ann", 1)
	d.world.Advance(time.Millisecond)
	d.isHeldBy("", 0)
	d.acquires("bob", time.Second, 2)
	d.releases("ann", 1, false) // ann is late, and bob keeps it
	d.isHeldBy("bob", 2)
}

// The holder can renew the lock and keeps its token.
func TestRenewal(t *testing.T) {
	d := start(t)
	d.acquires("ann", time.Second, 1)
	for range 5 {
		d.world.Advance(900 * time.Millisecond)
		d.acquires("ann", time.Second, 1)
	}
	d.world.Advance(999 * time.Millisecond)
	d.isHeldBy("ann", 1)
	d.acquires("ann", 10*time.Millisecond, 1) // or less
	d.world.Advance(10 * time.Millisecond)
	d.isHeldBy("", 0)
}

// The timer of a released lock does not affect the next holder.
func TestReleaseEndsTheTimer(t *testing.T) {
	d := start(t)
	d.acquires("ann", time.Second, 1)
	d.releases("ann", 0, true)
	if timers := d.world.Timers(actors.ActorID{Kind: "lock", Key: "door"}); len(timers) != 0 {
		t.Errorf("timers of a free lock: %v", timers)
	}
	d.acquires("bob", time.Minute, 2)
	d.world.Advance(30 * time.Second)
	d.isHeldBy("bob", 2)
}

// A lock also expires while the whole cluster is down.
func TestDowntime(t *testing.T) {
	d := start(t)
	d.acquires("ann", time.Second, 1)
	d.world.Restart()
	d.isHeldBy("ann", 1)
	d.world.Downtime(time.Hour)
	d.isHeldBy("", 0)
}

func TestRejections(t *testing.T) {
	for _, test := range []struct {
		owner string
		ttl   int64
		code  string
	}{
		{"", 1000, "no_owner"},
		{"ann", 0, "bad_ttl"},
		{"ann", -1, "bad_ttl"},
		{"ann", 24*3600*1000 + 1, "bad_ttl"},
		{"ann", 1 << 62, "bad_ttl"},
	} {
		d := start(t)
		_, err := lock.Acquire.Call(t.Context(), d.world, "door", &pb.AcquireRequest{Owner: test.owner, TtlMs: test.ttl})
		if got := actors.RejectionOf(err).GetCode(); got != test.code {
			t.Errorf("acquire by %q for %d ms: got %v, want %s", test.owner, test.ttl, err, test.code)
		}
		d.isHeldBy("", 0)
	}
}

func TestTokenFromTimeExceedsLostTokens(t *testing.T) {
	acquire := func(d door) uint64 {
		got, err := lock.Acquire.Call(d.Context(), d.world, "door", &pb.AcquireRequest{Owner: "a", TtlMs: 1000, TokenFromTime: true})
		if err != nil {
			t.Fatal(err)
		}
		d.releases("a", got.GetToken(), true)
		return got.GetToken()
	}
	original := start(t)
	restored := start(t)
	first := acquire(original)
	second := acquire(original)
	restored.world.Advance(time.Second)
	if third := acquire(restored); second <= first || third <= second {
		t.Errorf("the tokens are %d, %d and, after a restore, %d", first, second, third)
	}
}
