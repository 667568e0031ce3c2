package actors_test

import (
	"strings"
	"testing"

	"google.golang.org/protobuf/types/descriptorpb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
)

// A new actor's state lacks its required fields. Only a command has to set them.
func TestStateWithRequiredFields(t *testing.T) {
	type (
		state = *descriptorpb.UninterpretedOption_NamePart
		text  = *wrapperspb.StringValue
	)
	b := actors.Define("strict",
		actors.Read(actors.NewQuery[text, text]("strict", "Get"), func(actors.View[state], text) (text, error) {
			return wrapperspb.String(""), nil
		}),
		actors.On(actors.NewCommand[text, text]("strict", "Forget"), func(*actors.Tx[state], text) (text, error) {
			return wrapperspb.String(""), nil
		}),
		actors.On(actors.NewCommand[text, text]("strict", "Set"), func(tx *actors.Tx[state], m text) (text, error) {
			tx.State.NamePart = new("a")
			tx.State.IsExtension = new(true)
			return m, nil
		}))
	a, err := b.Activate(actors.ActorID{Kind: "strict", Key: "x"}, actors.Stored{}, nil)
	if err != nil {
		t.Fatal(err)
	}
	input := func(name string) actors.Input {
		m, _ := b.Method(name)
		return actors.Input{Method: m}
	}
	if _, err := a.Query(input("Get")); err != nil {
		t.Errorf("a query of the new actor: %v", err)
	}
	if _, err := a.Command(input("Forget")); err == nil || !strings.Contains(err.Error(), "required field") {
		t.Errorf("a command that leaves them unset: %v", err)
	}
	if effects, err := a.Command(input("Set")); err != nil || !effects.Changed {
		t.Errorf("a command that sets them: %+v, %v", effects, err)
	}
}
