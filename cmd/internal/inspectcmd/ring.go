package inspectcmd

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/ringmaster/ringmaster/cluster/operator"
	"github.com/ringmaster/ringmaster/cmd/internal/cli"
	"github.com/ringmaster/ringmaster/cmd/internal/exit"
	"github.com/ringmaster/ringmaster/cmd/internal/nodeapi"
	"github.com/ringmaster/ringmaster/cmd/internal/term"
	"github.com/ringmaster/ringmaster/internal/apitypes"
)

// Ring returns the command 'ring'.
func Ring(env *cli.Env) *cobra.Command {
	var v cli.View
	c := &cobra.Command{
		Use:   "ring",
		Short: "Show how partitions are distributed across nodes",
		Long: `Shows the ring table as one node knows it. Balance is the largest number of
replicas on a node divided by the mean; 1.00 is perfectly even. PREFERRED is
the number of masterships planned for a node. -o wide lists every partition.`,
		Example: "  ringmaster ring\n  ringmaster ring -o wide",
		Args:    cli.NoArguments,
		RunE: func(c *cobra.Command, _ []string) error {
			return v.Run(c.Context(), env, func(ctx context.Context, c *nodeapi.Client) (*cli.Result, error) {
				r, err := nodeapi.Get[apitypes.RingView](ctx, c, "/v1/ring")
				if err != nil {
					return nil, err
				}
				names := cli.Names(r.Nodes, func(n apitypes.RingNode) string { return n.Name })
				return &cli.Result{Value: r, Text: func(p *term.Page) { ringText(p, &r) }, Names: names}, nil
			})
		},
	}
	v.AddFlags(c)
	return c
}

func ringText(p *term.Page, r *apitypes.RingView) {
	partitions, replicas := 0, 0
	for _, part := range r.Partitions {
		if part.ID != 0 {
			partitions++
			replicas += len(part.Replicas)
		}
	}
	p.Linef("epoch %d   %s / %s = %.2f   balance %.2f",
		r.Epoch, term.Quantity(replicas, "replica"), term.Quantity(partitions, "partition"), r.ReplicationFactor, r.Balance)
	var rows [][]string
	for _, n := range r.Nodes {
		share := 0.0
		if replicas > 0 {
			share = 100 * float64(n.Copies) / float64(replicas)
		}
		rows = append(rows, []string{
			n.Name, n.Zone, strconv.FormatUint(uint64(n.Weight), 10), strconv.Itoa(n.Masters), strconv.Itoa(n.WantedMasters),
			strconv.Itoa(n.Copies), fmt.Sprintf("%.1f %%", share),
		})
	}
	p.Table([]string{"NODE", "ZONE", "WEIGHT", "MASTERS", "PREFERRED", "REPLICAS", "SHARE"}, rows)
	if !p.Wide {
		return
	}
	p.Linef("")
	rows = nil
	for _, part := range r.Partitions {
		rows = append(rows, []string{strconv.FormatUint(part.ID, 10), part.From, part.To, part.Master, strings.Join(part.Replicas, " ")})
	}
	p.Table([]string{"ID", "FROM", "TO", "MASTER", "REPLICAS"}, rows)
}

// Partitions returns the command 'partitions'.
func Partitions(env *cli.Env) *cobra.Command {
	var v cli.View
	var problems bool
	c := &cobra.Command{
		Use:   "partitions [ID]",
		Short: "List partitions with master, replicas and lag",
		Long: `Asks every node about its own replicas. Under REPLICAS, * marks the master,
+ a replica being built, - one that is removed after the move, and ! one that
is down. Partition 0, the system partition, stores the ring table.`,
		Example: "  ringmaster partitions\n  ringmaster partitions 17\n  ringmaster partitions --problems -w",
		Args:    cli.Between(0, 1, "at most one partition"),
		RunE: func(c *cobra.Command, args []string) error {
			only := -1
			if len(args) == 1 {
				id, err := strconv.ParseUint(args[0], 10, 31)
				if err != nil {
					return exit.Errorf(exit.Usage, "%q is not a partition number", args[0])
				}
				only = int(id)
			}
			return v.Run(c.Context(), env, func(ctx context.Context, c *nodeapi.Client) (*cli.Result, error) {
				return showPartitions(ctx, c, only, problems)
			})
		},
	}
	v.AddFlags(c)
	c.Flags().BoolVar(&problems, "problems", false, "show only partitions with problems")
	return c
}

// showPartitions shows all partitions, or one.
func showPartitions(ctx context.Context, c *nodeapi.Client, only int, problems bool) (*cli.Result, error) {
	o, err := c.Status(ctx)
	if err != nil {
		return nil, err
	}
	list := slices.DeleteFunc(o.Partitions, func(p operator.Partition) bool {
		return (only >= 0 && p.ID != uint64(only)) || (problems && p.State == operator.StateOK)
	})
	if only >= 0 && len(list) == 0 && !problems {
		return nil, exit.Errorf(exit.NotFound, "no partition %d; valid numbers are 0 to %d", only, o.PartitionCount)
	}
	if list == nil {
		list = []operator.Partition{}
	}
	return &cli.Result{
		Value: map[string]any{"epoch": o.Epoch, "partitions": list},
		Text: func(p *term.Page) {
			if problems && len(list) == 0 {
				p.Linef("no partition has problems")
				return
			}
			partitionsText(p, list)
		},
		Names: cli.Names(list, func(p operator.Partition) string { return strconv.FormatUint(p.ID, 10) }),
	}, nil
}

func partitionsText(p *term.Page, list []operator.Partition) {
	var rows [][]string
	for _, part := range list {
		var replicas []string
		for _, c := range part.Replicas {
			mark := ""
			if c.Node == part.Master {
				mark = "*"
			}
			if c.Arriving {
				mark += "+"
			}
			if c.Leaving {
				mark += "-"
			}
			if !c.Up && (!c.Leaving || slices.Contains(part.Voters, c.Node)) {
				mark += "!" // a leaving replica without a vote is not missing
			}
			replicas = append(replicas, c.Node+mark)
		}
		state := strings.Replace(part.State, "copy", "replica", 1)
		if part.Step != "" {
			state += ": " + part.Step
		}
		if part.State != operator.StateOK {
			state = p.Paint(term.Yellow, state)
		}
		rows = append(rows, []string{
			strconv.FormatUint(part.ID, 10), part.Master, strings.Join(replicas, " "), state,
			strconv.FormatUint(part.Lag, 10), strconv.FormatUint(part.Term, 10),
			strconv.FormatUint(part.Commit, 10), strconv.FormatUint(part.Applied, 10),
		})
		if p.Wide {
			rows[len(rows)-1] = append(rows[len(rows)-1], term.Size(part.Bytes),
				fmt.Sprintf("%.0f", part.CallsPerSec), strings.Join(part.Target, " "), part.MoveReason,
				strconv.FormatUint(cmp.Or(part.Group, part.ID), 10))
		}
	}
	head := []string{"ID", "MASTER", "REPLICAS", "STATE", "LAG", "TERM", "COMMIT", "APPLIED"}
	if p.Wide {
		head = append(head, "SIZE", "CALLS/S", "TARGET", "REASON", "GROUP")
	}
	p.Table(head, rows)
}
