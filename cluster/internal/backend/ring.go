package backend

import (
	"context"
	"fmt"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/node"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/actors/ringowner"
	"github.com/ringmaster/ringmaster/internal/sched"
	"github.com/ringmaster/ringmaster/messages"
)

// Ring sends the requests of operators to the ring owner. It implements api.Ring.
type Ring struct {
	engine  *node.Node
	failure func() error
}

// NewRing returns the Ring of an engine. failure returns the error that stopped it, or nil.
func NewRing(engine *node.Node, failure func() error) Ring { return Ring{engine, failure} }

// ownerPoll is how often a request asks again while the ring owner changes, which usually takes
// milliseconds.
const ownerPoll = 20 * time.Millisecond

// Newest implements api.Ring.
func (r Ring) Newest(ctx context.Context) (*messages.Table, error) {
	table := &messages.Table{}
	return table, r.ask(ctx, &messages.Call{Method: ringowner.GetTable.Name(), Query: true}, &messages.GetTableRequest{}, table)
}

// Owner implements api.Ring. Like a call, it waits while the ring owner changes.
func (r Ring) Owner(ctx context.Context, plan bool) (*messages.OwnerView, error) {
	for {
		if err := r.failure(); err != nil {
			return nil, &actors.Error{
				Code: messages.Code_CODE_UNAVAILABLE, Message: "the engine of this node stopped; ask another node", Err: err,
			}
		}
		if answer, err := r.askOwner(ctx, plan); err == nil || sched.Sleep(ctx, ownerPoll) != nil {
			return answer, err
		}
	}
}

// askOwner asks the node that is the ring owner now.
func (r Ring) askOwner(ctx context.Context, plan bool) (*messages.OwnerView, error) {
	type answer struct {
		view *messages.OwnerView
		err  error
	}
	got := make(chan answer, 1)
	r.engine.Owner(plan, func(view *messages.OwnerView, err error) { got <- answer{view, err} })
	select {
	case a := <-got:
		if a.err != nil {
			return nil, &actors.Error{Code: messages.Code_CODE_UNAVAILABLE, Message: a.err.Error()}
		}
		return a.view, nil
	case <-ctx.Done():
		return nil, &actors.Error{
			Code: messages.Code_CODE_UNAVAILABLE, Message: "the ring owner did not answer in time; retry", Err: ctx.Err(),
		}
	}
}

// Approve implements api.Ring.
func (r Ring) Approve(ctx context.Context, m *messages.ApproveRequest) (*messages.RingChange, error) {
	return r.change(ctx, ringowner.Approve.Name(), m)
}

// Stand implements api.Ring.
func (r Ring) Stand(ctx context.Context, m *messages.StandRequest) (*messages.RingChange, error) {
	return r.change(ctx, ringowner.Stand.Name(), m)
}

// Finalize ends an upgrade.
func (r Ring) Finalize(ctx context.Context, m *messages.FinalizeUpgradeRequest) (*messages.RingChange, error) {
	return r.change(ctx, ringowner.Finalize.Name(), m)
}

// PauseWork pauses or resumes timers, tasks and subscriptions.
func (r Ring) PauseWork(ctx context.Context, m *messages.PauseWorkRequest) (*messages.RingChange, error) {
	return r.change(ctx, ringowner.PauseWork.Name(), m)
}

// ringTimeout limits commands to the ring's table whose caller sets no deadline. It is longer
// than a failover.
const ringTimeout = 5 * time.Second

// timeLeftMillis returns how long a caller waits.
func timeLeftMillis(ctx context.Context) uint32 {
	left := ringTimeout
	if deadline, ok := ctx.Deadline(); ok {
		left = time.Until(deadline)
	}
	return uint32(max(left.Milliseconds(), 1))
}

// change sends a command to the ring's table. All of these commands are idempotent.
func (r Ring) change(ctx context.Context, method string, request proto.Message) (*messages.RingChange, error) {
	change := &messages.RingChange{}
	return change, r.ask(ctx, &messages.Call{Method: method}, request, change)
}

// ask calls the actor that has the ring's table, without the checks for clients.
func (r Ring) ask(ctx context.Context, call *messages.Call, request, answer proto.Message) error {
	payload, err := proto.Marshal(request)
	if err != nil {
		return fmt.Errorf("%s: the request does not encode: %w", call.GetMethod(), err)
	}
	call.Kind, call.Key, call.Payload = ring.SystemKind, ring.TableKey, payload
	call.TimeoutMs = timeLeftMillis(ctx)
	replies := make(chan *messages.Reply, 1)
	r.engine.Submit(call, func(reply *messages.Reply) { replies <- reply })
	select {
	case reply := <-replies:
		if err := actors.FromReply(reply); err != nil {
			return err
		}
		return proto.Unmarshal(reply.GetPayload(), answer)
	case <-ctx.Done():
		return &actors.Error{
			Code: messages.Code_CODE_OUTCOME_UNKNOWN, Err: ctx.Err(),
			Message: "the ring's table did not answer in time; look at status to see whether it took effect, and ask again if not",
		}
	}
}
