package cmd

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/ringmaster/ringmaster/cluster/api"
	"github.com/ringmaster/ringmaster/cluster/operator"
)

func (a *app) ringCommand() *cobra.Command {
	var v view
	c := &cobra.Command{
		Use:   "ring",
		Short: "Show how partitions are distributed across nodes",
		Long: `Shows the ring table as one node knows it. Balance is the largest number of
replicas on a node divided by the mean; 1.00 is perfectly even. PREFERRED is
the number of masterships planned for a node. -o wide lists every partition.`,
		Example: "  ringmaster ring\n  ringmaster ring -o wide",
		Args:    between(0, 0, "no arguments"),
		RunE: func(c *cobra.Command, _ []string) error {
			return v.run(c.Context(), a, func(ctx context.Context, c *apiClient) (*shown, error) {
				r, err := get[api.RingView](ctx, c, "/v1/ring")
				if err != nil {
					return nil, err
				}
				return &shown{value: r, text: func(p *page) { ringText(p, &r) }, names: func() []string {
					var names []string
					for _, n := range r.Nodes {
						names = append(names, n.Name)
					}
					return names
				}}, nil
			})
		},
	}
	v.flags(c)
	return c
}

func ringText(p *page, r *api.RingView) {
	slicesOfRing, copies := 0, 0
	for _, part := range r.Partitions {
		if part.ID != 0 {
			slicesOfRing++
			copies += len(part.Replicas)
		}
	}
	p.linef("epoch %d   %s / %s = %.2f   balance %.2f", r.Epoch, quantity(copies, "replica"), quantity(slicesOfRing, "partition"), r.ReplicationFactor, r.Balance)
	var rows [][]string
	for _, n := range r.Nodes {
		share := 0.0
		if copies > 0 {
			share = 100 * float64(n.Copies) / float64(copies)
		}
		rows = append(rows, []string{
			n.Name, n.Zone, strconv.FormatUint(uint64(n.Weight), 10), strconv.Itoa(n.Masters), strconv.Itoa(n.WantedMasters),
			strconv.Itoa(n.Copies), fmt.Sprintf("%.1f %%", share),
		})
	}
	p.table([]string{"NODE", "ZONE", "WEIGHT", "MASTERS", "PREFERRED", "REPLICAS", "SHARE"}, rows)
	if !p.wide {
		return
	}
	p.linef("")
	rows = nil
	for _, part := range r.Partitions {
		rows = append(rows, []string{strconv.FormatUint(part.ID, 10), part.From, part.To, part.Master, strings.Join(part.Replicas, " ")})
	}
	p.table([]string{"ID", "FROM", "TO", "MASTER", "REPLICAS"}, rows)
}

func (a *app) partitionsCommand() *cobra.Command {
	var v view
	var problems bool
	c := &cobra.Command{
		Use:   "partitions [ID]",
		Short: "List partitions with master, replicas and lag",
		Long: `Asks every node about its own replicas. Under REPLICAS, * marks the master,
+ a replica being built, - one that is removed after the move, and ! one that
is down. Partition 0, the system partition, stores the ring table.`,
		Example: "  ringmaster partitions\n  ringmaster partitions 17\n  ringmaster partitions --problems -w",
		Args:    between(0, 1, "at most one partition"),
		RunE: func(c *cobra.Command, args []string) error {
			only := -1
			if len(args) == 1 {
				id, err := strconv.ParseUint(args[0], 10, 31)
				if err != nil {
					return exitf(ExitUsage, "%q is not a partition number", args[0])
				}
				only = int(id)
			}
			return v.run(c.Context(), a, func(ctx context.Context, c *apiClient) (*shown, error) {
				return lookAtPartitions(ctx, c, only, problems)
			})
		},
	}
	v.flags(c)
	c.Flags().BoolVar(&problems, "problems", false, "show only partitions with problems")
	return c
}

// lookAtPartitions shows all partitions, or one.
func lookAtPartitions(ctx context.Context, c *apiClient, only int, problems bool) (*shown, error) {
	o, err := c.look(ctx)
	if err != nil {
		return nil, err
	}
	list := slices.DeleteFunc(o.Partitions, func(p operator.Partition) bool {
		return only >= 0 && p.ID != uint64(only) || problems && p.State == operator.StateOK
	})
	if only >= 0 && len(list) == 0 && !problems {
		return nil, exitf(ExitNotFound, "no partition %d; valid numbers are 0 to %d", only, o.PartitionCount)
	}
	if list == nil {
		list = []operator.Partition{}
	}
	return &shown{
		value: map[string]any{"epoch": o.Epoch, "partitions": list},
		text: func(p *page) {
			if problems && len(list) == 0 {
				p.linef("no partition has problems")
				return
			}
			partitionsText(p, list)
		},
		names: func() []string {
			var names []string
			for _, p := range list {
				names = append(names, strconv.FormatUint(p.ID, 10))
			}
			return names
		},
	}, nil
}

func partitionsText(p *page, list []operator.Partition) {
	var rows [][]string
	for _, part := range list {
		var copies []string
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
			copies = append(copies, c.Node+mark)
		}
		state := strings.Replace(part.State, "copy", "replica", 1)
		if part.Step != "" {
			state += ": " + part.Step
		}
		if part.State != operator.StateOK {
			state = p.app.paint(p.app.streams.Out, yellow, state)
		}
		rows = append(rows, []string{
			strconv.FormatUint(part.ID, 10), part.Master, strings.Join(copies, " "), state,
			strconv.FormatUint(part.Lag, 10), strconv.FormatUint(part.Term, 10),
			strconv.FormatUint(part.Commit, 10), strconv.FormatUint(part.Applied, 10),
		})
		if p.wide {
			rows[len(rows)-1] = append(rows[len(rows)-1], size(part.Bytes), fmt.Sprintf("%.0f", part.CallsPerSec), strings.Join(part.Target, " "), part.MoveReason,
				strconv.FormatUint(cmp.Or(part.Group, part.ID), 10))
		}
	}
	head := []string{"ID", "MASTER", "REPLICAS", "STATE", "LAG", "TERM", "COMMIT", "APPLIED"}
	if p.wide {
		head = append(head, "SIZE", "CALLS/S", "TARGET", "REASON", "GROUP")
	}
	p.table(head, rows)
}
