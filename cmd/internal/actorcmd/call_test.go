package actorcmd

import (
	"testing"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cmd/internal/cli"
	"github.com/ringmaster/ringmaster/cmd/internal/exit"
	"github.com/ringmaster/ringmaster/examples/counter"
)

func TestOutcomeHint(t *testing.T) {
	late := exit.Errorf(exit.Deadline, "no answer")
	env := &cli.Env{Behaviors: []*actors.Behavior{counter.Behavior()}}
	for call, want := range map[[2]string]string{
		{"counter", "Add"}: "\n  check its outcome: ringmaster outcome counter/a Add --idempotency-key k",
		{"counter", "Get"}: "",
		{"purse", "Look"}:  "\n  if it was a command, check its outcome: ringmaster outcome purse/a Look --idempotency-key k",
	} {
		err := withOutcomeHint(env, late, call[0], []string{call[0] + "/a", call[1]}, "k")
		if err.Error() != "no answer"+want || exit.Code(err) != exit.Deadline {
			t.Errorf("%v: %v", call, err)
		}
	}
}
