package presence

import (
	"cmp"
	"errors"
	"slices"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// script answers the calls of a keeper by hand.
type script struct {
	*Keeper
	t     *testing.T
	table *messages.Table
	// open has the calls in flight, by method.
	open   map[string]func(*messages.Reply)
	ended  []messages.Code
	rights *actors.Rights
}

// join returns a keeper with one member, whose join is in flight.
func join(t *testing.T) (*script, *Member) {
	s := &script{t: t, table: &messages.Table{Level: 5, PartitionCount: 4}, open: map[string]func(*messages.Reply){}}
	submit := func(c *messages.Call, done func(*messages.Reply)) { s.open[cmp.Or(c.GetMethod(), "fence")] = done }
	s.Keeper = NewKeeper(Config{Submit: submit, Table: func() *messages.Table { return s.table }, Random: func() uint64 { return 7 }})
	m, err := s.Join(Join{
		Call: &messages.Call{Method: "Join"}, Submit: submit, Joined: func(r *actors.Rights) { s.rights = r },
		Ended: func(r *messages.Reply) { s.ended = append(s.ended, r.GetCode()) },
	})
	if err != nil {
		t.Fatal(err)
	}
	s.answer(protocol.LeaseOpen, actors.CodeOK)
	return s, m
}

// answer answers the only call in flight.
func (s *script) answer(method string, code actors.Code) {
	s.t.Helper()
	done := s.open[method]
	if done == nil || len(s.open) > 1 {
		s.t.Fatalf("the calls in flight are %v; want only %s", s.open, method)
	}
	clear(s.open)
	done(&messages.Reply{Code: code})
}

func (s *script) pass(seconds int) {
	for range seconds * renewalTicks {
		s.Tick()
	}
}

func (s *script) renew() {
	s.t.Helper()
	s.pass(1)
	s.answer(protocol.LeaseRenew, actors.CodeOK)
}

// A join that ran after its detachment would leave a member forever.
func TestJoinInDoubtIsFencedBeforeItsEnd(t *testing.T) {
	s, m := join(t)
	m.Detach(actors.Closed)
	s.answer("Join", actors.CodeOutcomeUnknown)
	for _, method := range []string{"fence", protocol.DetachMethod} {
		s.answer(method, actors.CodeUnavailable)
		s.renew()
		s.answer(method, actors.CodeOK)
	}
	for range idleTicks / renewalTicks {
		s.renew()
	}
	s.pass(2)
	if len(s.open) > 0 || !slices.Equal(s.ended, []messages.Code{actors.CodeUnavailable}) {
		t.Errorf("the idle keeper calls %v, and the member ended with %v", s.open, s.ended)
	}
}

func TestMemberHasNoRightsWhileTheirChangeIsUnreadable(t *testing.T) {
	s, m := join(t)
	reply := func(method string, payload []byte) {
		done := s.open[method]
		clear(s.open)
		done(&messages.Reply{Code: actors.CodeOK, Payload: payload})
	}
	rights := encode(&actors.Rights{Listen: []string{"Shout"}})
	reply("Join", rights)
	s.pass(1)
	reply(protocol.LeaseRenew, encode(&messages.LeaseChanges{Subjects: []uint64{m.number}}))
	s.answer(protocol.RightsMethod, actors.CodeOverloaded)
	if len(s.rights.GetListen()) > 0 {
		t.Errorf("the member keeps %v", s.rights)
	}
	s.renew()
	reply(protocol.RightsMethod, rights)
	if len(s.rights.GetListen()) == 0 {
		t.Error("the member does not get its rights back")
	}
}

func TestMembersResumeWhenTheLeaseEnds(t *testing.T) {
	for name, tc := range map[string]struct {
		end  func(*script)
		want actors.Code
	}{
		"silence":  {func(s *script) { s.pass(3) }, actors.CodeUnavailable},
		"expiry":   {func(s *script) { s.answer(protocol.LeaseRenew, actors.CodeRejected) }, actors.CodeOverloaded},
		"recovery": {func(s *script) { s.table.Recovered++ }, actors.CodeOverloaded},
	} {
		s, m := join(t)
		s.answer("Join", actors.CodeOK)
		s.pass(1)
		tc.end(s)
		s.Tick()
		m.Detach(actors.TimedOut)
		if !slices.Equal(s.ended, []messages.Code{tc.want}) || s.open[protocol.DetachMethod] != nil {
			t.Errorf("%s: the member ended with %v, and the calls are %v", name, s.ended, s.open)
		}
	}
}

func TestNobodyJoinsAnUnreadyCluster(t *testing.T) {
	for name, c := range map[string]struct {
		table        *messages.Table
		awaitRestore bool
		want         actors.Code
	}{
		"no cluster":       {nil, false, actors.CodeUnavailable},
		"before a restore": {&messages.Table{Level: 5}, true, actors.CodeUnavailable},
		"during a restore": {&messages.Table{Level: 5, Restoring: 1}, false, actors.CodeUnavailable},
		"after a restore":  {&messages.Table{Level: 5, RestoredBackup: "b"}, true, actors.CodeOK},
		"level 4":          {&messages.Table{Level: 4}, false, actors.CodeFailed},
	} {
		k := keeperOf(c.table, func(*messages.Call, func(*messages.Reply)) {})
		k.cfg.AwaitRestore = c.awaitRestore
		_, err := k.Join(Join{})
		if e, failed := errors.AsType[*actors.Error](err); actors.CodeOf(err) != c.want || (failed && e.Message == "") {
			t.Errorf("%s: got %v, want %v", name, err, c.want)
		}
	}
}

func TestFirstCallsCarryTheirAttachment(t *testing.T) {
	var ofNode, ofClient []*messages.Call
	k := keeperOf(&messages.Table{Level: 5}, func(c *messages.Call, done func(*messages.Reply)) {
		ofNode = append(ofNode, c)
		done(&messages.Reply{Code: actors.CodeOK})
	})
	claims := &messages.CallerClaims{EndUser: true, Claims: []*messages.CallerClaim{{Name: "team"}}}
	for _, c := range []*messages.Call{nil, {Method: "Join", Claims: claims}} {
		m, err := k.Join(Join{
			Actor: actors.ActorID{Kind: "room", Key: "lobby"}, Client: "ann", Attempt: 3, Call: c, Joined: func(*actors.Rights) {},
			Submit: func(c *messages.Call, _ func(*messages.Reply)) { ofClient = append(ofClient, c) },
		})
		if err != nil || m.join.Call != nil || claims.Attachment != nil {
			t.Fatalf("got %v, or the member has kept its request, or changed the connection's claims", err)
		}
	}
	attachment := func(n uint64) *messages.Attachment {
		return &messages.Attachment{Client: "ann", Attempt: 3, Lease: 7, Number: n}
	}
	want := []*messages.Call{
		{Kind: protocol.LeaseKind, Key: "7", Method: protocol.LeaseOpen, TimeoutMs: 4000},
		{
			Kind: "room", Key: "lobby", Method: protocol.ResumeMethod, Payload: encode(attachment(1)),
			Claims:  &messages.CallerClaims{Attachment: attachment(1)},
			Request: &messages.RequestID{Client: []byte{7: 7, 15: 1}}, IdempotencyKey: true, TimeoutMs: 10_000,
		},
		{
			Method: "Join", Claims: &messages.CallerClaims{EndUser: true, Claims: claims.GetClaims(), Attachment: attachment(2)},
			Request: &messages.RequestID{Client: []byte{7: 7, 15: 2}}, IdempotencyKey: true, TimeoutMs: 10_000,
		},
	}
	same := func(a, b *messages.Call) bool { return proto.Equal(a, b) }
	if !slices.EqualFunc(ofNode, want[:2], same) || !slices.EqualFunc(ofClient, want[2:], same) {
		t.Errorf("the node called %v, and the client %v; want %v", ofNode, ofClient, want)
	}
}

func TestCallbacksDoNotOverlap(t *testing.T) {
	s, m := join(t)
	s.cfg.Submit = func(_ *messages.Call, done func(*messages.Reply)) { done(&messages.Reply{Code: actors.CodeOK}) }
	m.join.Joined = func(*actors.Rights) {
		m.Detach(actors.Closed)
		if len(s.ended) > 0 {
			t.Error("Ended ran during Joined")
		}
	}
	s.answer("Join", actors.CodeOK)
	if len(s.ended) != 1 {
		t.Errorf("Ended ran %d times", len(s.ended))
	}
}
