package deploy_test

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/scenario"
	"github.com/ringmaster/ringmaster/cluster/sim"
	"github.com/ringmaster/ringmaster/examples/counter"
	"github.com/ringmaster/ringmaster/examples/register"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
)

var (
	allPlans  = []sim.Plan{sim.PlanUpgrade, sim.PlanRollback, sim.PlanHalfway, sim.PlanRollbackHalfway}
	rollbacks = []sim.Plan{sim.PlanRollback, sim.PlanRollbackHalfway}
)

// change is the difference between two releases.
type change struct {
	name           string
	previous, next shop
	// workload and invariant are added to the scenario.
	workload, invariant func(scenario.Client) error
	// fails are the plans that must fail, with the parts of want in their first violation. The others must pass.
	fails []sim.Plan
	want  []string
	// needsScenario: generated requests can't find it.
	needsScenario bool
	// quick and slow are the plans that run without LONG.
	quick, slow sim.Plan
}

var changes = []change{
	{name: "nothing"},
	{name: "new fields in another Go type", next: shop{types: "wider"}},
	{name: "new method", next: shop{tips: true}, workload: tipping},
	{name: "new kind", next: shop{coupons: true}, workload: issuing, slow: sim.PlanRollback},
	{name: "new index", next: shop{indexed: true}, workload: finding},
	{name: "new schedule", next: shop{schedule: true}},
	{name: "removed schedule", previous: shop{schedule: true}},
	{name: "removed method that nothing uses", previous: shop{tips: true}},
	{
		name: "version with an upgrade", next: shop{millis: true, upgrade: toMillis}, quick: sim.PlanHalfway,
		fails: rollbacks, want: []string{"a rollback is possible", "wallet from 1 to 2", "sim.ForwardOnly()"},
	},
	{
		name: "step behind a version",
		next: shop{steps: []string{"reserve", "verify", "charge", "ship"}, versioned: true}, slow: sim.PlanHalfway,
		fails: rollbacks, want: []string{"the previous release", "order/", "of the new release", "unknown_version", "KeepVersion"},
	},
	{
		name: "appended step", next: shop{steps: []string{"reserve", "charge", "ship", "thank"}},
		fails: rollbacks, want: []string{"the previous release", "of the new release", `at step "thank"`},
	},
	{
		name: "inserted step", next: shop{steps: []string{"reserve", "verify", "charge", "ship"}}, slow: sim.PlanUpgrade,
		fails: allPlans, want: []string{"open runs survive", "previous release", "new release", `"verify"`},
	},
	{
		name: "removed step", next: shop{steps: []string{"reserve", "ship"}},
		fails: allPlans, want: []string{"open runs survive", `"charge"`},
	},
	{
		name: "reordered steps", next: shop{steps: []string{"charge", "reserve", "ship"}},
		fails: allPlans, want: []string{"open runs survive", `"reserve"`},
	},
	{
		name: "renamed method of a timer", next: shop{remind: "Nudge"}, slow: sim.PlanUpgrade,
		fails: allPlans,
		want:  []string{"previous release", "new release", "Deposit of wallet/", "sets a timer", "lacks the method wallet."},
	},
	{
		name: "renamed method of a send", next: shop{record: "Book"}, fails: allPlans,
		want: []string{"Deposit of wallet/", "lacks the method ledger."},
	},
	{name: "renamed task", next: shop{mail: "Post"}, fails: allPlans, want: []string{"Deposit of wallet/", "lacks the task wallet."}},
	{
		name: "renamed command of a task", next: shop{mailed: "Posted"}, fails: allPlans,
		want: []string{"starts the task Mail", "lacks the method wallet."},
	},
	{name: "renamed kind", next: shop{ledger: "journal"}, fails: allPlans, want: []string{"sends Record", "lacks the kind"}},
	{
		name: "removed kind", previous: shop{coupons: true}, workload: issuing,
		fails: allPlans, want: []string{"the new release lacks the kind coupon"},
	},
	{
		name: "send to a new method", next: shop{audits: true}, quick: sim.PlanRollback,
		fails: allPlans[1:], want: []string{"in the new release, Deposit of wallet/", "the previous release lacks the method ledger.Audit"},
	},
	{
		name: "failing upgrade", next: shop{millis: true, upgrade: failsForLarge}, slow: sim.PlanUpgrade,
		fails: allPlans, want: []string{"previous release", "new release", "wallet"},
	},
	{
		name: "lower version", previous: shop{millis: true, upgrade: toMillis}, quick: sim.PlanUpgrade,
		fails: allPlans, want: []string{"versions only rise"},
	},
	{
		name: "renumbered field in flight", next: shop{renumbered: true}, quick: sim.PlanUpgrade,
		fails: allPlans, want: []string{"cents from 2 to 3", "the request of the task wallet.Mail"},
	},
	{
		name: "changed type of a stored field", next: shop{types: "text"}, quick: sim.PlanUpgrade,
		fails: allPlans, want: []string{"from int64 to string", "the state of ledger (Record)"},
	},
	{
		name: "changed meaning", next: shop{millis: true}, needsScenario: true,
		fails: allPlans, want: []string{"wallets keep their deposits"},
	},
	{
		name: "workload of a removed method", previous: shop{tips: true}, workload: tipping, needsScenario: true,
		fails: allPlans[:1], want: []string{`workload "others"`, "the new release lacks the method wallet.Tip of the previous release"},
	},
	{
		name: "invariant of a new kind", next: shop{coupons: true}, invariant: counting, needsScenario: true,
		fails: rollbacks, want: []string{"the previous release lacks the kind coupon of the new release"},
	},
}

func (c change) config(plan sim.Plan) sim.Config {
	return sim.Config{
		Previous: c.previous.behaviors(), Behaviors: c.next.behaviors(), Plans: []sim.Plan{plan}, Scenario: sales(c.workload, c.invariant),
	}
}

// judge reports whether a run has failed, and checks that it has failed as expected.
func (c change) judge(t *testing.T, plan sim.Plan, r *sim.Result) (failed bool) {
	t.Helper()
	if r.OK() {
		return false
	}
	t.Log(r.Violations[0])
	if !slices.Contains(c.fails, plan) ||
		slices.ContainsFunc(c.want, func(part string) bool { return !strings.Contains(r.Violations[0], part) }) {
		t.Errorf("seed %d: unexpected violation; want %q in the plans %v\n%s", r.Seed, c.want, c.fails, strings.Join(r.Timeline(), "\n"))
	}
	return true
}

// run runs a short deploy without faults, unless the plan is empty.
func (c change) run(t *testing.T, plan sim.Plan) {
	if plan == "" {
		return
	}
	t.Run(c.name, func(t *testing.T) {
		cfg := c.config(plan)
		cfg.Duration, cfg.Partitions = 6*time.Second, 3
		if !c.judge(t, plan, sim.Run(cfg, nil)) && slices.Contains(c.fails, plan) {
			t.Errorf("the plan %s passes", plan)
		}
	})
}

func TestChanges(t *testing.T) {
	for _, c := range changes {
		c.run(t, c.quick)
	}
}

func TestMoreChanges(t *testing.T) {
	testkit.Slow(t)
	for _, c := range changes {
		c.run(t, c.slow)
	}
}

func TestInvalidPlans(t *testing.T) {
	program := shop{}.behaviors()
	for want, cfg := range map[string]sim.Config{
		"Config.Previous":         {Plans: sim.ForwardOnly()},
		`unknown plan "sideways"`: {Previous: program, Plans: []sim.Plan{"sideways"}},
		"at least two nodes":      {Previous: program, Plans: sim.ForwardOnly(), Nodes: 1},
	} {
		cfg.Behaviors = program
		if err := cfg.Validate(); err == nil || !strings.Contains(err.Error(), want) || sim.Run(cfg, nil).OK() {
			t.Errorf("got %v, want %s", err, want)
		}
	}
}

// The report of a shrunk run with generated requests shows the deploy, and its file repeats the run.
func TestShrunkDeployRepeats(t *testing.T) {
	testkit.Slow(t)
	cfg := sim.Config{
		Previous: shop{tips: true}.behaviors(), Behaviors: shop{remind: "Nudge"}.behaviors(),
		Nodes: 1, Partitions: 1, Clients: 1, Duration: 2 * time.Second,
	}
	cfg, r := sim.Shrink(cfg, nil, 12)
	if r.OK() {
		t.Fatal("the renamed method of a timer passes")
	}
	timeline := strings.Join(r.Timeline(), "\n")
	for _, want := range []string{"node 0 changes from the previous release to the new release", "in the previous release"} {
		if !strings.Contains(timeline, want) {
			t.Errorf("the timeline lacks %q:\n%s", want, timeline)
		}
	}
	if got, want := r.Coverage.Plans, map[string]int{"upgrade": 1, "rollback": 0}; !maps.Equal(got, want) {
		t.Errorf("the plans are %v, want %v", got, want)
	}
	dir, err := r.Write(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	again := sim.Run(sim.Config{
		Previous: cfg.Previous, Behaviors: cfg.Behaviors, Nodes: 1, Partitions: 1, Clients: 1, Duration: cfg.Duration, Shuffle: cfg.Shuffle,
		Requests: filepath.Join(dir, "requests.json"),
	}, nil)
	if !slices.Equal(again.Violations, r.Violations) {
		t.Errorf("repeated, the run has %q, want %q", again.Violations, r.Violations)
	}
}

func TestHelper(t *testing.T) {
	testkit.Slow(t)
	sim.TestDeploy(t, sim.Config{
		Previous: []*actors.Behavior{counter.Behavior()}, Behaviors: []*actors.Behavior{counter.Behavior(), register.Behavior()},
		Plans: []sim.Plan{sim.PlanRollback}, Partitions: 2, Clients: 1, Duration: 2 * time.Second,
	})
}

// TestChangesUnderFaults runs every change with every plan. Faults may keep a seed from writing data, so
// one failing seed is enough.
func TestChangesUnderFaults(t *testing.T) {
	if os.Getenv("LONG") == "" {
		t.Skip("set LONG to run it")
	}
	for _, c := range changes {
		for i, plan := range allPlans {
			for _, generated := range []bool{false, true} {
				if generated && c.needsScenario {
					continue
				}
				t.Run(fmt.Sprintf("%s/%s/generated=%t", c.name, plan, generated), func(t *testing.T) {
					failed := false
					sim.EachSeed(t, 2, func(t *testing.T, seeded sim.Config) {
						cfg := c.config(plan)
						cfg.Seed, cfg.Faults, cfg.Duration = seeded.Seed*4+uint64(i), seeded.Faults, 20*time.Second
						if generated {
							cfg.Scenario, cfg.Clients = nil, 2
						}
						failed = failed || c.judge(t, plan, sim.Run(sim.Vary(cfg), nil))
					})
					if !failed && slices.Contains(c.fails, plan) {
						t.Error("every seed passes")
					}
				})
			}
		}
	}
}
