// Recipes runs the kinds of eight recipes in docs/recipes. Its model, tool and database are fakes, so it needs no other service.
package main

import (
	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cmd"
	"github.com/ringmaster/ringmaster/examples/recipes/kinds"
)

func main() {
	cmd.Program{Behaviors: []*actors.Behavior{
		kinds.Member(), kinds.Username(),
		kinds.Favorite(),
		kinds.Queue(),
		kinds.Author(), kinds.Timeline(),
		kinds.Supplier(), kinds.Comparison(),
		kinds.Booking(), kinds.Show(),
		kinds.Assistant(kinds.FakeModel, kinds.FakeTools),
		kinds.Cleanup(kinds.FakePurge),
	}}.Main()
}
