package actorstest_test

import (
	"fmt"
	"testing"

	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/actorstest"
)

func TestCallers(t *testing.T) {
	type text = *wrapperspb.StringValue
	sign := actors.NewCommand[text, text]("book", "Sign")
	countersign := actors.NewInternalCommand[text, text]("book", "Countersign")
	who := actors.NewQuery[text, text]("book", "Who")
	write := func(tx *actors.Tx[text]) text {
		c := tx.Caller()
		tx.State.Value += fmt.Sprintf("[%s %s]", c.Name, c.Claim("org"))
		clear(c.Claims) // it is a copy
		return tx.State
	}
	w := actorstest.New(t, actors.Define("book",
		actors.On(sign, func(tx *actors.Tx[text], m text) (text, error) {
			countersign.Send(tx, "b", m)
			return write(tx), nil
		}),
		actors.On(countersign, func(tx *actors.Tx[text], _ text) (text, error) { return write(tx), nil }),
		actors.Read(who, func(v actors.View[text], _ text) (text, error) {
			c := v.Caller()
			return wrapperspb.String(fmt.Sprint(c.Name, " ", c.EndUser, c.HasClaim("groups", "b"), c.Claim("groups") == "")), nil
		}),
	))
	alice := w.As(actors.Caller{Name: "alice", EndUser: true, Claims: map[string][]string{"org": {"acme"}, "groups": {"a", "b"}}})
	bob := w.As(actors.Caller{Name: "bob", EndUser: true})

	// Each end user has its own idempotency keys.
	for _, c := range []actors.Client{alice, alice, bob, w} {
		if _, err := sign.Call(t.Context(), c, "b", nil, actors.Idempotent("k")); err != nil {
			t.Fatal(err)
		}
	}
	w.Deliver()
	want := "[alice acme][bob ][ ][ ]"
	if got := actorstest.State[text](w, actors.ActorID{Kind: "book", Key: "b"}).GetValue(); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
	if got, err := who.Call(t.Context(), alice, "b", nil); got.GetValue() != "alice true true true" { //nolint:dupword // a list of values
		t.Errorf("got %v, %v", got, err)
	}
}

// docs/operating/end-users.md quotes this test.
func TestHandlerChecksAClaim(t *testing.T) {
	type text = *wrapperspb.StringValue
	setTopic := actors.NewCommand[text, text]("room", "SetTopic")
	w := actorstest.New(t, actors.Define("room", actors.On(setTopic, func(tx *actors.Tx[text], topic text) (text, error) {
		if !tx.Caller().HasClaim("groups", "moderators") {
			return nil, actors.Reject("not_a_moderator", "%s may not set the topic", tx.Caller().Name)
		}
		tx.State = topic
		return topic, nil
	})))
	alice := w.As(actors.Caller{Name: "alice", EndUser: true, Claims: map[string][]string{"groups": {"moderators"}}})
	_, err := setTopic.Call(t.Context(), alice, "lobby", wrapperspb.String("tea"))
	if _, rejected := setTopic.Call(t.Context(), w, "lobby", nil); err != nil || actors.CodeOf(rejected) != actors.CodeRejected {
		t.Errorf("a moderator: %v; nobody: %v", err, rejected)
	}
}
