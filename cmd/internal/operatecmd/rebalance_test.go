package operatecmd

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/cmd/internal/term"
	"github.com/ringmaster/ringmaster/internal/apitypes"
)

// joined returns the plan after n4 has joined three nodes with 64 partitions, in manual
// mode.
func joined() *plan {
	p := &plan{
		PlanView: apitypes.PlanView{ID: "3f9c21d07a", Mode: apitypes.RebalanceManual, Partitions: 64, Moving: 48, Copies: 48},
		Sizes:    map[uint64]uint64{},
	}
	for i := range 48 {
		from := fmt.Sprintf("n%d", i%3+1)
		p.Moves = append(p.Moves, apitypes.MoveView{
			Partition: uint64(i + 1), From: []string{"n1", "n2", "n3"}, To: []string{"n4"},
			Added: []string{"n4"}, Removed: []string{from}, Reason: "n4 joined",
		})
		p.Sizes[uint64(i+1)] = 1 << 20
		p.Bytes += 1 << 20
	}
	for i, name := range []string{"n1", "n2", "n3", "n4"} {
		n := apitypes.PlanNode{
			Name: name, Zone: "rack-a", Weight: 1, CopiesBefore: 64, CopiesAfter: 48, MastersBefore: 21, MastersAfter: 16,
		}
		if i == 3 {
			n.CopiesBefore, n.MastersBefore = 0, 0
		}
		p.Nodes = append(p.Nodes, n)
	}
	return p
}

// narrow checks a text and that its lines fit a small terminal.
func narrow(t *testing.T, text func(*term.Page), says ...string) {
	t.Helper()
	p := new(term.Terminal).Page()
	text(p)
	for line := range strings.Lines(p.String()) {
		if term.Width(strings.TrimRight(line, "\n")) > term.LineWidth {
			t.Errorf("wider than %d columns: %s", term.LineWidth, line)
		}
	}
	for _, want := range says {
		if !strings.Contains(p.String(), want) {
			t.Errorf("the text does not say %q:\n%s", want, p.String())
		}
	}
}

func TestPlanText(t *testing.T) {
	narrow(t, joined().text,
		"48 of 64 partitions would move (75.0 %): 48 new replicas, 48.0 MiB",
		"n4    rack-a  1       0 -> 48   0 -> 16", "n3 -> n4    16     16.0 MiB  3 6 9 12",
		"apply with:  ringmaster rebalance apply 3f9c21d07a")
	automatic := joined()
	automatic.Mode, automatic.UnderWay, automatic.Problems = apitypes.RebalanceAuto, 2, []string{"3 zones wanted, 1 is there"}
	narrow(t, automatic.text, "2 moves already running", "moves start automatically", "problem: 3 zones wanted, 1 is there")
	nothing := &plan{PlanView: apitypes.PlanView{Waits: "n4 has to be up for 8 s more"}}
	narrow(t, nothing.text, "no moves needed", "moves blocked: n4 has to be up for 8 s more")
}

func TestRebalanceText(t *testing.T) {
	r := &apitypes.RebalanceView{
		Owner: "n2", Epoch: 97, Mode: apitypes.RebalanceAuto,
		Waits: "n5 has to be up for 8 s more", Problems: []string{"3 zones wanted, 1 is there"},
		Approved: &apitypes.ApprovedStatus{ID: "3f9c21d07a", Since: time.Now().Add(-time.Minute), Partitions: 16, Waiting: 3},
		Moves: []apitypes.MoveView{
			{
				Partition: 7, Removed: []string{"n1"}, Added: []string{"n4"},
				Step: "receiving a snapshot", Percent: 37, Since: time.Now().Add(-9 * time.Second),
			},
			{Partition: 12, Removed: []string{"n1"}, Added: []string{"n4"}},
			{Partition: 13, Removed: []string{"n1"}},
			{Partition: 14, Added: []string{"n4"}},
			{Partition: 15},
		},
		Members: []apitypes.OwnerMemberView{
			{Name: "n1"},
			{Name: "n4", Standing: apitypes.StandingQuarantined, Failures: 2},
			{Name: "n5", SettlesMillis: 8000},
			{Name: "n6", Silent: true},
		},
	}
	narrow(t, func(p *term.Page) { rebalanceText(p, r) },
		"1 move running, 4 pending   owner n2, epoch 97, rebalance auto",
		"plan 3f9c21d07a was applied 1m ago: 3 of 16 partitions not started yet",
		"7   n1 -> n4         37  9s     receiving a snapshot", "12  n1 -> n4         -   -      queued",
		"13  n1 removed", "14  new on n4", "15  new master only",
		"n4 is quarantined, had 2 replica failures recently",
		"n5 gets replicas after another 8s of uptime", "n6 is not reporting to the ring owner")
}
