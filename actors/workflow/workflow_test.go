package workflow_test

import (
	"context"
	"errors"
	"slices"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/actorstest"
	"github.com/ringmaster/ringmaster/actors/workflow"
)

func TestRunWithEveryKindOfStep(t *testing.T) {
	type text = *wrapperspb.StringValue
	var (
		trip    = workflow.New[text, text]("trip")
		leg     = workflow.New[text, text]("leg")
		confirm = workflow.NewSignal[text]("trip", "Confirm")
		book    = actors.NewTask[text, text]("trip", "Book")
		note    = actors.NewCommand[text, text]("diary", "Note")
		say     = wrapperspb.String
		done    []string
	)
	record := func(m text) (text, error) {
		done = append(done, m.GetValue())
		return say(m.GetValue() + "!"), nil
	}
	plan := func(r *workflow.Run, in text) (text, error) {
		hotel := workflow.Task(r, "hotel", book, say("hotel"), workflow.UndoTask(book, say("no hotel")))
		if _, err := hotel.Get(); err != nil {
			return nil, err
		}
		noted := workflow.Call(r, "note", note, "d", say("note"), workflow.UndoCall(note, "d", say("no note")))
		flown := workflow.Child(r, "fly", leg, r.ID(), in)
		if err := workflow.All(r, noted, flown); err != nil {
			return nil, err
		}
		if workflow.First(r, "race", confirm.Next(r, "confirm"), r.Timer("patience", 30*24*time.Hour)) == 1 {
			return nil, actors.Reject("unconfirmed", "nobody confirmed")
		}
		return hotel.Get()
	}
	w := actorstest.New(t,
		workflow.Define(trip, plan, workflow.Accept(confirm),
			actors.Do(book, func(_ context.Context, m text) (text, error) { return record(m) })),
		workflow.Define(leg, func(r *workflow.Run, in text) (text, error) {
			r.Sleep("fly", time.Hour)
			if r.Round() < 3 {
				return leg.Continue(r, in)
			}
			return in, nil
		}),
		actors.Define("diary", actors.On(note, func(_ *actors.Tx[text], m text) (text, error) { return record(m) })))

	_, err := trip.Execute(t.Context(), w, "a", say("Oslo"))
	e, _ := errors.AsType[*workflow.Error](err)
	if e == nil || *e != (workflow.Error{Status: workflow.StatusFailed, Code: "unconfirmed", Message: "nobody confirmed"}) {
		t.Errorf("without a signal: %v", err)
	}
	if want := []string{"hotel", "note", "no note", "no hotel"}; !slices.Equal(done, want) {
		t.Errorf("done %q, want %q", done, want)
	}
	want := 30*24*time.Hour + 3*time.Hour
	if got := w.Now().Sub(actorstest.Start); got != want {
		t.Errorf("the run took %v, want %v", got, want)
	}

	if _, err := trip.Start(t.Context(), w, "b", say("Rome")); err != nil {
		t.Fatal(err)
	}
	if _, err := confirm.Call(t.Context(), w, "b", say("yes")); err != nil {
		t.Fatal(err)
	}
	if got, err := trip.Wait(t.Context(), w, "b"); err != nil || got.GetValue() != "hotel!" {
		t.Errorf("with a signal: %v, %v", got, err)
	}
}
