package cluster

import (
	"context"
	"fmt"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/actors/ringowner"
	"github.com/ringmaster/ringmaster/internal/sleep"
	"github.com/ringmaster/ringmaster/messages"
)

// Newest implements api.Ring.
func (v view) Newest(ctx context.Context) (*messages.Table, error) {
	table := &messages.Table{}
	return table, v.n.askRing(ctx, &messages.Call{Method: ringowner.GetTable.Name(), Query: true}, &messages.GetTableRequest{}, table)
}

// Owner implements api.Ring. Like a call, it waits while the ring owner changes.
func (v view) Owner(ctx context.Context, plan bool) (*messages.OwnerView, error) {
	for {
		if err := v.n.failure.get(); err != nil {
			return nil, &actors.Error{Code: messages.Code_CODE_UNAVAILABLE, Message: "the engine of this node stopped; ask another node", Err: err}
		}
		if answer, err := v.askOwner(ctx, plan); err == nil || sleep.For(ctx, handoverPoll) != nil {
			return answer, err
		}
	}
}

// askOwner asks the node that is the ring owner now.
func (v view) askOwner(ctx context.Context, plan bool) (*messages.OwnerView, error) {
	type answer struct {
		view *messages.OwnerView
		err  error
	}
	got := make(chan answer, 1)
	v.n.engine.Owner(plan, func(view *messages.OwnerView, err error) { got <- answer{view, err} })
	select {
	case a := <-got:
		if a.err != nil {
			return nil, &actors.Error{Code: messages.Code_CODE_UNAVAILABLE, Message: a.err.Error()}
		}
		return a.view, nil
	case <-ctx.Done():
		return nil, &actors.Error{Code: messages.Code_CODE_UNAVAILABLE, Message: "the ring owner did not answer in time; retry", Err: ctx.Err()}
	}
}

// Approve implements api.Ring.
func (v view) Approve(ctx context.Context, m *messages.ApproveRequest) (*messages.RingChange, error) {
	return v.n.changeRing(ctx, ringowner.Approve.Name(), m)
}

// Stand implements api.Ring.
func (v view) Stand(ctx context.Context, m *messages.StandRequest) (*messages.RingChange, error) {
	return v.n.changeRing(ctx, ringowner.Stand.Name(), m)
}

// finalize ends an upgrade.
func (n *Node) finalize(ctx context.Context, m *messages.FinalizeUpgradeRequest) (*messages.RingChange, error) {
	return n.changeRing(ctx, ringowner.Finalize.Name(), m)
}

// ringTimeout limits commands to the ring's table whose caller sets no deadline. A failover
// fits in.
const ringTimeout = 5 * time.Second

// timeLeftMillis returns how long a caller waits.
func timeLeftMillis(ctx context.Context) uint32 {
	left := ringTimeout
	if deadline, ok := ctx.Deadline(); ok {
		left = time.Until(deadline)
	}
	return uint32(max(left.Milliseconds(), 1))
}

// changeRing sends a command to the ring's table. All of these commands are idempotent.
func (n *Node) changeRing(ctx context.Context, method string, request proto.Message) (*messages.RingChange, error) {
	change := &messages.RingChange{}
	return change, n.askRing(ctx, &messages.Call{Method: method}, request, change)
}

// askRing calls the actor that has the ring's table, without the checks for clients.
func (n *Node) askRing(ctx context.Context, call *messages.Call, request, answer proto.Message) error {
	payload, err := proto.Marshal(request)
	if err != nil {
		return fmt.Errorf("%s: the request does not encode: %w", call.GetMethod(), err)
	}
	call.Kind, call.Key, call.Payload, call.TimeoutMs = ring.SystemKind, ring.TableKey, payload, timeLeftMillis(ctx)
	replies := make(chan *messages.Reply, 1)
	n.engine.Submit(call, func(r *messages.Reply) { replies <- r })
	select {
	case r := <-replies:
		if err := actors.FromReply(r); err != nil {
			return err
		}
		return proto.Unmarshal(r.GetPayload(), answer)
	case <-ctx.Done():
		return &actors.Error{
			Code: messages.Code_CODE_OUTCOME_UNKNOWN, Err: ctx.Err(),
			Message: "the ring's table did not answer in time; look at status to see whether it took effect, and ask again if not",
		}
	}
}
