package decisions

import (
	"slices"
	"testing"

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
