package sockets

import (
	"fmt"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/access"
	"github.com/ringmaster/ringmaster/cluster/api/internal/auth"
	"github.com/ringmaster/ringmaster/cluster/api/internal/calls"
	"github.com/ringmaster/ringmaster/cluster/api/internal/dispatch"
	"github.com/ringmaster/ringmaster/cluster/api/internal/httpio"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/messages"
)

const (
	// subscriptionsMax limits the live queries, event streams and memberships of one socket.
	subscriptionsMax = 4096
	// subscriptionBytes is the memory of each, besides what the hub counts for a live query.
	subscriptionBytes = 2 << 10
)

// subscription is a request that stays open. Its methods run under the socket's lock.
type subscription interface {
	// recheck adapts the subscription to the client's new identity, or returns why it must end.
	recheck(now *access.Identity) *httpio.Problem
	// stop frees it, and sends nothing.
	stop(why cause)
}

// subscriptions are those of one socket.
type subscriptions struct {
	byID map[uint64]subscription
	// streams ends the counts toward the limit of an end user. The socket's own covers the first calls.QueriesPerStream.
	streams []func()
	// opened counts all so far.
	opened int
}

// subscribe checks the limits of a new subscription, and opens it.
func (sk *socket) subscribe(
	in *apitypes.SocketRequest, open func(*apitypes.SocketRequest) (subscription, *httpio.Problem),
) *httpio.Problem {
	subs := &sk.subscriptions
	defer subs.trimStreams()
	if p := sk.makeRoom(); p != nil {
		return p
	}
	sub, p := open(in)
	if p != nil {
		sk.cfg.Hub.Release(subscriptionBytes)
		return p
	}
	if subs.byID == nil {
		subs.byID = map[uint64]subscription{}
	}
	subs.byID[in.ID] = sub
	subs.opened++
	return nil
}

func (sk *socket) makeRoom() *httpio.Problem {
	subs := &sk.subscriptions
	switch {
	case sk.draining:
		return httpio.ShuttingDown()
	case len(subs.byID) == subscriptionsMax:
		return httpio.Overloaded(fmt.Sprintf("this socket has %d subscriptions, the limit; cancel some, or open another", subscriptionsMax))
	case len(subs.byID) == (len(subs.streams)+1)*calls.QueriesPerStream:
		uncount, p := sk.cfg.Callers.CountStream(sk.identity)
		if p != nil {
			return p
		}
		subs.streams = append(subs.streams, uncount)
	}
	if err := sk.cfg.Hub.Reserve(subscriptionBytes); err != nil {
		return httpio.ProblemOf(err, sk.cfg.Names)
	}
	return nil
}

func (subs *subscriptions) trimStreams() {
	if last := len(subs.streams) - 1; last >= 0 && len(subs.byID) <= len(subs.streams)*calls.QueriesPerStream {
		subs.streams[last]()
		subs.streams = subs.streams[:last]
	}
}

func (sk *socket) unsubscribe(id uint64, why cause) {
	subs := &sk.subscriptions
	subs.byID[id].stop(why)
	delete(subs.byID, id)
	subs.trimStreams()
	sk.cfg.Hub.Release(subscriptionBytes)
}

func (sk *socket) cancel(id uint64) *httpio.Problem {
	sub := sk.subscriptions.byID[id]
	if m, ok := sub.(*membership); ok && !m.stopped {
		m.stop(byClient) // its end follows the actor's answer
		return nil
	} else if ok || sub == nil {
		return httpio.Invalid("no open request has the id %d", id)
	}
	sk.unsubscribe(id, byClient)
	sk.sendEnd(id, nil)
	return nil
}

// ended reports the end of a subscription, unless it has ended before. p may be nil. It takes the socket's lock.
func (sk *socket) ended(id uint64, sub subscription, p *httpio.Problem) {
	sk.mu.Lock()
	defer sk.mu.Unlock()
	if sk.subscriptions.byID[id] == sub {
		sk.unsubscribe(id, byNetwork)
		sk.sendEnd(id, p)
	}
}

func (sk *socket) sendEnd(id uint64, p *httpio.Problem) {
	sk.out.send(id, &apitypes.SocketMessage{Type: apitypes.SocketEnd, Error: bodyOf(p)})
}

// permit returns a problem if a client may not call a method of an actor.
func (sk *socket) permit(i *access.Identity, actor actors.ActorID, method string) *httpio.Problem {
	if i.AllowsActor(access.Call, actor, method) {
		return nil
	}
	return sk.problemOf(auth.ForbiddenReply(i, access.Call, actor, method))
}

func (sk *socket) problemOf(r *messages.Reply) *httpio.Problem {
	return httpio.ProblemOf(httpio.ErrorOf(r), sk.cfg.Names)
}

// kindOf returns the kind of a request's actor. Permissions come first, because other problems list the names that exist.
func (sk *socket) kindOf(actor actors.ActorID) (*dispatch.Kind, *httpio.Problem) {
	if p := sk.cfg.Callers.Limits.Admit(sk.identity); p != nil {
		return nil, p
	}
	if err := actors.ValidateKey(actor.Key); err != nil {
		return nil, httpio.ProblemOf(err, sk.cfg.Names)
	}
	if p := sk.permit(sk.identity, actor, ""); p != nil && !sk.identity.AllowsActor(access.ReadState, actor, "") {
		return nil, p
	}
	kind := sk.cfg.Kinds.Get(actor.Kind)
	if kind == nil {
		return nil, httpio.NotFound(sk.cfg.Kinds.Unknown(actor.Kind))
	}
	return kind, nil
}
