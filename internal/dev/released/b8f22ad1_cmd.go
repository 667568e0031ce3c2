// Code generated from the exported API of b8f22ad1 by internal/dev/released/generate. DO NOT EDIT.

package released

import (
	context "context"
	actors "github.com/ringmaster/ringmaster/actors"
	actors_scenario "github.com/ringmaster/ringmaster/actors/scenario"
	cmd "github.com/ringmaster/ringmaster/cmd"
)

func _(v *cmd.Program) {
	var _ *[]*actors.Behavior = &v.Behaviors
	var _ *[]actors_scenario.Scenario = &v.Scenarios
	var _ func() = v.Main
	var _ func(ctx context.Context, args []string, streams cmd.Streams) int = v.Run
}
