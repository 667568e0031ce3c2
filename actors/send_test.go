package actors_test

import (
	"context"
	"errors"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/testing/protocmp"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/messages"
)

func encoded(t *testing.T, m proto.Message) []byte {
	t.Helper()
	data, err := proto.Marshal(m)
	if err != nil {
		t.Fatal(err)
	}
	return data
}

// The effects of a turn are in order, with the messages as they were when the handler passed
// them.
func TestEffects(t *testing.T) {
	fetch := actors.NewTask[*wrapperspb.StringValue, *wrapperspb.StringValue]("crate", "Fetch")
	c := newCrate(t, actors.Do(fetch, func(context.Context, *wrapperspb.StringValue) (*wrapperspb.StringValue, error) { return nil, nil }))
	e := c.mustRun(t, actors.Input{}, func(tx crateTx) error {
		m := text("1")
		other.Send(tx, "b", m, actors.IfRejected(doIt, text("undo")))
		fetch.Go(tx, m, doIt, actors.IfFailed(doIt, text("failed")))
		tx.Emit(m)
		m.Value = "2"
		other.Send(tx, "a", m)
		fetch.Go(tx, m, doIt)
		tx.Emit(tx.State)
		doIt.Send(tx, "box", nil)
		shelf.Put(tx, "z", m)
		shelf.Delete(tx, "a")
		actors.NewBucket[*wrapperspb.StringValue]("atlas").Put(tx, "k", m)
		m.Value = "spoilt"
		return nil
	})
	one := encoded(t, text("1"))
	two := encoded(t, text("2"))
	want := actors.Effects{
		Sends: []*messages.Send{
			{
				Kind: "shed", Key: "b", Method: "Do", Payload: one,
				IfRejected: &messages.Compensation{Method: "Do", Payload: encoded(t, text("undo"))},
			},
			{Kind: "shed", Key: "a", Method: "Do", Payload: two},
			{Kind: "crate", Key: "box", Method: "Do"},
		},
		Works: []*messages.Work{
			{Name: "Fetch", Payload: one, Done: "Do", IfFailed: &messages.Compensation{Method: "Do", Payload: encoded(t, text("failed"))}},
			{Name: "Fetch", Payload: two, Done: "Do"},
		},
		Events: []*messages.Emitted{
			{Type: "google.protobuf.StringValue", Payload: one},
			{Type: "google.protobuf.Int64Value"},
		},
		Buckets: []*messages.BucketWrite{
			{Bucket: "atlas", Key: []byte("k"), Value: two},
			{Bucket: "shelf", Key: []byte("a"), Deleted: true},
			{Bucket: "shelf", Key: []byte("z"), Value: two},
		},
	}
	if diff := cmp.Diff(want, e, protocmp.Transform()); diff != "" {
		t.Errorf("effects (-want +got):\n%s", diff)
	}
}

func TestFromIsTheSender(t *testing.T) {
	c := newCrate(t)
	for _, from := range []actors.ActorID{{}, {Kind: "shed", Key: "s"}} {
		c.mustRun(t, actors.Input{From: from}, func(tx crateTx) error {
			if got := tx.From(); got != from {
				t.Errorf("got %v, want %v", got, from)
			}
			return nil
		})
	}
}

// A turn can reach the limit of sends.
func TestSendsMax(t *testing.T) {
	e := newCrate(t).mustRun(t, actors.Input{}, func(tx crateTx) error {
		for range actors.SendsMax - 1 {
			other.Send(tx, "x", nil)
		}
		tx.Emit(tx.State)
		return nil
	})
	if len(e.Sends) != actors.SendsMax-1 || len(e.Events) != 1 {
		t.Errorf("got %d sends and %d events", len(e.Sends), len(e.Events))
	}
}

// A handler that adds effects in an endless loop is stopped before it fills the memory.
func TestEndlessEffects(t *testing.T) {
	for name, ask := range map[string]func(tx crateTx, n uint64){
		"sends":   func(tx crateTx, _ uint64) { other.Send(tx, "x", nil) },
		"events":  func(tx crateTx, _ uint64) { tx.Emit(tx.State) },
		"entries": func(tx crateTx, n uint64) { shelf.Put(tx, actors.OrderedKey(n), nil) },
		"timers":  func(tx crateTx, _ uint64) { doIt.Send(tx, "box", nil, actors.In(1)) },
	} {
		asked := uint64(0)
		_, panicked, err := newCrate(t).run(actors.Input{}, func(tx crateTx) error {
			for {
				asked++
				ask(tx, asked)
			}
		})
		if actors.CodeOf(err) != messages.Code_CODE_FAILED || panicked != nil || asked > actors.EffectsBytesMax {
			t.Errorf("%s: it asked for %d, and ended with %v, %v", name, asked, err, panicked)
		}
	}
}

// The next turn of a deleted actor finds an empty state. The sends of the deleting turn take
// effect.
func TestDeletedActor(t *testing.T) {
	kills := map[string]func(t *testing.T, c *crate) actors.Effects{
		"by a turn": func(t *testing.T, c *crate) actors.Effects {
			t.Helper()
			e := c.mustRun(t, actors.Input{}, func(tx crateTx) error {
				tx.State = nil // ignored
				tx.Delete()
				if !shelf.Has(tx, "a") {
					t.Error("the entries are gone before the turn ended")
				}
				shelf.Put(tx, "after", nil)
				other.Send(tx, "x", nil)
				return nil
			})
			if len(e.Sends) != 1 {
				t.Errorf("got sends %v, want one", e.Sends)
			}
			return e
		},
		"from outside": func(_ *testing.T, c *crate) actors.Effects {
			e := c.live.Delete()
			c.untaken = append(c.untaken, e)
			return e
		},
	}
	for name, kill := range kills {
		for _, taken := range []bool{false, true} {
			c := newCrate(t)
			c.mustRun(t, actors.Input{}, func(tx crateTx) error {
				tx.State.Value = 7
				shelf.Put(tx, "a", nil)
				return set(actors.At(at10s), actors.Named("t"))(tx)
			})
			if taken {
				c.taken()
			}
			e := kill(t, c)
			if !e.Deleted || e.Changed || len(e.Buckets) != 0 || changes(e.Timers) != "t gone was 10s" {
				t.Errorf("%s: got %+v", name, e)
			}
			alive := c.mustRun(t, actors.Input{}, func(tx crateTx) error {
				if tx.State.GetValue() != 0 || entries(shelf.All(tx)) != "" || tx.Cancel("t") {
					t.Errorf("%s: the next turn finds %v, %q", name, tx.State, entries(shelf.All(tx)))
				}
				tx.State.Value = 7 // the same value must be stored again
				shelf.Put(tx, "b", nil)
				return nil
			})
			if !alive.Changed {
				t.Errorf("%s: the state of the new actor is not shipped", name)
			}
			c.activate(t)
			c.mustRun(t, actors.Input{}, func(tx crateTx) error {
				if got := entries(shelf.All(tx)); tx.State.GetValue() != 7 || got != "b=" {
					t.Errorf("%s: activated again it has %v, %q", name, tx.State, got)
				}
				return nil
			})
		}
	}
}

func TestTaskRuns(t *testing.T) {
	token := func(name string) actors.Task[*wrapperspb.StringValue, *wrapperspb.StringValue] {
		return actors.NewTask[*wrapperspb.StringValue, *wrapperspb.StringValue]("crate", name)
	}
	cause := errors.New("no answer")
	c := newCrate(t,
		actors.Do(token("Echo"), func(_ context.Context, m *wrapperspb.StringValue) (*wrapperspb.StringValue, error) { return m, nil }),
		actors.Do(token("Nil"), func(context.Context, *wrapperspb.StringValue) (*wrapperspb.StringValue, error) { return nil, nil }),
		actors.Do(token("Fail"), func(context.Context, *wrapperspb.StringValue) (*wrapperspb.StringValue, error) { return nil, cause }),
		actors.Do(token("Panic"), func(context.Context, *wrapperspb.StringValue) (*wrapperspb.StringValue, error) { panic("boom") }),
		actors.Do(token("Wait"), func(ctx context.Context, _ *wrapperspb.StringValue) (*wrapperspb.StringValue, error) {
			<-ctx.Done()
			return nil, ctx.Err()
		}),
	)
	for _, test := range []struct{ name, payload, reply, err string }{
		{"Echo", string(encoded(t, text("hi"))), string(encoded(t, text("hi"))), ""},
		{"Echo", "\xff", "", "its stored request is not a google.protobuf.StringValue"},
		{"Nil", "", "", ""},
		{"Fail", "", "", "no answer"},
		{"Panic", "", "", "task crate.Panic panicked: boom"},
		{"Wait", "", "", "context canceled"},
	} {
		w, ok := c.behavior.Work(test.name)
		if !ok {
			t.Fatalf("no task %s", test.name)
		}
		ctx, cancel := context.WithCancel(t.Context())
		cancel()
		reply, err := w.Run(ctx, []byte(test.payload))
		if string(reply) != test.reply || (err == nil) != (test.err == "") || (err != nil && !strings.Contains(err.Error(), test.err)) {
			t.Errorf("%s: got %q, %v; want %q, %q", test.name, reply, err, test.reply, test.err)
		}
	}
	if w, ok := c.behavior.Work("echo"); ok {
		t.Errorf("there is a task %v; names are exact", w)
	}
}

func TestInvalidTasks(t *testing.T) {
	type value = *wrapperspb.StringValue
	do := func(context.Context, value) (value, error) { return nil, nil }
	fetch := actors.NewTask[value, value]("crate", "Fetch")
	missing := actors.NewCommand[value, *wrapperspb.Int64Value]("crate", "Missing")
	for _, test := range []struct {
		name string
		ask  func(tx crateTx)
		want string
	}{
		{"no command", func(tx crateTx) { fetch.Go(tx, nil, nil) }, "done is nil"},
		{"a command of another kind", func(tx crateTx) { fetch.Go(tx, nil, other) }, "takes commands of kind crate"},
		{"a command without handler", func(tx crateTx) { fetch.Go(tx, nil, missing) }, "no handler for crate.Missing"},
		{
			"a failure for another kind", func(tx crateTx) { fetch.Go(tx, nil, doIt, actors.IfFailed(other, nil)) },
			"takes commands of kind crate",
		},
		{
			"a failure without handler", func(tx crateTx) { fetch.Go(tx, nil, doIt, actors.IfFailed(missing, nil)) },
			"no handler for crate.Missing",
		},
		{
			"a failure that is no text", func(tx crateTx) { fetch.Go(tx, nil, doIt, actors.IfFailed(doIt, text("\xff"))) },
			"IfFailed(crate.Do) does not encode",
		},
		{"a request that is no text", func(tx crateTx) { fetch.Go(tx, text("\xff"), doIt) }, "does not encode"},
	} {
		_, panicked, err := newCrate(t, actors.Do(fetch, do)).run(actors.Input{}, func(tx crateTx) error { test.ask(tx); return nil })
		if actors.CodeOf(err) != messages.Code_CODE_FAILED || !strings.Contains(err.Error(), test.want) || panicked != nil {
			t.Errorf("%s: got %v, %v; want CODE_FAILED with %q", test.name, err, panicked, test.want)
		}
	}
}

// A send to a method that no behavior has fails the turn.
func TestSendsToUndefinedMethods(t *testing.T) {
	c := newCrate(t)
	shed := actors.Define("shed",
		actors.On(other, func(*actors.Tx[*wrapperspb.Int64Value], *wrapperspb.StringValue) (*wrapperspb.Int64Value, error) {
			return nil, nil
		}))
	c.live.Among(map[string]*actors.Behavior{"crate": c.behavior, "shed": shed}, true)
	c.live.Elsewhere(func(kind string) bool { return kind == "attic" })
	for _, test := range []struct{ kind, method, want string }{
		{"shed", "Do", ""},
		{"attic", "Do", ""}, // only other nodes serve it
		{"shet", "Do", `no behavior of kind shet is defined; run it on every node that runs crate. Did you mean "shed"?`},
		{"shed", "Undo", "the behavior of kind shed has no command Undo"},
	} {
		_, _, err := c.run(actors.Input{}, func(tx crateTx) error {
			actors.NewCommand[*wrapperspb.StringValue, *wrapperspb.Int64Value](test.kind, test.method).Send(tx, "x", nil)
			return nil
		})
		if (test.want == "" && err != nil) || (test.want != "" && (err == nil || !strings.Contains(err.Error(), test.want))) {
			t.Errorf("a send to %s.%s: got %v, want %q", test.kind, test.method, err, test.want)
		}
	}
}
