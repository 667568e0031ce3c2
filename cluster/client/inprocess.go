package client

import (
	"sync"

	"github.com/ringmaster/ringmaster/cluster/client/wire"
	"github.com/ringmaster/ringmaster/messages"
)

// Node is a node in the same process. Its methods are safe for concurrent use.
type Node interface {
	// Submit runs a call on the node that is the master for it. It owns the call from
	// then on. It calls done once, from any goroutine, possibly before Submit returns.
	Submit(call *messages.Call, done func(*messages.Reply))
	// Route returns the number of partitions, 0 while the node has no cluster, and where
	// the masters are.
	Route() *messages.Route
}

// InProcess returns a client that calls the whole cluster through a node of this
// process, without a connection. Calls wait until the node belongs to a cluster.
// [WithTLS] has no effect.
func InProcess(n Node, opts ...Option) *Client {
	c := newClient(opts)
	p := newPeer(c, "this node", true)
	p.local = &localNode{peer: p, node: n}
	c.peers.Store(&[]*peer{p})
	c.pollRoute()
	return c
}

// localNode submits calls to the node of this process.
type localNode struct {
	peer *peer
	node Node

	mu       sync.Mutex
	inflight inflight
	closed   bool
}

func (l *localNode) send(op *operation, due int64) bool {
	// The node keeps the call, so it gets a copy. Once the operation is in flight, a sweep may change it for another attempt.
	call := &messages.Call{
		Kind: op.call.GetKind(), Key: op.call.GetKey(), Method: op.call.GetMethod(), Payload: op.call.GetPayload(),
		Request: op.call.GetRequest(), TimeoutMs: op.call.GetTimeoutMs(), Query: op.call.GetQuery(),
		IdempotencyKey: op.call.GetIdempotencyKey(), Question: op.call.GetQuestion(), Partition: op.call.GetPartition(),
		MaxLagMs: op.call.GetMaxLagMs(), MinIndex: op.call.GetMinIndex(), Delete: op.call.GetDelete(), Trace: op.call.GetTrace(),
		KeyAlias: op.call.GetKeyAlias(), Follow: op.call.GetFollow(),
	}
	l.mu.Lock()
	if l.closed {
		l.mu.Unlock()
		return false
	}
	id := l.inflight.put(op, due)
	l.mu.Unlock()
	call.Id = id
	l.node.Submit(call, func(r *messages.Reply) {
		l.mu.Lock()
		op := l.inflight.take(id)
		l.mu.Unlock()
		if op != nil {
			l.peer.client.settle(op, l.peer, wire.CheckReplay(r))
		}
	})
	return true
}

func (l *localNode) takeOverdue(now int64) []*operation {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.inflight.takeOverdue(now)
}

// abandon removes all calls and accepts no more.
func (l *localNode) abandon() []*operation {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.closed = true
	return l.inflight.takeAll()
}

// pollRoute reads the number of partitions from the node of this process, while it is
// unknown.
func (c *Client) pollRoute() {
	if c.partitions.Load() != 0 {
		return
	}
	for _, p := range *c.peers.Load() {
		if p.local != nil {
			c.learnPartitions(p.local.node.Route())
		}
	}
}
