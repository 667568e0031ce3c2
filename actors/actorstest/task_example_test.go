package actorstest_test

import (
	"context"
	"errors"
	"slices"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/emptypb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/actorstest"
)

// docs/concepts/tasks.md quotes this file.

type (
	Page     = *wrapperspb.Int32Value
	Empty    = *emptypb.Empty
	exportTx = *actors.Tx[*wrapperspb.StringValue]
)

var (
	Start    = actors.NewCommand[Page, Empty]("export", "Start")
	Uploaded = actors.NewInternalCommand[Page, Empty]("export", "Uploaded")
	Finished = actors.NewInternalCommand[Empty, Empty]("export", "Finished")
	Failed   = actors.NewInternalCommand[Empty, Empty]("export", "Failed")
	Upload   = actors.NewTask[Page, Empty]("export", "Upload")
)

// export uploads pages with put, and has its status as its state.
func export(put func(ctx context.Context, id string, page int32) error) *actors.Behavior {
	upload := func(ctx context.Context, pages Page) (Empty, error) {
		page := wrapperspb.Int32(0)
		if _, err := actors.LastReport(ctx, page); err != nil {
			return nil, err
		}
		for page.Value < pages.Value {
			page.Value++
			if err := put(ctx, actors.RunningTask(ctx).ID, page.Value); err != nil {
				return nil, err
			}
			if err := actors.Report(ctx, page); err != nil {
				return nil, err
			}
		}
		return &emptypb.Empty{}, nil
	}
	return actors.Define("export",
		actors.On(Start, func(tx exportTx, pages Page) (Empty, error) {
			Upload.Go(tx, pages, Finished, actors.OnProgress(Uploaded), actors.IfFailed(Failed, nil))
			return nil, nil
		}),
		actors.On(Uploaded, func(tx exportTx, _ Page) (Empty, error) { tx.State.Value += "."; return nil, nil }),
		actors.On(Finished, func(tx exportTx, _ Empty) (Empty, error) { tx.State.Value += "done"; return nil, nil }),
		actors.On(Failed, func(tx exportTx, _ Empty) (Empty, error) {
			tx.State.Value = "failed: " + tx.Failure().GetMessage()
			return nil, nil
		}),
		actors.DoWith(Upload, actors.TaskPolicy{MaxAttempts: 5, Timeout: time.Minute, Concurrency: 20}, upload),
	)
}

func TestExport(t *testing.T) {
	var pages []int32
	w := actorstest.New(t, export(func(_ context.Context, _ string, page int32) error {
		pages = append(pages, page)
		return nil
	}))
	if _, err := Start.Call(t.Context(), w, "march", wrapperspb.Int32(4)); err != nil {
		t.Fatal(err)
	}
	task := w.Tasks()[0]
	w.Fail(task, errors.New("503")) // attempt 1 fails
	w.TimeOut(task)                 // attempt 2 hangs
	w.InterruptTask(task, 2)        // the node crashes in attempt 3, after two reports
	w.RunTasks()                    // attempt 4 resumes with page 3
	status := actorstest.State[*wrapperspb.StringValue](w, task.Actor).GetValue()
	if status != "....done" || !slices.Equal(pages, []int32{1, 2, 3, 3, 4}) {
		t.Errorf("the status is %q, after the pages %v", status, pages)
	}
}
