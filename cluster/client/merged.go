package client

import (
	"cmp"
	"context"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/messages"
)

// mergeOf returns the further partitions that may answer a question; nil if there are none.
func mergeOf(q *messages.Question) *messages.MergePartitions {
	page := q.GetPage()
	return cmp.Or(q.GetList().GetMerge(), q.GetFind().GetMerge(), page.GetList().GetMerge(), page.GetFind().GetMerge())
}

// mergedOthers returns how many of the following partitions the answer to a list or lookup covers.
func mergedOthers(call *messages.Call, reply *messages.Reply) uint32 {
	answer := &messages.MergedAnswer{}
	_ = proto.UnmarshalOptions{DiscardUnknown: true}.Unmarshal(reply.GetPayload(), answer) // the directory reports errors
	return min(answer.GetMerged().GetOthers(), mergeOf(call.GetQuestion()).GetOthers())
}

// submitScan sends a question of a list or lookup, and calls done with the reply.
//
// Reads must never go back in time for any partition of a merged answer. Only the answer tells which partitions share
// a log, so a stale read that is too old for one of them is repeated.
func (c *Client) submitScan(ctx context.Context, call *messages.Call, done func(*messages.Reply)) {
	if c.opts.listTrace != nil {
		call.Trace = c.opts.listTrace(ctx)
	}
	timeout := call.GetTimeoutMs() // attempts change it
	c.submitQuestion(ctx, call, func(reply *messages.Reply) {
		others := mergedOthers(call, reply)
		newest := c.minIndexOfOthers(call, others)
		if newest <= reply.GetIndex() {
			c.sawOthers(call, others, reply.GetIndex())
			done(reply)
			return
		}
		again := proto.CloneOf(call)
		again.MinIndex, again.TimeoutMs = newest, timeout
		mergeOf(again.GetQuestion()).Others = others
		c.submitQuestion(ctx, again, func(reply *messages.Reply) {
			c.sawOthers(again, mergedOthers(again, reply), reply.GetIndex())
			done(reply)
		})
	})
}

// minIndexOfOthers returns the entry that a stale read must include for the partitions that follow its own.
func (c *Client) minIndexOfOthers(call *messages.Call, others uint32) (newest uint64) {
	if call.GetMaxLagMs() == 0 {
		return 0
	}
	seen := (*c.seen.Load())[call.GetPartition()+1:]
	for i := range others {
		newest = max(newest, seen[i].Load())
	}
	return newest
}

// sawOthers is sawIndex for the partitions that follow that of a call.
func (c *Client) sawOthers(call *messages.Call, others uint32, index uint64) {
	for i := range uint64(others) {
		c.sawIndex(call.GetPartition()+1+i, index, call.GetMinIndex())
	}
}

// submitQuestion is like ask, but does not wait. The end of the context only prevents further attempts.
func (c *Client) submitQuestion(ctx context.Context, call *messages.Call, done func(*messages.Reply)) {
	timeout := time.Duration(call.GetTimeoutMs()) * time.Millisecond
	if _, limited := ctx.Deadline(); !limited {
		timeout = min(timeout, c.opts.timeout)
	}
	var op *operation
	op = c.newOperation(call, timeout, func(reply *messages.Reply) {
		if reply.GetCode() != messages.Code_CODE_OK {
			reply = actors.ToReply(op.errorOf(reply, ctx.Err()))
		}
		done(reply)
	})
	op.caller = ctx
	c.dispatch(op)
}
