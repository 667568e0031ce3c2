package sim

import (
	"bytes"
	"context"
	"encoding/binary"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/cluster/consistency"
	"github.com/ringmaster/ringmaster/cluster/sim/internal/virtual"
	"github.com/ringmaster/ringmaster/internal/errtext"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/internal/simview"
	"github.com/ringmaster/ringmaster/messages"
)

// Client is a simulated client with a blocking interface. It numbers its commands, retries
// them with the same request ID on other nodes, and stops retrying at a deadline. Only its
// own body may use it.
//
// It implements actors.Directory, so the methods of a behavior's contract and functions such
// as actors.List accept it. It ignores the context of Invoke: deadlines are virtual.
//
// A live query waits until its context ends or the client is no longer [Client.Running]. In the body
// of a test and in checks, it waits for each change as long as [Client.Patience] allows.
type Client struct {
	env     *clientEnv
	p       *virtual.Process
	index   int
	rng     *rand.Rand
	session *session
	// masters are the masters of partitions, as far as replies named them.
	masters map[uint64]string
	// The operation in progress:
	request  *messages.Call
	inFlight []attempt
	answers  []*messages.Reply
	// heard is the newest answer, for failure reports.
	heard *messages.Reply
	// joins counts the calls of Join.
	joins int
	// acked counts all successful operations.
	acked int
	// busySince is when the operation in progress began; -1: none.
	busySince int64
	// hedge is the probability of calling a second node at the same time.
	hedge float64
	// style is how the client prevents its commands from running twice.
	style style
	// key is the request ID for the idempotency key of the operation in progress; nil: it has none.
	key []byte
	// caller is that of the operation in progress; see As.
	caller identity
	// home, if not -1, is the only node that the client calls while that node runs, like a
	// client behind a fixed address. It waits long for each answer.
	home int
	// asks: the client asks for the outcome of commands that timed out.
	asks bool
	// newest is the newest log index of each partition that the client has seen.
	newest map[uint64]uint64
	// patience is how long the client retries an operation.
	patience time.Duration
	// choices are the random numbers of the workload; see Config.stableChoices.
	choices *rand.Rand
	// generated: Explore makes the requests. Otherwise, requests counts them.
	generated bool
	requests  int
	// checks: the client runs a check, which has used these actors.
	checks bool
	used   []actors.ActorID
	// ofTask: the client belongs to an attempt of a task, which goes on after the workload.
	ofTask bool
}

// style is a way to send commands.
type style int

const (
	// numbered commands have a session and a sequence number, and are retried with them.
	numbered style = iota
	// keyed commands have an idempotency key, and are retried with it.
	keyed
	// plain commands have no ID. The first node assigns one, and the client does not retry
	// a command that may have run.
	plain
)

// session numbers the commands of a client, separately for each partition.
type session struct {
	rng     *rand.Rand
	numbers map[uint64]*numbers
}

// numbers are the sequence numbers of a session in one partition.
type numbers struct {
	id   []byte
	next uint64
	// open holds the sequence numbers without an outcome, in order.
	open []uint64
}

// attempt is one transmission of a call.
type attempt struct {
	id   uint64
	node int
}

// Running reports whether the client should continue.
func (c *Client) Running() bool { return !c.env.draining }

// Rand returns the client's own random numbers.
func (c *Client) Rand() *rand.Rand { return c.choices }

// Sleep waits for virtual time to pass.
func (c *Client) Sleep(d time.Duration) { c.p.Sleep(d) }

// Context returns a context for the methods of a contract; it is never canceled.
func (c *Client) Context() context.Context { return c.env.context }

// Only makes the client call a single node while that runs.
func (c *Client) Only(node int) { c.home = node }

// Patience sets how long the client retries an operation.
func (c *Client) Patience(d time.Duration) { c.patience = d }

// Typical makes the client behave like the Go client: it numbers its commands and retries
// them on any node until its deadline. Other clients differ, to test more.
func (c *Client) Typical() {
	c.style = numbered
	c.home = -1
	c.hedge = 0
	c.patience = c.env.cfg.Deadline
}

// Index is the client's number, starting at 0.
func (c *Client) Index() int { return c.index }

// Invoke calls one method of an actor and records it in the history.
func (c *Client) Invoke(ctx context.Context, inv actors.Invocation) ([]byte, error) {
	if inv.Together != nil {
		return nil, c.readTogether(inv)
	}
	m, err := c.env.cfg.method(inv.Actor.Kind, inv.Method)
	if err != nil {
		return nil, err
	}
	if err := c.admit(inv.Actor, inv.Method); err != nil {
		return nil, err
	}
	// The history tells requests apart by their bytes, which must not depend on the order that anypb.New has picked.
	inv.Payload = protocol.CanonicalUntyped(inv.Payload)
	if inv.Live != nil && m.Query {
		return c.awaitChange(ctx, m, inv)
	}
	if inv.MaxLag > 0 {
		return c.stale(m, inv)
	}
	var op *consistency.Op
	var call *messages.Call
	var reply *messages.Reply
	c.busySince = c.env.scheduler.Now()
	if inv.IdempotencyKey != "" && !m.Query {
		op, call, reply = c.completeKeyed(m, inv)
	} else {
		op = c.env.history.Begin(c.index, inv.Actor, m, inv.Payload, c.env.scheduler.Now())
		call, reply = c.complete(op)
	}
	c.busySince = -1
	if op.Outcome == consistency.Acked && !op.Failed {
		if inv.Receipt != nil && !m.Query {
			*inv.Receipt = actors.ReceiptOf(call, reply)
		}
		if inv.Info != nil {
			*inv.Info = actors.ReadInfo{Partition: reply.GetPartition(), Index: reply.GetIndex()}
		}
	}
	return reply.GetPayload(), errorOf(op, call, reply)
}

// complete runs one operation to its outcome.
func (c *Client) complete(op *consistency.Op) (*messages.Call, *messages.Reply) {
	op.Caller, op.Claims = c.caller.name, c.caller.claims
	partition := ring.Partition(op.Actor.Kind, op.Actor.Key, uint32(c.env.cfg.Partitions))
	call := &messages.Call{
		Kind: op.Actor.Kind, Key: op.Actor.Key, Method: op.MethodName(), Payload: op.Payload, Query: op.Method.Query, Delete: op.Deletes,
	}
	switch {
	case op.Method.Query:
	case c.key != nil:
		call.Request, call.IdempotencyKey = &messages.RequestID{Client: c.key}, true
	case c.style == numbered:
		c.session.begin(partition, call)
	case c.style == keyed:
		call.Request = &messages.RequestID{Client: c.session.newID()}
		call.IdempotencyKey = true
	}
	call.Elsewhere = (c.style != plain || op.Method.Query) && c.index%2 == 0
	reply := c.try(op, call, partition)
	if reply.GetCode() == messages.Code_CODE_OK && reply.GetReplayed() && len(reply.GetPayload()) == 0 && reply.GetMessage() != "" {
		reply = c.notKept(op, partition, call.GetRequest(), reply)
	}
	if reply.GetCode() == messages.Code_CODE_OUTCOME_UNKNOWN && c.asks {
		reply = c.askOutcome(op, partition, reply)
	}
	c.session.end(partition, call.GetRequest())
	c.newest[partition] = max(c.newest[partition], reply.GetIndex())
	c.env.checkFailure(op.Actor, op.Method, op.Payload, c.env.committed.CallFailed(op, reply.GetCode(), reply.GetMessage()))
	switch reply.GetCode() {
	case messages.Code_CODE_OK, messages.Code_CODE_REJECTED, messages.Code_CODE_FAILED:
		op.Reply = reply.GetPayload()
		op.Rejection = reply.GetRejection()
		op.Failed = reply.GetCode() == messages.Code_CODE_FAILED
		op.Partition = reply.GetPartition()
		op.Term = reply.GetTerm()
		op.Index = reply.GetIndex()
		c.env.history.End(op, consistency.Acked, c.env.scheduler.Now())
		c.acked++
		c.env.answered(op, reply)
	case messages.Code_CODE_OUTCOME_UNKNOWN:
		c.env.history.End(op, consistency.Unknown, c.env.scheduler.Now())
	default:
		c.env.history.End(op, consistency.Refused, c.env.scheduler.Now())
	}
	return call, reply
}

// try sends the call until an answer settles it or the time is up.
func (c *Client) try(op *consistency.Op, call *messages.Call, partition uint64) *messages.Reply {
	if c.finishing() && op.Attempts == 0 {
		c.p.Sleep(time.Second) // the client may loop without checking Running
		return &messages.Reply{Code: messages.Code_CODE_UNAVAILABLE, Message: "the simulated clients have finished"}
	}
	deadline := c.env.scheduler.Now() + int64(c.patience)
	// doubt: an earlier attempt may have run or may still run.
	doubt := false
	query := call.GetQuery() || call.GetQuestion() != nil
	c.request, c.inFlight, c.answers = call, nil, nil
	defer func() { c.request, c.inFlight, c.answers = nil, nil, nil }()
	target := c.choose(partition)
	for c.env.scheduler.Now() < deadline {
		op.Attempts++
		call.TimeoutMs = uint32(virtual.Between(c.rng, 200, 2000))
		if c.home >= 0 {
			call.TimeoutMs = uint32(virtual.Between(c.rng, 2000, 12000))
		}
		call.TimeoutMs += call.GetQuestion().GetWatch().GetWaitMs() + call.GetFollow().GetWaitMs()
		c.send(target)
		noteRequest(op, call.GetRequest())
		if (c.style != plain || query) && virtual.Chance(c.rng, c.hedge) {
			c.send(c.rng.IntN(len(c.env.fleet.Hosts)))
		}
		wait := time.Duration(call.TimeoutMs)*time.Millisecond + virtual.Between(c.rng, 0, 300*time.Millisecond)
		reply := c.settle(wait, query, &doubt)
		if reply != nil {
			return reply
		}
		doubt = doubt || (len(c.inFlight) > 0 && !query)
		if doubt && c.style == plain {
			break
		}
		target = c.choose(partition)
		c.p.Sleep(virtual.Between(c.rng, time.Millisecond, 30*time.Millisecond))
	}
	if doubt || len(c.inFlight) > 0 {
		return &messages.Reply{Code: messages.Code_CODE_OUTCOME_UNKNOWN, Message: "the client's time limit expired"}
	}
	return &messages.Reply{Code: messages.Code_CODE_UNAVAILABLE, Message: "the client's time limit expired"}
}

// settle waits for an answer that ends the operation; nil: try again.
func (c *Client) settle(wait time.Duration, query bool, doubt *bool) *messages.Reply {
	until := c.env.scheduler.Now() + int64(wait)
	for {
		for len(c.answers) > 0 {
			reply := c.answers[0]
			c.answers = c.answers[1:]
			c.heard = reply
			if r := c.env.rollout; r != nil && r.Explain(c.request, reply) {
				c.acked++
				if *doubt || (len(c.inFlight) > 0 && !query) {
					return &messages.Reply{Code: messages.Code_CODE_OUTCOME_UNKNOWN, Message: reply.GetMessage()}
				}
				return reply
			}
			if reply.GetCode() == messages.Code_CODE_FAILED || isInvalidTransaction(reply) {
				if *doubt || (len(c.inFlight) > 0 && !query) {
					// Another attempt may still succeed.
					return &messages.Reply{Code: messages.Code_CODE_OUTCOME_UNKNOWN, Message: reply.GetMessage()}
				}
				return reply
			}
			switch reply.GetCode() {
			case messages.Code_CODE_OK, messages.Code_CODE_REJECTED:
				return reply
			case messages.Code_CODE_OUTCOME_UNKNOWN:
				*doubt = *doubt || !query
			case messages.Code_CODE_SESSION_EXPIRED:
				if c.style == numbered {
					c.renew(reply.GetPartition())
				}
				if *doubt || len(c.inFlight) > 0 {
					return &messages.Reply{Code: messages.Code_CODE_OUTCOME_UNKNOWN, Message: reply.GetMessage()}
				}
			case messages.Code_CODE_NOT_MASTER, messages.Code_CODE_UNAVAILABLE, messages.Code_CODE_OVERLOADED:
				c.hint(reply)
			case messages.Code_CODE_NOT_FOUND, messages.Code_CODE_CONFLICT, messages.Code_CODE_FENCED:
				if c.request.GetQuestion() != nil || c.key != nil {
					return reply
				}
				fallthrough
			default:
				c.env.journal.Violate("valid calls are not refused as invalid", "client %d: %s for %s of %s/%s: %s", c.index,
					reply.GetCode(), c.request.GetMethod(), c.request.GetKind(), c.request.GetKey(), reply.GetMessage())
				return reply
			}
		}
		if len(c.inFlight) == 0 {
			return nil // all attempts were refused, or the connections broke
		}
		left := time.Duration(until - c.env.scheduler.Now())
		if left <= 0 || !c.p.Await(left) {
			return nil
		}
	}
}

// isInvalidTransaction reports whether a valid call led to a transaction that the engine refuses, such as one that
// names an actor twice.
func isInvalidTransaction(reply *messages.Reply) bool {
	return reply.GetCode() == messages.Code_CODE_INVALID && errtext.Transaction.In(reply.GetMessage())
}

// hint stores the master that a reply named.
func (c *Client) hint(reply *messages.Reply) {
	if reply.GetMasterNode() != "" {
		c.masters[reply.GetPartition()] = reply.GetMasterNode()
	} else {
		delete(c.masters, reply.GetPartition())
	}
}

// choose selects the node for an attempt, usually the presumed master.
func (c *Client) choose(partition uint64) int {
	if f := &c.env.follower; f.client == c {
		return f.route()
	}
	if c.home >= 0 && c.env.fleet.Hosts[c.home].Running() && c.rng.IntN(20) > 0 {
		return c.home
	}
	if h := c.env.fleet.ByID(c.masters[partition]); h != nil && c.rng.IntN(8) > 0 {
		return h.Index
	}
	return c.rng.IntN(len(c.env.fleet.Hosts))
}

// send encodes the call and delivers it to a node, and the reply back.
func (c *Client) send(node int) {
	env, h := c.env, c.env.fleet.Hosts[node]
	env.callID++
	id := env.callID
	c.request.Id, c.request.Caller, c.request.Claims = id, c.caller.name, c.caller.claims
	env.committed.Sent(c.request)
	b, err := proto.Marshal(c.request)
	if err != nil {
		env.journal.Violate("message of a client", "%v", err)
		return
	}
	c.reportStep(simview.Sent, node)
	if !h.Running() {
		// The connection is refused.
		delete(c.masters, ring.Partition(c.request.GetKind(), c.request.GetKey(), uint32(env.cfg.Partitions)))
		return
	}
	c.inFlight = append(c.inFlight, attempt{id: id, node: node})
	r := env.fleet.Random.Network
	if virtual.Chance(r, env.fleet.Network.Conditions.Loss/4) {
		return
	}
	boot := h.Boot
	env.scheduler.Schedule(virtual.Event{
		At: env.scheduler.Now() + c.delay(), Kind: virtual.KindCall, Node: node, Boot: boot,
		Size: len(b), Digest: env.scheduler.DigestOf(b),
		Run: func() {
			call := &messages.Call{}
			if err := proto.Unmarshal(b, call); err != nil {
				env.journal.Violate("message of a client", "%v", err)
				return
			}
			answered := false
			h.Program.Submit(call, func(reply *messages.Reply) {
				if answered {
					env.journal.Violate("a call gets one answer", "node %d answered %s of %s/%s twice",
						node, call.GetMethod(), call.GetKind(), call.GetKey())
				}
				answered = true
				if h.Boot == boot && !h.Late(func() { c.answer(id, reply) }) {
					c.answer(id, reply)
				}
			})
		},
	})
}

// answer delivers a reply from a node to the client.
func (c *Client) answer(id uint64, reply *messages.Reply) {
	env := c.env
	b, err := proto.Marshal(reply)
	if err != nil {
		env.journal.Violate("message to a client", "%v", err)
		return
	}
	if virtual.Chance(env.fleet.Random.Network, env.fleet.Network.Conditions.Loss/4) {
		return
	}
	env.scheduler.Schedule(virtual.Event{
		At: env.scheduler.Now() + c.delay(), Kind: virtual.KindReply, Node: -1, Size: len(b), Digest: env.scheduler.DigestOf(b),
		Run: func() {
			for i, a := range c.inFlight {
				if a.id != id {
					continue
				}
				reply := &messages.Reply{}
				if err := proto.Unmarshal(b, reply); err != nil {
					env.journal.Violate("message to a client", "%v", err)
					return
				}
				if reply.GetCode() == messages.Code_CODE_OK {
					c.reportStep(simview.Acknowledged, a.node)
				}
				c.inFlight = append(c.inFlight[:i], c.inFlight[i+1:]...)
				c.answers = append(c.answers, reply)
				c.p.Wake()
				return
			}
		},
	})
}

// delay draws the travel time of a message between client and node. A few messages take
// seconds.
func (c *Client) delay() int64 {
	r, air := c.env.fleet.Random.Network, c.env.fleet.Network.Conditions
	d := virtual.Between(r, int64(air.DelayMin), int64(air.DelayMax))
	if air.Reorder > 0 && virtual.Chance(r, 0.005) {
		d += virtual.Between(r, int64(100*time.Millisecond), int64(4*time.Second))
	}
	return d
}

// connectionLost notifies the client that a node failed: immediately if the process closed
// its connections, after a failed ping if the machine is gone.
func (c *Client) connectionLost(node int, silent bool) {
	if len(c.inFlight) == 0 {
		return
	}
	r := c.env.fleet.Random.Network
	wait := virtual.Between(r, int64(c.env.fleet.Network.Conditions.DelayMin), int64(c.env.fleet.Network.Conditions.DelayMax))
	if silent {
		wait = virtual.Between(r, int64(500*time.Millisecond), int64(1500*time.Millisecond))
	}
	attempts := slices.Clone(c.inFlight)
	c.env.scheduler.Schedule(virtual.Event{
		At: c.env.scheduler.Now() + wait, Kind: virtual.KindReply, Node: -1, Run: func() { c.disconnect(node, attempts) },
	})
}

// disconnect ends the unanswered attempts at a node.
func (c *Client) disconnect(node int, attempts []attempt) {
	for _, a := range attempts {
		i := slices.Index(c.inFlight, a)
		if a.node != node || i < 0 {
			continue
		}
		c.inFlight = slices.Delete(c.inFlight, i, i+1)
		c.answers = append(c.answers,
			&messages.Reply{Code: messages.Code_CODE_OUTCOME_UNKNOWN, Message: fmt.Sprintf("the connection to node %d broke", node)})
		c.p.Wake()
	}
}

// renew gives the call a number of a new session, because the partition does not know the
// old one.
func (c *Client) renew(partition uint64) {
	old := c.session.numbers[partition]
	c.session.end(partition, c.request.GetRequest())
	if old != nil && bytes.Equal(old.id, c.request.GetRequest().GetClient()) {
		delete(c.session.numbers, partition)
	}
	c.session.begin(partition, c.request)
	c.env.journal.Probe(probeRenewed)
}

// begin numbers a command.
func (s *session) begin(partition uint64, call *messages.Call) {
	n := s.numbers[partition]
	if n == nil {
		n = &numbers{id: s.newID()}
		s.numbers[partition] = n
	}
	n.next++
	n.open = append(n.open, n.next)
	call.Request = &messages.RequestID{Client: n.id, Sequence: n.next, LowWater: n.open[0]}
}

// newID draws the id of a session or a key.
func (s *session) newID() []byte {
	id := binary.BigEndian.AppendUint64(nil, s.rng.Uint64())
	return binary.BigEndian.AppendUint64(id, s.rng.Uint64())
}

// end removes a sequence number from the open ones.
func (s *session) end(partition uint64, id *messages.RequestID) {
	n := s.numbers[partition]
	if n == nil || !bytes.Equal(n.id, id.GetClient()) {
		return
	}
	if i := slices.Index(n.open, id.GetSequence()); i >= 0 {
		n.open = slices.Delete(n.open, i, i+1)
	}
}
