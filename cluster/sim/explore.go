package sim

import (
	"slices"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/sim/internal/explore"
	"github.com/ringmaster/ringmaster/cluster/sim/internal/script"
)

// Explore is the default workload. It generates requests from what the run has revealed: keys of
// actors, values of states and replies, and the limits that handlers check. It prefers requests
// that reach a new outcome, effect or stage of a state, and advances the clocks now and then so
// that distant timers fire. See [Config].Hints for values that it cannot guess.
//
// In a run with this workload, overflows and runtime errors in handlers are violations.
func Explore(c *Client) {
	w := c.w
	c.generated = true
	w.startExplorer()
	if w.cfg.script != nil {
		c.play()
		return
	}
	for c.Running() {
		for _, t := range w.committed.Ordered()[w.explored:] {
			w.explorer.Committed(t.Actor, t.Message)
			w.explored++
		}
		r, ok := w.explorer.Next(time.Unix(0, w.epoch+w.now))
		if !ok {
			return
		}
		if reply, err := c.perform(script.Step{Kind: r.Actor.Kind, Key: r.Actor.Key, Method: r.Method.Name, Payload: r.Payload}); err == nil {
			w.explorer.Replied(r, reply)
		}
		if w.rng.requests.IntN(jumpOneIn) == 0 && c.Running() {
			if waits := w.timerWaits(true); len(waits) > 0 {
				_, _ = c.perform(script.Step{Jump: waits[w.rng.requests.IntN(len(waits))]})
			}
		}
		c.Think()
	}
}

// jumpOneIn is the mean number of requests between two jumps of the clocks.
const jumpOneIn = 400

func (w *World) startExplorer() {
	if w.explorer == nil {
		w.explorer = explore.New(explore.Config{
			Behaviors: w.cfg.Behaviors, Rand: w.rng.requests, Actors: w.cfg.Actors, RequestsMax: w.cfg.OpsMax,
			Keys: w.restoredKeys, Hints: w.cfg.hints, Coverage: w.committed.Coverage,
		})
	}
}

// perform records a generated step and carries it out.
func (c *Client) perform(s script.Step) ([]byte, error) {
	s.At, s.Client = c.w.Now(), c.index
	c.w.script = append(c.w.script, s)
	if s.Jump > 0 {
		c.w.advanceClocks(s.Jump)
		return nil, nil
	}
	return c.Invoke(c.Context(), actors.Invocation{Actor: s.Actor(), Method: s.Method, Payload: s.Payload})
}

// play repeats the client's part of a script.
func (c *Client) play() {
	for _, s := range c.w.cfg.script {
		if s.Client == c.index {
			if c.Sleep(s.At - c.w.Now()); c.Running() {
				_, _ = c.perform(s) // the history has the outcome
			}
		}
	}
}

// admit records a request of a client with its own code. If the run follows a script, it delays
// the request until its time, or refuses it if the script omits it.
func (c *Client) admit(actor actors.ActorID, method string) error {
	w := c.w
	c.uses(actor)
	if c.generated || c.checks || c.p == w.director || !c.Running() {
		return nil
	}
	c.requests++
	if w.cfg.script != nil {
		i := slices.IndexFunc(w.cfg.script, func(s script.Step) bool { return s.Client == c.index && s.Number >= c.requests })
		if i < 0 {
			c.Sleep(time.Second) // the client may loop without a pause
		}
		if i < 0 || w.cfg.script[i].Number != c.requests {
			return &actors.Error{Code: actors.CodeUnavailable, Message: "the shrunk run omits this request"}
		}
		c.Sleep(w.cfg.script[i].At - w.Now())
	}
	w.script = append(w.script, script.Step{At: w.Now(), Client: c.index, Number: c.requests, Kind: actor.Kind, Key: actor.Key, Method: method})
	return nil
}
