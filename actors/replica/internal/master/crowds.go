package master

import (
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/internal/guard"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/messages"
)

// crowds sends the transactions of crowded actors through gates. An actor is crowded from when one of its transactions
// keeps losing conflicts, until the gate no longer makes them wait. No other actor pays for a gate.
type crowds struct {
	env    *shared.Env
	ledger *ledger
	runner *runner
	gates  *gates
	// visits has those that wait, and those that stopped since the last tick.
	visits []*visit
	// receivers has the tags of the crowded receivers; see crowded_receivers.go.
	receivers map[uint32]crowdedReceiver
}

// crowd is the state of a crowded actor.
type crowd struct {
	// The turns of method pass its gate at the master of partition, up to the tick until. method may be nil.
	method           *actors.Method
	partition, until uint64
	// waiting counts the actor's turns at gates. send is the one that handles a send, or nil.
	waiting int
	send    *visit
}

// visit is the way of a turn through a gate.
type visit struct {
	crowds *crowds
	act    *activation
	// turns starts with that turn. If it handles a send, the actor's later sends follow, which must not overtake it. It is
	// nil after the wait.
	turns         []*turn
	gate          string
	partition, id uint64
	receiver      uint32 // 0 at the gate of a method
	inside        bool
	conflicts     uint32
	reply         *messages.Reply
}

const (
	// crowdedAfter is a number of conflicts that a transaction of two actors hardly ever loses.
	crowdedAfter = 3
	// crowdedFor is how long an actor stays crowded without a conflict or a wait.
	crowdedFor = time.Second
	// gateWaitMax is how long a turn without a deadline waits, before it runs without its gate.
	gateWaitMax = time.Minute
)

// waits reports whether turns of the actor are at a gate. c may be nil.
func (c *crowd) waits() bool { return c != nil && c.waiting > 0 }

func (cs *crowds) crowdedUntil() uint64 {
	return cs.env.Tick + uint64(crowdedFor/cs.env.Cfg.Limits.Tick)
}

// lostConflict notes that the first turn of a transaction is about to run again.
func (cs *crowds) lostConflict(p *preparedTurn) {
	a, t := p.act, p.turn
	t.conflicts++
	if t.visit != nil {
		t.visit.conflicts++
	}
	if t.conflicts < crowdedAfter {
		return
	}
	if t.receiver != 0 {
		t.leaveGate() // its cycles pass through the gates of several receivers
	}
	if a.crowd == nil {
		a.crowd = &crowd{}
	}
	a.crowd.method = t.Method
	a.crowd.partition = cs.env.Cfg.PartitionOf(a.ID.Kind, t.Name())
	if !t.logged {
		a.crowd.partition = cs.env.Group.First() // a round trip takes longer than a local transaction
	}
	a.crowd.until = cs.crowdedUntil()
}

// divert moves the turns that must pass the gate out of the queue of a crowded actor that is about to run.
func (cs *crowds) divert(a *activation) {
	c := a.crowd
	if !c.waits() && cs.env.Tick > c.until {
		a.crowd = nil
		return
	}
	sendStays := false
	a.queue = slices.DeleteFunc(a.queue, func(t *turn) bool {
		isSend := !t.mayOvertake(guard.Crowd)
		if isSend && c.send != nil {
			c.send.turns = append(c.send.turns, t)
			return true
		}
		// A queued timer has no method yet, so only its conflicts show that it needs the gate.
		ofMethod := c.method != nil && (t.Method == c.method || t.conflicts >= crowdedAfter)
		needsGate := t.subjectTo(guard.Crowd) && t.visit == nil && (ofMethod || t.receiver != 0)
		// A send stays behind one that stays. If that one had to run again, it would join the visit behind its successor.
		if !needsGate || (isSend && sendStays) {
			sendStays = sendStays || isSend
			return false
		}
		if cs.tooSlowFor(t) {
			cs.runner.refuseCall(t, messages.Bottleneck_BOTTLENECK_UNSPECIFIED)
		} else {
			cs.sendToGate(a, t)
		}
		return true
	})
}

func (cs *crowds) sendToGate(a *activation, t *turn) {
	c := a.crowd
	t.visit = &visit{crowds: cs, act: a, turns: []*turn{t}, receiver: t.receiver, id: cs.env.Cfg.Rand.Uint64()}
	if t.receiver != 0 {
		t.visit.gate = gateOfReceiver(t.receiver)
		t.visit.partition = cs.env.Group.First()
	} else {
		t.visit.gate = c.method.String()
		t.visit.partition = c.partition
	}
	cs.visits = append(cs.visits, t.visit)
	c.waiting++
	if t.Delivery != nil {
		c.send = t.visit
	}
	if t.began == 0 {
		t.began, _ = cs.env.Cfg.ClusterTime() // the gate admits the oldest first
	}
	cs.runner.contention.beginWait(t)
	t.visit.ask()
}

func (v *visit) ask() {
	env, t := v.crowds.env, v.turns[0]
	ask := &messages.EnterGate{Gate: v.gate, Id: v.id, Began: t.began}
	if t.deadline != 0 {
		// Under lasting overload, each transaction waits about this long. It needs the rest of its time for its sends and commits.
		// With slow receivers it needs more.
		left, _ := t.waitLeft(env)
		wait := min(t.timeLeft(env)/2, left-v.crowds.receivers[v.receiver].took)
		ask.WaitMs = uint32(max(wait.Milliseconds(), 1)) // 0 means no limit
	}
	env.Cfg.Submit(&messages.Call{
		Question:  &messages.Question{Question: &messages.Question_EnterGate{EnterGate: ask}},
		Partition: v.partition, TimeoutMs: uint32(gateWaitMax.Milliseconds()), Elsewhere: true,
	}, func(reply *messages.Reply) {
		v.reply = reply
		env.Post(v)
	})
}

// Deliver implements Result. It takes the gate's answer.
func (v *visit) Deliver() {
	cs, a := v.crowds, v.act
	code := v.reply.GetCode()
	v.inside = code == messages.Code_CODE_OK
	if cs.runner.closed {
		v.leave() // drop has answered the turns
		return
	}
	if code == messages.Code_CODE_CONFLICT {
		v.ask() // the gate has dismissed all that waited, to lose those of dead nodes
		return
	}
	turns := v.turns
	v.turns = nil
	a.crowd.waiting--
	if a.crowd.send == v {
		a.crowd.send = nil
	}
	if entered := (&messages.GateEntered{}); proto.Unmarshal(v.reply.GetPayload(), entered) == nil && entered.GetWaited() {
		// A receiver's gate makes each handler run twice. After a short stall, brief waits would keep it for as long as the load lasts.
		if v.receiver == 0 || cs.env.Cfg.Steady()-turns[0].waitsSince > int64(crowdedWait/2) {
			v.prolong()
		}
		cs.ledger.congestion.exclude(turns[0].req) // the wait says nothing about the window
	}
	// After any other error, the turn runs without its gate, which affects only speed.
	if turns[0].deadline != 0 && code == messages.Code_CODE_OVERLOADED {
		if v.receiver != 0 {
			v.prolong()
		}
		cs.runner.refuseCall(turns[0], messages.Bottleneck_BOTTLENECK_UNSPECIFIED)
	} else if cs.tooSlowFor(turns[0]) { // on a congested loop, even the way through an open gate takes long
		cs.runner.refuseCall(turns[0], messages.Bottleneck_BOTTLENECK_UNSPECIFIED)
	} else if turns[0].Delivery != nil {
		a.requeue(turns) // later sends may have arrived
	} else {
		a.queue = append(a.queue, turns...)
	}
	cs.runner.startOrIdle(a)
}

// prolong keeps the gate in use.
func (v *visit) prolong() {
	if v.receiver != 0 {
		v.crowds.prolongReceiver(v.receiver)
	} else {
		v.act.crowd.until = v.crowds.crowdedUntil()
	}
}

// leave frees the place of a turn that has ended. v may be nil.
func (v *visit) leave() {
	if v == nil || !v.inside {
		return
	}
	v.inside = false
	ask := &messages.LeaveGate{Gate: v.gate, Id: v.id, Conflicts: v.conflicts}
	v.crowds.env.Cfg.Submit(&messages.Call{
		Question: &messages.Question{Question: &messages.Question_LeaveGate{LeaveGate: ask}}, Partition: v.partition, Elsewhere: true,
	}, func(*messages.Reply) {})
}

func (cs *crowds) ticked() {
	cs.visits = slices.DeleteFunc(cs.visits, func(v *visit) bool { return v.turns == nil })
	for _, v := range cs.visits {
		cs.ledger.congestion.excludeAfter(briefTime, v.turns[0].req)
	}
	cs.forgetReceivers()
}

// waitingRequests counts the requests at gates.
func (cs *crowds) waitingRequests() (n int) {
	for _, v := range cs.visits {
		for _, t := range v.turns {
			n += 1 + len(t.again)
		}
	}
	return n
}

// drop redirects the requests at gates.
func (cs *crowds) drop() {
	for _, v := range cs.visits {
		for _, t := range v.turns {
			cs.ledger.abandon(t, cs.ledger.notMaster())
		}
	}
}
