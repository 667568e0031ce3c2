package ringowner

import (
	"log/slog"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/internal/group"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/messages"
)

// owner is the actor. It has no state while it is not active.
type owner struct {
	cfg Config
	ctx actor.Context
	now int64
	// nextCheck is when the owner next compares the reports with the table.
	nextCheck int64

	activity
	latestTable
	requests
	membership

	balance         balance
	loads           loads
	goal            *goal
	knownTargets    map[group.ID]knownTarget
	replicaShortage replicaShortage
	// upgradeSeen is when the wait for the end of an upgrade was last recorded; 0: no
	// upgrade is in progress.
	upgradeSeen int64
}

// activity records whether, and since when, this node is the ring owner.
type activity struct {
	active bool
	// activations counts the activations of all incarnations of the actor; activation is
	// the current one. Replies to requests of an earlier one are ignored.
	activations *uint64
	activation  uint64
	// activeSince is when the node became the owner. justActive is set until the next
	// tick.
	activeSince int64
	justActive  bool
}

// Producer creates the actor. Its incarnations share only the count of activations.
func Producer(cfg Config) actor.Producer {
	cfg.Limits = cfg.Limits.withDefaults()
	if cfg.Logger == nil {
		cfg.Logger = slog.New(slog.DiscardHandler)
	}
	activations := new(uint64)
	return func() actor.Actor { return &owner{cfg: cfg, activity: activity{activations: activations}} }
}

// Receive implements actor.Actor.
func (o *owner) Receive(ctx actor.Context) {
	o.ctx = ctx
	switch m := ctx.Message().(type) {
	case *call.Tick:
		o.onTick(m.Now)
	case *call.MasterChanged:
		o.onMaster(m)
	case *messages.NodeReport:
		o.onReport(m)
	case *messages.TableRequest:
		o.onNewer(m)
	case *messages.OwnerAsk:
		o.onAsk(m)
	case *answer:
		o.onAnswer(m)
	}
}

// onMaster activates or deactivates the owner.
func (o *owner) onMaster(m *call.MasterChanged) {
	if m.Partition != ring.SystemPartition || o.active == (m.Node == o.cfg.Self) {
		return
	}
	if o.active {
		o.observe(Event{Kind: Deactivated})
		o.cfg.Logger.Info("no longer ring owner", "master", m.Node)
		*o = owner{cfg: o.cfg, ctx: o.ctx, now: o.now, activity: activity{activations: o.activations}}
		return
	}
	*o.activations++
	o.active, o.activation = true, *o.activations
	o.reports = map[string]*report{}
	o.balance = newBalance()
	o.activeSince, o.justActive = o.now, true
	o.contacts, o.justReported, o.knownTargets = map[string]*contact{}, nil, map[group.ID]knownTarget{}
	o.loads = loads{rate: map[group.ID]float64{}, seen: map[group.ID]count{}}
	o.observe(Event{Kind: Activated})
	o.cfg.Logger.Info("became ring owner", "term", m.Term)
	o.load()
}

func (o *owner) onTick(now int64) {
	o.now = now
	o.refreshReportTimes()
	if o.justActive {
		o.activeSince, o.justActive = now, false // the previous tick may be long ago
	}
	if !o.active || now < o.nextCheck {
		return
	}
	o.nextCheck = now + int64(o.cfg.Limits.Interval)
	if now < o.busyUntil {
		o.nextCheck = now + int64(o.cfg.Limits.Interval)/4 // nodes report more often, too
	}
	// A reply that never arrived counts as an error. Twice the timeout leaves time for the reply to a timed-out call.
	lost := now - int64(2*o.cfg.Limits.CallTimeout)
	if o.loading != 0 && o.loading < lost {
		o.loading = 0
	}
	if o.registering != 0 && o.registering < lost {
		o.registering = 0
	}
	if o.pending != nil && o.pending.at < lost {
		o.pending, o.stale = nil, true
	}
	if o.table == nil || o.stale || now-o.loadedAt >= int64(o.cfg.Limits.Reload) {
		o.load()
	}
	if o.table != nil {
		o.sendNextCommand()
		o.balanceMasters()
	}
}

func (o *owner) observe(e Event) {
	if o.cfg.Observe != nil {
		o.cfg.Observe(e)
	}
}
