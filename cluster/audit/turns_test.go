package audit

import (
	"testing"

	"github.com/ringmaster/ringmaster/actors/replica"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// Within a segment, an atomic send has a number, but no stored answer.
func TestAtomicSendTakesEffectOnce(t *testing.T) {
	id := func(n uint64) *messages.RequestID {
		return &messages.RequestID{Client: protocol.AtomicSession(1, 1, 0), Sequence: n}
	}
	prepared := &messages.Turn{Prepared: &messages.PreparedTurn{Turn: &messages.Turn{Request: id(1)}}}
	for name, test := range map[string]struct {
		turns      []*messages.Turn
		violations int
	}{
		"prepared and decided":        {[]*messages.Turn{prepared, {Unanswered: id(1), Decides: true}}, 0},
		"two sends":                   {[]*messages.Turn{{Request: id(1)}, {Unanswered: id(2)}}, 0},
		"local transactions":          {[]*messages.Turn{{Local: &messages.LocalPart{}}, {Local: &messages.LocalPart{}}}, 0},
		"again, outside of a segment": {[]*messages.Turn{{Unanswered: id(1)}, {Request: id(1)}}, 1},
	} {
		g := &group{report: &Report{}, ledger: &ledger{requests: map[request]place{}}}
		for i, turn := range test.turns {
			g.request(turn, &replica.ShelvedEntry{Index: uint64(i + 1)})
		}
		if got := g.report.Violations; len(got) != test.violations {
			t.Errorf("%s: got %q, want %d violations", name, got, test.violations)
		}
	}
}
