package mistakes

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/consistency"
	"github.com/ringmaster/ringmaster/cluster/sim"
	"github.com/ringmaster/ringmaster/examples/bank"
	"github.com/ringmaster/ringmaster/examples/bank/bankpb"
	"github.com/ringmaster/ringmaster/examples/checks"
	"github.com/ringmaster/ringmaster/examples/checks/checkspb"
	"github.com/ringmaster/ringmaster/examples/counter"
	"github.com/ringmaster/ringmaster/examples/limiter"
	"github.com/ringmaster/ringmaster/examples/lock"
	"github.com/ringmaster/ringmaster/examples/lock/lockpb"
	"github.com/ringmaster/ringmaster/examples/register"
	"github.com/ringmaster/ringmaster/examples/room"
	"github.com/ringmaster/ringmaster/examples/room/roompb"
	"github.com/ringmaster/ringmaster/examples/shop"
	"github.com/ringmaster/ringmaster/examples/workflow"
	"github.com/ringmaster/ringmaster/examples/workflow/workflowpb"
	"github.com/ringmaster/ringmaster/internal/dev/mistakes/testdata/venue"
	"github.com/ringmaster/ringmaster/internal/dev/mistakes/testdata/venuepb"
)

// program is some kinds that work together, and the guarantees that their author would check.
type program struct {
	behaviors  []*actors.Behavior
	guarantees func(w *sim.World)
}

func programs() []program {
	of := func(b ...*actors.Behavior) []*actors.Behavior { return b }
	return []program{
		{venue.Shop(), shopGuarantees},
		{venue.Game(), gameGuarantees},
		{venue.Courses(), always("course", func(c *venuepb.Course, timers int) bool {
			free := int(c.Seats) - len(c.Booked) - len(c.Offered)
			return unique(slices.Concat(c.Booked, c.Offered, c.Waiting)) &&
				(free == 0 || (free > 0 && len(c.Waiting) == 0)) && timers == len(c.Offered)
		})},
		{of(bank.Behavior()), bankGuarantees},
		{of(workflow.Order(workflow.UpTo(0)), workflow.Stock()), workflowGuarantees},
		{of(lock.Behavior()), always("lock", func(l *lockpb.Lock, timers int) bool { return timers == min(1, len(l.Owner)) })},
		{of(room.Behavior()), always("room", func(r *roompb.Room, _ int) bool { return unique(r.Members) })},
		{of(checks.Set()), always("set", func(s *checkspb.Set, _ int) bool { return unique(s.Elements) })},
		{of(shop.Cart(), shop.Product()), nil},
		{of(checks.List()), nil},
		{of(checks.Relay()), nil},
		{of(checks.Alarm()), nil},
		{of(counter.Behavior()), nil},
		{of(limiter.Behavior()), nil},
		{of(register.Behavior()), nil},
	}
}

func unique[T cmp.Ordered](list []T) bool {
	return len(slices.Compact(slices.Sorted(slices.Values(list)))) == len(list)
}

// each checks the state and the number of timers of all actors of a kind.
func each[S proto.Message](c *sim.Client, kind string, valid func(state S, timers int) bool) error {
	for a, err := range actors.List(c.Context(), c, kind, "") {
		if err != nil {
			return err
		}
		state, stored, err := actors.Inspect[S](c.Context(), c, kind, a.GetKey())
		if err != nil {
			return err
		}
		if !valid(state, len(stored.GetTimers())) {
			return fmt.Errorf("%s/%s is {%v} with %d timers", kind, a.GetKey(), state, len(stored.GetTimers()))
		}
	}
	return nil
}

func always[S proto.Message](kind string, valid func(state S, timers int) bool) func(*sim.World) {
	return func(w *sim.World) {
		w.Invariant("each "+kind+" is valid", 3*time.Second, func(c *sim.Client) error { return each(c, kind, valid) })
	}
}

func balanced(difference int64) error {
	if difference != 0 {
		return fmt.Errorf("the totals differ by %d", difference)
	}
	return nil
}

func shopGuarantees(w *sim.World) {
	w.Finally("purchases end, and what is sold is paid once", func(c *sim.Client) error {
		var unpaid int64
		err := cmp.Or(each(c, "ware", func(w *venuepb.Ware, _ int) bool {
			unpaid += w.Sold
			return w.Free+w.Sold == w.Supplied
		}), each(c, "purchase", func(p *venuepb.Purchase, _ int) bool {
			for _, l := range p.Cart.Lines {
				unpaid -= l.Quantity * int64(p.Payments)
			}
			return p.Status != "holding" && (p.Status == "paid") == (p.Payments == 1)
		}))
		return cmp.Or(err, balanced(unpaid))
	})
}

func gameGuarantees(w *sim.World) {
	w.Finally("each win counts once", func(c *sim.Client) error {
		var extra int64
		err := cmp.Or(each(c, "player", func(p *venuepb.Player, _ int) bool {
			extra += int64(p.Wins + p.Walkovers)
			return true
		}), each(c, "match", func(m *venuepb.Match, _ int) bool {
			if m.Winner != "" {
				extra--
			}
			return unique(m.Players)
		}))
		return cmp.Or(err, balanced(extra))
	})
}

func bankGuarantees(w *sim.World) {
	w.Finally("money is conserved", func(c *sim.Client) error {
		var least, most, sum int64
		for _, r := range w.History().Sum("account", "Open", func(op *consistency.Op) int64 {
			var m bankpb.OpenRequest
			proto.Unmarshal(op.Payload, &m)
			return min(max(m.Deposit, 0), 1e12)
		}) {
			least, most = least+r.Least, most+r.Most
		}
		err := each(c, "account", func(a *bankpb.Account, _ int) bool { sum += a.Balance; return true })
		return cmp.Or(err, balanced(sum-min(max(sum, least), most)))
	})
}

func workflowGuarantees(w *sim.World) {
	const refunding = workflowpb.Stage_STAGE_REFUNDING
	always("order", func(o *workflowpb.Order, timers int) bool {
		refunded := slices.Contains(o.Trail, refunding)
		return slices.IsSorted(o.Trail) && unique(o.Trail) && (o.Stage <= refunding || timers == 0) &&
			(!refunded || o.Stage != workflowpb.Stage_STAGE_SHIPPED)
	})(w)
	w.Finally("only open orders have reservations", func(c *sim.Client) error {
		var reserved int64
		err := cmp.Or(each(c, "stock", func(s *workflowpb.Stock, _ int) bool {
			reserved += s.Reserved
			return true
		}), each(c, "order", func(o *workflowpb.Order, _ int) bool {
			if o.Stage == refunding {
				reserved -= o.Quantity
			}
			return true
		}))
		return cmp.Or(err, balanced(reserved))
	})
}
