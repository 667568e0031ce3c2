package workflow_test

import (
	"context"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/actorstest"
	"github.com/ringmaster/ringmaster/actors/workflow"
)

func TestOneFunctionContinuesTheRunsOfTwoReleases(t *testing.T) {
	type text = *wrapperspb.StringValue
	sale := workflow.New[text, text]("sale")
	pay := actors.NewTask[text, text]("sale", "Pay")
	payments := map[string]int{}
	release := func(name func(r *workflow.Run) string) *actors.Behavior {
		return workflow.Define(sale, func(r *workflow.Run, in text) (text, error) {
			paid, err := workflow.Task(r, name(r), pay, in).Get()
			r.Sleep("returns", time.Hour)
			return paid, err
		}, actors.Do(pay, func(_ context.Context, m text) (text, error) {
			payments[m.GetValue()]++
			return m, nil
		}))
	}
	w := actorstest.New(t, release(func(*workflow.Run) string { return "charge" }))
	start := func(id string) {
		if _, err := sale.Start(t.Context(), w, id, wrapperspb.String(id)); err != nil {
			t.Fatal(err)
		}
	}
	start("before")
	w.Deploy(release(func(*workflow.Run) string { return "charge card" }))
	start("during")
	w.RunTasks()
	if info, err := sale.Status(t.Context(), w, "before"); info.GetStatus() != workflow.StatusParked {
		t.Fatalf("after the careless release: %v, %v", info, err)
	}
	w.Deploy(release(func(r *workflow.Run) string {
		if r.NextStepIs("charge card") {
			return "charge card"
		}
		return "charge"
	}))
	start("after")
	w.Advance(time.Minute)
	for _, id := range []string{"before", "during", "after"} {
		if _, err := sale.Wait(t.Context(), w, id); err != nil || payments[id] != 1 {
			t.Errorf("run %s: %d payments, %v", id, payments[id], err)
		}
	}
}
