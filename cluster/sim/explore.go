package sim

import (
	"slices"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/coverage"
	"github.com/ringmaster/ringmaster/cluster/internal/verify/committed"
	"github.com/ringmaster/ringmaster/cluster/internal/verify/explore"
	"github.com/ringmaster/ringmaster/cluster/internal/verify/record"
	"github.com/ringmaster/ringmaster/cluster/sim/internal/journal"
)

// Explore is the default workload. It generates requests from what the run has revealed: keys of
// actors, values of states and replies, and the limits that handlers check. It prefers requests
// that reach a new outcome, effect or stage of a state, and advances the clocks now and then so
// that distant timers fire. See [Config].Hints for values that it cannot guess.
//
// Keys have several shapes, and requests several callers. A few requests have an odd value, such as blank text or an
// extreme number, unless [Config].SimpleRequests is set.
//
// It starts the runs of workflows, and signals, cancels and retries them. It joins actors that have presence.
//
// In a run with this workload or a scenario, overflows, runtime errors and invalid effects of handlers are violations,
// and so is work that still fails at the end.
func Explore(c *Client) {
	env := c.env
	c.generated = true
	env.startExplorer()
	if env.cfg.script != nil {
		c.play()
		return
	}
	for c.Running() {
		for _, t := range env.committed.Ordered()[env.explored:] {
			env.explorer.Committed(t.Actor, t.Message)
			if env.previousExplorer != nil {
				env.previousExplorer.Committed(t.Actor, t.Message)
			}
			env.explored++
		}
		explorer := env.explorer
		if env.rollout != nil && env.rollout.AnyRelease(env.fleet.Random.Requests) == committed.PreviousRelease {
			explorer = env.previousExplorer // clients change their release with the nodes
		}
		r, ok := explorer.Next(time.Unix(0, env.fleet.Clocks.True()))
		if !ok {
			return
		}
		step := journal.ScriptStep{Kind: r.Actor.Kind, Key: r.Actor.Key, Method: r.Method.Name, Payload: r.Payload, Caller: r.Caller}
		join := env.joinMethod(r.Actor.Kind)
		if join != nil && join.Name == step.Method {
			step.Stay = stays[env.fleet.Random.Requests.IntN(len(stays))]
			step.Vanishes = env.fleet.Random.Requests.IntN(3) == 0
		}
		reply, err := c.perform(step)
		if err == nil {
			explorer.Replied(r, reply)
		}
		if join != nil && env.cfg.SimpleRequests && env.fleet.Random.Requests.IntN(joinOneIn) == 0 {
			payload := explore.RandomMessage(env.fleet.Random.Requests, join.Request)
			_, _ = c.perform(journal.ScriptStep{Kind: r.Actor.Kind, Key: r.Actor.Key, Method: join.Name, Payload: payload})
		}
		if env.fleet.Random.Requests.IntN(jumpOneIn) == 0 && c.Running() {
			env.members.beforeJump(c.Sleep)
			if waits := env.timerWaits(true); len(waits) > 0 && c.Running() {
				_, _ = c.perform(journal.ScriptStep{Jump: waits[env.fleet.Random.Requests.IntN(len(waits))]})
			}
		}
		c.Think()
	}
}

// jumpOneIn is the mean number of requests between two jumps of the clocks.
const jumpOneIn = 400

// joinOneIn is the mean number of simple requests to a kind with presence between two joins.
const joinOneIn = 4

// stays are the times for which generated members stay.
var stays = []time.Duration{10 * time.Millisecond, 300 * time.Millisecond, time.Second, 5 * time.Second}

// joinMethod returns the join of a kind, or nil unless all releases have the same one.
func (env *clientEnv) joinMethod(kind string) *actors.Method {
	join := env.cfg.behavior(kind).JoinMethod()
	if join == nil {
		return nil
	}
	joins := func(b *actors.Behavior) bool {
		return b.Kind() == kind && b.JoinMethod() != nil && b.JoinMethod().Name == join.Name
	}
	for _, release := range [][]*actors.Behavior{env.cfg.Behaviors, env.cfg.Previous} {
		if len(release) > 0 && !slices.ContainsFunc(release, joins) {
			return nil
		}
	}
	return join
}

// timerWaits returns the times by which the clocks can advance to make a timer due, sorted.
func (env *clientEnv) timerWaits(periodic bool) []time.Duration {
	if env.scenario != nil {
		return env.scenario.waits(periodic)
	}
	return env.committed.Waits(env.fleet.Clocks.Latest(), min(jumpMax, advanceMax-env.fleet.Clocks.Advanced()), periodic)
}

// jumpsClocks reports whether the run reaches distant timers by advancing the clocks.
func (env *clientEnv) jumpsClocks() bool { return env.explorer != nil || env.scenario != nil }

// findsMistakes reports whether overflows, runtime errors, invalid effects and work that keeps failing are violations.
// A test with its own clients may cause them on purpose.
func (env *clientEnv) findsMistakes() bool { return env.explorer != nil || env.scenario != nil }

// checkFailure reports a failure that is a bug of the program. No test has a use for a query that changes its state.
func (env *clientEnv) checkFailure(actor actors.ActorID, m *actors.Method, payload []byte, f *record.Failure) {
	if env.findsMistakes() || f.Guarantee == record.QueriesChangeNothing {
		env.committed.CheckFailure(actor, m, payload, f)
	}
}

func (env *clientEnv) startExplorer() {
	if env.explorer != nil {
		return
	}
	cfg := explore.Config{
		Behaviors: env.cfg.Behaviors, Rand: env.fleet.Random.Requests, Actors: env.cfg.Actors, RequestsMax: env.cfg.OpsMax,
		Keys: env.restoredKeys, Hints: env.cfg.hints, Coverage: env.committed.Coverage,
		Simple: env.cfg.SimpleRequests, Joinable: map[string]bool{},
	}
	for _, b := range env.cfg.Behaviors {
		cfg.Joinable[b.Kind()] = env.joinMethod(b.Kind()) != nil
	}
	env.explorer = explore.New(cfg)
	if env.rollout != nil {
		cfg.Behaviors = env.cfg.Previous
		cfg.Coverage = coverage.New()
		env.previousExplorer = explore.New(cfg)
	}
}

// perform records a generated step and carries it out.
func (c *Client) perform(s journal.ScriptStep) ([]byte, error) {
	s.At = c.env.scheduler.Elapsed()
	s.Client = c.index
	c.env.script = append(c.env.script, s)
	if s.Jump > 0 {
		c.env.fleet.Clocks.Advance(s.Jump)
		return nil, nil
	}
	if join := c.env.joinMethod(s.Kind); join != nil && join.Name == s.Method {
		return nil, c.visit(s, join)
	}
	var client actors.Client = c
	if s.Caller.Name != "" {
		client = c.As(s.Caller)
	}
	return client.Invoke(c.Context(), actors.Invocation{Actor: s.Actor(), Method: s.Method, Payload: s.Payload})
}

// play repeats the client's part of a script.
func (c *Client) play() {
	for _, s := range c.env.cfg.script {
		if s.Client == c.index {
			c.Sleep(s.At - c.env.scheduler.Elapsed())
			if c.Running() {
				_, _ = c.perform(s) // the history has the outcome
			}
		}
	}
}

// admit records a request of a client with its own code. If the run follows a script, it delays
// the request until its time, or refuses it if the script omits it.
func (c *Client) admit(actor actors.ActorID, method string) error {
	env := c.env
	c.uses(actor)
	if c.generated || c.checks || c.ofTask || c.p == env.director || !c.Running() {
		return nil
	}
	c.requests++
	if env.cfg.script != nil {
		i := slices.IndexFunc(env.cfg.script, func(s journal.ScriptStep) bool { return s.Client == c.index && s.Number >= c.requests })
		if i < 0 {
			c.Sleep(time.Second) // the client may loop without a pause
		}
		if i < 0 || env.cfg.script[i].Number != c.requests {
			return &actors.Error{Code: actors.CodeUnavailable, Message: "the shrunk run omits this request"}
		}
		c.Sleep(env.cfg.script[i].At - env.scheduler.Elapsed())
	}
	env.script = append(env.script, journal.ScriptStep{
		At: env.scheduler.Elapsed(), Client: c.index, Number: c.requests, Kind: actor.Kind, Key: actor.Key, Method: method,
	})
	return nil
}
