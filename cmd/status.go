package cmd

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/ringmaster/ringmaster/cluster/api"
)

func (a *app) statusCommand() *cobra.Command {
	var v view
	c := &cobra.Command{
		Use:   "status",
		Short: "Show cluster health",
		Long: `Merges the views of all nodes. The first line has the verdict; the lines below
name problems and fixes. Exits with 4 if a partition has no master, its master
is blocked, or full disks make it reject commands.`,
		Example: "  ringmaster status\n  ringmaster status --addr 10.0.0.5:7420,10.0.0.6:7420 -o json\n  ringmaster status -w",
		Args:    between(0, 0, "no arguments"),
		RunE: func(c *cobra.Command, _ []string) error {
			return v.run(c.Context(), a, func(ctx context.Context, c *apiClient) (*shown, error) {
				o, err := c.look(ctx)
				if err != nil {
					return nil, err
				}
				o.askOwner(ctx, c)
				s := &shown{value: o, text: o.text, names: func() []string { return []string{o.Word} }}
				if err := o.unavailable(); err != nil {
					s.err = &exitError{ExitUnavailable, err}
				}
				return s, nil
			})
		},
	}
	v.flags(c)
	return c
}

// unavailable returns the error of a cluster that does not serve all partitions, or nil.
func (o *overview) unavailable() error {
	blocked := 0
	for i := range o.Partitions {
		if p := &o.Partitions[i]; p.ID != 0 && p.Blocked != "" {
			blocked++
		}
	}
	switch {
	case o.Epoch == 0:
		return errors.New("the cluster has not formed yet")
	case o.WithMaster < o.PartitionCount:
		return fmt.Errorf("%s without a master", quantity(o.PartitionCount-o.WithMaster, "partition"))
	case blocked > 0:
		return fmt.Errorf("%s can't serve calls", quantity(blocked, "partition"))
	case o.hasAlert("writes_rejected"):
		return errors.New("commands are rejected because disks are nearly full")
	}
	return nil
}

func (o *overview) hasAlert(name string) bool {
	return slices.ContainsFunc(o.Alerts, func(a api.Alert) bool { return a.Name == name })
}

// text prints the status.
func (o *overview) text(p *page) {
	shade := map[string]color{api.Healthy: green, api.Degraded: yellow}[o.Word]
	if shade == "" {
		shade = red
	}
	verdict := p.app.paint(p.app.streams.Out, shade, o.Word)
	if o.Epoch == 0 {
		p.linef("%s  %s", verdict, strings.Join(o.Reasons, "\n  "))
		return
	}
	p.linef("%s  %s   epoch %d", verdict, o.Headline(), o.Epoch)
	o.membersText(p)
	o.clocksText(p)
	o.missingText(p)
	o.movesText(p)
	for _, line := range slices.Concat(o.Cuts(), o.Unserved) {
		p.linef("  %s", line)
	}
	o.openStatesText(p)
	// No replica of a lost partition will return or answer; its alert has the fix.
	if o.CanLose < 0 && o.WithMaster < o.PartitionCount && !o.hasAlert("partitions_lost") {
		p.linef("  calls to partitions without a master fail until a majority of their replicas is up")
		p.linef("  stale reads may still work: ringmaster call KIND/KEY QUERY --max-lag 1h")
	} else {
		p.linef("  failure tolerance: %s", o.FailureTolerance)
	}
	for _, fix := range o.Fixes {
		if !slices.ContainsFunc(o.Alerts, func(a api.Alert) bool { return a.Fix == fix }) {
			p.linef("  fix: %s", fix)
		}
	}
	for _, a := range o.Alerts {
		p.wrapped("  problem: ", "    ", a.Message)
		if a.Fix != "" {
			p.linef("    fix: %s", a.Fix)
		}
	}
	for _, warning := range o.CertificateWarnings {
		p.wrapped("  ", "  ", warning)
	}
	for _, problem := range o.AccessProblems {
		p.wrapped("  access: ", "  ", problem)
	}
	if o.Upgrade != "" {
		p.wrapped("  ", "  ", o.Upgrade)
	}
	o.handlersText(p)
	for _, t := range o.Troubled {
		p.linef("  %s", failingText(&t))
	}
}

// handlersText names slow handlers. They run on workers, see docs/concepts/life.md.
func (o *overview) handlersText(p *page) {
	var slow []string
	for _, h := range o.Handlers[:min(3, len(o.Handlers))] {
		if h.MeanMillis >= slowHandlerMillis || o.Workers.Waiting > 0 && h.MeanMillis >= 0.1 {
			slow = append(slow, fmt.Sprintf("%s.%s (%.1f ms)", h.Kind, h.Method, h.MeanMillis))
		}
	}
	if len(slow) > 0 {
		p.linef("  slow handlers, mean time: %s", strings.Join(slow, ", "))
	}
	switch w := o.Workers; {
	case w.Waiting > 0:
		p.linef("  workers: %d in use, %s waiting, mean wait %.1f ms", w.Busy, quantity(w.Waiting, "actor"), w.WaitMillis)
	case w.Busy > 0 && len(slow) > 0:
		p.linef("  workers: %d in use, no actor waiting", w.Busy)
	}
}

// slowHandlerMillis is the mean time from which status names a handler while no actor waits.
const slowHandlerMillis = 5

// ownerTimeout limits how long status waits for the ring owner. Status works without it.
const ownerTimeout = time.Second

// askOwner adds information of the ring owner, if it answers.
func (o *overview) askOwner(ctx context.Context, c *apiClient) {
	ctx, cancel := context.WithTimeout(ctx, ownerTimeout)
	defer cancel()
	if u, err := get[api.UpgradeView](ctx, c, api.UpgradePath); err == nil && u.State != api.UpgradeNone {
		o.Upgrade = u.Message
	}
	r, err := get[api.RebalanceView](ctx, c, "/v1/rebalance")
	if err != nil {
		return
	}
	o.Rebalance, o.Problems = r.Mode, r.Problems
	o.MovesUnderWay, o.MovesToCome = 0, 0
	for i := range r.Moves {
		if r.Moves[i].Since.IsZero() {
			o.MovesToCome++
		} else {
			o.MovesUnderWay++
		}
	}
	if o.MovesToCome > 0 {
		o.Waits = r.Waits // only pending moves can be blocked
	}
	if r.Mode != api.RebalanceManual || r.Approved != nil {
		return
	}
	if plan, err := get[api.PlanView](ctx, c, "/v1/rebalance/plan"); err == nil {
		o.MovesProposed = plan.Moving
	}
}

// membersText lists the members that are not alive or have a state.
func (o *overview) membersText(p *page) {
	for i := range o.Members {
		m := &o.Members[i]
		if m.State == "alive" && m.Standing == "" {
			continue
		}
		line := fmt.Sprintf("  %s  %s  %s", m.Name, m.APIAddress, m.State)
		switch m.State {
		case "alive", "unreachable":
		default:
			if !m.Since.IsZero() {
				line += " " + ago(m.Since) + " ago"
			}
		}
		if m.Standing != "" {
			line += fmt.Sprintf(", %s for %s%s", p.app.paint(p.app.streams.Out, yellow, stateWord(m.Standing)), ago(m.StandingSince), o.left(m))
			if m.StandingReason != "" {
				line += ": " + m.StandingReason
			}
		}
		p.linef("%s", line)
	}
}

// stateWord returns the word for a member state. The API calls a node that is being
// decommissioned "leaving".
func stateWord(standing string) string {
	if standing == api.StandingLeaving {
		return "decommissioning"
	}
	return standing
}

// left returns what still has to move away from a member.
func (o *overview) left(m *api.MemberStatus) string {
	switch m.Standing {
	case api.StandingDrained:
		if m.Masters > 0 {
			return fmt.Sprintf(", %s left", quantity(m.Masters, "mastership"))
		}
	case api.StandingLeaving, api.StandingDead:
		return fmt.Sprintf(", %s left", quantity(m.Copies, "replica"))
	}
	return ""
}

// missingText lists the partitions that lack replicas, with the reason and the next step.
func (o *overview) missingText(p *page) {
	for i := range o.Missing {
		p.either("  ", o.Missing[i].String(), o.Missing[i].Then)
	}
}

// movesText prints moves, problems and hot partitions.
func (o *overview) movesText(p *page) {
	warn := func(text string) { p.linef("  %s", p.app.paint(p.app.streams.Out, yellow, text)) }
	if o.MovesUnderWay+o.MovesToCome > 0 {
		p.linef("  %s running, %d pending", quantity(o.MovesUnderWay, "move"), o.MovesToCome)
	}
	if o.MovesProposed > 0 {
		warn(quantity(o.MovesProposed, "move") + " would balance the cluster; review with: ringmaster rebalance plan")
	} else if o.Waits != "" {
		warn("moves blocked: " + o.Waits)
	}
	for _, problem := range o.Problems {
		warn("problem: " + problem)
	}
	for _, name := range o.StillRun {
		p.linef("  %s is no longer a member; you can stop it", name)
	}
	for _, h := range o.Hot {
		p.linef("  hot partition: %d on %s, %s calls/s, %.0f times the mean", h.ID, h.Master, thousands(int64(h.CallsPerSec)), h.Times)
	}
}

// failingText describes a failing actor.
func failingText(t *api.FailingActor) string {
	text := fmt.Sprintf("%s  %s (%s ago", t.Actor, t.Reason, time.Duration(t.AgoMillis*uint64(time.Millisecond)).Round(time.Second))
	if n := t.Panics + t.Overstays; n > 1 {
		text += fmt.Sprintf(", %d times in 10 minutes", n)
	}
	text += ")"
	if t.Quarantined > 0 {
		text += fmt.Sprintf("; %s quarantined", quantity(int(t.Quarantined), "request"))
	}
	if t.RestsMillis > 0 {
		text += fmt.Sprintf("; backing off for %v", time.Duration(t.RestsMillis*uint64(time.Millisecond)).Round(time.Second))
	}
	return text
}
