package respond

import (
	"testing"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/api/internal/catalog"
)

// A watch sends its last problem as an event, without Write.
func TestProblemHasItsErrorIDBeforeItIsWritten(t *testing.T) {
	for want, err := range map[string]*actors.Error{
		catalog.ErrorIDUnavailable:  {Code: actors.CodeUnavailable},
		catalog.ErrorIDNoMajority:   {Code: actors.CodeUnavailable, Missing: []string{"n2"}},
		catalog.ErrorIDReplyMissing: {Code: actors.CodeOutcomeUnknown, Committed: true},
	} {
		if got := ProblemOf(err, nil).Explain; got != want {
			t.Errorf("%v: got %q, want %s", err, got, want)
		}
	}
}
