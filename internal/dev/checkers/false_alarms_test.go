package checkers

import (
	"maps"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/examples/approval"
	"github.com/ringmaster/ringmaster/examples/bank"
	"github.com/ringmaster/ringmaster/examples/billing"
	"github.com/ringmaster/ringmaster/examples/chat/conversation"
	"github.com/ringmaster/ringmaster/examples/checkout"
	"github.com/ringmaster/ringmaster/examples/checks"
	"github.com/ringmaster/ringmaster/examples/counter"
	"github.com/ringmaster/ringmaster/examples/cursors/board"
	"github.com/ringmaster/ringmaster/examples/limiter"
	"github.com/ringmaster/ringmaster/examples/lock"
	"github.com/ringmaster/ringmaster/examples/orders"
	"github.com/ringmaster/ringmaster/examples/recipes/kinds"
	"github.com/ringmaster/ringmaster/examples/register"
	"github.com/ringmaster/ringmaster/examples/rides/hailing"
	"github.com/ringmaster/ringmaster/examples/room"
	"github.com/ringmaster/ringmaster/examples/savina/programs"
	"github.com/ringmaster/ringmaster/examples/shop"
	"github.com/ringmaster/ringmaster/examples/steps"
	"github.com/ringmaster/ringmaster/examples/users"
	"github.com/ringmaster/ringmaster/examples/workflow"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
)

// example says how an example is checked.
type example struct {
	// program is the main package that has its kinds and scenarios.
	program string
	// behaviors are its part of the short runs.
	behaviors []*actors.Behavior
	// omitted is why it has no program, or no part in the short runs.
	omitted string
}

func builtIn(behaviors ...*actors.Behavior) example {
	return example{program: "cmd/ringmaster", behaviors: behaviors}
}

// examples is keyed by folder.
func examples() map[string]example {
	const limit = 500_00
	return map[string]example{
		"approval": builtIn(approval.Behavior(approval.Discard)),
		"bank":     builtIn(bank.Behavior()),
		"billing":  builtIn(billing.Behavior(billing.UpTo(limit))),
		"checkout": builtIn(checkout.Behavior(checkout.UpTo(limit)), checkout.Inventory()),
		"checks":   builtIn(checks.Behaviors()...),
		"counter":  builtIn(counter.Behavior()),
		"limiter":  builtIn(limiter.Behavior()),
		"lock":     builtIn(lock.Behavior()),
		"orders":   builtIn(orders.Behavior()),
		"register": builtIn(register.Behavior()),
		"room":     builtIn(room.Behavior()),
		"shop":     builtIn(shop.Cart(), shop.Product()),
		"steps":    builtIn(steps.Behavior()),
		"users":    builtIn(users.User(), users.Email()),
		"workflow": builtIn(workflow.Order(workflow.UpTo(limit)), workflow.Stock()),
		"chat":     {program: "examples/chat", behaviors: conversation.Behaviors(nil)}, // its task gets made-up results
		"cursors":  {program: "examples/cursors", behaviors: []*actors.Behavior{board.Behavior()}},
		"rides":    {program: "examples/rides", behaviors: hailing.Behaviors(hailing.AcceptAll)},
		"savina":   {program: "examples/savina", behaviors: programs.Behaviors()},
		"recipes": {program: "examples/recipes", behaviors: []*actors.Behavior{
			kinds.Member(), kinds.Username(), kinds.Favorite(), kinds.Queue(), kinds.Author(), kinds.Timeline(), kinds.Supplier(),
			kinds.Comparison(), kinds.Booking(), kinds.Show(), kinds.Assistant(kinds.FakeModel, kinds.FakeTools),
			kinds.Cleanup(kinds.FakePurge),
		}},
		"factory":     {program: "examples/factory", omitted: "its kinds are in a main package, whose own test simulates them"},
		"masterslave": {omitted: "it uses the kinds of other examples"},
		"webdemo":     {omitted: "it has no kinds"},
		"nats":        {omitted: "it is an adapter without kinds"},
		"postgres":    {omitted: "it is an adapter without kinds"},
		"protoactor":  {omitted: "it is a module of its own, whose test simulates its kind"},
	}
}

// everything has the kinds of all examples and features.
func everything() []*actors.Behavior {
	all := features()
	for _, folder := range slices.Sorted(maps.Keys(examples())) {
		all = append(all, examples()[folder].behaviors...)
	}
	return all
}

func TestEachExampleIsChecked(t *testing.T) {
	files, err := filepath.Glob("../../../examples/*/*.go")
	if err != nil || len(files) == 0 {
		t.Fatalf("no examples: %v", err)
	}
	known := examples()
	for _, file := range files {
		folder := filepath.Base(filepath.Dir(file))
		if e := known[folder]; e.omitted == "" && (e.program == "" || len(e.behaviors) == 0) {
			t.Errorf("sim and chaos don't check examples/%s; add it to examples()", folder)
		}
	}
}

func TestNoFalseAlarms(t *testing.T) {
	testkit.Slow(t)
	const sim = "sim --scenario generated --seeds 1 --duration 5s --nodes 3 --shrink 0"
	// This seed leaves no majority for most of the first six seconds, so a shorter run may have too few calls for a verdict.
	const chaos = "chaos --seed 1 --duration 12s --nodes 3 --thinking 20ms --fault kill --report -"
	t.Run("sim", func(t *testing.T) { checkOwn(t, "everything", sim).requireNoAlarm(t) })
	t.Run("chaos", func(t *testing.T) { checkOwn(t, "everything", chaos).requireNoAlarm(t) })
	// Among all kinds, a short run may not reach the transactions.
	t.Run("chaos of features", func(t *testing.T) {
		r := checkOwn(t, "features", chaos)
		r.requireNoAlarm(t)
		if r.Coverage.Method("hub.Spread").Succeeded == 0 {
			t.Error("no transaction has committed")
		}
	})
}

func TestNoFalseAlarmsWithDefaultFlags(t *testing.T) {
	if os.Getenv("LONG") == "" {
		t.Skip("long: set LONG=1 to run it")
	}
	mains := map[string]bool{}
	for _, e := range examples() {
		mains[e.program] = true
	}
	delete(mains, "")
	for _, command := range []string{"sim", "chaos"} {
		t.Run(command+" of features", func(t *testing.T) { checkOwn(t, "features", command).requireNoAlarm(t) })
		for _, pkg := range slices.Sorted(maps.Keys(mains)) {
			t.Run(command+" of "+filepath.Base(pkg), func(t *testing.T) { check(t, testkit.Build(t, pkg), "", command).requireNoAlarm(t) })
		}
	}
}
