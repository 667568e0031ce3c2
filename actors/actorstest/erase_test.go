package actorstest_test

import (
	"context"
	"errors"
	"strings"
	"testing"

	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/actorstest"
)

func TestErase(t *testing.T) {
	save := actors.NewCommand[text, text]("member", "Save")
	leave := actors.NewCommand[text, text]("member", "Leave")
	export := actors.NewTask[text, text]("member", "Export")
	w := actorstest.New(t, actors.Define("member",
		actors.On(save, func(tx writerTx, m text) (text, error) {
			tx.State = m
			tx.Emit(m)
			export.Go(tx, m, save)
			return m, nil
		}),
		actors.On(leave, func(tx writerTx, m text) (text, error) {
			tx.Erase()
			if m.GetValue() == "emit" {
				tx.Emit(m)
			}
			return &wrapperspb.StringValue{}, nil
		}),
		actors.Do(export, func(_ context.Context, m text) (text, error) { return m, nil }),
	))
	ctx := t.Context()
	saveOnce := func(key string) error {
		_, err := save.Call(ctx, w, key, wrapperspb.String(key), actors.Idempotent("once"))
		return err
	}
	if err := errors.Join(saveOnce("alice"), saveOnce("bob"), saveOnce("carol")); err != nil {
		t.Fatal(err)
	}
	if _, err := leave.Call(ctx, w, "alice", wrapperspb.String("emit")); actors.CodeOf(err) != actors.CodeFailed || len(w.Events()) != 3 {
		t.Fatalf("an erasure with an event: %v", err)
	}
	for range 2 {
		if _, err := leave.Call(ctx, w, "alice", wrapperspb.String(""), actors.Idempotent("leave")); err != nil {
			t.Fatal(err)
		}
	}
	if err := w.EraseActor(ctx, actors.ActorID{Kind: "member", Key: "bob"}); err != nil {
		t.Fatal(err)
	}
	for key, erased := range map[string]bool{"alice": true, "bob": true, "carol": false} {
		e, _ := errors.AsType[*actors.Error](saveOnce(key))
		if erased != (e != nil && e.Committed && strings.Contains(e.Message, "erased")) {
			t.Errorf("the retry for %s: %v", key, e)
		}
	}
	count, _ := w.CountActors(ctx, "member", "")
	events := w.Events()
	if tasks := w.Tasks(); count != 1 || len(events) != 1 ||
		len(tasks) != 1 || events[0].Actor.Key != "carol" || tasks[0].Actor.Key != "carol" {
		t.Errorf("%d actors, the events %v and the tasks %v remain", count, events, tasks)
	}
}
