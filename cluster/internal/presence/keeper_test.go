package presence

import (
	"cmp"
	"slices"
	"testing"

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
