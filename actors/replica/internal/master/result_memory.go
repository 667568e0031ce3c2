package master

import (
	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/replica/turns"
)

// This is the master's side of turns.ResultMemory: a large result counts until its request is answered, and an actor whose batch
// has found no memory waits in a queue.

// resultBytesMin keeps a small Limits.UnwrittenBytes from running large turns one at a time.
const resultBytesMin = 8 << 20

func newResultMemory(node *shared.Node) *turns.ResultMemory {
	return &turns.ResultMemory{Limit: func() int { return max(node.Within(node.Cfg.Limits.UnwrittenBytes), resultBytesMin) }}
}

// takeResultBytes passes the memory of a result to its request. A prepared turn waits for other turns, which may need that
// memory. So it has its own limit, and counts here again once it is decided.
func (l *ledger) takeResultBytes(t *turn, done *turns.Turn) {
	l.results.Add(-done.ResultBytes)
	if len(done.Effects.Atomic) > 0 {
		t.size.prepared = done.ResultBytes
	} else {
		l.holdResult(t.req, done.ResultBytes)
	}
	done.ResultBytes = 0
}

func (l *ledger) holdResult(req *call.Request, bytes int) {
	req.ResultBytes += bytes
	l.results.Add(bytes)
}

// returnResult frees the result of a request that has ended.
func (l *ledger) returnResult(req *call.Request) {
	if req.ResultBytes > 0 {
		l.holdResult(req, -req.ResultBytes)
		l.env.Wake() // actors may wait for it
	}
}

// awaitResultMemory queues an actor whose next result needs some bytes.
func (rn *runner) awaitResultMemory(a *activation, bytes int) {
	a.needsBytes = bytes
	rn.behindResults = append(rn.behindResults, a)
}

// startBehindResults starts as many waiting actors as there is room for.
func (rn *runner) startBehindResults() {
	if len(rn.behindResults) == 0 {
		return
	}
	for room := rn.ledger.results.Room(); room > 0 && len(rn.behindResults) > 0; {
		a := rn.behindResults[0]
		rn.behindResults[0], rn.behindResults = nil, rn.behindResults[1:]
		room -= a.needsBytes
		a.needsBytes = 0
		rn.start(a)
	}
}
