package labs

import (
	"math/rand/v2"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/emptypb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/consistency"
	"github.com/ringmaster/ringmaster/cluster/sim"
)

// ordersEach is how many meals each of the three clients orders.
const ordersEach = 20

// linearizability counts meals twice: in a variable that every node keeps, and in an actor.
func linearizability(s *stage) {
	s.say("3 clients, each at its own node, order %d meals each", ordersEach)
	v := &sharedVariable{w: s.w, travel: 5 * time.Millisecond}
	ops := v.serve(s)
	s.say("first, each node counts in a variable and sends the new value to the others")
	s.say("after %d meals, the nodes' variables are %d, %d and %d", 3*ordersEach, v.values[0], v.values[1], v.values[2])
	checker := consistency.NewChecker(s.behavior)
	s.verdict(checker, ops)

	s.say("now an actor counts: its master runs one command after the other")
	begin := len(s.w.History().Ops())
	done := 0
	for node := range 3 {
		s.w.Go(func(c *sim.Client) {
			c.Typical()
			c.Only(node)
			for range ordersEach {
				order(c, "rome")
				c.Sleep(time.Duration(c.Rand().IntN(20)) * time.Millisecond)
			}
			done++
		})
	}
	s.until(func() bool { return done == 3 })
	c := s.w.Client()
	c.Typical()
	n, _ := meals.Call(c.Context(), c, "rome", &emptypb.Empty{})
	s.say("after %d meals, the actor says %d", 3*ordersEach, n.GetValue())
	s.verdict(checker, s.w.History().Ops()[begin:])
}

// verdict checks a history for linearizability.
func (s *stage) verdict(checker *consistency.Checker, ops []*consistency.Op) {
	v, err := checker.Check(ops)
	switch {
	case err != nil:
		s.say("the history cannot be checked: %v", err)
	case v.OK:
		s.say("linearizable: one order of the %d calls explains every answer", len(ops))
	default:
		last, odd := v.Stuck(ops)
		s.say("not linearizable: no order of the %d calls explains their answers", len(ops))
		if last != nil && len(odd) > 0 {
			s.say("  after client %d got %s, client %d got %s", last.Client+1, last.Answer(), odd[0].Client+1, odd[0].Answer())
		}
	}
}

// sharedVariable is the textbook's variable on three nodes: each node changes its own copy
// and sends the result to the others.
type sharedVariable struct {
	w       *sim.World
	travel  time.Duration
	values  [3]int64
	history consistency.History
}

// serve lets one client per node order its meals and returns the history.
func (v *sharedVariable) serve(s *stage) []*consistency.Op {
	method, _ := s.behavior.Method("Cook")
	actor := actors.ActorID{Kind: "kitchen", Key: "variable"}
	done := 0
	for node := range 3 {
		s.w.Go(func(c *sim.Client) {
			for range ordersEach {
				request, _ := proto.Marshal(wrapperspb.String("soup"))
				op := v.history.Begin(node, actor, method, request, int64(v.w.Now()))
				c.Sleep(time.Millisecond)
				v.values[node]++
				value := v.values[node]
				op.Reply, _ = proto.Marshal(wrapperspb.Int64(value))
				v.history.End(op, consistency.Acked, int64(v.w.Now()))
				v.send(node, value, c.Rand())
				c.Sleep(time.Duration(c.Rand().IntN(20)) * time.Millisecond)
			}
			done++
		})
	}
	s.until(func() bool { return done == 3 })
	s.wait(time.Second)
	return v.history.Ops()
}

// send overwrites the other nodes' copies after the message's travel time.
func (v *sharedVariable) send(from int, value int64, r *rand.Rand) {
	for to := range v.values {
		if to == from {
			continue
		}
		after := v.travel + time.Duration(r.IntN(10))*time.Millisecond
		v.w.Go(func(c *sim.Client) {
			c.Sleep(after)
			v.values[to] = value
		})
	}
}
