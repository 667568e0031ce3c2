package inspectcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/ringmaster/ringmaster/cluster/operator"
	"github.com/ringmaster/ringmaster/cmd/internal/cli"
	"github.com/ringmaster/ringmaster/cmd/internal/exit"
	"github.com/ringmaster/ringmaster/cmd/internal/nodeapi"
	"github.com/ringmaster/ringmaster/cmd/internal/term"
	"github.com/ringmaster/ringmaster/internal/apitypes"
)

// Status returns the command 'status'.
func Status(env *cli.Env) *cobra.Command {
	var v cli.View
	c := &cobra.Command{
		Use:   "status",
		Short: "Show cluster health",
		Long: `Asks every node what it knows about the cluster, and combines the answers. The
first line has the verdict; the lines below name problems and fixes.

Exits with 4 if calls fail: the cluster has not formed; a partition has no
replica, no master, or a master that serves no calls; commands are rejected
because disks are full; a master refuses actors that its program can't serve;
transactions keep actors locked; a topic is full; data is damaged on all
replicas; a certificate has expired; or a node has stopped a part of its
engine after failures.`,
		Example: "  ringmaster status\n  ringmaster status --addr 10.0.0.5:7420,10.0.0.6:7420 -o json\n  ringmaster status -w",
		Args:    cli.NoArguments,
		RunE: func(c *cobra.Command, _ []string) error {
			return v.Run(c.Context(), env, func(ctx context.Context, c *nodeapi.Client) (*cli.Result, error) {
				merged, err := c.Status(ctx)
				if err != nil {
					return nil, err
				}
				o := &overview{merged}
				o.AddOwner(operator.AskOwner(ctx, c.Decode))
				if o.unavailable() == nil { // finding runs needs every partition
					for _, a := range (nodeapi.RunReader{Nodes: c}).Alerts(ctx) {
						o.Alerts = append(o.Alerts, a.WithExample())
					}
				}
				s := &cli.Result{Value: o, Text: o.text, Names: cli.Name(o.Word)}
				if err := o.unavailable(); err != nil {
					s.Err = exit.With(exit.Unavailable, err)
				}
				return s, nil
			})
		},
	}
	v.AddFlags(c)
	return c
}

// unavailable returns the error of a cluster that does not serve all calls, or nil.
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
		return fmt.Errorf("%s without a master", term.Quantity(o.PartitionCount-o.WithMaster, "partition"))
	case blocked > 0:
		return fmt.Errorf("%s can't serve calls", term.Quantity(blocked, "partition"))
	case o.hasAlert("writes_rejected"):
		return errors.New("commands are rejected because disks are nearly full")
	}
	// Only the system partition can still be blocked, and calls to actors don't need it.
	if i := slices.IndexFunc(o.Alerts, func(a apitypes.Alert) bool { return a.FailsCalls && a.Name != "partitions_blocked" }); i >= 0 {
		return errors.New("some calls fail: " + o.Alerts[i].Message)
	}
	return nil
}

func (o *overview) hasAlert(name string) bool {
	return slices.ContainsFunc(o.Alerts, func(a apitypes.Alert) bool { return a.Name == name })
}

// text prints the status.
func (o *overview) text(p *term.Page) {
	shades := map[string]term.Color{apitypes.Healthy: term.Green, apitypes.Degraded: term.Yellow}
	verdict := p.Paint(cmp.Or(shades[o.Word], term.Red), o.Word)
	if o.Epoch == 0 {
		p.Linef("%s  %s", verdict, strings.Join(o.Reasons, "\n  "))
		return
	}
	p.Linef("%s  %s   epoch %d", verdict, o.Headline(), o.Epoch)
	o.membersText(p)
	findings := findingsPrinter{p, o.Findings()}
	findings.except(operator.TopicZones, operator.TopicCertificate, operator.TopicAccess, operator.TopicUpgrade,
		operator.TopicHandlers, operator.TopicTasks)
	if !findings.has(operator.TopicOutage) {
		p.Linef("  failure tolerance: %s", o.FailureTolerance)
	}
	o.releasesText(p)
	findings.of(operator.TopicZones)
	o.backupText(p)
	for _, fix := range o.Fixes {
		if !slices.ContainsFunc(o.Alerts, func(a apitypes.Alert) bool { return a.Fix == fix }) {
			p.Linef("  fix: %s", fix)
		}
	}
	for _, a := range o.Alerts {
		p.Wrapped("  problem: ", "    ", a.Message)
		if a.Fix != "" {
			p.Linef("    fix: %s", a.Fix)
		}
	}
	if o.Locked != nil {
		p.LockedActors(o.Locked, lockedShown)
	}
	findings.of(operator.TopicCertificate, operator.TopicAccess, operator.TopicUpgrade)
	for _, c := range o.Contended[:min(len(o.Contended), contendedShown)] {
		p.Data("  " + term.ContendedActor(c))
	}
	findings.of(operator.TopicHandlers, operator.TopicTasks)
	for _, t := range o.Troubled {
		p.Linef("  %s", term.FailingActor(&t))
	}
}

// These limit the actors in the text. The JSON has more.
const lockedShown, contendedShown = 10, 3

// backupText prints the age of the last good backup and the recovery point, if the cluster has a schedule.
func (o *overview) backupText(p *term.Page) {
	b := o.Backup
	if b == nil {
		return
	}
	last, next := "none", "the next one is running"
	if !b.LastGood.IsZero() {
		last = apitypes.FormatDuration(time.Duration(b.AgeMillis)*time.Millisecond) + " ago"
	}
	if !b.Running {
		next = "the next one starts in " + apitypes.FormatDuration(time.Until(b.NextRun))
	}
	p.Linef("  last good backup: %s; %s", last, next)
	if b.LastFailure != "" && !o.hasAlert("backup_failing") {
		p.Wrapped("    ", "    ", "the last attempt failed on "+b.LastFailure)
	}
	a := b.Archive
	switch {
	case a == nil:
		return
	case a.RecoveryPoint.IsZero():
		p.Linef("  recovery point: none before the first backup")
	default:
		p.Linef("  recovery point: %s, %s ago",
			a.RecoveryPoint.Format(time.RFC3339), apitypes.FormatDuration(time.Duration(a.LagMillis)*time.Millisecond))
	}
	if a.Problem != "" && !o.hasAlert("archive_gap") && !o.hasAlert("archive_behind") {
		p.Wrapped("    ", "    ", "the last upload failed on "+a.Problem)
	}
}

// membersText lists the members that are not alive or have a state.
func (o *overview) membersText(p *term.Page) {
	for i := range o.Members {
		m := &o.Members[i]
		if m.State == "alive" && m.Standing == "" {
			continue
		}
		line := fmt.Sprintf("  %s  %s  %s", m.Name, m.APIAddress, m.State)
		if m.State != "alive" && m.State != "unreachable" && !m.Since.IsZero() {
			line += " " + term.Ago(m.Since) + " ago"
		}
		if m.Standing != "" {
			line += fmt.Sprintf(", %s for %s%s", p.Paint(term.Yellow, stateWord(m.Standing)), term.Ago(m.StandingSince), o.left(m))
			if m.StandingReason != "" {
				line += ": " + m.StandingReason
			}
		}
		p.Linef("%s", line)
	}
}

// stateWord returns the word for a member state. The API calls a node that is being
// decommissioned "leaving".
func stateWord(state string) string {
	if state == apitypes.StandingLeaving {
		return "decommissioning"
	}
	return state
}

// left returns what still has to move away from a member.
func (o *overview) left(m *apitypes.MemberStatus) string {
	switch m.Standing {
	case apitypes.StandingDrained:
		if m.Masters > 0 {
			return fmt.Sprintf(", %s left", term.Quantity(m.Masters, "mastership"))
		}
	case apitypes.StandingLeaving, apitypes.StandingDead:
		return fmt.Sprintf(", %s left", term.Quantity(m.Copies, "replica"))
	}
	return ""
}

// overview shows the status of a cluster.
type overview struct{ *operator.ClusterStatus }

func merge(first *apitypes.Status, views map[string]*apitypes.Status) *overview {
	return &overview{operator.Merge(first, views)}
}
