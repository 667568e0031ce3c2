package actors_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/actorstest"
	"github.com/ringmaster/ringmaster/messages"
)

type (
	deskCall    = *actors.Call[deskText]
	deskWrapper = func(c deskCall, next actors.Next) (proto.Message, error)
)

func passOn(_ deskCall, next actors.Next) (proto.Message, error) { return next() }

// echoOrFail sends a command and returns its request, unless that asks for something else.
func echoOrFail(tx deskTx, m deskText) (deskText, error) {
	serve.Send(tx, "b", nil)
	switch m.GetValue() {
	case "reject":
		return nil, actors.Reject("closed", "it is closed")
	case "fail":
		return nil, errors.New("it is broken")
	case "panic":
		panic("a bug")
	case "bad send":
		serve.Send(tx, "", nil)
	case "forward":
		return forwardToB(tx, m)
	}
	return m, nil
}

func TestFunctionsOfAroundNestInTheirOrder(t *testing.T) {
	var steps []string
	named := func(name string) actors.Option {
		return actors.Around(func(c deskCall, next actors.Next) (proto.Message, error) {
			steps = append(steps, fmt.Sprintf("%s sees %q", name, c.State.GetValue()))
			reply, err := next()
			steps = append(steps, fmt.Sprintf("%s sees %q", name, c.State.GetValue()))
			return text(reply.(deskText).GetValue() + " " + name), err
		})
	}
	d := newDesk(t, echoOrFail, named("outer"), named("inner"))
	d.want("reply", actors.Input{Payload: encoded(t, text("hi"))}, `reply "hi inner outer"`)
	if want := []string{`outer sees ""`, `inner sees ""`, `inner sees "served"`, `outer sees "served"`}; !slices.Equal(steps, want) {
		t.Errorf("got %q, want %q", steps, want)
	}
	if shown, err := d.run(inspect.Name(), actors.Input{}); !strings.HasSuffix(string(shown.Reply), "served inner outer") {
		t.Errorf("the query returned %q, %v", shown.Reply, err)
	}
}

func TestResultOfAroundIsThatOfTheTurn(t *testing.T) {
	const swallowed = "failed: Serve of desk/a: the function of actors.Around has returned no error after the handler's: "
	refusal := actors.Reject("refused", "no")
	before := func(reply proto.Message, err error) deskWrapper {
		return func(deskCall, actors.Next) (proto.Message, error) { return reply, err }
	}
	assigning := func(assign func(deskCall)) deskWrapper {
		return func(c deskCall, next actors.Next) (proto.Message, error) {
			assign(c)
			return next()
		}
	}
	after := func(reply proto.Message, err error) deskWrapper {
		return func(_ deskCall, next actors.Next) (proto.Message, error) {
			defer func() { _ = recover() }()
			_, _ = next()
			return reply, err
		}
	}
	twice := func(_ deskCall, next actors.Next) (proto.Message, error) {
		reply, _ := next()
		if _, err := next(); err == nil {
			t.Error("the second call of next has succeeded")
		}
		return reply, nil
	}
	for name, c := range map[string]struct {
		wrap    deskWrapper
		request string
		runs    int
		want    string
	}{
		"passes a reply":         {passOn, "hi", 1, `reply "hi"`},
		"passes a rejection":     {passOn, "reject", 1, "rejected: closed"},
		"passes an error":        {passOn, "fail", 1, "failed: Serve of desk/a: it is broken"},
		"passes a bad effect":    {passOn, "bad send", 1, "send of desk.Serve"},
		"rejects before":         {before(nil, refusal), "hi", 0, "rejected: refused"},
		"rejects after":          {after(nil, refusal), "hi", 1, "rejected: refused"},
		"rejects after an error": {after(nil, refusal), "fail", 1, "rejected: refused"},
		"fails after":            {after(nil, errors.New("no")), "hi", 1, "failed: Serve of desk/a: no"},
		"replies itself":         {before(text("cached"), nil), "hi", 0, `reply "cached"`},
		"replaces the reply":     {after(text("other"), nil), "hi", 1, `reply "other"`},
		"returns nil":            {after(nil, nil), "hi", 1, `reply ""`},
		"returns another type": {
			after(wrapperspb.Int64(1), nil), "hi", 1, "a google.protobuf.Int64Value, but the reply is a google.protobuf.StringValue",
		},
		"swallows an error":     {after(text("fine"), nil), "fail", 1, swallowed + "it is broken"},
		"swallows a rejection":  {after(text("fine"), nil), "reject", 1, swallowed + "rejected (closed)"},
		"swallows a panic":      {after(nil, nil), "panic", 1, swallowed + "a panic"},
		"swallows a bad effect": {after(nil, nil), "bad send", 1, "send of desk.Serve"},
		"calls next twice":      {twice, "hi", 1, "has called next twice"},
		"forgets next":          {before(nil, nil), "hi", 0, "has neither called next"},
		"assigns the request":   {assigning(func(c deskCall) { c.Request = text("other") }), "hi", 0, "has assigned"},
		"assigns the state":     {assigning(func(c deskCall) { c.State = text("other") }), "hi", 0, "has assigned"},
		"passes a forward":      {passOn, "forward", 1, `reply "" >b`},
		"rejects a forward":     {after(nil, refusal), "forward", 1, "rejected: refused"},
		"replaces a forward":    {after(text("other"), nil), "forward", 1, "must return its result unchanged"},
		"drops a forward":       {after(nil, nil), "forward", 1, "must return its result unchanged"},
	} {
		for place, options := range map[string][]actors.Option{
			"alone": {actors.Around(c.wrap)}, "outside": {actors.Around(c.wrap), actors.Around(passOn)},
			"inside": {actors.Around(passOn), actors.Around(c.wrap)},
		} {
			runs := 0
			d := newDesk(t, func(tx deskTx, m deskText) (deskText, error) {
				runs++
				return echoOrFail(tx, m)
			}, options...)
			d.want(name+", "+place, actors.Input{Payload: encoded(t, text(c.request))}, c.want)
			if runs != c.runs {
				t.Errorf("%s, %s: the handler ran %d times, want %d", name, place, runs, c.runs)
			}
		}
	}
}

func TestRejectionAfterTheHandlerRevertsItsState(t *testing.T) {
	d := newDesk(t, echoOrFail, actors.Around(func(c deskCall, next actors.Next) (proto.Message, error) {
		reply, err := next()
		if c.State.GetValue() == "served" {
			return nil, actors.Reject("invariant", "it must not be served")
		}
		return reply, err
	}))
	d.want("command", actors.Input{}, "rejected: invariant")
	if shown, err := d.run(inspect.Name(), actors.Input{}); len(shown.Reply) > 0 || shown.Rejection != nil || err != nil {
		t.Errorf("the query has the result %+v, %v", shown, err)
	}
}

func TestPanicPassesAround(t *testing.T) {
	d := newDesk(t, echoOrFail, actors.Around(passOn))
	wantPanic(t, "the handler's", "a bug", func() { _, _ = d.run(serve.Name(), actors.Input{Payload: encoded(t, text("panic"))}) })
}

func TestInnerFunctionOfAroundGetsATypedReply(t *testing.T) {
	outer := actors.Around(func(_ deskCall, next actors.Next) (proto.Message, error) {
		reply, err := next()
		return text(fmt.Sprintf("%T", reply)), err
	})
	silent := actors.Around(func(_ deskCall, next actors.Next) (proto.Message, error) {
		_, err := next()
		return nil, err
	})
	newDesk(t, echoOrFail, outer, silent).want("reply", actors.Input{}, `reply "*wrapperspb.StringValue"`)
}

func TestAroundInQueries(t *testing.T) {
	for name, c := range map[string]struct {
		before func(deskCall) error
		want   string
	}{
		"nothing":           {func(deskCall) error { return nil }, "false,false  <nil>"},
		"reads the caller":  {func(c deskCall) error { c.Caller(); return nil }, "true,false  <nil>"},
		"reads the time":    {func(c deskCall) error { c.Now(); return nil }, "false,true  <nil>"},
		"rejects a caller":  {func(c deskCall) error { return actors.Reject(c.Caller().Name, "no") }, "true,false ann <nil>"},
		"changes the state": {func(c deskCall) error { c.State.Value = "x"; return nil }, "false,false  failed: Show of desk/a"},
	} {
		d := newDesk(t, echoOrFail, actors.Around(func(call deskCall, next actors.Next) (proto.Message, error) {
			if err := c.before(call); err != nil {
				return nil, err
			}
			return next()
		}))
		e, err := d.run(inspect.Name(), actors.Input{Caller: "ann", Claims: &messages.CallerClaims{}})
		got := fmt.Sprintf("%t,%t %s %v", e.DependsOnCaller, e.DependsOnTime, e.Rejection.GetCode(), err)
		if !strings.HasPrefix(got, c.want) {
			t.Errorf("%s: depends on the caller and the time, rejection, error: got %s, want %s", name, got, c.want)
		}
	}
}

func TestCallReadsBucketsAndEndsWithItsTurn(t *testing.T) {
	var kept deskCall
	var seen []bool
	d := newDesk(t, func(tx deskTx, m deskText) (deskText, error) {
		shelf.Put(tx, "k", m)
		return nil, nil
	}, actors.Around(func(c deskCall, next actors.Next) (proto.Message, error) {
		kept = c
		seen = append(seen, shelf.Has(c, "k"))
		defer func() { seen = append(seen, shelf.Has(c, "k")) }()
		return next()
	}))
	for _, method := range []string{serve.Name(), inspect.Name()} {
		if _, err := d.run(method, actors.Input{}); err != nil {
			t.Fatal(err)
		}
		wantPanic(t, "the caller after "+method, "outside a handler", func() { kept.Caller() })
	}
	if want := []bool{false, true, true, true}; !slices.Equal(seen, want) {
		t.Errorf("before and after each handler, the entry exists: %v, want %v", seen, want)
	}
}

func TestAroundWrapsOnlyTheHandlersOfTheBehavior(t *testing.T) {
	note := actors.NewInternalCommand[deskText, deskText]("desk", "Note")
	noticed := actors.NewInternalCommand[*actors.Notice, deskText]("desk", "Noticed")
	render := actors.NewTask[deskText, deskText]("desk", "Render")
	var calls []string
	w := actorstest.New(t, actors.Define("desk",
		actors.Around(func(c *actors.Call[proto.Message], next actors.Next) (proto.Message, error) {
			request, _ := c.Request.(deskText)
			line := fmt.Sprintf("%s.%s(%s) %T", c.Actor().Key, c.Method, request.GetValue(), c.State)
			for _, detail := range []string{
				map[bool]string{true: "query"}[c.Query], map[bool]string{true: "internal"}[c.Internal], c.Caller().Name, c.From.Key,
			} {
				line = strings.TrimSpace(line + " " + detail)
			}
			calls = append(calls, strings.Replace(line, " *wrapperspb.StringValue", "", 1))
			return next()
		}),
		actors.On(serve, func(tx deskTx, _ deskText) (deskText, error) {
			note.Send(tx, "b", text("atomic"), actors.Atomic())
			note.Send(tx, "b", text("sent"))
			inspect.Send(tx, "b", text("asked"), actors.ReplyTo(note))
			note.Schedule(tx, text("timer"), actors.In(time.Hour))
			render.Go(tx, text("task"), note)
			tx.Watch(actors.ActorID{Kind: "desk", Key: "b"}, noticed)
			return nil, nil
		}),
		actors.On(note, func(tx deskTx, m deskText) (deskText, error) {
			tx.State = m
			return nil, nil
		}),
		actors.On(noticed, func(deskTx, *actors.Notice) (deskText, error) { return nil, nil }),
		actors.Read(inspect, func(v actors.View[deskText], _ deskText) (deskText, error) { return v.State, nil }),
		actors.Do(render, func(_ context.Context, m deskText) (deskText, error) { return m, nil })))
	ann := w.As(actors.Caller{Name: "ann"})
	_, errCommand := serve.Call(t.Context(), ann, "a", text("called"))
	_, errQuery := inspect.Call(t.Context(), ann, "a", nil)
	w.Settle()
	w.RunTasks()
	w.Advance(time.Hour)
	if err := errors.Join(errCommand, errQuery, w.DeleteActor(t.Context(), actors.ActorID{Kind: "desk", Key: "b"})); err != nil {
		t.Fatal(err)
	}
	w.Settle()
	if want := []string{
		"a.Serve(called) ann", "b.Note(atomic) internal a", "a.Show() query ann", "b.Note(sent) internal a", "b.Show(asked) query a",
		"a.Note(sent) internal b", "a.Note(task) internal", "a.Note(timer) internal", "a.Noticed() internal b",
	}; !slices.Equal(calls, want) {
		t.Errorf("got %q\nwant %q", calls, want)
	}
}

func TestAroundCannotStopARepair(t *testing.T) {
	d := newDesk(t, echoOrFail, actors.Around(func(c deskCall, _ actors.Next) (proto.Message, error) {
		t.Errorf("%s was wrapped", c.Method)
		return nil, errors.New("no")
	}))
	for _, method := range []string{messages.MethodPut, messages.MethodCompare, messages.MethodUpgrade} {
		step := encoded(t, &messages.PutStep{BehaviorVersion: 1})
		if e, err := d.run(method, actors.Input{Payload: step}); err != nil || e.Rejection != nil {
			t.Errorf("%s: %v, %v", method, e.Rejection, err)
		}
	}
}

func TestAroundThatRejectsEndsATimer(t *testing.T) {
	firings := 0
	w := actorstest.New(t, actors.Define("desk",
		actors.Around(func(c deskCall, next actors.Next) (proto.Message, error) {
			if c.Request.(deskText).GetValue() == "timer" {
				firings++
				return nil, actors.Reject("no", "no")
			}
			return next()
		}),
		actors.On(serve, func(tx deskTx, _ deskText) (deskText, error) {
			serve.Schedule(tx, text("timer"), actors.In(time.Hour))
			return nil, nil
		})))
	if _, err := serve.Call(t.Context(), w, "a", nil); err != nil {
		t.Fatal(err)
	}
	w.Advance(5 * time.Hour)
	if firings != 1 {
		t.Errorf("the timer fired %d times", firings)
	}
}

func TestDefineChecksAround(t *testing.T) {
	otherState := func(_ *actors.Call[*wrapperspb.Int64Value], next actors.Next) (proto.Message, error) { return next() }
	wantPanic(t, "nil", "the function of Around is nil", func() { newDesk(t, echoOrFail, actors.Around[deskText](nil)) })
	wantPanic(t, "another state", "Around works on google.protobuf.Int64", func() { newDesk(t, echoOrFail, actors.Around(otherState)) })
}
