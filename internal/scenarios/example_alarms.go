package scenarios

import (
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/ringmaster/ringmaster/actors/scenario"
)

// alarms sets many alarms of examples/checks. At the end every acknowledged alarm has rung once, one of
// unknown outcome at most once, and no others.
type alarms struct {
	*example
	prefix  string
	created int
	// current are the clocks that get new alarms. full ones are forgotten when all their alarms have rung.
	current, full []*alarmClock
}

type alarmClock struct {
	key string
	// set maps the name of each alarm to the effect of setting it. calls counts those commands in flight.
	set   map[string]effect
	calls int
}

const (
	// ringsInMs limits how far ahead alarms are set.
	ringsInMs      = 3000
	alarmsPerClock = 200
	// fullClocksMax is the number of full clocks at which clients check those instead of setting alarms.
	fullClocksMax = 16
)

var alarmRequests = map[string]string{"Set": `{"name":"x","in_ms":1}`, "Rung": `{}`}

func newAlarms(e *example, env scenario.Env) scenario.Run {
	a := &alarms{example: e, prefix: env.Prefix}
	for range e.size {
		a.current = append(a.current, a.newClock())
	}
	return exampleRun("sleepers", a.step, "each alarm rings once", a.checkAll)
}

func (a *alarms) newClock() *alarmClock {
	a.created++
	return &alarmClock{key: fmt.Sprint(a.prefix, a.created), set: map[string]effect{}}
}

func (a *alarms) step(c scenario.Client) error {
	if len(a.full) >= fullClocksMax {
		return a.checkOldest(c)
	}
	rng := c.Rand()
	i := rng.IntN(len(a.current))
	clock := a.current[i]
	if rng.IntN(6) == 0 {
		_, err := a.rung(c, clock)
		return err
	}
	name := fmt.Sprint("a", len(clock.set))
	clock.set[name] = mayHaveRun
	if len(clock.set) == alarmsPerClock {
		a.full = append(a.full, clock)
		a.current[i] = a.newClock()
	}
	clock.calls++
	err := a.call(c, clock.key, "Set", nil, `{"name":%q,"in_ms":%d}`, name, rng.IntN(ringsInMs))
	clock.calls--
	clock.set[name] = effectOf(err)
	return ignoreRejection(err)
}

// checkOldest forgets the oldest full clock if it is correct and complete. Otherwise the clock is checked again later.
func (a *alarms) checkOldest(c scenario.Client) error {
	clock := a.full[0]
	a.full = append(a.full[1:], clock)
	if clock.calls > 0 {
		return nil
	}
	switch err := a.check(c, clock); {
	case err == nil:
		a.full = slices.DeleteFunc(a.full, func(other *alarmClock) bool { return other == clock })
	case !errors.Is(err, ErrPending):
		return err
	}
	return nil
}

// rung reads how often the alarms of a clock rang, and checks that each was set and rang once.
func (a *alarms) rung(c scenario.Client, clock *alarmClock) (map[string]jsonInt64, error) {
	var reply struct{ Rung map[string]jsonInt64 }
	if err := a.call(c, clock.key, "Rung", &reply, `{}`); err != nil {
		return nil, err
	}
	for _, name := range slices.Sorted(maps.Keys(reply.Rung)) {
		if set, known := clock.set[name]; !known || set == hasNoEffect {
			return nil, a.errorf(clock.key, "rang %s, which was not set", name)
		}
		if times := reply.Rung[name]; times != 1 {
			return nil, a.errorf(clock.key, "rang %s %d times", name, times)
		}
	}
	return reply.Rung, nil
}

func (a *alarms) check(c scenario.Client, clock *alarmClock) error {
	rung, err := a.rung(c, clock)
	if err != nil {
		return err
	}
	for _, name := range slices.Sorted(maps.Keys(clock.set)) {
		if clock.set[name] == hasRun && rung[name] == 0 {
			return a.errorf(clock.key, "has not rung %s: the alarm is %w", name, ErrPending)
		}
	}
	return nil
}

func (a *alarms) checkAll(c scenario.Client) error {
	for _, clock := range slices.Concat(a.full, a.current) {
		if err := a.check(c, clock); err != nil {
			return err
		}
	}
	return nil
}
