package httpio

import (
	"testing"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/apitypes"
)

// A watch sends its last problem as an event, without Write.
func TestProblemHasItsErrorIDBeforeItIsWritten(t *testing.T) {
	for want, err := range map[string]*actors.Error{
		apitypes.ErrorIDUnavailable:  {Code: actors.CodeUnavailable},
		apitypes.ErrorIDNoMajority:   {Code: actors.CodeUnavailable, Missing: []string{"n2"}},
		apitypes.ErrorIDReplyMissing: {Code: actors.CodeOutcomeUnknown, Committed: true},
	} {
		if got := ProblemOf(err, nil).Explain; got != want {
			t.Errorf("%v: got %q, want %s", err, got, want)
		}
	}
}
