package launch

import (
	"errors"
	"math/rand/v2"
	"time"

	"github.com/ringmaster/ringmaster/actors/node"
	"github.com/ringmaster/ringmaster/actors/subscription"
	"github.com/ringmaster/ringmaster/cluster/sim/internal/machine"
	"github.com/ringmaster/ringmaster/cluster/sim/internal/virtual"
	"github.com/ringmaster/ringmaster/messages"
)

// deliveryHost implements subscription.Environment for one life of a node.
type deliveryHost struct {
	h         *machine.Host
	l         *machine.Life
	scheduler *virtual.Scheduler
	endpoints map[string]*Endpoint
}

// deliver returns the function that wakes the real deliverer of a node.
func (s *Launcher) deliver(h *machine.Host, l *machine.Life) func(key string) {
	d := subscription.NewDeliverer(deliveryHost{h, l, s.fleet.Scheduler, s.Endpoints}, h.Logger(), l.Points)
	return func(key string) { h.After(l, 0, func() { d.Wake(key) }) }
}

func (d deliveryHost) Route() *messages.Route {
	return &messages.Route{NodeId: d.h.ID, ClusterId: d.h.ClusterID}
}

func (d deliveryHost) Table() *messages.Table {
	if n, ok := d.h.Program.(*node.Node); ok {
		return n.Table()
	}
	return nil
}

func (d deliveryHost) Steady() time.Duration { return time.Duration(d.h.Steady()) }

func (d deliveryHost) After(wait time.Duration, f func()) { d.h.After(d.l, wait, f) }

func (d deliveryHost) Submit(c *messages.Call, done func(*messages.Reply)) {
	d.h.Program.Submit(c, func(r *messages.Reply) { d.After(0, func() { done(r) }) })
}

// Post sends a request that arrives even if its node crashes meanwhile.
func (d deliveryHost) Post(s *messages.Subscription, event *messages.OutboundEvent, done func(error)) {
	e := d.endpoints[s.GetName()]
	if e == nil { // a subscription from a backup
		d.After(time.Second, func() { done(errors.New("no endpoint")) })
		return
	}
	d.scheduler.After(postLatency(e.Rand), func() {
		err := e.Serve(event)
		d.After(postLatency(e.Rand), func() { done(err) })
	})
}

func postLatency(r *rand.Rand) time.Duration {
	if r.IntN(100) == 0 {
		return virtual.Between(r, time.Second, 4*time.Second)
	}
	return virtual.Between(r, 100*time.Microsecond, 10*time.Millisecond)
}
