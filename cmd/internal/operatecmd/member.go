package operatecmd

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/ringmaster/ringmaster/cmd/internal/cli"
	"github.com/ringmaster/ringmaster/cmd/internal/exit"
	"github.com/ringmaster/ringmaster/cmd/internal/nodeapi"
	"github.com/ringmaster/ringmaster/cmd/internal/term"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/nodehttp"
)

// memberCommand is a command that changes the state of a member.
type memberCommand struct {
	env    *cli.Env
	remote nodeapi.Remote
	out    cli.Output
	reason string
	// decision is the last part of the URL path, such as "drain".
	decision  string
	wait      bool
	timeLimit time.Duration
	// address is the member's address, once --wait has seen the member.
	address string
}

const (
	// waitInterval is the polling interval of --wait.
	waitInterval = 300 * time.Millisecond
	// waitSilenceMax is how long --wait continues without an answer: longer than a failover
	// takes.
	waitSilenceMax = 30 * time.Second
)

// Members returns the subcommands of node.
func Members(env *cli.Env) []*cobra.Command {
	drain := newMemberCommand(env, "drain", "Move all masterships off a node and assign no new ones",
		`Transfers the node's masterships to other nodes. The node keeps its replicas
and continues as a slave; no call fails. SIGTERM does the same for a shutdown,
but a drain persists across restarts until 'node undrain'. Running tasks
finish on the node, within its --task-handover; --wait waits for them too.`,
		"  ringmaster node drain n2 --wait\n  ringmaster node drain n2 --reason 'new disk'")
	decommission := newMemberCommand(env, "decommission", "Move all replicas off a node and remove it",
		`The node's replicas move to other nodes, a few at a time, while the cluster
keeps serving. Then the node is removed from the cluster: stop it and delete
its data. If there are too few other nodes for the replicas, it stays a member
until you add one; 'ringmaster status' reports that. --wait also waits for
the tasks that still run on the node.`,
		"  ringmaster node decommission n4 --wait\n  ringmaster node decommission n4 -o json")
	return []*cobra.Command{
		drain,
		newMemberCommand(env, "undrain", "End a drain: assign masterships to the node again",
			`Ends a drain. The node gets its share of the masterships back within seconds.`,
			"  ringmaster node undrain n2"),
		decommission,
		newMemberCommand(env, "recommission", "Return a leaving, dead or quarantined node to service",
			`Cancels a decommission while the node is still a member; replicas that have
already moved stay where they are. It also ends a node's quarantine, in which
the node receives no more replicas because several of its replicas have
failed. Fix the cause of those failures first.`,
			"  ringmaster node recommission n4"),
	}
}

func newMemberCommand(env *cli.Env, name, short, long, example string) *cobra.Command {
	s := &memberCommand{env: env, decision: name}
	c := &cobra.Command{
		Use: name + " NODE", Short: short, Long: long, Example: example,
		Args:              cli.Between(1, 1, "the name of a node"),
		RunE:              func(c *cobra.Command, args []string) error { return s.run(c.Context(), args[0]) },
		ValidArgsFunction: cli.CompleteMember(&s.remote),
	}
	cli.RemoteFlags(c, &s.remote, cli.DecisionTimeout, "request timeout")
	s.out.AddFlags(c)
	c.Flags().StringVar(&s.reason, "reason", "", "reason to show in events and status")
	if name == "drain" || name == "decommission" {
		c.Flags().BoolVar(&s.wait, "wait", false, "wait until the change is complete and print its progress")
		c.Flags().DurationVar(&s.timeLimit, "wait-timeout", 0, "time limit of --wait; 0: none")
	}
	return c
}

// memberResult is the response to a decision, with the result of --wait.
type memberResult struct {
	apitypes.StandView
	// Done is set if --wait saw the change complete, after WaitedS seconds.
	Done    bool    `json:"done,omitempty"`
	WaitedS float64 `json:"waited_s,omitempty"`
}

func (mc *memberCommand) run(ctx context.Context, node string) error {
	if err := mc.out.Check(); err != nil {
		return err
	}
	if mc.timeLimit < 0 || (mc.timeLimit > 0 && !mc.wait) {
		return exit.Errorf(exit.Usage, "--wait-timeout %v needs --wait and must not be negative", mc.timeLimit)
	}
	c, err := mc.remote.NewClient()
	if err != nil {
		return err
	}
	defer c.Close()
	path := "/v1/members/" + url.PathEscape(node) + "/" + mc.decision
	if mc.reason != "" {
		path += "?" + url.Values{"reason": {mc.reason}}.Encode()
	}
	view, err := nodeapi.Ask[apitypes.StandView](ctx, c, http.MethodPost, path, nil)
	if err != nil {
		return err
	}
	result := &memberResult{StandView: view}
	if mc.wait {
		mc.env.Say("%s", view.Message)
		begin := time.Now()
		if err := mc.await(ctx, c, &view); err != nil {
			return err
		}
		result.Done = true
		result.WaitedS = time.Since(begin).Seconds()
		result.Message = mc.done(result)
	}
	return mc.env.Print(&mc.out, result, func(p *term.Page) {
		p.Linef("%s", result.Message)
	}, func() []string { return []string{result.Member} })
}

// done describes the completed change and the next step.
func (mc *memberCommand) done(r *memberResult) string {
	if mc.decision == "drain" {
		return fmt.Sprintf("%s has no masterships after %.1f s; you can restart it. End the drain with 'ringmaster node undrain %s'",
			r.Member, r.WaitedS, term.Quote(r.Member))
	}
	return fmt.Sprintf("%s was removed after %.1f s; you can stop it and delete its data", r.Member, r.WaitedS)
}

// await polls until the change is complete and prints its progress.
func (mc *memberCommand) await(ctx context.Context, c *nodeapi.Client, view *apitypes.StandView) error {
	if mc.timeLimit > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeoutCause(ctx, mc.timeLimit, errWaitTimeout)
		defer cancel()
	}
	ticker := time.NewTicker(waitInterval)
	defer ticker.Stop()
	reported := ""
	seen := time.Now()
	for {
		text, done, err := mc.progress(ctx, c, view)
		if done {
			text, done = mc.tasksProgress(ctx, c, view)
		}
		switch {
		case err == nil:
			seen = time.Now()
		case errors.Is(err, errReverted) || (ctx.Err() == nil && time.Since(seen) > waitSilenceMax):
			return err
		}
		if done {
			return nil
		}
		if text != "" && text != reported {
			reported = text
			mc.env.Say("%s", text)
		}
		select {
		case <-ticker.C:
		case <-ctx.Done():
			if errors.Is(context.Cause(ctx), errWaitTimeout) {
				return exit.Errorf(exit.Deadline, "%s is incomplete after %v (--wait-timeout) and continues in the background; "+
					"check 'ringmaster status'. %s", mc.decision, mc.timeLimit, reported)
			}
			return ctx.Err()
		}
	}
}

var (
	errWaitTimeout = errors.New("--wait-timeout expired")
	errReverted    = errors.New("canceled by another command")
)

// progress returns the progress of the change. A node whose table is older than the
// decision cannot report it yet.
func (mc *memberCommand) progress(ctx context.Context, c *nodeapi.Client, view *apitypes.StandView) (text string, done bool, err error) {
	member := view.Member
	status, err := nodeapi.Get[apitypes.Status](ctx, c, "/v1/status")
	if err != nil || status.Epoch < view.Epoch {
		return "", false, err
	}
	c.AddMembers(&status, member)
	// Former nodes may have had the same name. Old versions return no ID.
	is := func(name, id string) bool { return id == view.NodeID || (view.NodeID == "" && name == member) }
	at := slices.IndexFunc(status.Members, func(m apitypes.MemberStatus) bool {
		return is(m.Name, m.NodeID) && m.Standing != apitypes.StandingFormer
	})
	if at < 0 {
		counted := mc.decision == "decommission" && status.Health != nil &&
			view.NodeID != "" && !slices.Contains(status.Health.Removable, view.NodeID)
		if counted {
			text = member + " was removed; checking that no partition still needs its data"
		}
		return text, !counted, nil
	}
	m := &status.Members[at]
	mc.address = nodehttp.AddressOf(m)
	if m.Standing == "" {
		return "", false, fmt.Errorf("%s of %s: %w", mc.decision, member, errReverted)
	}
	if mc.decision == "drain" {
		return fmt.Sprintf("%s still has %s", member, term.Quantity(m.Masters, "mastership")), m.Masters == 0, nil
	}
	if m.Copies == 0 {
		return member + " has no replicas left", false, nil
	}
	text = fmt.Sprintf("%s still has %s", member, term.Quantity(m.Copies, "replica"))
	if m.Leaving > 0 {
		text += fmt.Sprintf(", %d moving", m.Leaving)
	}
	if r, err := nodeapi.Get[apitypes.RebalanceView](ctx, c, "/v1/rebalance"); err == nil && m.Leaving == 0 {
		switch {
		case r.Waits != "":
			text += ": " + r.Waits
		case len(r.Problems) > 0:
			text += ": " + r.Problems[0]
		}
	}
	return text, false, nil
}

// tasksProgress asks the member itself for the tasks that still run on it. A member that does not answer runs
// no task that could finish.
func (mc *memberCommand) tasksProgress(ctx context.Context, c *nodeapi.Client, view *apitypes.StandView) (text string, done bool) {
	if mc.address == "" {
		return "", true
	}
	status := c.StatusOf(ctx, mc.address)
	if status == nil || status.Name != view.Member {
		return "", ctx.Err() == nil
	}
	running := status.Tasks.Running + status.Tasks.Finishing
	return fmt.Sprintf("%s still runs %s", view.Member, term.Quantity(int(running), "task")), running == 0
}
