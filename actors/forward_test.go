package actors_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/emptypb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/actorstest"
	"github.com/ringmaster/ringmaster/actors/internal/library"
	"github.com/ringmaster/ringmaster/internal/feature"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

type (
	deskText    = *wrapperspb.StringValue
	deskTx      = *actors.Tx[deskText]
	deskHandler = func(tx deskTx, m deskText) (deskText, error)
)

var (
	serve   = actors.NewCommand[deskText, deskText]("desk", "Serve")
	inspect = actors.NewQuery[deskText, deskText]("desk", "Show")
)

// desk is the actor desk/a. Its command sets the state to "served" before it runs a function of the test.
type desk struct {
	library.Host
	t        *testing.T
	behavior *actors.Behavior
	live     *actors.Activation
}

func newDesk(t *testing.T, handle deskHandler, options ...actors.Option) *desk {
	d := &desk{t: t, behavior: actors.Define("desk", append(options,
		actors.On(serve, func(tx deskTx, m deskText) (deskText, error) {
			tx.State = text("served")
			return handle(tx, m)
		}),
		actors.Read(inspect, func(v actors.View[deskText], _ deskText) (deskText, error) { return v.State, nil }))...)}
	live, err := d.behavior.Activate(actors.ActorID{Kind: "desk", Key: "a"}, actors.Stored{}, &stored{})
	if err != nil {
		t.Fatal(err)
	}
	d.live = live
	live.SetHost(&d.Host)
	return d
}

func (d *desk) run(method string, in actors.Input) (actors.Effects, error) {
	in.Method, _ = d.behavior.Method(method)
	if in.Method == nil {
		in.Method, _ = d.behavior.Builtin(method)
	}
	if in.Method.Query {
		return d.live.Query(in)
	}
	return d.live.Command(in)
}

// want checks a turn of Serve. Its description has the error, the rejection, or the reply and the atomic sends, with ">" before a
// forwarded one. Only a success may have effects.
func (d *desk) want(what string, in actors.Input, want string) {
	d.t.Helper()
	effects, err := d.run(serve.Name(), in)
	got := fmt.Sprintf("reply %q", strings.TrimLeftFunc(string(effects.Reply), func(r rune) bool { return r < ' ' }))
	for _, s := range effects.Atomic {
		got += " " + map[bool]string{true: ">"}[s.GetForward()] + s.GetKey()
	}
	succeeded := err == nil && effects.Rejection == nil
	if err != nil {
		got = err.Error()
	} else if !succeeded {
		got = "rejected: " + effects.Rejection.GetCode()
	}
	if (err == nil && got != want) || !strings.Contains(got, want) {
		d.t.Errorf("%s: got %.300s, want %s", what, got, want)
	}
	if !succeeded && (effects.Changed || len(effects.Atomic)+len(effects.Sends) > 0) {
		d.t.Errorf("%s: the turn has the effects %+v", what, effects)
	}
}

func forwardToB(tx deskTx, m deskText) (deskText, error) { return serve.Forward(tx, "b", m) }

func TestHandlerMustReturnWhatForwardReturns(t *testing.T) {
	const unchanged = "failed: Serve of desk/a: after Forward, the handler and any function of actors.Around " +
		"must return its result unchanged"
	for name, c := range map[string]struct {
		after deskHandler
		want  string
	}{
		"the placeholder":       {func(_ deskTx, p deskText) (deskText, error) { return p, nil }, `reply "" >b`},
		"another reply":         {func(deskTx, deskText) (deskText, error) { return text("mine"), nil }, unchanged},
		"another empty reply":   {func(deskTx, deskText) (deskText, error) { return text(""), nil }, unchanged},
		"nil":                   {func(deskTx, deskText) (deskText, error) { return nil, nil }, unchanged},
		"an error":              {func(_ deskTx, p deskText) (deskText, error) { return p, errors.New("broken") }, "desk/a: broken"},
		"a rejection":           {func(deskTx, deskText) (deskText, error) { return nil, actors.Reject("no", "no") }, "rejected: no"},
		"a second placeholder":  {func(tx deskTx, _ deskText) (deskText, error) { return serve.Forward(tx, "c", nil) }, "has already"},
		"a changed placeholder": {func(_ deskTx, p deskText) (deskText, error) { p.Value = "mine"; return p, nil }, unchanged},
		"after a further send": {func(tx deskTx, p deskText) (deskText, error) {
			serve.Send(tx, "c", nil, actors.Atomic())
			return p, nil
		}, `reply "" >b c`},
		"after a deletion": {func(tx deskTx, _ deskText) (deskText, error) {
			tx.Delete()
			return nil, nil
		}, unchanged},
	} {
		d := newDesk(t, func(tx deskTx, m deskText) (deskText, error) {
			placeholder, err := forwardToB(tx, m)
			if placeholder == nil || err != nil {
				t.Errorf("Forward returned %v, %v; want an empty message", placeholder, err)
			}
			return c.after(tx, placeholder)
		})
		d.want(name, actors.Input{}, c.want)
		if shown, _ := d.run(inspect.Name(), actors.Input{}); (len(shown.Reply) > 0) != strings.HasPrefix(c.want, "reply") {
			t.Errorf("%s: the state is %q", name, shown.Reply)
		}
	}
}

func TestForwardEndsWithItsTurn(t *testing.T) {
	d := newDesk(t, func(tx deskTx, m deskText) (deskText, error) {
		if m.GetValue() == "" {
			return forwardToB(tx, m)
		}
		serve.Send(tx, "c", m, actors.Atomic())
		return m, nil
	})
	for range 2 {
		d.want("with Forward", actors.Input{}, `reply "" >b`)
		d.want("without it", actors.Input{Payload: encoded(t, text("own"))}, `reply "own" c`)
	}
}

func TestForwardIsMarkedOnlyIfSomeoneWantsTheReply(t *testing.T) {
	plain, forwarded := []*messages.Send{{Key: "z"}}, []*messages.Send{{Kind: "desk", Key: "z", Method: "Serve", Forward: true}}
	for name, c := range map[string]struct {
		cause *messages.AtomicSend
		want  string
	}{
		"a client":                      {nil, `reply "" >b`},
		"a forward":                     {&messages.AtomicSend{Forward: true, Rest: plain}, `reply "" >b z`},
		"ReplyTo":                       {&messages.AtomicSend{ReplyTo: "Serve", Rest: plain}, `reply "" >b z`},
		"a plain send":                  {&messages.AtomicSend{}, `reply "" b`},
		"a plain send before a forward": {&messages.AtomicSend{Rest: forwarded}, `reply "" b >z`},
		"ReplyTo before a forward": {
			&messages.AtomicSend{ReplyTo: "Serve", Rest: forwarded},
			"invalid: Serve of desk/a: Forward of desk.Serve: the transaction already forwards the reply of desk.Serve",
		},
	} {
		newDesk(t, forwardToB).want(name, actors.Input{Atomic: c.cause}, c.want)
	}
}

func TestForwardFollowsTheRulesOfAtomicSends(t *testing.T) {
	for key, want := range map[string]string{"a": "names desk/a twice", "": "send of desk.Serve"} {
		d := newDesk(t, func(tx deskTx, m deskText) (deskText, error) { return serve.Forward(tx, key, m) })
		d.want("to "+key, actors.Input{}, want)
	}
	wantPanic(t, "without a turn", "Forward needs the Tx of a turn", func() { _, _ = serve.Forward(nil, "b", nil) })
}

func TestForwardChecksTheReplyOfItsToken(t *testing.T) {
	wrong := actors.NewCommand[deskText, deskText]("desk", "Count")
	right := actors.NewCommand[deskText, *wrapperspb.Int64Value]("desk", "Count")
	count := actors.On(right, func(deskTx, deskText) (*wrapperspb.Int64Value, error) { return nil, nil })
	d := newDesk(t, func(tx deskTx, m deskText) (deskText, error) { return wrong.Forward(tx, "b", m) }, count)
	d.want("another type", actors.Input{}, "its handler returns a google.protobuf.Int64Value")
}

func TestForwardNeedsItsFeatureLevel(t *testing.T) {
	for level, want := range map[uint32]string{
		feature.Forwards.Level() - 1: "forwards (Command.Forward) " + protocol.NeedFinalizedUpgrade,
		feature.Forwards.Level():     `reply "" >b`,
	} {
		d := newDesk(t, forwardToB)
		d.Level = func() uint32 { return level }
		d.want(fmt.Sprint("at level ", level), actors.Input{}, want)
	}
}

func TestJoinCannotForward(t *testing.T) {
	join := actors.NewCommand[*emptypb.Empty, *actors.Rights]("room", "Join")
	leave := actors.NewCommand[*actors.Departure, *emptypb.Empty]("room", "Leave")
	grant := actors.NewCommand[*emptypb.Empty, *actors.Rights]("room", "Grant")
	w := actorstest.New(t, actors.Define("room", actors.Presence(join, leave, time.Minute),
		actors.On(join, func(tx deskTx, m *emptypb.Empty) (*actors.Rights, error) { return grant.Forward(tx, "office", m) }),
		actors.On(grant, func(deskTx, *emptypb.Empty) (*actors.Rights, error) { return nil, nil }),
		actors.On(leave, func(deskTx, *actors.Departure) (*emptypb.Empty, error) { return nil, nil })))
	_, err := w.Join(actors.ActorID{Kind: "room", Key: "lobby"}, actors.Caller{Name: "ann"}, nil)
	if actors.CodeOf(err) != actors.CodeFailed || !strings.Contains(err.Error(), "a join can't forward") {
		t.Errorf("got %v", err)
	}
}

// The entries of these turns have the forwarded reply too.
func TestTurnsThatAForwardedReplyPassesHaveHalfTheSize(t *testing.T) {
	const tooLarge = "more than the 7864320 that a turn may have in a transaction with Forward"
	large := text(strings.Repeat("x", actors.TurnBytesMax/2))
	for name, c := range map[string]struct {
		cause *messages.AtomicSend
		end   deskHandler
		want  string
	}{
		"the sender":    {nil, forwardToB, tooLarge},
		"the receiver":  {&messages.AtomicSend{Forward: true}, nil, tooLarge},
		"one before it": {&messages.AtomicSend{Rest: []*messages.Send{{Key: "z", Forward: true}}}, nil, tooLarge},
		"one behind it": {&messages.AtomicSend{Rest: []*messages.Send{{Key: "z"}}}, nil, `reply "" z`},
	} {
		d := newDesk(t, func(tx deskTx, m deskText) (deskText, error) {
			tx.State = large
			if c.end != nil {
				return c.end(tx, m)
			}
			return nil, nil
		}, actors.MaxState(actors.TurnBytesMax))
		d.want(name, actors.Input{Atomic: c.cause}, c.want)
	}
}

func TestCommandOfReplyToDoesNotRunForALostReply(t *testing.T) {
	d := newDesk(t, func(tx deskTx, _ deskText) (deskText, error) { return text(tx.Failure().GetCode()), nil })
	d.want("a lost reply", actors.Input{Failure: protocol.LostReply()}, "rejected: reply_lost")
	d.want("a handler's rejection with that code", actors.Input{Failure: &messages.Rejection{Code: "reply_lost"}}, `reply "reply_lost"`)
}

// An earlier send may reject too, and its rejection must be the caller's.
func TestSendThatRunsEarlyCannotReject(t *testing.T) {
	d := newDesk(t, func(_ deskTx, m deskText) (deskText, error) {
		if m.GetValue() == "" {
			return nil, actors.Reject("no", "a secret")
		}
		return m, nil
	})
	d.Request.Overtakes = true
	d.want("a rejection", actors.Input{}, "invalid: Serve of desk/a has rejected ahead of an earlier send")
	patch := &messages.PutStep{Patch: &messages.PutPatch{ExpectedState: 1}}
	if _, err := d.run(messages.MethodPut, actors.Input{Payload: encoded(t, patch)}); !strings.Contains(fmt.Sprint(err), "ahead of") {
		t.Errorf("a repair that finds other data: got %v", err)
	}
	d.want("a success", actors.Input{Payload: encoded(t, text("yes"))}, `reply "yes"`)
}
