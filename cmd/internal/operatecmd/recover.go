package operatecmd

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/cluster/operator"
	"github.com/ringmaster/ringmaster/cmd/internal/cli"
	"github.com/ringmaster/ringmaster/cmd/internal/exit"
	"github.com/ringmaster/ringmaster/cmd/internal/nodeapi"
	"github.com/ringmaster/ringmaster/cmd/internal/term"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/feature"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/internal/turnview"
)

// Recover returns the command 'recover'.
func Recover(env *cli.Env) *cobra.Command {
	c := &cobra.Command{
		Use:   "recover",
		Short: "Recover partitions that permanently lost their majority",
		Long: `A partition that has lost the majority of its replicas stops serving, because
the remaining ones may lack acknowledged writes. If the lost nodes can return
with their disks, restart them: nothing is lost. If they cannot, recovery
rebuilds each partition from its most complete remaining replica. That may
lose writes, so it never happens automatically.

'recover plan' shows the remaining replicas and what may be lost, and changes
nothing. 'recover apply' carries out the plan. Lost nodes that return later
join as new nodes. If partitions have no replica left, 'recover reset' then
lets them start empty.`,
		Example: "  ringmaster recover plan --addr 10.0.0.1:7420,10.0.0.2:7420\n " +
			" ringmaster recover apply --confirm without-n3-n4-1f2e3d4c",
		Args: cli.KnownCommand,
		RunE: func(c *cobra.Command, _ []string) error { return c.Help() },
	}
	c.AddCommand(recoverPlanCommand(env), recoverApplyCommand(env), recoverResetCommand(env))
	return c
}

func recoverPlanCommand(env *cli.Env) *cobra.Command {
	var r nodeapi.Remote
	var out cli.Output
	c := &cobra.Command{
		Use:   "plan",
		Short: "Show what remains of partitions without a majority",
		Long: `Shows which replicas remain and what a recovery may lose, and changes nothing.
For that, it asks each member that the nodes in --addr know. If you can reach
several remaining nodes, list them all: one of them may be cut off from the
others. In the output, ! marks the voting replicas that did not answer. Exits
with 8 if a partition needs recovery.`,
		Example: "  ringmaster recover plan --addr 10.0.0.1:7420,10.0.0.2:7420",
		Args:    cli.NoArguments,
		RunE:    func(c *cobra.Command, _ []string) error { return recoverPlan(c.Context(), env, &r, &out) },
	}
	cli.RemoteFlags(c, &r, 30*time.Second, "time limit")
	out.AddFlags(c)
	return c
}

func recoverApplyCommand(env *cli.Env) *cobra.Command {
	var r nodeapi.Remote
	var confirm string
	c := &cobra.Command{
		Use:   "apply",
		Short: "Rebuild each affected partition from its most complete replica",
		Long: `Carries out the plan of 'recover plan'. --confirm must match the text that the
plan shows; it changes if the plan does. After an interruption, make a new
plan.`,
		Example: "  ringmaster recover apply --confirm without-n2-n3-1f2e3d4c",
		Args:    cli.NoArguments,
		RunE: func(c *cobra.Command, _ []string) error {
			if confirm == "" {
				return exit.Errorf(exit.Usage,
					"--confirm is missing; 'ringmaster recover plan' shows what may be lost and the text to confirm")
			}
			return recoverApply(c.Context(), env, &r, confirm)
		},
	}
	cli.RemoteFlags(c, &r, 5*time.Minute, "time limit")
	c.Flags().StringVar(&confirm, "confirm", "", "confirmation text shown by the plan")
	return c
}

func recoverResetCommand(env *cli.Env) *cobra.Command {
	var r nodeapi.Remote
	var confirm string
	c := &cobra.Command{
		Use:   "reset",
		Short: "Let partitions without any replica start empty",
		Long: `After 'recover apply', recreates the partitions that have no replica left,
without actors. Their keys then behave as if they had never been used. Sends
that wait for them are delivered. --confirm must match the text that
'recover plan' shows.`,
		Example: "  ringmaster recover reset --confirm empty-51-partitions-1f2e3d4c",
		Args:    cli.NoArguments,
		RunE: func(c *cobra.Command, _ []string) error {
			if confirm == "" {
				return exit.Errorf(exit.Usage,
					"--confirm is missing; 'ringmaster recover plan' shows the lost partitions and the text to confirm")
			}
			p, err := operate(c.Context(), env, &r, func(ctx context.Context, o *operator.Operator) (*operator.RecoverPlan, error) {
				return o.Reset(ctx, confirm)
			})
			if err != nil {
				return err
			}
			fmt.Fprintf(env.Out, "reset %s: no actors, one replica; the ring owner builds the others on available nodes\n",
				ring.Ranges(p.Empty))
			if p.Empty[0] == 1 {
				env.Say("partition 1 had the list of subscriptions; create them again")
			} else {
				env.Say("subscriptions miss the events of reset partitions until you " +
					"run 'ringmaster subscription update NAME --url URL' for each")
			}
			return nil
		},
	}
	cli.RemoteFlags(c, &r, 5*time.Minute, "time limit")
	c.Flags().StringVar(&confirm, "confirm", "", "confirmation text shown by the plan")
	return c
}

// recoverView describes a recovery plan.
type recoverView struct {
	Cluster    string             `json:"cluster_id"`
	Epoch      uint64             `json:"epoch"`
	Asked      []string           `json:"asked"`
	Lost       []string           `json:"lost"`
	Obstacles  []string           `json:"obstacles"`
	Confirm    string             `json:"confirm,omitempty"`
	Partitions []recoverPartition `json:"partitions"`
	// ConfirmReset is set once only partitions without any replica are left.
	ConfirmReset string `json:"confirm_reset,omitempty"`
	// Locked are the actors of serving partitions that wait for transactions.
	Locked *apitypes.LockedActors `json:"locked,omitempty"`
	// Split has the transactions that lose some of their parts.
	Split *turnview.SplitReport `json:"split,omitempty"`

	// transactions is set if the cluster's feature level allows them.
	transactions bool
}

type recoverPartition struct {
	Partition uint64           `json:"partition"`
	Voters    []string         `json:"voters"`
	Replicas  []recoverReplica `json:"copies"`
	Done      bool             `json:"done,omitempty"`
}

type recoverReplica struct {
	Node      string    `json:"node"`
	Replica   uint64    `json:"replica"`
	Term      uint64    `json:"term"`
	LastTerm  uint64    `json:"last_term"`
	LastIndex uint64    `json:"last_index"`
	Commit    uint64    `json:"commit"`
	LastTime  time.Time `json:"last_time,omitzero"`
	Failure   string    `json:"failure,omitempty"`
}

func recoverViewOf(p *operator.RecoverPlan) *recoverView {
	v := &recoverView{
		Cluster: p.ClusterID, Epoch: p.Table.GetEpoch(), Asked: p.Asked, Lost: []string{}, Obstacles: append([]string{}, p.Obstacles...),
		Confirm: p.Confirm, ConfirmReset: p.ConfirmReset, Partitions: []recoverPartition{},
		Locked: p.Locked, Split: p.Split, transactions: feature.Transactions.Finalized(p.Table),
	}
	for _, l := range p.Lost {
		v.Lost = append(v.Lost, l.Name)
	}
	for _, r := range p.Partitions {
		part := recoverPartition{Partition: r.Partition, Voters: r.Voters, Replicas: []recoverReplica{}, Done: r.Done}
		for i, c := range r.Copies {
			one := recoverReplica{
				Node: r.Names[i], Replica: c.GetReplicaId(), Term: c.GetTerm(), LastTerm: c.GetLastTerm(), LastIndex: c.GetLastIndex(),
				Commit: c.GetCommit(), Failure: c.GetFailure(), LastTime: protocol.TimeOf(c.GetLastTime()),
			}
			part.Replicas = append(part.Replicas, one)
		}
		v.Partitions = append(v.Partitions, part)
	}
	return v
}

func recoverPlan(ctx context.Context, env *cli.Env, r *nodeapi.Remote, out *cli.Output) error {
	if err := out.Check(); err != nil {
		return err
	}
	p, err := operate(ctx, env, r, func(ctx context.Context, o *operator.Operator) (*operator.RecoverPlan, error) {
		return o.PlanRecovery(ctx)
	})
	if err != nil {
		return err
	}
	v := recoverViewOf(p)
	names := cli.Names(v.Partitions, func(part recoverPartition) string { return strconv.FormatUint(part.Partition, 10) })
	err = env.Print(out, v, func(page *term.Page) { v.text(page, r) }, names)
	if err == nil && len(v.Partitions) > 0 {
		return exit.Errorf(exit.Check, "%s without a majority", term.Quantity(len(v.Partitions), "partition"))
	}
	return err
}

// failuresText names the first failed replica of each node.
func (v *recoverView) failuresText(p *term.Page) {
	named := map[string]bool{}
	for _, part := range v.Partitions {
		for _, c := range part.Replicas {
			if c.Failure == "" || named[c.Node] {
				continue
			}
			named[c.Node] = true
			p.Linef("%s the replica of partition %d on %s has failed: %s", p.Paint(term.Red, "warning:"), part.Partition, c.Node, c.Failure)
			p.Linef("If you can fix that, restart %s instead: its replicas may restore the majority.", c.Node)
		}
	}
}

// entryTimeFormat prints the time of a log entry in UTC.
const entryTimeFormat = "2006-01-02T15:04:05.000Z"

func (v *recoverView) text(p *term.Page, r *nodeapi.Remote) {
	p.Linef("answered: %s; no answer: %s", strings.Join(v.Asked, ", "), orNone(v.Lost))
	if len(v.Partitions) == 0 {
		p.Linef("every partition has a majority; nothing to recover")
		return
	}
	addrs := term.Quote(strings.Join(r.Addrs, ","))
	if v.ConfirmReset != "" && len(v.Obstacles) == 0 {
		v.lockedText(p, "After the reset, their transactions end without effect on them, even if later",
			"actors of those transactions have committed. Check these actors afterwards.")
		p.Linef("No replica is left of %s. Only an earlier backup has their actors;", ring.Ranges(v.withoutReplica()))
		p.Linef("you can restore it into a new cluster. To continue here without these actors:")
		p.Linef("  ringmaster recover reset --addr %s --confirm %s", addrs, v.ConfirmReset)
		return
	}
	var rows [][]string
	for _, part := range v.Partitions {
		if len(part.Replicas) == 0 {
			rows = append(rows,
				[]string{strconv.FormatUint(part.Partition, 10), strings.Join(part.Voters, " "), "none left", "", "", "", ""})
		}
		for i, c := range part.Replicas {
			use := c.Node
			if i == 0 {
				use += " (best)"
			}
			if part.Done && i == 0 {
				use = c.Node + " (done)"
			}
			if c.Failure != "" {
				use += " (failed)"
			}
			at := ""
			if !c.LastTime.IsZero() {
				at = c.LastTime.Format(entryTimeFormat)
			}
			rows = append(rows, []string{
				strconv.FormatUint(part.Partition, 10), strings.Join(part.Voters, " "), use, strconv.FormatUint(c.LastTerm, 10),
				strconv.FormatUint(c.LastIndex, 10), strconv.FormatUint(c.Commit, 10), at,
			})
		}
	}
	p.Table([]string{"PARTITION", "VOTERS", "REPLICA", "TERM", "LAST", "COMMIT", "NEWEST ENTRY"}, rows)
	p.Linef("")
	p.Linef("Acknowledged writes after the LAST entry may be lost: only the nodes that did not")
	p.Linef("answer can have them. NEWEST ENTRY is the time of that entry by its master's clock.")
	if v.transactions {
		p.Linef("Lost entries may be parts of transactions, whose parts in other partitions remain.")
	}
	p.Linef("If a missing node can return with its disk, restart it instead: nothing is lost.")
	v.failuresText(p)
	if gone := v.withoutReplica(); len(gone) > 0 {
		p.Linef("%s only missing nodes have %s. After the recovery, that data cannot return.",
			p.Paint(term.Red, "warning:"), ring.Ranges(gone))
	}
	splitReportText(p, v.Split, p.Wide)
	if v.Locked != nil {
		p.Linef("")
	}
	v.lockedText(p, "They unlock by themselves once the partitions that they wait for serve again.",
		"Their transactions commit or abort according to the entries that remain.")
	for _, why := range v.Obstacles {
		p.Linef("%s %s", p.Paint(term.Red, "blocked:"), why)
	}
	if len(v.Obstacles) == 0 {
		p.Linef("")
		p.Linef("To recover without the missing nodes:")
		p.Linef("  ringmaster recover apply --addr %s --confirm %s", addrs, term.Quote(v.Confirm))
	}
}

// lockedText lists the locked actors, if there are any, and then their future.
func (v *recoverView) lockedText(p *term.Page, future ...string) {
	if v.Locked == nil {
		return
	}
	p.Linef("Transactions have locked %s:", term.Quantity(int(v.Locked.Count), "actor"))
	p.LockedActors(v.Locked, len(v.Locked.Oldest))
	for _, line := range future {
		p.Linef("%s", line)
	}
}

// withoutReplica returns the partitions that none of the nodes has.
func (v *recoverView) withoutReplica() []uint64 {
	var gone []uint64
	for _, part := range v.Partitions {
		if len(part.Replicas) == 0 {
			gone = append(gone, part.Partition)
		}
	}
	return gone
}

func orNone(names []string) string { return cmp.Or(strings.Join(names, ", "), "none") }

func recoverApply(ctx context.Context, env *cli.Env, r *nodeapi.Remote, confirm string) error {
	p, err := operate(ctx, env, r, func(ctx context.Context, o *operator.Operator) (*operator.RecoverPlan, error) {
		return o.Recover(ctx, confirm)
	})
	if err != nil {
		return err
	}
	v := recoverViewOf(p)
	gone := v.withoutReplica()
	fmt.Fprintf(env.Out, "recovered %s with one replica each; the ring owner builds the others on available nodes\n",
		term.Quantity(len(p.Partitions)-len(gone), "partition"))
	if err := env.Print(&cli.Output{Format: "table"}, v, func(page *term.Page) { splitReportText(page, v.Split, true) }, nil); err != nil {
		return err
	}
	env.Say("removed: %s; a removed node that reaches this cluster joins as a new node", orNone(v.Lost))
	if names := stillListed(p); len(names) > 0 {
		env.Say("still listed as dead, until their remaining replicas are replaced: %s", strings.Join(names, ", "))
	}
	if len(v.Lost) > 1 {
		env.Say("keep them stopped while this cluster is down: together, they would serve the abandoned data")
	}
	warnOfRevocations(env, r, "the remaining nodes may have missed changes of the access file")
	if len(gone) > 0 {
		return exit.Errorf(exit.Failed, "no replica left of %s; restore a backup into a new cluster, "+
			"or see 'ringmaster recover plan' for how to continue without that data", ring.Ranges(gone))
	}
	return nil
}

// warnOfRevocations follows a command after which the nodes' access file may be outdated. No node can know what it lacks.
func warnOfRevocations(env *cli.Env, r *nodeapi.Remote, cause string) {
	// The command has succeeded with these credentials. Without any, the cluster has no access file.
	tls, _ := r.TLSConfig()
	token, _ := r.Token()
	if tls != nil || token != "" {
		env.Say("warning: %s, so revoked credentials may work again; check 'ringmaster access list' on a node, and revoke them again",
			cause)
	}
}

// stillListed names the lost nodes that stay in the ring's table after a recovery, because they have replicas of other
// partitions than the recovered ones.
func stillListed(p *operator.RecoverPlan) (names []string) {
	recovered, listed := map[uint64]bool{}, map[string]bool{}
	for _, r := range p.Partitions {
		recovered[r.Partition] = len(r.Copies) > 0
	}
	for _, a := range p.Table.GetAssignments() {
		if !recovered[a.GetPartition()] {
			for _, r := range slices.Concat(a.GetReplicas(), a.GetTarget()) {
				listed[r.GetNodeId()] = true
			}
		}
	}
	for _, node := range p.Lost {
		if listed[node.ID] {
			names = append(names, node.Name)
		}
	}
	return names
}
