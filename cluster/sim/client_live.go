package sim

import (
	"context"
	"slices"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/consistency"
	"github.com/ringmaster/ringmaster/cluster/internal/verify/committed"
	"github.com/ringmaster/ringmaster/cluster/sim/internal/journal"
	"github.com/ringmaster/ringmaster/cluster/sim/internal/virtual"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// probeUnchanged and probePushed are the two ends of a wait.
const (
	probeUnchanged = "the wait of a live query ended without a change"
	probePushed    = "a live query got a change"
)

// awaitChange repeats a live query until its reply differs from the cursor's. Its calls are not part of the
// history: each answer is compared with the committed state at its index.
func (c *Client) awaitChange(ctx context.Context, m *actors.Method, inv actors.Invocation) ([]byte, error) {
	env, cursor := c.env, inv.Live
	limited := c.checks || c.p == env.director
	for until := env.scheduler.Now() + int64(c.patience); ; {
		first := len(cursor.Digest) == 0
		last := c.finishing() || (limited && env.scheduler.Now() >= until)
		wait := c.liveWait(ctx)
		if limited {
			wait = min(wait, time.Duration(until-env.scheduler.Now()))
		}
		op := &consistency.Op{}
		if last && !first {
			wait, op.Attempts = 0, 1 // the client must end with the newest value
		}
		at := protocol.ResumeLive(cursor.Digest, cursor.Index)
		call := &messages.Call{
			Kind: m.Kind, Key: inv.Actor.Key, Method: m.Name, Payload: inv.Payload, Query: true, Elsewhere: c.index%2 == 0,
		}
		at.Prepare(call, wait)
		called := env.scheduler.Now()
		reply := c.try(op, call, env.cfg.partitionOf(inv.Actor))
		switch {
		case protocol.IsLiveValue(reply):
			c.checkLiveUpdate(c.answeredQuery(m, call, called, reply), call, reply)
			changed := at.Advance(reply)
			cursor.Digest, cursor.Index = at.Digest, at.Index
			if changed {
				if !first {
					env.journal.Probe(probePushed)
				}
				return reply.GetPayload(), actors.FromReply(reply)
			}
			env.journal.Probe(probeUnchanged)
		case reply.GetCode() == messages.Code_CODE_FAILED, reply.GetCode() == messages.Code_CODE_NOT_FOUND:
			return nil, actors.FromReply(reply)
		case first:
			return nil, &actors.Error{Code: actors.CodeUnavailable, Message: reply.GetMessage()}
		}
		if err := ctx.Err(); err != nil {
			return nil, &actors.Error{Code: actors.CodeUnavailable, Message: "stopped waiting for a change: " + err.Error(), Err: err}
		}
		if last {
			return nil, &actors.Error{Code: actors.CodeUnavailable, Message: "the simulated client stopped waiting for a change"}
		}
	}
}

// checkLiveUpdate checks the guarantees of messages.Follow for one answer.
func (c *Client) checkLiveUpdate(op *consistency.Op, call *messages.Call, reply *messages.Reply) {
	env := c.env
	unchanged := reply.GetUnchanged()
	minIndex := call.GetMinIndex()
	had := string(call.GetFollow().GetDigest())
	digest := string(reply.GetDigest())
	if !unchanged {
		env.liveValues[digest] = reply
	}
	value := env.liveValues[digest] // an unchanged reply confirms an earlier one
	op.Reply = value.GetPayload()
	op.Rejection = value.GetRejection()
	if value == nil || unchanged != (had == digest) {
		env.journal.Blame(journal.Culprit{At: time.Duration(op.ReturnTime), Actors: []actors.ActorID{op.Actor}})
		env.journal.Violate("a live query reports only changes", "%s (unchanged: %t), but its digest says otherwise", op, unchanged)
		return
	}
	env.checkLater(func(a *committed.Answers) { a.LiveUpdate(op, minIndex, had == "" || unchanged) })
}

// finishing reports whether the run has asked the client to end.
func (c *Client) finishing() bool { return c.env.draining && c.p != c.env.director && !c.ofTask }

// liveWait draws how long one call of a live query waits. Short waits reach more states than the Go
// client's. A context that can end is checked between calls, so it needs them too.
func (c *Client) liveWait(ctx context.Context) time.Duration {
	if ctx.Done() == nil && c.rng.IntN(2) == 0 {
		return protocol.LiveWaitMax
	}
	return virtual.Between(c.rng, time.Millisecond, 2*time.Second)
}

// startLiveClients starts the clients of Config.liveClients. They are added late, because the index of a
// client decides how it sends commands.
func startLiveClients(w *World) {
	for range w.cfg.liveClients {
		w.scheduler.Spawn(func(p *virtual.Process) {
			p.Sleep(time.Second)
			c := w.clients.add(p)
			c.generated = true
			for c.Running() {
				c.repeatRecentLive()
				c.Sleep(virtual.Between(c.rng, time.Millisecond, 300*time.Millisecond))
			}
		})
	}
}

// repeatRecentLive runs one of the workload's newest queries as a live query for some seconds, at times
// as a slow reader.
func (c *Client) repeatRecentLive() {
	const recent = 20
	ops := c.env.history.Ops()
	ops = slices.DeleteFunc(slices.Clone(ops[max(len(ops)-recent, 0):]), func(op *consistency.Op) bool { return !op.Method.Query })
	if len(ops) == 0 {
		return
	}
	op := ops[c.rng.IntN(len(ops))]
	ctx, cancel := context.WithCancel(c.Context())
	c.env.scheduler.After(virtual.Between(c.rng, time.Second, 15*time.Second), cancel)
	inv := actors.Invocation{Actor: op.Actor, Method: op.Method.Name, Payload: op.Payload, Query: true, Live: &actors.LiveCursor{}}
	for ctx.Err() == nil {
		if _, err := c.Invoke(ctx, inv); err != nil && actors.CodeOf(err) != actors.CodeRejected {
			return
		}
		if c.rng.IntN(8) == 0 {
			c.Sleep(virtual.Between(c.rng, 0, 2*time.Second))
		}
	}
}
