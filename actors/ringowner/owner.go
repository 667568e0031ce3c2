package ringowner

import (
	"cmp"
	"log/slog"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/ringmaster/ringmaster/actors/fault"
	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// env is what the owner shares with its parts.
type env struct {
	cfg Config
	// now is the time of the newest tick.
	now int64
}

func (e *env) observe(event Event) {
	if e.cfg.Observe != nil {
		e.cfg.Observe(event)
	}
}

// owner is the actor. It passes messages to its parts, and sends the commands that they decide
// on.
type owner struct {
	*env
	// activations counts the activations of all incarnations of the actor. Replies to requests of
	// an earlier activation are ignored.
	activations *uint64
	// parts is nil while this node is not the ring owner, so no state outlives an activation.
	*parts
}

// parts is the state of an active owner. None of the parts refers to the owner.
type parts struct {
	client       *tableClient
	cluster      *clusterState
	planner      *planner
	membership   *membership
	mover        *mover
	loads        *loads
	masterships  *masterships
	upgrade      *upgrade
	distribution *distribution

	// nextCheck is when the owner next compares the reports with the table. Until busyUntil, it
	// does so more often.
	nextCheck, busyUntil int64
}

func newParts(e *env, client *tableClient) *parts {
	c := newClusterState(e)
	p := &planner{env: e, cluster: c, sizes: &sizes{env: e, cluster: c}}
	return &parts{
		client: client, cluster: c, planner: p,
		membership: &membership{
			env: e, cluster: c, attempts: map[string]attempt{}, rejections: map[string]string{},
			unregistered: map[string]bool{},
		},
		mover:        &mover{env: e, cluster: c, planner: p, knownTargets: map[protocol.GroupID]knownTarget{}},
		loads:        &loads{env: e, cluster: c, planner: p, rate: map[protocol.GroupID]float64{}, seen: map[protocol.GroupID]count{}},
		masterships:  &masterships{env: e, cluster: c, transfers: map[protocol.GroupID]*masterTransfer{}},
		upgrade:      &upgrade{env: e, cluster: c},
		distribution: &distribution{env: e, cluster: c, sent: map[string]sentTable{}},
	}
}

// Producer creates the actor. Its incarnations share only the count of activations.
func Producer(cfg Config) actor.Producer {
	cfg.Limits = cfg.Limits.withDefaults()
	cfg.Logger = cmp.Or(cfg.Logger, slog.New(slog.DiscardHandler))
	activations := new(uint64)
	return func() actor.Actor { return &owner{env: &env{cfg: cfg}, activations: activations} }
}

// Receive implements actor.Actor.
func (o *owner) Receive(ctx actor.Context) {
	switch m := ctx.Message().(type) {
	case *call.Tick:
		o.onTick(ctx, m.Now)
	case *call.MasterChanged:
		o.onMaster(ctx, m)
	case *messages.NodeReport:
		o.onReport(ctx, m)
	case *messages.TableRequest:
		if o.hasTable() && m.GetEpoch() > o.cluster.table.GetEpoch() {
			o.client.reload()
		}
	case *messages.OwnerAsk:
		if ctx.Sender() != nil {
			ctx.Respond(o.view(m))
		}
	case *answer:
		o.onAnswer(ctx, m)
	}
}

func (o *owner) active() bool { return o.parts != nil }

func (o *owner) hasTable() bool { return o.active() && o.cluster.table != nil }

// onMaster activates or deactivates the owner.
func (o *owner) onMaster(ctx actor.Context, m *call.MasterChanged) {
	if m.Partition != ring.SystemPartition || o.active() == (m.Node == o.cfg.Self) {
		return
	}
	if o.active() {
		o.observe(Event{Kind: Deactivated})
		o.cfg.Logger.Info("no longer ring owner", "master", m.Node)
		o.parts = nil
		return
	}
	*o.activations++
	root := ctx.ActorSystem().Root
	self := ctx.Self()
	o.parts = newParts(o.env, &tableClient{
		env: o.env, activation: *o.activations, deliver: func(a *answer) { root.Send(self, a) },
	})
	o.observe(Event{Kind: Activated})
	o.cfg.Logger.Info("became ring owner", "term", m.Term)
	o.client.load()
}

func (o *owner) onTick(ctx actor.Context, now int64) {
	o.now = now
	if !o.active() {
		return
	}
	o.cluster.onTick()
	if now < o.nextCheck {
		return
	}
	o.nextCheck = now + int64(o.cfg.Limits.Interval)
	if now < o.busyUntil {
		o.nextCheck = now + int64(o.cfg.Limits.Interval)/4 // nodes report more often, too
	}
	o.client.expire()
	if !o.hasTable() || o.client.stale || now-o.client.loadedAt >= int64(o.cfg.Limits.Reload) {
		o.client.load()
	}
	if o.hasTable() {
		o.cluster.noteOutages()
		o.planner.update()
		o.sendNextCommand()
		o.masterships.balance(ctx)
	}
}

// sendNextCommand sends the most urgent command that is due, if any.
func (o *owner) sendNextCommand() {
	if !o.client.mayChange() || o.client.loading != 0 {
		return
	}
	for _, due := range []func() *command{
		o.membership.registerWaiting, o.mover.settleMoves, o.mover.settleSplits, o.mover.cancelMoves,
		o.membership.forgetMembers, o.membership.updateStates,
		o.upgrade.raiseLevel, o.upgrade.finalize,
		o.mover.startMoves, o.loads.exchangeMasters, o.mover.startSplits, o.mover.endPlan,
		o.membership.removeMembers,
	} {
		if c := due(); c != nil {
			o.client.send(c)
			return
		}
	}
}

// onReport handles a node's report. An inactive owner ignores it; the next report arrives
// within a second.
func (o *owner) onReport(ctx actor.Context, m *messages.NodeReport) {
	id := m.GetMember().GetNodeId()
	if !o.active() || id == "" || !o.cluster.addReport(m) {
		return
	}
	for _, r := range m.GetReplicas() {
		o.loads.update(r)
	}
	o.masterships.settle(m)
	if !o.hasTable() {
		return
	}
	switch epoch := o.cluster.table.GetEpoch(); {
	case m.GetEpoch() < epoch:
		o.distribution.catchUp(ctx, m)
	case m.GetEpoch() > epoch:
		o.client.stale = true
	}
	switch member := m.GetMember(); {
	case o.membership.isRegistered(member):
	case o.membership.awaitsBatch(member):
		o.membership.unregistered[id] = true
	case o.client.mayChange():
		if request := o.membership.registration(member); request != nil {
			o.client.register(request)
		}
	}
}

func (o *owner) onAnswer(ctx actor.Context, a *answer) {
	switch {
	case !o.active() || a.activation != o.client.activation:
		fault.Reached(o.cfg.Faults, "the ring table answered a former ring owner")
	case a.member != nil:
		o.membership.onRegistered(a.member, a.reply)
		o.client.onRegistered(a.reply)
	case a.command != nil:
		o.client.onCommand(a.command, a.reply)
	default:
		if table := o.client.onTable(a.reply, o.cluster.table.GetEpoch()); table != nil {
			o.useTable(ctx, table)
		}
	}
}

// useTable makes a table the current one, and sends it to all members if it is new.
func (o *owner) useTable(ctx actor.Context, table *messages.Table) {
	before := o.cluster.table
	newer := !o.hasTable() || table.GetEpoch() > o.cluster.table.GetEpoch()
	o.cluster.setTable(table)
	fault.Here(o.cfg.Faults, "ringowner.tableLoaded")
	if !newer {
		return
	}
	o.observe(Event{Kind: TableLoaded, Epoch: table.GetEpoch()})
	o.membership.onNewTable()
	o.planner.update()
	if ring.SharesLogs(table) {
		// Moves and splits take several steps, each with a new table. Shared logs mean few
		// groups, so checking more often is cheap.
		o.busyUntil = o.now + 3*int64(o.cfg.Limits.Interval)
	}
	// Consequences of the change need not wait for the next interval.
	o.nextCheck = min(o.nextCheck, o.now+int64(o.cfg.Limits.Interval)/4)
	o.distribution.publish(ctx, before)
}
