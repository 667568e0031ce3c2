package workflow

import (
	"context"
	"errors"
	"fmt"
	"iter"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/messages/runpb"
)

// Workflow is the token of a workflow with an input and a result. It carries no code: callers
// import the token, and [Define] sets the workflow's function.
type Workflow[In, Out proto.Message] struct{ methods methods }

// New returns the token of a workflow. Its name is the kind of the runs' actors. In and Out are
// pointers to generated messages.
func New[In, Out proto.Message](name string) Workflow[In, Out] {
	return Workflow[In, Out]{methods(name)}
}

// Kind is the workflow's name.
func (w Workflow[In, Out]) Kind() string { return string(w.methods) }

// String returns the workflow's name.
func (w Workflow[In, Out]) String() string { return w.Kind() }

func (w Workflow[In, Out]) start() actors.Command[In, *runpb.Info] {
	return actors.NewCommand[In, *runpb.Info](w.Kind(), startMethod)
}

// Start starts the run with this ID, and returns its status once the start is durable. If the run
// exists with the same input, Start only returns its status, so it is safe to repeat. With another
// input, the start is rejected with [CodeAlreadyStarted].
func (w Workflow[In, Out]) Start(ctx context.Context, client actors.Client, id string, in In) (*runpb.Info, error) {
	return w.start().Call(ctx, client, id, in)
}

// Wait returns the result of a run once it has ended, or an [*Error] if it did not complete. It
// keeps waiting while the run is parked; if the context ends then, the error says why the run is
// parked. The end of the context does not cancel the run.
func (w Workflow[In, Out]) Wait(ctx context.Context, client actors.Client, id string) (Out, error) {
	var parked *runpb.Parked
	for info, err := range w.methods.status().Live(ctx, client, id, &runpb.StatusRequest{EndedOnly: true}) {
		if err != nil {
			var none Out
			if parked != nil && actors.RejectionOf(err) == nil {
				err = fmt.Errorf("%w; %s/%s is parked (%s): %s", err, w, id, parked.GetCode(), parked.GetReason())
			}
			return none, err
		}
		if info.GetEnded() {
			return w.Result(info)
		}
		parked = info.GetParked()
	}
	panic("unreachable: a live query ends with an error")
}

// Execute is [Workflow.Start] and then [Workflow.Wait].
func (w Workflow[In, Out]) Execute(ctx context.Context, client actors.Client, id string, in In) (Out, error) {
	switch info, err := w.Start(ctx, client, id, in); {
	case err != nil:
		var none Out
		return none, err
	case info.GetEnded():
		return w.Result(info)
	}
	return w.Wait(ctx, client, id)
}

// Result returns the result in the status of a run that has ended, or an [*Error] if the run did not
// complete.
func (w Workflow[In, Out]) Result(info *runpb.Info) (Out, error) {
	var none Out
	switch f := info.GetFailure(); {
	case !info.GetEnded():
		return none, errors.New("the run has not ended")
	case info.GetStatus() != StatusCompleted:
		return none, &Error{Status: info.GetStatus(), Step: f.GetStep(), Code: f.GetCode(), Message: f.GetMessage()}
	}
	out, err := unpack[Out](info.GetResult().GetValue())
	if err != nil {
		return none, fmt.Errorf("the result of %s/%s is not a %s: %w", w, info.GetId(), none.ProtoReflect().Descriptor().FullName(), err)
	}
	return out, nil
}

// Status returns the status of a run. If there is no such run, the query is rejected with [CodeNoRun].
func (w Workflow[In, Out]) Status(ctx context.Context, client actors.Client, id string) (*runpb.Info, error) {
	return w.methods.status().Call(ctx, client, id, nil)
}

// Follow yields the status of a run, and then each change, until the run has ended. A slow loop
// skips to the newest status. An error is the last element.
func (w Workflow[In, Out]) Follow(ctx context.Context, client actors.Client, id string) iter.Seq2[*runpb.Info, error] {
	return func(yield func(*runpb.Info, error) bool) {
		for info, err := range w.methods.status().Live(ctx, client, id, nil) {
			if ended := info.GetEnded(); !yield(info, err) || err != nil || ended {
				return
			}
		}
	}
}

// Timeline returns a run with the steps of its current round. It reads a large journal in pages, so
// later steps may be newer than the status.
func (w Workflow[In, Out]) Timeline(ctx context.Context, client actors.Client, id string) (*runpb.Timeline, error) {
	var all *runpb.Timeline
	for {
		page, err := w.methods.timeline().Call(ctx, client, id, &runpb.TimelineRequest{Offset: all.GetNextOffset()})
		switch {
		case err != nil:
			return nil, err
		case all == nil:
			all = page
		case page.GetInfo().GetRound() != all.GetInfo().GetRound():
			all = nil
			continue
		default:
			all.Steps = append(all.Steps, page.GetSteps()...)
			all.NextOffset = page.GetNextOffset()
		}
		if all.GetNextOffset() == 0 {
			return all, nil
		}
	}
}

// Cancel makes a run stop and compensate, and returns without waiting for the run's end. A run whose
// last call is under way may still complete. Cancel does not change a run that has ended. The request
// may be nil.
func (w Workflow[In, Out]) Cancel(ctx context.Context, client actors.Client, id string, request *runpb.CancelRequest) (*runpb.Info, error) {
	return w.methods.cancel().Call(ctx, client, id, request)
}

// Retry makes a run retry at once instead of later. It retries the code of a parked run, a compensation that
// has failed, or the task that the request names. The request may be nil.
func (w Workflow[In, Out]) Retry(ctx context.Context, client actors.Client, id string, request *runpb.RetryRequest) (*runpb.Info, error) {
	return w.methods.retry().Call(ctx, client, id, request)
}

// Erase removes a run that has ended from all nodes, like [actors.Tx.Erase]. Its ID then starts a new run. An open
// run is rejected with [CodeNotEnded]: cancel it, and wait for its compensations. Erase is safe to repeat, also after
// the [Retention]. It includes the items of maps. Children and forks are runs of their own.
func (w Workflow[In, Out]) Erase(ctx context.Context, client actors.Client, id string) error {
	_, err := w.methods.erase().Call(ctx, client, id, nil)
	return err
}
