package actors_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/actorstest"
	"github.com/ringmaster/ringmaster/examples/bank/bankpb"
	"github.com/ringmaster/ringmaster/examples/counter/counterpb"
	"github.com/ringmaster/ringmaster/messages"
)

func TestReadTogetherWithARejection(t *testing.T) {
	type count = *counterpb.Count
	closed := actors.NewQuery[count, count]("door", "Get")
	door := actors.Define("door", actors.Read(closed, func(actors.View[count], count) (count, error) {
		return nil, actors.Reject("closed", "come back later")
	}))
	w := actorstest.New(t, Behavior(), door)
	if _, err := Open.Call(t.Context(), w, "alice", &bankpb.OpenRequest{Deposit: 10}); err != nil {
		t.Fatal(err)
	}
	front := closed.Of("front", nil)
	alice := Balance.Of("alice", nil)
	err := actors.ReadTogether(t.Context(), w, front, alice)
	if actors.RejectionOf(err).GetCode() != "closed" || !errors.Is(front.Err, err) || front.Reply != nil {
		t.Errorf("got %v, and %v, %v for the door", err, front.Reply, front.Err)
	}
	if alice.Reply.GetBalance() != 10 || alice.Err != nil {
		t.Errorf("got %v, %v for alice", alice.Reply, alice.Err)
	}
	if err := actors.ReadTogether(t.Context(), w, alice, Balance.Of("", nil)); actors.CodeOf(err) != actors.CodeInvalid {
		t.Errorf("with an empty key: %v", err)
	}
	if err := actors.ReadTogether(t.Context(), nil); err != nil {
		t.Errorf("without queries: %v", err)
	}
}

// wrapper is a client that a user has written.
type wrapper func(ctx context.Context, inv actors.Invocation) ([]byte, error)

func (w wrapper) Invoke(ctx context.Context, inv actors.Invocation) ([]byte, error) {
	return w(ctx, inv)
}

func TestReadTogetherThroughWrappers(t *testing.T) {
	w := actorstest.New(t, Behavior())
	const unsupported = "does not support ReadTogether"
	for name, test := range map[string]struct {
		client actors.Client
		want   string
	}{
		"forwards": {wrapper(w.Invoke), "<nil>"},
		"copies the fields that it knows": {wrapper(func(ctx context.Context, inv actors.Invocation) ([]byte, error) {
			return w.Invoke(ctx, actors.Invocation{Actor: inv.Actor, Method: inv.Method, Payload: inv.Payload, Query: inv.Query})
		}), unsupported},
		"adds a tenant to keys": {wrapper(func(ctx context.Context, inv actors.Invocation) ([]byte, error) {
			inv.Actor.Key = "acme/" + inv.Actor.Key
			return w.Invoke(ctx, inv)
		}), unsupported},
		"answers everything": {wrapper(func(context.Context, actors.Invocation) ([]byte, error) { return nil, nil }), unsupported},
		"runs actors itself": {&inMemory{behavior: Behavior()}, unsupported},
		"sheds load": {wrapper(func(context.Context, actors.Invocation) ([]byte, error) {
			return nil, &actors.Error{Code: actors.CodeOverloaded}
		}), "overloaded"},
	} {
		_, err := Balance.CallTogether(t.Context(), test.client, []string{"alice", "bob"}, nil)
		if !strings.Contains(fmt.Sprint(err), test.want) {
			t.Errorf("a client that %s: got %v, want %s", name, err, test.want)
		}
	}
}

func TestCallTogetherChecksQueriesAndReplies(t *testing.T) {
	echo := actors.NewQuery[*wrapperspb.StringValue, *wrapperspb.StringValue]("echo", "Get")
	client := wrapper(func(_ context.Context, inv actors.Invocation) ([]byte, error) {
		for _, q := range inv.Together.Queries {
			reply := &messages.Reply{Code: actors.CodeOK}
			reply.Payload, _ = proto.Marshal(wrapperspb.String(q.GetKey()))
			if q.GetKey() == "garbled" {
				reply.Payload = []byte{0xff}
			} else if strings.HasPrefix(q.GetKey(), "no") {
				reply = actors.ToReply(actors.Reject(q.GetKey(), "closed"))
			}
			inv.Together.Replies = append(inv.Together.Replies, reply)
		}
		return nil, inv.AcceptTogether()
	})
	most := strings.Repeat("a,", actors.TogetherQueriesMax-1) + "z"
	for _, c := range []struct{ keys, request, want string }{
		{"b,a", "", "ba<nil>"},
		{most, "", "az<nil>"},
		{most + ",more", "", "at most 100 queries, not 101"},
		{"a,", "", "invalid"},
		{"a", "\xff", "echo.Get: the request does not encode"},
		{"a,no1,no2", "", "no1"},
		{"no1,garbled", "", "echo.Get: the reply is not a"},
	} {
		replies, err := echo.CallTogether(t.Context(), client, strings.Split(c.keys, ","), wrapperspb.String(c.request))
		if actors.CodeOf(err) == actors.CodeOutcomeUnknown {
			t.Errorf("keys %q: got %v, as if a query could take effect", c.keys, err)
		}
		got := ""
		for _, reply := range replies {
			got += reply.GetValue()
		}
		if !strings.Contains(fmt.Sprint(got, err), c.want) {
			t.Errorf("keys %q: got %q, %v; want %s", c.keys, got, err, c.want)
		}
	}
}

// Only a client that has not accepted the read is suspected of not knowing the feature.
func TestErrorsOfReadTogether(t *testing.T) {
	for _, code := range []messages.Code{actors.CodeInvalid, actors.CodeNotFound, actors.CodeUnspecified, actors.CodeOverloaded} {
		for _, accepts := range []bool{false, true} {
			cause := &actors.Error{Code: code}
			client := wrapper(func(_ context.Context, inv actors.Invocation) ([]byte, error) {
				if accepts {
					inv.AcceptTogether()
				}
				return nil, cause
			})
			reused := Balance.Of("alice", nil)
			reused.Reply, reused.Err = &bankpb.Funds{}, cause
			err := actors.ReadTogether(t.Context(), client, reused)
			suspected := strings.Contains(fmt.Sprint(err), "does not support")
			if !errors.Is(err, cause) || suspected != (!accepts && code != actors.CodeOverloaded) {
				t.Errorf("%v, accepted: %t: got %v", code, accepts, err)
			}
			if reused.Reply != nil || reused.Err != nil {
				t.Errorf("the query still has its earlier result %v, %v", reused.Reply, reused.Err)
			}
		}
	}
}

func TestClientSeesReadTogetherAsOneQuery(t *testing.T) {
	var got actors.Invocation
	client := wrapper(func(_ context.Context, inv actors.Invocation) ([]byte, error) {
		got = inv
		return nil, errors.ErrUnsupported
	})
	actors.ReadTogether(t.Context(), client, peerGet.Of("a", wrapperspb.String("x")))
	want := &messages.ActorQuery{Kind: "peer", Key: "a", Method: "Get", Payload: []byte("\n\x01x")}
	if got.Method != actors.TogetherMethod || !got.Query || !proto.Equal(got.Together.Queries[0], want) {
		t.Errorf("got %+v with the queries %v", got, got.Together.Queries)
	}
}
