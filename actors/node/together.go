package node

import (
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/internal/feature"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// togetherRead runs the queries of several actors as of one moment.
//
// Reading twice and comparing would never finish under constant writes. A transaction of queries would write to
// disks, and leave actors locked if a partition fails. So the reader uses locks that are only in memory:
//
//  1. It sends all queries at once. Each locks its actor, once no transaction has it.
//  2. When all have answered, it ends the locks, and learns whether each has lasted.
//
// If so, all replies were true between the two steps. Otherwise the reader starts again. A lock ends early after a
// failover, for an older transaction, or with its lease, so a reader that dies or waits blocks nothing for long.
//
// The replies of a step arrive on any goroutine, and the last one continues.
type togetherRead struct {
	gateway *gateway
	req     *call.Request
	queries []*messages.ActorQuery
	// began is the reader's age among transactions, and deadline a time of the steady clock.
	began, deadline int64
	// lease is that of the current attempt, which began at the steady time attempted.
	lease     time.Duration
	attempted int64
}

const (
	// togetherTimeout is the deadline of a read that sets none.
	togetherTimeout = 5 * time.Second
	// The lease of a read lock is how long a reader may delay commands. A further attempt takes twice the lease or
	// the duration of the last one, so that a reader also finishes in a slow cluster.
	leaseMin, leaseMax = 250 * time.Millisecond, 5 * time.Second
)

// readTogether answers a messages.ReadTogether.
func (g *gateway) readTogether(req *call.Request) {
	queries := req.Call.GetQuestion().GetTogether().GetQueries()
	table := g.table.Load()
	switch {
	case len(queries) == 0 || len(queries) > protocol.TogetherQueriesMax:
		req.Finish(&messages.Reply{Code: messages.Code_CODE_INVALID, Message: fmt.Sprintf(
			"a read of one moment has 1 to %d queries, not %d", protocol.TogetherQueriesMax, len(queries))})
	case !feature.ReadTogether.Finalized(table):
		req.Finish(&messages.Reply{Code: messages.Code_CODE_FAILED, Message: "reads of one moment " + protocol.NeedFinalizedUpgrade})
	default:
		timeout := togetherTimeout
		if ms := req.Call.GetTimeoutMs(); ms > 0 {
			timeout = time.Duration(ms) * time.Millisecond
		}
		(&togetherRead{gateway: g, req: req, queries: queries, began: g.clusterTime(), deadline: g.steady() + int64(timeout)}).lock()
	}
}

// lock takes the first step of an attempt.
func (r *togetherRead) lock() {
	now := r.gateway.steady()
	left := time.Duration(r.deadline - now)
	if left < time.Millisecond {
		r.req.Finish(&messages.Reply{
			Code: messages.Code_CODE_UNAVAILABLE, Message: "the actors were not all available at one moment; a read changes nothing: retry",
		})
		return
	}
	if r.lease == 0 {
		r.lease = leaseMin
	} else {
		r.lease = min(2*max(r.lease, time.Duration(now-r.attempted)), leaseMax)
	}
	r.attempted = now
	lock := &messages.ReadLock{Began: r.began, LeaseMs: uint32(min(r.lease, left).Milliseconds())}
	c := r.req.Call
	calls := make([]*messages.Call, len(r.queries))
	for i, q := range r.queries {
		calls[i] = &messages.Call{
			Kind: q.GetKind(), Key: q.GetKey(), Method: q.GetMethod(), Payload: q.GetPayload(), Query: true,
			Cause: &messages.Cause{Cause: &messages.Cause_Lock{Lock: lock}}, TimeoutMs: uint32(left.Milliseconds()),
			Caller: c.GetCaller(), Claims: c.GetClaims(), Trace: c.GetTrace(), Elsewhere: c.GetElsewhere(),
		}
	}
	r.submitAll(calls, r.unlock)
}

// unlock takes the second step.
func (r *togetherRead) unlock(replies []*messages.Reply) {
	var calls []*messages.Call
	var failure *messages.Reply
	partitions := r.gateway.route.Load().GetPartitionCount()
	for i, reply := range replies {
		q := r.queries[i]
		if reply.GetLock() == 0 {
			if failure == nil {
				failure = proto.CloneOf(reply)
				failure.Message = fmt.Sprintf("%s of %s/%s: %s", q.GetMethod(), q.GetKind(), q.GetKey(), reply.GetMessage())
			}
			continue
		}
		unlock := &messages.ReadUnlock{Actor: &messages.ActorName{Kind: q.GetKind(), Key: q.GetKey()}, Lock: reply.GetLock()}
		calls = append(calls, &messages.Call{
			Question:  &messages.Question{Question: &messages.Question_Unlock{Unlock: unlock}},
			Partition: ring.Partition(q.GetKind(), q.GetKey(), partitions), TimeoutMs: uint32(max(r.lease, time.Second).Milliseconds()),
		})
	}
	if failure != nil {
		r.submitAll(calls, func([]*messages.Reply) {})
		r.req.Finish(failure)
		return
	}
	r.submitAll(calls, func(unlocked []*messages.Reply) {
		if slices.ContainsFunc(unlocked, func(u *messages.Reply) bool { return u.GetCode() != messages.Code_CODE_OK }) {
			r.lock()
		} else {
			r.req.Finish(togetherReply(replies))
		}
	})
}

// submitAll submits some calls, and passes their replies to then.
func (r *togetherRead) submitAll(calls []*messages.Call, then func([]*messages.Reply)) {
	replies := make([]*messages.Reply, len(calls))
	ended := &atomic.Int32{}
	for i, c := range calls {
		r.gateway.submit(c, func(reply *messages.Reply) {
			replies[i] = reply
			if int(ended.Add(1)) == len(calls) {
				then(replies)
			}
		})
	}
}

// togetherReply returns the reply to a read whose locks have lasted.
func togetherReply(replies []*messages.Reply) *messages.Reply {
	all := &messages.TogetherReplies{}
	for _, r := range replies {
		all.Replies = append(all.Replies, &messages.Reply{
			Code: r.GetCode(), Payload: r.GetPayload(), Rejection: r.GetRejection(), Partition: r.GetPartition(), Index: r.GetIndex(),
		})
	}
	if size := proto.Size(all); size > actors.TurnBytesMax {
		return &messages.Reply{Code: messages.Code_CODE_FAILED, Message: fmt.Sprintf(
			"the replies have %d bytes, more than the %d that nodes can transfer; read fewer actors", size, actors.TurnBytesMax)}
	}
	payload, err := proto.Marshal(all)
	if err != nil {
		return actors.ToReply(err)
	}
	return &messages.Reply{Code: messages.Code_CODE_OK, Payload: payload}
}
