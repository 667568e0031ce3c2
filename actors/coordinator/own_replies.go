package coordinator

import (
	"fmt"
	"strings"

	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/messages"
)

// Retry hints for clients, in milliseconds.
const (
	// retrySoonMillis is for a partition that is probably electing a master.
	retrySoonMillis = 250
	// retryLaterMillis is for a partition that needs an operator.
	retryLaterMillis = 1000
	// retryBusyMillis is for an overloaded partition, whose queues drain quickly.
	retryBusyMillis = 100
)

// prefix starts every message of the coordinator.
func (c *coordinator) prefix() string {
	return fmt.Sprintf("partition %d: ", c.cfg.Partition)
}

// name returns a node's human-readable name.
func (c *coordinator) name(node string) string {
	if c.cfg.Names != nil {
		if name := c.cfg.Names(node); name != "" {
			return name
		}
	}
	return node
}

// overloadedReply is the reply to a request over a limit.
func (c *coordinator) overloadedReply(what string) *messages.Reply {
	return &messages.Reply{
		Code:         messages.Code_CODE_OVERLOADED,
		Message:      c.prefix() + what + "; it did not run, retry later",
		RetryAfterMs: retryBusyMillis,
	}
}

// unavailableReply is the reply to a request that certainly did not run.
func (c *coordinator) unavailableReply() *messages.Reply {
	why, missing, lost := c.masterProblem()
	reply := &messages.Reply{
		Code:         messages.Code_CODE_UNAVAILABLE,
		Message:      c.prefix() + why,
		Missing:      missing,
		RetryAfterMs: retrySoonMillis,
		MasterNode:   c.route.target,
	}
	if lost {
		reply.RetryAfterMs = retryLaterMillis
	}
	return reply
}

// outcomeUnknownReply is the reply at the deadline of a request that may have run.
func (c *coordinator) outcomeUnknownReply(r *call.Request) *messages.Reply {
	why, missing, _ := c.masterProblem()
	return &messages.Reply{
		Code:         messages.Code_CODE_OUTCOME_UNKNOWN,
		Message:      c.prefix() + "outcome unknown, the call may have run; " + advice(r) + ". Cause: " + why,
		Missing:      missing,
		RetryAfterMs: retrySoonMillis,
		MasterNode:   c.route.target,
	}
}

// timeoutReply is the reply to a request that is still in flight at its deadline.
func (c *coordinator) timeoutReply(r *call.Request) *messages.Reply {
	code := messages.Code_CODE_OUTCOME_UNKNOWN
	text := "it may have run: " + advice(r)
	if readOnly(r.Call) {
		code, text = messages.Code_CODE_UNAVAILABLE, "a query changes nothing: retry"
	}
	return &messages.Reply{
		Code:         code,
		Message:      c.prefix() + c.name(r.Trail.Node) + " did not answer in time; " + text,
		RetryAfterMs: retrySoonMillis,
		MasterNode:   c.route.target,
	}
}

// stoppedReply is the reply to a request that is unanswered when the coordinator stops.
func (c *coordinator) stoppedReply(r *call.Request) *messages.Reply {
	reply := &messages.Reply{
		Code:         messages.Code_CODE_UNAVAILABLE,
		Message:      c.prefix() + c.name(c.cfg.Self) + " stopped serving it; the call did not run, retry on another node",
		RetryAfterMs: retrySoonMillis,
	}
	inFlight := r.Trail.Node != "" || r == c.current
	if !readOnly(r.Call) && (r.Trail.Unsure || inFlight) {
		reply.Code = messages.Code_CODE_OUTCOME_UNKNOWN
		reply.Message = c.prefix() + c.name(c.cfg.Self) + " stopped serving it while the call was in flight; it may have run: " + advice(r)
	}
	return reply
}

// advice tells the caller what to do after an unknown outcome.
func advice(r *call.Request) string {
	if r.Trail.Own {
		return "read the actor to find out. Calls with an idempotency key can be retried safely"
	}
	return "retrying it with the same request ID is safe"
}

// masterProblem explains why the partition has no usable master. It names the unreachable nodes, and reports
// whether too few replicas are left to elect a master.
func (c *coordinator) masterProblem() (why string, missing []string, lost bool) {
	if c.cfg.Missing != nil {
		missing = c.cfg.Missing(c.cfg.Partition)
	}
	replicas, gone := len(c.route.replicas), len(missing)
	names := strings.Join(missing, ", ")
	majority := replicas/2 + 1
	switch {
	case gone > 0 && replicas > 0 && replicas-gone < majority:
		return fmt.Sprintf("no majority: %d of %d replicas are unreachable (%s); "+
			"restart %s. If their disks are lost, run: ringmaster recover plan",
			gone, replicas, names, pronoun(majority-(replicas-gone), gone)), missing, true
	case gone > 0 && !c.route.open():
		return fmt.Sprintf("%s is unreachable; electing a new master, retry", names), missing, false
	case c.route.target != "" && !c.route.reachable(c.route.target):
		return fmt.Sprintf("%s cannot reach the master %s; check the network between them, or retry",
			c.name(c.cfg.Self), c.name(c.route.target)), nil, false
	case c.route.open():
		return fmt.Sprintf("its master is now %s; retry", c.name(c.route.target)), nil, false
	default:
		return "no master yet, election in progress; retry", nil, false
	}
}

func pronoun(need, of int) string {
	switch {
	case of == 1:
		return "it"
	case need >= of:
		return "them"
	case need == 1:
		return "one of them"
	default:
		return fmt.Sprintf("%d of them", need)
	}
}
