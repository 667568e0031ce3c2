package workflowcmd

import (
	"fmt"
	"testing"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/workflow"
	"github.com/ringmaster/ringmaster/cmd/internal/nodeapi"
)

func TestWrappedFailureNamesItsStepOnce(t *testing.T) {
	for code, want := range map[string]string{
		"declined":          `pay: step "charge": declined: no money`,
		actors.FailureError: `pay: step "charge": no money`,
	} {
		wrapped := fmt.Errorf("pay: %w", &workflow.Error{Step: "charge", Code: code, Message: "no money"})
		if got := failureText(&nodeapi.RunFailure{Code: code, Step: "charge", Message: wrapped.Error()}); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}
