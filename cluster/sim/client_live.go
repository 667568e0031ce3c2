package sim

import (
	"context"
	"slices"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/consistency"
	"github.com/ringmaster/ringmaster/cluster/sim/internal/answers"
	"github.com/ringmaster/ringmaster/cluster/sim/internal/virtual"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// probeUnchanged and probePushed are the two ends of a wait.
const (
	probeUnchanged = "the wait of a live query ended without a change"
	probePushed    = "a live query got a change"
)

// awaitChange polls a live query until its reply differs from the cursor's. Polls are not part of the
// history: each answer is compared with the committed state at its index.
func (c *Client) awaitChange(ctx context.Context, m *actors.Method, inv actors.Invocation) ([]byte, error) {
	env, cursor := c.env, inv.Live
	limited := c.checks || c.p == env.director
	for until := env.scheduler.Now() + int64(c.patience); ; {
		first, last := len(cursor.Digest) == 0, c.finishing() || limited && env.scheduler.Now() >= until
		wait := c.pollWait(ctx)
		if limited {
			wait = min(wait, time.Duration(until-env.scheduler.Now()))
		}
		op := &consistency.Op{}
		if last && !first {
			wait, op.Attempts = 0, 1 // the follower must end with the newest value
		}
		at := protocol.ResumeLive(cursor.Digest, cursor.Index)
		call := &messages.Call{Kind: m.Kind, Key: inv.Actor.Key, Method: m.Name, Payload: inv.Payload, Query: true, Elsewhere: c.index%2 == 0}
		at.Prepare(call, wait)
		p := &answers.Poll{Client: c.index, Method: m, Call: call, Called: env.scheduler.Now()}
		p.Reply = c.try(op, call, env.cfg.partitionOf(inv.Actor))
		switch {
		case protocol.IsLiveValue(p.Reply):
			p.Returned = env.scheduler.Now()
			env.audit.AddPoll(p)
			changed := at.Advance(p.Reply)
			if cursor.Digest, cursor.Index = at.Digest, at.Index; changed {
				if !first {
					env.journal.Probe(probePushed)
				}
				return p.Reply.GetPayload(), actors.FromReply(p.Reply)
			}
			env.journal.Probe(probeUnchanged)
		case p.Reply.GetCode() == messages.Code_CODE_FAILED, p.Reply.GetCode() == messages.Code_CODE_NOT_FOUND:
			return nil, actors.FromReply(p.Reply)
		case first:
			return nil, &actors.Error{Code: actors.CodeUnavailable, Message: p.Reply.GetMessage()}
		}
		if err := ctx.Err(); err != nil {
			return nil, &actors.Error{Code: actors.CodeUnavailable, Message: "stopped waiting for a change: " + err.Error(), Err: err}
		}
		if last {
			return nil, &actors.Error{Code: actors.CodeUnavailable, Message: "the simulated client stopped waiting for a change"}
		}
	}
}

// finishing reports whether the run has asked the client to end.
func (c *Client) finishing() bool { return c.env.draining && c.p != c.env.director && !c.ofTask }

// pollWait draws how long a poll waits. Short waits reach more states than the Go client's. A context
// that can end is checked between polls, so it needs them too.
func (c *Client) pollWait(ctx context.Context) time.Duration {
	if ctx.Done() == nil && c.rng.IntN(2) == 0 {
		return protocol.LiveWaitMax
	}
	return virtual.Between(c.rng, time.Millisecond, 2*time.Second)
}

// startFollowers starts the clients of Config.followers. They are added late, because the index of a
// client decides how it sends commands.
func startFollowers(w *World) {
	for range w.cfg.followers {
		w.scheduler.Spawn(func(p *virtual.Process) {
			p.Sleep(time.Second)
			c := w.clients.add(p)
			c.generated = true
			for c.Running() {
				c.followRecent()
				c.Sleep(virtual.Between(c.rng, time.Millisecond, 300*time.Millisecond))
			}
		})
	}
}

// followRecent follows one of the workload's newest queries for some seconds, at times as a slow
// reader.
func (c *Client) followRecent() {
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
