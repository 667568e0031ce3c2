package workflows

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"time"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/access"
	"github.com/ringmaster/ringmaster/cluster/api/internal/auth"
	"github.com/ringmaster/ringmaster/cluster/api/internal/calls"
	"github.com/ringmaster/ringmaster/cluster/api/internal/dispatch"
	"github.com/ringmaster/ringmaster/cluster/api/internal/httpio"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
	"github.com/ringmaster/ringmaster/messages/runpb"
)

const (
	// shortWait is how long a wait sends its own long poll to the master. Most runs that callers wait for end by
	// then, and the hub would cost them a read and a live query. Longer waits need its limits and retries.
	shortWait = time.Second
	// lastReadTimeout limits the read of the status at the end of a wait.
	lastReadTimeout = time.Second
)

// endedOnly is the request of the query whose reply is empty until a run ends or is parked. A wait thus needs no first
// read, and the run's steps do not wake it.
var endedOnly, _ = proto.Marshal(&runpb.StatusRequest{EndedOnly: true}) // a bool always encodes

// Runs calls runs and waits for their end, whichever protocol carried the request.
type Runs struct {
	Dispatcher  *dispatch.Dispatcher
	Subscribers *calls.Subscribers
	Callers     auth.Callers
	Names       *httpio.Names
	// WaitMax is the longest wait. Longer ones are shortened.
	WaitMax time.Duration
}

// request is a call of a run.
type request struct {
	workflow *workflow
	method   *dispatch.Method
	call     *messages.Call
	// wait is how long to wait for the run's end after the call, whose reply is an Info.
	wait time.Duration
	// needs is the permission with which the guard has admitted the request.
	needs access.Permission
}

// newRequest returns a request without payload and headers.
func newRequest(wf *workflow, id string, m *dispatch.Method) (*request, error) {
	return &request{
		workflow: wf, method: m, call: &messages.Call{Kind: wf.kind, Key: id, Method: m.Name, Query: m.Query},
	}, actors.ValidateKey(id)
}

// statusCall returns a query of the run's status.
func (q *request) statusCall(payload []byte) *messages.Call {
	return &messages.Call{Kind: q.call.GetKind(), Key: q.call.GetKey(), Method: statusName, Query: true, Payload: payload}
}

// do runs a request and decodes its reply. It reads the trace from in, and sets the response
// headers of the call in out. Its errors are *actors.Errors.
func (rs *Runs) do(ctx context.Context, q *request, in, out http.Header, reply proto.Message) error {
	c := rs.Callers.Of(ctx)
	q.needs = cmp.Or(c.Needs, access.Call)
	if q.wait > 0 {
		// Before the start, so that a denial means that nothing ran.
		if id := (actors.ActorID{Kind: q.call.GetKind(), Key: q.call.GetKey()}); !c.AllowsActor(q.needs, id, statusName) {
			return httpio.ErrorOf(rs.Callers.Forbid(c, q.needs, id, statusName))
		}
		c.Method = statusName // the wait ends if the client loses this right
	}
	q.call.Trace = rs.Dispatcher.TraceOf(in)
	r := rs.Dispatcher.CallNeeding(ctx, q.needs, q.method, q.call)
	rs.Dispatcher.ReportTrace(q.call, out)
	calls.ReceiptHeaders(out, rs.Names, r, rs.Dispatcher.PartitionOf(q.call), q.call.GetMaxLagMs() > 0)
	if q.wait > 0 && r.GetCode() == messages.Code_CODE_OK && !hasEnded(r) {
		last, err := rs.await(ctx, q, r.GetIndex())
		switch {
		case last != nil:
			return decode(last, reply)
		case err != nil && q.method.Query: // after a start, the error would wrongly say that nothing ran
			return err
		}
	}
	if err := decode(r, reply); err != nil {
		if e := httpio.ErrorOf(r); e.Code == actors.CodeOutcomeUnknown && q.method.Name == startName {
			e.Message += ". A start is safe to repeat, even without a key"
			return e
		}
		return err
	}
	if info, ok := reply.(*runpb.Info); ok && q.needs == access.Operate && !c.Has(access.ReadState) {
		redactAsInList(info)
	}
	return nil
}

// redactAsInList leaves what an operator may see without the permission to read states.
func redactAsInList(info *runpb.Info) {
	*info = runpb.Info{Id: info.GetId(), Status: info.GetStatus(), Ended: info.GetEnded(), StartTime: info.GetStartTime()}
}

// await returns the status of a run at its end, or at the end of the wait. The run was open at a log index.
func (rs *Runs) await(ctx context.Context, q *request, index uint64) (*messages.Reply, *actors.Error) {
	wait := min(q.wait, rs.WaitMax)
	began := time.Now()
	if left, ok := calls.TimeLeft(ctx); ok {
		wait = min(wait, left)
	}
	if r := rs.longPoll(ctx, q, index, min(wait, shortWait)); isFinal(r) {
		return r, nil
	}
	if left := wait - time.Since(began); left > 0 && ctx.Err() == nil {
		if r, err := rs.subscribe(ctx, q, left); r != nil || err != nil {
			return r, err
		}
	}
	if ctx.Err() != nil {
		return nil, nil
	}
	read := q.statusCall(nil)
	timeout := lastReadTimeout
	if deadline, ok := ctx.Deadline(); ok {
		timeout = min(timeout, time.Until(deadline)/2)
	}
	read.TimeoutMs = uint32(max(timeout.Milliseconds(), 1))
	if r := rs.Dispatcher.CallNeeding(ctx, q.needs, q.workflow.methods[statusName], read); protocol.IsLiveValue(r) {
		return r, nil
	}
	return nil, nil
}

// longPoll sends one long poll to the run's master. It returns nil if the wait ends first.
func (rs *Runs) longPoll(ctx context.Context, q *request, index uint64, wait time.Duration) *messages.Reply {
	call := q.statusCall(endedOnly)
	cursor := protocol.ResumeLive(protocol.EmptyDigest, index)
	cursor.Prepare(call, wait)
	call.TimeoutMs = uint32((wait + lastReadTimeout).Milliseconds())
	if rs.Callers.Policy != nil {
		auth.SetCaller(call, rs.Callers.Of(ctx).Identity)
	}
	replies := make(chan *messages.Reply, 1)
	rs.Dispatcher.Engine.Submit(call, func(r *messages.Reply) { replies <- r })
	timer := time.NewTimer(wait)
	defer timer.Stop()
	select {
	case r := <-replies:
		return r
	case <-timer.C:
	case <-ctx.Done():
	}
	return nil
}

// subscribe waits in the hub. It returns nothing if the wait ends first.
func (rs *Runs) subscribe(ctx context.Context, q *request, wait time.Duration) (*messages.Reply, *actors.Error) {
	sub, err := rs.Subscribers.Open(ctx, q.workflow.methods[statusName], q.statusCall(endedOnly))
	if err != nil {
		return nil, err
	}
	defer sub.Close()
	ctx, cancel := context.WithTimeout(ctx, wait)
	defer cancel()
	for {
		v, err := sub.Next(ctx)
		if v == nil {
			return nil, err
		}
		if isFinal(v.Reply) {
			return v.Reply, nil
		}
	}
}

// isFinal reports whether a reply to endedOnly has the run's end, or says that the run is gone.
func isFinal(r *messages.Reply) bool {
	return r.GetCode() == messages.Code_CODE_REJECTED || (r.GetCode() == messages.Code_CODE_OK && hasEnded(r))
}

// endedField is the number of Info.ended.
const endedField = 3

// hasEnded reports whether a reply has the Info of a run that has ended. Decoding would copy the result.
func hasEnded(r *messages.Reply) bool {
	for rest := r.GetPayload(); ; {
		field, _, size := protowire.ConsumeField(rest)
		if size < 0 || field == endedField { // false is not encoded
			return size >= 0
		}
		rest = rest[size:]
	}
}

// decode returns the error of a reply, or decodes its payload.
func decode(r *messages.Reply, into proto.Message) error {
	if err := actors.FromReply(r); err != nil {
		return err
	}
	if err := proto.Unmarshal(r.GetPayload(), into); err != nil {
		return &actors.Error{
			Code:    actors.CodeOutcomeUnknown,
			Message: fmt.Sprintf("the call ran, but its reply is not a %s: %v", proto.MessageName(into), err),
		}
	}
	return nil
}
