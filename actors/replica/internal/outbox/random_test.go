package outbox

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/ringmaster/ringmaster/internal/dev/testkit"
	"github.com/ringmaster/ringmaster/messages"
)

// TestRandomBacklogs takes random steps with small limits. Beside the invariants of the scenarios, each attempt must be safe at
// its receiver, and no step may leave a stream without a reason to wake up: the fixture drains the outbox in the end.
func TestRandomBacklogs(t *testing.T) {
	system := newSystem()
	for seed := range uint64(100) {
		f := newFixture(t, system)
		f.checkAttempt = f.requireSafe
		t.Log("seed", seed)
		f.takeRandomSteps(rand.New(rand.NewPCG(seed, 0)))
		if t.Failed() {
			return
		}
	}
}

func (f *fixture) takeRandomSteps(r *rand.Rand) {
	memory := pick(r, 1, 20_000, 200_000)
	f.take(fmt.Sprintf("set SendBytes=%d others=%d SendWindow=%d SendsToOne=%d ScanRows=%d",
		memory, pick(r, 0, memory), pick(r, 2, 8, 32), pick(r, 1, 4, 64), pick(r, 1, 20, 1000)))
	for range 100 {
		f.takeRandomStep(r, memory)
	}
	for start := f.env.Tick; len(f.open) > 0; f.take("tick 1") {
		f.require(f.env.Tick < start+10_000, "all sends arrive")
		for len(f.attempts) > 0 {
			f.answerInOrder(0, "ok")
		}
	}
	f.drain()
}

func pick[T any](r *rand.Rand, choices ...T) T { return choices[r.IntN(len(choices))] }

func (f *fixture) take(step string) {
	f.events = nil
	f.step(testkit.ParseStep(f.t, step))
	f.settle()
	f.checkInvariants()
	if !f.loading() && f.count < len(f.open) {
		f.t.Fatalf("after %q, the outbox counts %d of %d open sends", step, f.count, len(f.open))
	}
}

func (f *fixture) takeRandomStep(r *rand.Rand, memory int) {
	switch n := r.IntN(20); {
	case n < 4:
		from := pick(r, "a", "b", "c*", "a@2")
		// A send is named by its receiver and number, so each partition has its own receivers.
		to := fmt.Sprint(offsetOf(from), pick(r, "x", "y", "x@3", "z*@4"))
		f.take(fmt.Sprintf("send %s %s count=%d bytes=%d",
			from, to, pick(r, 1, 3, 20), pick(r, 0, 300)))
	case n < 13:
		for n := pick(r, 1, 5, 30); n > 0 && len(f.attempts) > 0; n-- {
			f.answerInOrder(pick(r, 0, 0, r.IntN(len(f.attempts))), pick(r, "ok", "ok", "ok", "ok", "ok", "ok", "fail", "lost", "busy"))
		}
		f.checkInvariants()
	case n < 19:
		f.take(pick(r, "tick 1", "tick 5", "log", "flush", "flush", fmt.Sprint("set others=", pick(r, 0, memory))))
	default:
		f.attempts = nil
		f.take("failover")
	}
}

// answerInOrder answers an attempt as a real receiver would, which lets no send overtake.
func (f *fixture) answerInOrder(i int, reply string) {
	if f.openBefore(f.sent[f.attempts[i].name]) != 0 {
		reply = "early"
	}
	f.answer(i, i+1, reply)
}

// openBefore returns the number of the newest earlier send between the same actors that no receiver has ended, or 0.
func (f *fixture) openBefore(s *messages.Send) (newest uint64) {
	for name := range f.open {
		earlier := f.sent[name]
		if senderOf(earlier) == senderOf(s) && earlier.GetKey() == s.GetKey() && earlier.GetSequence() < s.GetSequence() {
			newest = max(newest, earlier.GetSequence())
		}
	}
	return newest
}

// requireSafe checks that an attempt can't overtake a send, and that its low-water mark passes none.
func (f *fixture) requireSafe(s *messages.Send, d *messages.Delivery) {
	if before := f.openBefore(s); d.GetAfter() < before {
		f.t.Errorf("%s names the predecessor %d, but %d is open", nameOf(s), d.GetAfter(), before)
	}
	for name := range f.open {
		other := f.sent[name]
		sameStream := other.GetPartition() == s.GetPartition() && offsetOf(other.GetFromKey()) == offsetOf(s.GetFromKey())
		if sameStream && other.GetSequence() < d.GetLowWater() {
			f.t.Errorf("the low-water mark %d passes %s", d.GetLowWater(), name)
		}
	}
}
