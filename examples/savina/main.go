// Savina runs six classic actor programs, and checks their results.
package main

import (
	"github.com/ringmaster/ringmaster/actors/scenario"
	"github.com/ringmaster/ringmaster/cmd"
	"github.com/ringmaster/ringmaster/examples/savina/programs"
)

func main() {
	cmd.Program{Behaviors: programs.Behaviors(), Scenarios: []scenario.Scenario{programs.Scenario}}.Main()
}
