package scenarios_test

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"google.golang.org/protobuf/types/known/emptypb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/scenario"
	"github.com/ringmaster/ringmaster/examples/bank"
	"github.com/ringmaster/ringmaster/internal/scenarios"
)

type empty = *emptypb.Empty

func echo(_ context.Context, m empty) (empty, error) { return m, nil }

func fake(kind, name string) scenario.Fake {
	return scenario.Task(actors.NewTask[empty, empty](kind, name), echo)
}

func behaviors() (list []*actors.Behavior) {
	for _, kind := range []string{"order", "stock"} {
		list = append(list, actors.Define(kind, actors.Do(actors.NewTask[empty, empty](kind, "Charge"), echo),
			actors.On(actors.NewCommand[empty, empty](kind, "Do"), func(*actors.Tx[empty], empty) (empty, error) { return nil, nil })))
	}
	return list
}

func of(name string, run scenario.Run, kinds ...string) scenario.Scenario {
	return scenario.Scenario{Name: name, Kinds: kinds, New: func(scenario.Env) scenario.Run { return run }}
}

func TestValidate(t *testing.T) {
	ok := func(scenario.Client) error { return nil }
	none := scenario.Run{}
	for want, s := range map[string]scenario.Scenario{
		`two scenarios have the name "first"`: of("first", none),
		`scenario "": a name has`:             of("", none),
		`scenario "a,b": a name has`:          of("a,b", none),
		"is reserved":                         of("generated", none),
		"New is nil":                          {Name: "s"},
		"scenarios_test.go:": {
			Name: "s", New: func(scenario.Env) scenario.Run { return []scenario.Run{}[len(none.Fakes)] },
		},
		`unknown kind "ordre". Did you mean "order"?`: of("s", none, "ordre"),
		"is negative":                  of("s", scenario.Run{Horizon: -1}),
		"workload 1 has no name":       of("s", scenario.Run{Workloads: []scenario.Workload{{Step: ok}}}),
		`workload "w" has no function`: of("s", scenario.Run{Workloads: []scenario.Workload{{Name: "w"}}}),
		"has -1 clients": of("s", scenario.Run{
			Workloads: []scenario.Workload{{Name: "w", Step: ok, Clients: -1}},
		}),
		`invariant "i" occurs twice`: of("s", scenario.Run{
			Invariants: []scenario.Invariant{{Name: "i", Check: ok}, {Name: "i", Check: ok}},
		}),
		`fake "order.Charge" occurs twice`: of("s", scenario.Run{
			Fakes: []scenario.Fake{fake("order", "Charge"), fake("order", "Charge")},
		}),
		`"order.Charged". Did you mean "order.Charge"?`: of("s", scenario.Run{Fakes: []scenario.Fake{fake("order", "Charged")}}),
		`does not run the kind "order"`:                 of("s", scenario.Run{Fakes: []scenario.Fake{fake("order", "Charge")}}, "stock"),
	} {
		err := scenarios.Validate([]scenario.Scenario{of("first", none), s}, behaviors())
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %s", err, want)
		}
	}
}

func TestStartSetsDefaults(t *testing.T) {
	shared := []scenario.Workload{{Name: "w", Step: func(scenario.Client) error { return nil }}}
	run, err := scenarios.Trial(of("s", scenario.Run{Workloads: shared}), behaviors())
	if err != nil || run.Horizon != scenario.DefaultHorizon || run.Workloads[0].Clients != 1 || shared[0].Clients != 0 {
		t.Errorf("got %+v, %v; the scenario's own list is %+v", run, err, shared)
	}
}

// The scenario of an example needs no registration, but runs only if it is named.
func TestSelectExample(t *testing.T) {
	kinds := []*actors.Behavior{bank.Behavior()}
	own := []scenario.Scenario{of("bank", scenario.Run{})}
	for _, test := range []struct {
		own         []scenario.Scenario
		names, want string
	}{
		{nil, "", ""},
		{nil, "bank", "bank[account]"},
		{own, "bank", "bank[]"},
	} {
		selected, err := scenarios.Select(test.own, strings.Fields(test.names), nil, kinds)
		got := ""
		for _, s := range selected {
			got += fmt.Sprintf("%s%v", s.Name, s.Kinds)
		}
		if err != nil || got != test.want {
			t.Errorf("%d own scenarios, names %q: got %q and %v, want %q", len(test.own), test.names, got, err, test.want)
		}
	}
}

func TestSelect(t *testing.T) {
	list := []scenario.Scenario{of("all", scenario.Run{}), of("orders", scenario.Run{}, "order")}
	for _, test := range []struct{ names, kinds, want string }{
		{"", "", "[all orders] <nil>"},
		{"", "order", "[orders] <nil>"},
		{"orders all orders", "", "[all orders] <nil>"},
		{"generated", "", "[] <nil>"},
		{"order", "", `[] unknown scenario "order". Did you mean "orders"?`},
		{"all", "order", "[] scenario all needs kinds that --kind omits: stock"},
	} {
		selected, err := scenarios.Select(list, strings.Fields(test.names), strings.Fields(test.kinds), behaviors())
		if got := fmt.Sprint(scenarios.Names(selected), err); got != test.want {
			t.Errorf("names %q, kinds %q: got %s, want %s", test.names, test.kinds, got, test.want)
		}
	}
}
