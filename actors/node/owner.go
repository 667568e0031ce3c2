package node

import (
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/ringmaster/ringmaster/actors/ringowner"
	"github.com/ringmaster/ringmaster/messages"
)

// ownerAsksMax limits the pending questions to the ring owner, which pile up while it does not
// answer.
const ownerAsksMax = 256

// ownerTimeoutSeconds is the timeout of a question to the ring owner. It leaves time for an
// election.
const ownerTimeoutSeconds = 3

// ownerRequest is a question to the ring owner. reply is called once, on the loop.
type ownerRequest struct {
	plan  bool
	reply func(*messages.OwnerView, error)
}

// ownerAsk is a pending question.
type ownerAsk struct {
	*ownerRequest
	expires uint64 // tick
}

// ownerQuestions are the pending questions to the ring owner.
type ownerQuestions struct {
	view  *view
	clock *clock

	pending map[uint64]ownerAsk
	lastID  uint64
}

// Owner asks the ring owner for its view of the cluster, on whichever node it is. With plan it
// also returns the moves that would balance everything. reply is called once, on the loop, with
// an error if there is no answer within a few seconds.
func (n *Node) Owner(plan bool, reply func(*messages.OwnerView, error)) {
	n.send(&ownerRequest{plan, reply})
}

func (q *ownerQuestions) ask(ctx actor.Context, m *ownerRequest) {
	owner := q.view.owner()
	switch {
	case owner == "":
		m.reply(nil, errors.New("there is no ring owner: the system partition has no master; see 'ringmaster status'"))
	case len(q.pending) >= ownerAsksMax:
		m.reply(nil, fmt.Errorf("too many pending requests to the ring owner (%d); retry in a second", len(q.pending)))
	default:
		q.lastID++
		q.pending[q.lastID] = ownerAsk{m, q.clock.number + ownerTimeoutSeconds*q.clock.perSecond}
		ctx.Request(actor.NewPID(owner, ringowner.Name), &messages.OwnerAsk{Id: q.lastID, Plan: m.plan})
	}
}

func (q *ownerQuestions) onReply(m *messages.OwnerView) {
	ask, ok := q.pending[m.GetId()]
	if !ok {
		return
	}
	delete(q.pending, m.GetId())
	if !m.GetOwner() {
		ask.reply(nil, errors.New("the ring owner is changing or waits for reports; retry in a few seconds"))
		return
	}
	ask.reply(m, nil)
}

// expire ends questions that are not answered in time.
func (q *ownerQuestions) expire() {
	for _, id := range slices.Sorted(maps.Keys(q.pending)) {
		if ask := q.pending[id]; q.clock.number >= ask.expires {
			delete(q.pending, id)
			ask.reply(nil,
				fmt.Errorf("the ring owner, %s, did not answer within %d s; retry", q.view.nameOf(q.view.owner()), ownerTimeoutSeconds))
		}
	}
}
