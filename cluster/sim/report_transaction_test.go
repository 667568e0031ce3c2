package sim_test

import (
	"errors"
	"regexp"
	"strings"
	"testing"

	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/scenario"
	"github.com/ringmaster/ringmaster/cluster/sim"
)

var (
	batonStart = actors.NewCommand[remark, none]("baton", "Start")
	batonTake  = actors.NewInternalCommand[remark, none]("baton", "Take")
)

// A baton sends atomically to the keys in its request. Those that end in "full" reject.
func baton() *actors.Behavior {
	type tx = *actors.Tx[remark]
	return actors.Define("baton",
		actors.On(batonStart, func(tx tx, m remark) (none, error) {
			tx.State.Value = "started"
			for key := range strings.FieldsSeq(m.GetValue()) {
				batonTake.Send(tx, key, wrapperspb.String(key), actors.Atomic())
			}
			return nil, nil
		}),
		actors.On(batonTake, func(tx tx, m remark) (none, error) {
			if strings.HasSuffix(m.GetValue(), "full") {
				return nil, actors.Reject("full", "")
			}
			tx.State.Value = "taken"
			return nil, nil
		}),
	)
}

// A report shows a transaction's turns as they ran, and counts its rejection once, also if it takes several commits.
func TestReportOfTransactions(t *testing.T) {
	// Without a tag, c shares the group of a, and so runs before b.
	for tag, want := range map[string]string{"": "a c b a b full", "{tag}": "a b c a b full"} {
		cfg := tiny(baton())
		cfg.Partitions = 8
		cfg.Nodes = 3
		var ids []actors.ActorID
		for _, key := range []string{"a", "b", "c", "full"} {
			ids = append(ids, actors.ActorID{Kind: "baton", Key: tag + key})
		}
		cfg.Scenario = &scenario.Scenario{Name: "batons", New: func(scenario.Env) scenario.Run {
			return scenario.Run{
				Setup: func(c scenario.Client) error {
					_, err := batonStart.Call(c.Context(), c, tag+"a", wrapperspb.String(tag+"b "+tag+"c"))
					_, _ = batonStart.Call(c.Context(), c, tag+"a", wrapperspb.String(tag+"b "+tag+"full"))
					return err
				},
				Workloads: []scenario.Workload{{Name: "idle", Step: func(scenario.Client) error { return nil }}},
				Invariants: []scenario.Invariant{{Name: "fails", Check: func(scenario.Client) error {
					return scenario.Involving(errors.New("on purpose"), ids...)
				}}},
			}
		}}
		r := sim.Run(cfg, nil)
		timeline := strings.Join(r.Timeline(), "\n")
		var order []string
		for _, match := range regexp.MustCompile(`s  (?:Start|Take) of baton/(?:\{tag\})?(\w+)`).FindAllStringSubmatch(timeline, -1) {
			order = append(order, match[1])
		}
		if strings.Join(order, " ") != want {
			t.Errorf("the turns have the order %q, want %q:\n%s", order, want, timeline)
		}
		start, take := r.Coverage.Methods["baton.Start"], r.Coverage.Methods["baton.Take"]
		if len(start.Rejected) > 0 || start.Discarded != 1 || take.Rejected["full"] != 1 || take.Discarded != 1 || take.Ran != 4 {
			t.Errorf("one rejection is counted as\n%s", strings.Join(r.Coverage.Table(), "\n"))
		}
		mustContain(t, strings.Join(r.Coverage.Table(), "\n"), "full 1, (1 by a later actor)")
	}
}
