package live

import (
	"bytes"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/messages"
)

// queryKey holds everything that a handler sees of a call.
type queryKey struct {
	actor                           actors.ActorID
	method, payload, caller, claims string
	// hasClaims distinguishes empty claims from claims that an older node has dropped.
	hasClaims bool
}

func keyOf(c *messages.Call) queryKey {
	claims, err := proto.MarshalOptions{Deterministic: true}.Marshal(c.GetClaims())
	shared.Invariant(err == nil, "marshal the claims of a caller: %v", err)
	return queryKey{
		actor: actors.ActorID{Kind: c.GetKind(), Key: c.GetKey()}, method: c.GetMethod(), payload: string(c.GetPayload()),
		caller: c.GetCaller(), claims: string(claims), hasClaims: c.GetClaims() != nil,
	}
}

// query is one live query: the state that the long polls with one key share.
//
//	its value is current  if index >= actor.changed, or with untilTimers index >= actor.timersChanged
//	!(due && running)     a query has at most one round, queued or running
//	p.needsRound <= rounds + 1   for each p in longPolls
type query struct {
	key       queryKey
	actor     *actor
	longPolls []longPoll

	// digest identifies the newest value, which holds at index. It is nil until the first evaluation ends.
	digest           []byte
	index            uint64
	byTime, byCaller bool
	// untilTimers is set if only a change of the actor's timers can change that value. So the steps of
	// a workflow's run cost nothing for a caller that waits for its end.
	untilTimers bool
	// value caches the newest value for lingerTicks after evaluated, the tick of its evaluation.
	value     *messages.Reply
	evaluated uint64

	// rounds counts the rounds that have started.
	rounds uint64
	// used is the tick of the newest answer.
	used uint64
	// due is set while the query is in actor.due. failed is set if its long polls wait for a failure to pass.
	due, running, failed, forgotten bool
}

// longPoll is one call that waits.
type longPoll struct {
	req *call.Request
	// until is the end of its wait by the steady clock, and ended is set from then on.
	until int64
	ended bool
	// after is the lowest index of a value that the long poll accepts without a majority.
	after uint64
	// needsRound is the first round that may answer the long poll, if a majority confirms that round. It is 0
	// if the long poll needs no majority.
	needsRound uint64
}

// These estimate the memory of a query and of a long poll in bytes, besides their keys and payloads.
const queryOverhead, longPollOverhead = 512, 512

func (k *queryKey) weight() int {
	return queryOverhead + len(k.actor.Kind) + len(k.actor.Key) + len(k.method) + len(k.payload) + len(k.caller) + len(k.claims)
}

func (p *longPoll) weight() int {
	c := p.req.Call
	return longPollOverhead + len(c.GetKey()) + len(c.GetPayload()) + len(p.digest()) + len(c.GetCaller()) + proto.Size(c.GetClaims())
}

func weightOf(value *messages.Reply) int {
	return len(value.GetPayload()) + len(value.GetRejection().GetMessage())
}

// digest identifies the value that the long poll's caller has.
func (p *longPoll) digest() []byte { return p.req.Call.GetFollow().GetDigest() }

// has reports whether the long poll's caller has the newest value of a query.
func (p *longPoll) has(q *query) bool { return q.digest != nil && bytes.Equal(p.digest(), q.digest) }

// current reports whether the newest value holds on the applied state.
func (q *query) current() bool {
	if q.untilTimers {
		return q.index >= q.actor.timersChanged
	}
	return q.digest != nil && q.index >= q.actor.changed
}

// keep drops the long polls for which stay is false.
func (q *query) keep(stay func(*longPoll) bool) {
	kept := 0
	for i := range q.longPolls {
		if stay(&q.longPolls[i]) {
			q.longPolls[kept] = q.longPolls[i]
			kept++
		}
	}
	clear(q.longPolls[kept:])
	q.longPolls = q.longPolls[:kept]
}

// reply returns the newest value for one long poll; without the value, it says "unchanged". Replies share
// their payload.
func (q *query) reply(value *messages.Reply) *messages.Reply {
	r := &messages.Reply{
		Code: messages.Code_CODE_OK, Unchanged: value == nil, Digest: q.digest, Index: q.index,
		DependsOnTime: q.byTime, DependsOnCaller: q.byCaller,
	}
	if value != nil {
		r.Code = value.GetCode()
		r.Payload = value.GetPayload()
		r.Rejection = value.GetRejection()
	}
	return r
}
