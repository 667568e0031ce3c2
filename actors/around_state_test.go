package actors_test

import (
	"bytes"
	"errors"
	"log/slog"
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/actorstest"
)

// hideReply clears the reply, as a function does that hides a field from the caller.
func hideReply(_ deskCall, next actors.Next) (proto.Message, error) {
	reply, err := next()
	if err == nil {
		proto.Reset(reply)
	}
	return reply, err
}

func returnState(tx deskTx, _ deskText) (deskText, error) { return tx.State, nil }

func keepRequest(tx deskTx, m deskText) (deskText, error) {
	tx.State = m
	return m, nil
}

func TestAroundChangesNoStateThroughItsMessages(t *testing.T) {
	for name, c := range map[string]struct {
		handle deskHandler
		wrap   deskWrapper
		stored string
	}{
		"the reply is the state":               {returnState, passOn, "served"},
		"the request is the state":             {keepRequest, passOn, "hi"},
		"an inner function replies with State": {returnState, replyWithState, "served"},
		"the request is cleared for a log":     {keepRequest, clearRequestAfter, "hi"},
		"the request is edited in advance":     {keepRequest, editRequestBefore, "HI"},
	} {
		d := newDesk(t, c.handle, actors.Around(hideReply), actors.Around(c.wrap))
		effects, err := d.run(serve.Name(), actors.Input{Payload: encoded(t, text("hi"))})
		if err != nil || len(effects.Reply) > 0 || !bytes.Equal(effects.State, encoded(t, text(c.stored))) {
			t.Errorf("%s: stored %q and returned %q, %v; want %q and no reply", name, effects.State, effects.Reply, err, c.stored)
		}
		if shown, err := d.run(inspect.Name(), actors.Input{}); err != nil || len(shown.Reply) > 0 {
			t.Errorf("%s: the query returned %q, %v; want no reply", name, shown.Reply, err)
		}
	}
}

func replyWithState(c deskCall, next actors.Next) (proto.Message, error) {
	_, err := next()
	return c.State, err
}

func clearRequestAfter(c deskCall, next actors.Next) (proto.Message, error) {
	defer proto.Reset(c.Request)
	return next()
}

func editRequestBefore(c deskCall, next actors.Next) (proto.Message, error) {
	request := c.Request.(deskText)
	request.Value = strings.ToUpper(request.GetValue())
	return next()
}

func TestAroundThatChangesTheStateFails(t *testing.T) {
	for name, wrap := range map[string]deskWrapper{
		"before the handler": func(c deskCall, next actors.Next) (proto.Message, error) {
			c.State.Value = "changed"
			return next()
		},
		"after the handler": func(c deskCall, next actors.Next) (proto.Message, error) {
			reply, err := next()
			c.State.Value = ""
			return reply, err
		},
		"instead of the handler": func(c deskCall, _ actors.Next) (proto.Message, error) {
			c.State.Value = "changed"
			return c.State, nil
		},
	} {
		newDesk(t, returnState, actors.Around(wrap)).want(name, actors.Input{}, "the function of actors.Around has changed the state")
	}
}

func TestAroundSeesTheAskerAndNoPanic(t *testing.T) {
	var askers []string
	w := actorstest.New(t, actors.Define("desk",
		actors.Around(func(c deskCall, next actors.Next) (_ proto.Message, err error) {
			defer func() {
				if r := recover(); r != nil {
					t.Errorf("%s has a panic: %v", c.Method, r)
					err = errors.New("a panic")
				}
			}()
			askers = append(askers, c.Method+":"+c.From.Key)
			return next()
		}),
		actors.On(serve, func(tx deskTx, _ deskText) (deskText, error) { return inspect.Ask(tx, "b", nil).Get(), nil }),
		actors.Read(inspect, func(actors.View[deskText], deskText) (deskText, error) { return text("answer"), nil })))
	if reply, err := serve.Call(t.Context(), w, "a", nil); err != nil || reply.GetValue() != "answer" {
		t.Errorf("got %v, %v", reply, err)
	}
	askers = slices.Compact(askers) // the world repeats a run that asks
	if want := []string{"Serve:", "Show:a", "Serve:"}; !slices.Equal(askers, want) {
		t.Errorf("got the methods and senders %q, want %q", askers, want)
	}
}

func TestAroundLogsNothingOfARunThatWaits(t *testing.T) {
	d := newDesk(t, func(tx deskTx, m deskText) (deskText, error) {
		if m.GetValue() == "ask" {
			return inspect.Ask(tx, "b", nil).Get(), nil
		}
		return echoOrFail(tx, m)
	}, actors.Around(func(c deskCall, next actors.Next) (proto.Message, error) {
		log := c.Logger().With("request", c.Request.(deskText).GetValue())
		reply, err := next()
		log.Info("ended", "error", err)
		return reply, err
	}))
	var lines strings.Builder
	d.Logger = slog.New(slog.NewTextHandler(&lines, nil))
	d.want("ask", actors.Input{Payload: encoded(t, text("ask"))}, "unavailable")
	d.want("bad send", actors.Input{Payload: encoded(t, text("bad send"))}, "send of desk.Serve")
	if got := lines.String(); strings.Count(got, "ended") != 1 || !strings.Contains(got, `request="bad send" error="send of desk.Serve`) {
		t.Errorf("got the log:\n%s\nwant only the error of the bad send", got)
	}
}
