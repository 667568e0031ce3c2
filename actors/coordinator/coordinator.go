package coordinator

import (
	"fmt"

	"github.com/asynkron/protoactor-go/actor"
	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/fault"
	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// coordinator is the actor. Each request that it accepted is either queued in the backlog, in flight, or answered.
//
//	each request has a unique Trail.Number <= number, in the order of arrival
//	the backlog is sorted by Trail.Number, so a retry goes before newer requests
//	r.Trail.Node == ""        while r is in the backlog
//	r.Trail.Node == cfg.Self  while r is in flight at this node's replica
//	inFlight.remote[r.Trail.Number] == r   while r is in flight at another node
//	probe == 0, or inFlight.remote[probe] is the request that looks for the master
//
// Trail.Number only identifies a request within this coordinator. The number that deduplicates it belongs to a
// session.
type coordinator struct {
	cfg Config
	// generations counts the sessions of all incarnations of this actor.
	generations *uint64

	ctx     actor.Context
	group   protocol.GroupID
	replica *actor.PID
	// calls has the actors that take calls at other nodes. lastCalls spares most requests a map that is not in the processor's cache.
	calls     map[string]*actor.PID
	lastCalls *actor.PID
	// redirect is the Request.Redirect of every request that goes to the replica.
	redirect func(*call.Request, *messages.Reply)
	watching bool

	now    int64
	tick   uint64
	number uint64

	route    route
	session  session
	backlog  backlog
	inFlight inFlight
	// nextReplica counts requests sent to any replica, to distribute them.
	nextReplica int
	// inZone are the other nodes with a replica in the zone of this node.
	inZone []string

	// probe is the number of the request that looks for the master, or 0. probeEnd is the tick at which that
	// request is queued again.
	probe    uint64
	probeEnd uint64
	// overdueProbe is the number of the last probe, if that got no answer in time.
	overdueProbe uint64
	// pausedUntil is the tick until which the backlog waits for an overloaded replica.
	pausedUntil uint64
	// waitsAt is the node for whose window the coordinator waits, or empty. hasTurn lets it pass other waiting
	// coordinators.
	waitsAt string
	hasTurn bool
	// current is the request being processed, in case of a panic.
	current *call.Request
}

// redirected carries a reply of this node's replica after which another attempt may help.
type redirected struct {
	request *call.Request
	reply   *messages.Reply
}

// Producer creates the actor; see Props. Its incarnations share only the count of
// sessions, so that no number is used twice.
func Producer(cfg Config) actor.Producer {
	cfg.Limits = cfg.Limits.withDefaults()
	if cfg.Windows == nil {
		cfg.Windows = &Windows{}
	}
	generations := new(uint64)
	return func() actor.Actor {
		c := &coordinator{
			cfg:         cfg,
			generations: generations,
			calls:       make(map[string]*actor.PID),
			group:       protocol.GroupID(cfg.Partition),
			replica:     actor.NewPID(cfg.Self, ReplicaName(cfg.Partition)),
			route:       newRoute(cfg.Self),
			inFlight:    newInFlight(cfg.Self),
		}
		c.newSession()
		c.number = firstNumber(c.session.id)
		return c
	}
}

// Receive implements actor.Actor.
func (c *coordinator) Receive(ctx actor.Context) {
	c.ctx = ctx
	if idle := c.cfg.Idle; idle != nil && *idle {
		newest := c.cfg.Tick()
		c.now, c.tick, *idle = newest.Now, newest.Number, false
	}
	switch m := ctx.Message().(type) {
	case *call.Request:
		c.onRequest(m)
	case *messages.Reply:
		c.onReply(m)
	case *redirected:
		c.onRedirected(m.request, m.reply)
	case *room:
		c.onRoom(m)
	case *call.Tick:
		c.onTick(m)
	case *call.MasterChanged:
		c.onMaster(m)
	case *call.PeerChanged:
		c.onPeer(m)
	case *call.TableChanged:
		c.onTable(m.Table)
	case *actor.Terminated:
		c.onTerminated(m)
	case *actor.Started:
		c.onStarted()
	case *actor.Stopping, *actor.Restarting:
		c.onEnd()
	}
}

func (c *coordinator) onStarted() {
	root := c.ctx.ActorSystem().Root
	self := c.ctx.Self()
	c.redirect = func(r *call.Request, reply *messages.Reply) {
		root.Send(self, &redirected{request: r, reply: reply})
	}
}

// onRequest accepts a request from a client of this node.
func (c *coordinator) onRequest(r *call.Request) {
	if r.Answered() {
		return
	}
	c.current = r
	if n := len(r.Call.GetPayload()); n > actors.TurnBytesMax {
		c.fail(r, &messages.Reply{Code: messages.Code_CODE_INVALID, Message: fmt.Sprintf(
			"the request to %s.%s has %d bytes, the limit is %d; it did not run",
			r.Call.GetKind(), r.Call.GetMethod(), n, actors.TurnBytesMax)})
		c.current = nil
		return
	}
	if reply := c.overloaded(r); reply != nil {
		c.fail(r, reply)
		c.current = nil
		return
	}
	fault.Here(c.cfg.Faults, "coordinator.take")
	c.number++
	r.Trail = call.Trail{Number: c.number}
	r.Partition, r.Redirect = c.cfg.Partition, c.redirect
	if needsNumber(r.Call) {
		c.session.number(r)
	}
	if c.now != 0 {
		c.setDeadline(r)
	}
	if !c.sendStaleRead(r) {
		c.sendToMaster(r)
	}
	c.current = nil
}

// sendToMaster sends a request to the master, or queues it until there is one.
func (c *coordinator) sendToMaster(r *call.Request) {
	if (c.backlog.len() == 0 || skipsQueue(r)) && c.canSend(r) && c.fits(r) {
		c.send(r, c.route.nextHop())
		return
	}
	c.enqueue(r)
	c.sendQueued()
}

// overloaded returns the reply to a request over a limit, or nil.
func (c *coordinator) overloaded(r *call.Request) *messages.Reply {
	l, held := c.cfg.Limits, c.backlog.calls
	switch {
	case longPolls(r) > 0:
		return c.refuseLongPoll(r)
	case skipsQueue(r) && c.canSend(r):
		return nil
	case needsNumber(r.Call) && c.session.window.Span() >= l.MaxNumbered:
		return c.overloadedReply("too many pending requests without an idempotency key")
	case held.count >= l.MaxHeld || (held.count > 0 && held.bytes+weight(r) > l.MaxHeldBytes && !c.waitsForRoom()):
		return c.overloadedReply("too many requests are waiting for a master")
	case c.route.open() && c.full(c.route.nextHop(), r):
		return c.overloadedReply("too many requests are in flight")
	}
	return nil
}

// canSend reports whether a request may be sent to the target.
func (c *coordinator) canSend(r *call.Request) bool {
	paused := c.tick < c.pausedUntil && (r.Trail.Attempt > 0 || !skipsQueue(r))
	return c.now != 0 && c.route.open() && !paused && !c.full(c.route.nextHop(), r)
}

// full reports whether too many requests are in flight for r to go to a node.
func (c *coordinator) full(node string, r *call.Request) bool {
	if skipsQueue(r) {
		return false
	}
	limit := protocol.PendingLimit(r.Call, c.cfg.Limits.MaxInFlight)
	if node == c.cfg.Self {
		return c.inFlight.localFull(limit)
	}
	return len(c.inFlight.remote)-c.inFlight.remoteLongPolls >= limit
}

// skipsQueue reports whether a locked actor or an admitted command waits for a request. The requests in flight may wait for
// those, so such a request never waits for them. Their number is bounded, because the command has passed the limits.
//
// Nor do a node's calls for its lease and members wait. It has at most one for each.
func skipsQueue(r *call.Request) bool {
	if c := r.Call; c.GetKind() == protocol.LeaseKind || (c.GetCause() == nil && protocol.IsRelationMethod(c.GetMethod())) {
		return true
	}
	switch r.Call.GetQuestion().GetQuestion().(type) {
	case *messages.Question_Unlock, *messages.Question_Hurry, *messages.Question_EnterGate, *messages.Question_LeaveGate:
		return true
	}
	return r.Call.GetCause().GetAtomic() != nil || r.Call.GetCause().GetAsked()
}

// enqueue adds a request to the backlog.
func (c *coordinator) enqueue(r *call.Request) {
	r.Trail.Node, r.Trail.AtReplica = "", false
	if r.Trail.QueuedAt == 0 {
		r.Trail.QueuedAt = c.now
	}
	c.startSpan(r, actors.SpanInternal, "queue")
	c.backlog.add(r)
	c.observe(Event{Kind: Held, Request: r.Call.GetId(), Count: c.backlog.len()})
}

// send makes an attempt.
func (c *coordinator) send(r *call.Request, node string) {
	r.Trail.Attempt++
	r.Trail.Node = node
	if r.Trail.Attempt > 1 || c.probe == r.Trail.Number {
		dropWait(r)
	}
	if r.Trail.Unsure {
		dropWaitLimit(r)
	}
	c.observe(Event{Kind: Routed, Request: r.Call.GetId(), Node: node, Attempt: int(r.Trail.Attempt)})
	if node != c.cfg.Self {
		if r.Call.GetTrace() != nil { // the attributes need memory, also when nothing is traced
			c.startSpan(r, actors.SpanClient, "forward", "node", node, "attempt", int(r.Trail.Attempt))
		}
		r.Trail.ResendAt = c.now + replyTimeout(r)
		c.inFlight.addRemote(r)
		if n := largeBytes(r); n > 0 {
			c.cfg.Windows.add(node, n)
		}
		forward := forwardedCall(r, c.now)
		if !r.Trail.AtReplica && !r.Call.GetRelay() && c.route.relays(node) {
			forward.Relay, forward.Elsewhere = true, true
		}
		if forward.GetClaims() != nil && fault.Planted(c.cfg.Faults, "claims-dropped") {
			forward.Claims = nil
		}
		if c.probe == r.Trail.Number {
			forward.Question = withoutWait(forward.GetQuestion())
		}
		if !fault.Fails(c.cfg.Faults, "coordinator.loseCall") {
			c.ctx.Request(c.callsOf(node), forward)
		}
		return
	}
	c.findReplica()
	if !c.watching {
		// If the replica ends, its requests are queued again: see onTerminated.
		c.watching = true
		c.ctx.Watch(c.replica)
	}
	endSpan(r, nil)
	c.inFlight.addLocal(r)
	c.ctx.Send(c.replica, r)
}

// dropWaitLimit lets an atomic send wait for any time, once an earlier attempt may have passed its transaction on.
func dropWaitLimit(r *call.Request) {
	if r.Call.GetCause().GetAtomic().GetWaitMs() > 0 {
		r.Call.Cause = proto.CloneOf(r.Call.GetCause()) // the earlier attempt shares the old one
		r.Call.GetCause().GetAtomic().WaitMs = 0
	}
}

// findReplica follows the partition into another group.
func (c *coordinator) findReplica() {
	if c.cfg.GroupOf == nil {
		return
	}
	if g := protocol.GroupID(c.cfg.GroupOf(c.cfg.Partition)); g != c.group {
		c.group = g
		c.replica = actor.NewPID(c.cfg.Self, ReplicaName(g.First()))
		c.watching = false
	}
}

func (c *coordinator) callsOf(node string) *actor.PID {
	if c.lastCalls != nil && c.lastCalls.Address == node {
		return c.lastCalls
	}
	if c.calls[node] == nil {
		c.calls[node] = actor.NewPID(node, CallsName)
	}
	c.lastCalls = c.calls[node]
	return c.lastCalls
}

// sendQueued sends queued requests in order, as far as possible. While there is no master, one request
// probes for the master.
func (c *coordinator) sendQueued() {
	for c.backlog.len() > 0 && c.canSend(c.backlog.first()) && c.fits(c.backlog.first()) {
		if r := c.backlog.take(); !r.Answered() {
			c.send(r, c.route.nextHop())
		}
	}
	if c.backlog.len() == 0 || c.now == 0 || c.route.open() {
		return
	}
	if c.probe != 0 {
		return // a silent node leaves the outcome of a probe unknown, so only one request takes that risk
	}
	node := c.route.nextProbe(c.tick)
	switch {
	case node == "":
	case node == c.cfg.Self:
		// A local attempt costs nothing, and its success is not reported here.
		c.setTarget(node)
		c.sendQueued()
	case !c.full(node, c.backlog.first()):
		// The last probe may have reached the master, and wait there for a transaction whose atomic send is queued here.
		r := c.backlog.takeAfter(c.overdueProbe)
		c.overdueProbe = 0
		c.probe, c.probeEnd = r.Trail.Number, c.tick+probeTicks
		c.observe(Event{Kind: Probed, Request: r.Call.GetId(), Node: node})
		c.send(r, node)
	}
}

// setTarget makes a node the target.
func (c *coordinator) setTarget(node string) {
	c.route.target = node
	c.reportTarget()
}

// reportTarget reports the new target to the observer.
func (c *coordinator) reportTarget() {
	c.pausedUntil = 0
	if c.route.target == "" {
		c.observe(Event{Kind: MasterLost, Term: c.route.term})
		return
	}
	c.observe(Event{Kind: MasterLearned, Node: c.route.target, Term: c.route.term})
}

func (c *coordinator) newSession() {
	c.session = newSession(c.cfg.ClientID, *c.generations)
	*c.generations++
}

func (c *coordinator) observe(e Event) {
	if c.cfg.Observe != nil {
		e.Partition = c.cfg.Partition
		c.cfg.Observe(e)
	}
}
