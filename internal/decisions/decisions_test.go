package decisions

import (
	"slices"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

var session = protocol.AtomicSession(1, 4, 0)

// prepared returns the row of a turn that was caused by the atomic send in, or by a call if that is 0.
func prepared(key string, in, out uint64) *rows.Parsed {
	turn := &messages.Turn{Kind: "account", Key: key}
	if in > 0 {
		turn.Request = &messages.RequestID{Client: session, Sequence: in}
		turn.Cause = &messages.Cause{Cause: &messages.Cause_Atomic{Atomic: &messages.AtomicSend{}}}
	}
	return &rows.Parsed{Sort: "prepared", Kind: "account", Key: key, Value: &messages.PreparedTurn{
		Turn: turn, Request: &messages.RequestID{Client: session, Sequence: out},
	}}
}

func answered(client []byte, number uint64, why *messages.Rejection) *rows.Parsed {
	return &rows.Parsed{Sort: "session", Client: string(client), Value: &messages.SessionRow{
		Answers: []*messages.Answer{{Sequence: number, Rejection: why}},
	}}
}

func TestChains(t *testing.T) {
	first := prepared("a", 0, 1)
	middle := prepared("b", 1, 2)
	marked := prepared("a", 0, 1)
	marked.Value.(*messages.PreparedTurn).Committed = true
	for name, test := range map[string]struct {
		rows []*rows.Parsed
		want []string
	}{
		"the send has not arrived":      {[]*rows.Parsed{first}, nil},
		"the last send has not arrived": {[]*rows.Parsed{first, middle}, nil},
		"the last actor has committed":  {[]*rows.Parsed{answered(session, 2, nil), middle, first}, []string{"a", "b"}},
		"the middle actor has ended":    {[]*rows.Parsed{first, answered(session, 1, nil)}, []string{"a"}},
		"the last actor has rejected":   {[]*rows.Parsed{first, middle, answered(session, 2, &messages.Rejection{})}, nil},
		"another lane has the number":   {[]*rows.Parsed{first, answered(protocol.AtomicSession(1, 4, 1), 1, nil)}, nil},
		"a restore has marked the turn": {[]*rows.Parsed{marked}, []string{"a"}},
		"damage has made a cycle":       {[]*rows.Parsed{first, prepared("b", 1, 1)}, nil},
	} {
		var s Set
		for _, row := range test.rows {
			s.Add(row)
		}
		var got []string
		for _, turn := range s.CommittedTurns() {
			got = append(got, turn.GetKey())
		}
		if !slices.Equal(got, test.want) {
			t.Errorf("%s: got the committed turns %q, want %q", name, got, test.want)
		}
	}
}

// The actor a sends to b, and forwards to c. These sends have the numbers 1 and 2.
func TestSettleFindsTheForwardedReply(t *testing.T) {
	const origin, digest = 7, 9
	withSends := func(row *rows.Parsed, reply string, sends ...*messages.Send) *rows.Parsed {
		p := row.Value.(*messages.PreparedTurn)
		p.Turn.Reply, p.Sends = []byte(reply), sends
		return row
	}
	forward := &messages.Send{Key: "c", FromKind: "account", FromKey: "a", Forward: true}
	first := withSends(prepared("a", 0, 1), "", &messages.Send{Key: "b"}, forward)
	between := withSends(prepared("b", 1, 2), "of b", forward)
	again := withSends(prepared("c", 2, 3), "", &messages.Send{Key: "d", FromKind: "account", FromKey: "c", Forward: true})
	answer := func(a *messages.Answer) *rows.Parsed {
		return &rows.Parsed{Sort: "session", Client: string(session), Value: &messages.SessionRow{Answers: []*messages.Answer{a}}}
	}
	inline := func(number uint64) *rows.Parsed {
		return answer(&messages.Answer{Sequence: number, Reply: []byte("inline"), Origin: origin})
	}
	small := &messages.Turn{Reply: []byte("inline"), ReplyOrigin: origin}
	large := &messages.Row{Key: protocol.ReplyKey(string(session), 1, digest), Value: []byte("large")}
	for name, test := range map[string]struct {
		rows []*rows.Parsed
		want *messages.Turn
	}{
		"b has passed it on":    {[]*rows.Parsed{inline(1)}, small},
		"b is prepared":         {[]*rows.Parsed{between, inline(2)}, small},
		"c has forwarded again": {[]*rows.Parsed{between, again, inline(3)}, small},
		"c is prepared": {
			[]*rows.Parsed{between, withSends(prepared("c", 2, 3), "of c", &messages.Send{}), answered(session, 3, nil)},
			&messages.Turn{Reply: []byte("of c"), ReplyOrigin: protocol.ActorTag("account", "c")},
		},
		"c is prepared with an empty reply": {
			[]*rows.Parsed{between, withSends(prepared("c", 2, 3), "", &messages.Send{}), answered(session, 3, nil)}, &messages.Turn{},
		},
		"it is empty": {[]*rows.Parsed{answered(session, 1, nil)}, &messages.Turn{}},
		"it is large": {
			[]*rows.Parsed{answer(&messages.Answer{Sequence: 1, Digest: digest, ReplyApart: true, Origin: origin})},
			&messages.Turn{Reply: []byte("large"), ReplyOrigin: origin},
		},
		"a partial backup lacks its row": {
			[]*rows.Parsed{answer(&messages.Answer{Sequence: 1, Digest: digest + 1, ReplyApart: true, Origin: origin})},
			&messages.Turn{ReplyOrigin: origin, ReplyLost: true},
		},
		"it was erased": {
			[]*rows.Parsed{between, answer(&messages.Answer{Sequence: 2, Erased: true, ReplyDropped: true})},
			&messages.Turn{ReplyLost: true},
		},
		"c has not run": {[]*rows.Parsed{between}, nil},
	} {
		var s Set
		for _, row := range append(test.rows, first) {
			s.Add(row)
		}
		s.AddReply(large, &rows.Parsed{Sort: "reply", Client: string(session)})
		p := proto.CloneOf(first.Value.(*messages.PreparedTurn))
		if committed := test.want != nil; s.Settle(p) != committed || p.GetCommitted() != committed {
			t.Errorf("%s: got %v, want committed: %v", name, p, committed)
		}
		p.Turn.Kind, p.Turn.Key = "", ""
		if test.want != nil && !proto.Equal(p.GetTurn(), test.want) {
			t.Errorf("%s: got %v, want %v", name, p.GetTurn(), test.want)
		}
	}
}
