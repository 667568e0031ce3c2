// Ringmaster runs and operates clusters of actors. This program includes the kinds and scenarios
// of the examples. Your own program looks the same, with your kinds.
package main

import (
	"github.com/ringmaster/ringmaster/actors/scenario"
	"github.com/ringmaster/ringmaster/cmd"
	"github.com/ringmaster/ringmaster/cmd/internal/cli"
	"github.com/ringmaster/ringmaster/examples/approval"
	"github.com/ringmaster/ringmaster/examples/bank"
	"github.com/ringmaster/ringmaster/examples/billing"
	"github.com/ringmaster/ringmaster/examples/checkout"
	"github.com/ringmaster/ringmaster/examples/checks"
	"github.com/ringmaster/ringmaster/examples/counter"
	"github.com/ringmaster/ringmaster/examples/limiter"
	"github.com/ringmaster/ringmaster/examples/lock"
	"github.com/ringmaster/ringmaster/examples/orders"
	"github.com/ringmaster/ringmaster/examples/register"
	"github.com/ringmaster/ringmaster/examples/room"
	"github.com/ringmaster/ringmaster/examples/shop"
	"github.com/ringmaster/ringmaster/examples/steps"
	"github.com/ringmaster/ringmaster/examples/users"
	"github.com/ringmaster/ringmaster/examples/workflow"
)

func main() {
	cli.Fixtures = append(checks.Behaviors(), steps.Behavior()) // only this program has kinds to omit from lists
	kinds := append(checks.Behaviors(), counter.Behavior(), register.Behavior(), bank.Behavior(), lock.Behavior(), room.Behavior(),
		limiter.Behavior(), shop.Cart(), shop.Product(), users.User(),
		users.Email(), workflow.Order(workflow.UpTo(500_00)), workflow.Stock(),
		checkout.Behavior(checkout.UpTo(500_00)), checkout.Inventory(),
		approval.Behavior(approval.Discard), billing.Behavior(billing.UpTo(500_00)),
		steps.Behavior(), orders.Behavior())
	cmd.Program{Behaviors: kinds, Scenarios: []scenario.Scenario{workflow.Sales, checkout.Orders}}.Main()
}
