package chaos

import (
	"fmt"
	"math/rand/v2"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/consistency"
)

// sim64 is a 64-bit number in protobuf's JSON, which encodes it as a string.
type sim64 int64

// UnmarshalJSON implements json.Unmarshaler.
func (n *sim64) UnmarshalJSON(text []byte) error {
	v, err := strconv.ParseInt(strings.Trim(string(text), `"`), 10, 64)
	*n = sim64(v)
	return err
}

// alarms sets many alarms. At the end every acknowledged alarm has rung once, one of
// unknown outcome at most once, and no others.
type alarms struct {
	bench     *bench
	set, rung *actors.Method
	ring      *ring

	mu     sync.Mutex
	number int
	// waiting are the alarm clocks that had enough requests; they are checked when all
	// their alarms should have rung. clocks has the outcomes of setting each alarm, by
	// clock.
	waiting []*subject
	clocks  map[*subject]map[string]consistency.Outcome
}

// ringsIn limits how far ahead alarms are set, in milliseconds.
const ringsIn = 3000

func newAlarms(b *bench, m *methodsOf) (*alarms, error) {
	a := &alarms{bench: b, set: m.find("Set"), rung: m.find("Rung"), clocks: map[*subject]map[string]consistency.Outcome{}}
	m.try(a.set, `{"name":"x","in_ms":1}`)
	m.try(a.rung, `{}`)
	a.ring = b.newRing("alarm", func(s *subject) {
		a.mu.Lock()
		a.waiting = append(a.waiting, s)
		a.mu.Unlock()
	})
	return a, m.err
}

func (a *alarms) step(c *caller, rng *rand.Rand) {
	if a.checkOldest(c) {
		return
	}
	s := a.ring.take(rng)
	defer a.ring.give(s)
	if rng.IntN(6) == 0 {
		a.look(c, s)
		return
	}
	a.mu.Lock()
	a.number++
	name := fmt.Sprintf("a%d", a.number)
	a.mu.Unlock()
	op := c.call(s, a.set, request(a.set, `{"name":%q,"in_ms":%d}`, name, rng.IntN(ringsIn)), false)
	outcome := op.Outcome
	if outcome == consistency.Acked && (op.Rejection != nil || op.Failed) {
		outcome = consistency.Refused
	}
	a.mu.Lock()
	if a.clocks[s] == nil {
		a.clocks[s] = map[string]consistency.Outcome{}
	}
	a.clocks[s][name] = outcome
	a.mu.Unlock()
}

// checkOldest checks the oldest waiting alarm clock if there are many. A correct one is forgotten,
// any other is checked again at the end.
func (a *alarms) checkOldest(c *caller) bool {
	const kept = 16
	a.mu.Lock()
	if len(a.waiting) < kept {
		a.mu.Unlock()
		return false
	}
	s := a.waiting[0]
	a.waiting = a.waiting[1:]
	a.mu.Unlock()
	if a.missing(c, s) != "" {
		a.mu.Lock()
		a.waiting = append(a.waiting, s)
		a.mu.Unlock()
		return true
	}
	a.mu.Lock()
	delete(a.clocks, s)
	a.mu.Unlock()
	return true
}

// look reads which alarms rang, and reports those that rang twice.
func (a *alarms) look(c *caller, s *subject) (rung map[string]sim64, known bool) {
	op := c.call(s, a.rung, nil, false)
	if op.Outcome != consistency.Acked || op.Failed {
		return nil, false
	}
	reply, err := answer[struct {
		Rung map[string]sim64 `json:"rung"`
	}](op)
	if err != nil {
		a.bench.verifier.violate("%s returned an invalid reply: %v", s.id, err)
		return nil, false
	}
	for name, times := range reply.Rung {
		if times != 1 {
			a.bench.verifier.violate("%s of %s rang %d times", name, s.id, times)
		}
	}
	return reply.Rung, true
}

// missing describes an alarm that has not rung, and reports violations.
func (a *alarms) missing(c *caller, s *subject) string {
	rung, known := a.look(c, s)
	if !known {
		return fmt.Sprintf("%s does not answer", s.id)
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	for name := range rung {
		if outcome, set := a.clocks[s][name]; !set || outcome == consistency.Refused {
			a.bench.verifier.violate("%s of %s rang but was not set", name, s.id)
		}
	}
	for name, outcome := range a.clocks[s] {
		if _, rang := rung[name]; !rang && outcome == consistency.Acked {
			return fmt.Sprintf("%s of %s was set but has not rung", name, s.id)
		}
	}
	return ""
}

func (a *alarms) finish(c *caller, deadline time.Time) {
	for _, s := range append(a.waiting, a.ring.rest()...) {
		a.bench.await(deadline, func() string { return a.missing(c, s) })
	}
}
