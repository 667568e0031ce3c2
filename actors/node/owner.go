package node

import (
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/ringmaster/ringmaster/actors/ring"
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
	ownerAsks  map[uint64]ownerAsk
	ownerAsked uint64
}

// Owner asks the ring owner for its view of the cluster, on whichever node it is. With plan it
// also returns the moves that would balance everything. reply is called once, on the loop, with
// an error if there is no answer within a few seconds.
func (n *Node) Owner(plan bool, reply func(*messages.OwnerView, error)) {
	n.root.Send(n.pid, &ownerRequest{plan, reply})
}

// onRingChanged informs the owner that there is a newer table.
func (r *root) onRingChanged(ctx actor.Context, m *ringChanged) {
	if owner := r.masterOf(ring.SystemPartition).node; owner != "" && m.epoch > r.table.GetEpoch() {
		ctx.Send(actor.NewPID(owner, ringowner.Name), &messages.TableRequest{Epoch: m.epoch})
	}
}

func (r *root) onOwnerRequest(ctx actor.Context, m *ownerRequest) {
	owner := r.masterOf(ring.SystemPartition).node
	switch {
	case owner == "":
		m.reply(nil, errors.New("there is no ring owner: the system partition has no master; see 'ringmaster status'"))
	case len(r.ownerAsks) >= ownerAsksMax:
		m.reply(nil, fmt.Errorf("too many pending requests to the ring owner (%d); retry in a second", len(r.ownerAsks)))
	default:
		r.ownerAsked++
		r.ownerAsks[r.ownerAsked] = ownerAsk{m, r.number + ownerTimeoutSeconds*r.ticksPerSecond()}
		ctx.Request(actor.NewPID(owner, ringowner.Name), &messages.OwnerAsk{Id: r.ownerAsked, Plan: m.plan})
	}
}

func (r *root) onOwnerView(m *messages.OwnerView) {
	if m.GetId() == 0 {
		r.onHealth(m)
		return
	}
	ask, ok := r.ownerAsks[m.GetId()]
	if !ok {
		return
	}
	delete(r.ownerAsks, m.GetId())
	if !m.GetOwner() {
		ask.reply(nil, errors.New("the ring owner is changing; retry in a few seconds"))
		return
	}
	ask.reply(m, nil)
}

// expireOwnerAsks ends questions that are not answered in time.
func (r *root) expireOwnerAsks() {
	for _, id := range slices.Sorted(maps.Keys(r.ownerAsks)) {
		if ask := r.ownerAsks[id]; r.number >= ask.expires {
			delete(r.ownerAsks, id)
			ask.reply(nil, fmt.Errorf("the ring owner, %s, did not answer within %d s; retry", r.nameOf(r.masterOf(ring.SystemPartition).node), ownerTimeoutSeconds))
		}
	}
}
