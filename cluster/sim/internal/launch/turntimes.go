package launch

import (
	"cmp"
	"slices"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/turns"
	"github.com/ringmaster/ringmaster/cluster/sim/internal/machine"
	"github.com/ringmaster/ringmaster/cluster/sim/internal/virtual"
)

// TurnTimes decides how much virtual time the commands of each kind take, on all nodes.
type TurnTimes struct {
	env       *machine.Env
	behaviors []*actors.Behavior
	turnTicks uint64
	swarm     bool
	// times has the slow kinds. While a job of one runs, spend lets time pass for it.
	times map[string]time.Duration
	spend func(d time.Duration)
}

func newTurnTimes(cfg Config, env *machine.Env) *TurnTimes {
	const defaultTurnTicks = 200
	return &TurnTimes{
		env: env, behaviors: cfg.Behaviors, turnTicks: cmp.Or(cfg.Limits.TurnTicks, defaultTurnTicks), swarm: cfg.Swarm,
		times: map[string]time.Duration{},
	}
}

// Set makes each command of a kind take between half of d and d; with 0, no time.
func (t *TurnTimes) Set(kind string, d time.Duration) {
	t.times[kind] = d
	if d <= 0 {
		delete(t.times, kind)
	}
}

// Slow reports whether the commands of a kind take time.
func (t *TurnTimes) Slow(kind string) bool { return t.times[kind] > 0 }

// Clear makes all commands take no time.
func (t *TurnTimes) Clear() { clear(t.times) }

// Spend lets the virtual time of a slow handler pass, if a worker runs it.
func (t *TurnTimes) Spend(kind string) {
	if d := t.times[kind]; d > 0 && t.spend != nil {
		t.env.Journal.Probe(ProbeSlowTurn)
		t.spend(virtual.Between(t.env.Random.Workers, d/2, d))
	}
}

// DelayMax is the longest time for which a fault delays a turn of a kind. Two such delays stay well
// below the kind's time limit.
func (t *TurnTimes) DelayMax(kind string) time.Duration {
	ticks := t.turnTicks
	if i := slices.IndexFunc(t.behaviors, func(b *actors.Behavior) bool { return b.Kind() == kind }); i >= 0 {
		ticks = turns.LimitTicks(t.behaviors[i], t.env.Tick, ticks)
	}
	return min(400*time.Millisecond, time.Duration(ticks)*t.env.Tick/4)
}
