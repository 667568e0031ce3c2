package shared

import (
	"testing"
	"time"
)

func throttledEnv() *Env { return NewEnv(NewNode(Config{}), 1, 1) }

// fill takes all free slots.
func fill(q *Quota) (slots []Slot) {
	for s, ok := q.Take(); ok; s, ok = q.Take() {
		slots = append(slots, s)
	}
	return slots
}

// endPeriod ends a period with one pass, and frees all slots.
func endPeriod(env *Env, pass time.Duration) {
	began := env.Throttle.periodBegan + throttlePeriod
	env.Throttle.PassBegan(began)
	env.Throttle.PassEnded(began + int64(pass))
	env.Tick += slotTicks
}

func TestWindowFollowsThePasses(t *testing.T) {
	env := throttledEnv()
	q := env.NewQuota()
	for _, phase := range []struct {
		name    string
		pass    time.Duration
		backlog bool
		want    int
	}{
		{"a backlog on a fast node", time.Millisecond, true, windowMax},
		{"no backlog", time.Millisecond, false, windowStart},
		{"a backlog on a starved node", 100 * time.Millisecond, true, windowMin},
		{"a backlog on that node once it is fast", time.Millisecond, true, windowMax},
	} {
		for range 30 {
			if phase.backlog {
				fill(q)
			}
			endPeriod(env, phase.pass)
		}
		if got := len(fill(q)); got != phase.want {
			t.Errorf("%s: %d slots, want %d", phase.name, got, phase.want)
		}
	}
}

func TestFullQuotasShareTheWindow(t *testing.T) {
	env := throttledEnv()
	quotas := []*Quota{env.NewQuota(), env.NewQuota(), env.NewQuota(), env.NewQuota()}
	for _, q := range quotas {
		fill(q)
	}
	endPeriod(env, time.Millisecond)
	for i, q := range quotas {
		want := env.Throttle.window / len(quotas)
		if got := len(fill(q)); got != want {
			t.Errorf("quota %d has %d slots, want %d", i, got, want)
		}
	}
}

func TestBacklogsThatBeginTogetherGetOneWindow(t *testing.T) {
	const quotas = 20
	env := throttledEnv()
	taken := 0
	for range quotas {
		taken += len(fill(env.NewQuota()))
	}
	if want := windowStart + (quotas-1)*quotaMin; taken != want {
		t.Errorf("the first pass has %d slots, want %d", taken, want)
	}
}

func TestSlotsAreFreedOnce(t *testing.T) {
	env := throttledEnv()
	q := env.NewQuota()
	old := fill(q)
	q.Release(old[0])
	q.Release(Slot{})
	env.Throttle.passTaken = 0 // each of the following steps is a pass of its own
	if got := len(fill(q)); got != 1 {
		t.Fatalf("%d slots are free after one release", got)
	}
	env.Tick += slotTicks - 1
	if got := len(fill(q)); got != 0 {
		t.Fatalf("%d slots expired early", got)
	}
	env.Tick++
	env.Throttle.passTaken = 0
	if got := len(fill(q)); got != windowStart {
		t.Fatalf("%d slots expired, want %d", got, windowStart)
	}
	q.Release(old[1])
	if got := len(fill(q)); got != 0 {
		t.Fatalf("the release of an expired slot freed %d", got)
	}
}
