// Rides is a ride-hailing service with drivers, trips, payments and a workflow. It moves no money.
package main

import (
	"github.com/ringmaster/ringmaster/actors/scenario"
	"github.com/ringmaster/ringmaster/cmd"
	"github.com/ringmaster/ringmaster/examples/rides/hailing"
)

func main() {
	cmd.Program{Behaviors: hailing.Behaviors(hailing.AcceptAll), Scenarios: []scenario.Scenario{hailing.RushHour}}.Main()
}
