package sockets

import (
	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/access"
	"github.com/ringmaster/ringmaster/cluster/api/internal/auth"
	"github.com/ringmaster/ringmaster/cluster/api/internal/calls"
	"github.com/ringmaster/ringmaster/cluster/api/internal/dispatch"
	"github.com/ringmaster/ringmaster/cluster/api/internal/httpio"
	"github.com/ringmaster/ringmaster/cluster/api/internal/hub"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/messages"
)

// digestBytesMax is more than the text of any digest.
const digestBytesMax = 128

// liveQuery is a subscription to the replies of a query. It has no queue: the writer takes the newest reply when it gets to it.
type liveQuery struct {
	socket *socket
	id     uint64
	method *dispatch.Method
	call   *messages.Call
	// subscriber runs the query as caller. It is nil after stop.
	caller     *access.Identity
	subscriber *hub.Subscriber
	// known is the digest of the client's reply. The writer owns it.
	known string
}

func (sk *socket) openLive(in *apitypes.SocketRequest) (subscription, *httpio.Problem) {
	query := &apitypes.BatchCall{Kind: in.Kind, Key: in.Key, Method: in.Method, Request: in.Request}
	method, call, p := sk.cfg.Batches.Validate(sk.identity, query)
	switch {
	case p != nil:
	case !method.Query:
		p = httpio.Invalid("%s", calls.NotAQuery(method))
	case len(in.Digest) > digestBytesMax:
		p = httpio.Invalid("the digest has %d bytes; send that of an earlier value, or none", len(in.Digest))
	case sk.subscriptions.opened%calls.QueriesPerStream == 0 || !sk.cfg.Hub.Follows(call): // as in POST /v1/live
		p = sk.cfg.Callers.Limits.Admit(sk.identity)
	}
	if p != nil {
		return nil, p
	}
	q := &liveQuery{socket: sk, id: in.ID, method: method, call: call, known: in.Digest}
	return q, q.follow(sk.identity)
}

func (q *liveQuery) follow(caller *access.Identity) *httpio.Problem {
	auth.SetCaller(q.call, caller)
	subscriber, err := q.socket.cfg.Hub.Subscribe(q.call)
	if err != nil {
		return httpio.ProblemOf(err, q.socket.cfg.Names)
	}
	q.caller, q.subscriber = caller, subscriber
	q.wake()
	return nil
}

func (q *liveQuery) recheck(now *access.Identity) *httpio.Problem {
	p := q.socket.permit(now, actors.ActorID{Kind: q.call.GetKind(), Key: q.call.GetKey()}, q.call.GetMethod())
	if p != nil || auth.SameCaller(q.caller, now) {
		return p
	}
	q.stop(byClient)
	return q.follow(now)
}

func (q *liveQuery) stop(cause) {
	if q.subscriber != nil {
		q.subscriber.Close()
		q.subscriber = nil
	}
}

func (q *liveQuery) wake() { q.socket.out.do(q.write) }

func (q *liveQuery) take() (*hub.Value, *actors.Error) {
	q.socket.mu.Lock()
	defer q.socket.mu.Unlock()
	if q.subscriber == nil {
		return nil, nil
	}
	v, err := q.subscriber.Take(q.wake)
	return v, auth.RedactError(auth.HidesErrors(q.socket.identity, q.call), err)
}

func (q *liveQuery) write() {
	var err error
	switch v, ended := q.take(); {
	case ended != nil:
		err = ended
	case v == nil:
		return
	default:
		err = q.writeValue(v)
	}
	if err != nil {
		q.socket.ended(q.id, q, httpio.ProblemOf(err, q.socket.cfg.Names))
		return
	}
	q.wake() // the hub wakes only a subscriber that has found nothing to take
}

func (q *liveQuery) writeValue(v *hub.Value) (err error) {
	message := &apitypes.SocketMessage{Type: apitypes.SocketValue, Digest: calls.DigestText(v)}
	var reply []byte
	if v.Reply.GetCode() != messages.Code_CODE_OK {
		message.Error = bodyOf(q.socket.problemOf(v.Reply))
	} else if message.Digest != q.known {
		reply, err = calls.ValueJSON(q.method, v)
	}
	if err == nil {
		q.known = message.Digest
		q.socket.writeWithReply(q.id, encode(message), reply)
	}
	return err
}
