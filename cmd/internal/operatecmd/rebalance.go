package operatecmd

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/ringmaster/ringmaster/cmd/internal/cli"
	"github.com/ringmaster/ringmaster/cmd/internal/nodeapi"
	"github.com/ringmaster/ringmaster/cmd/internal/term"
	"github.com/ringmaster/ringmaster/internal/apitypes"
)

// Rebalance returns the command 'rebalance'.
func Rebalance(env *cli.Env) *cobra.Command {
	c := &cobra.Command{
		Use:   "rebalance",
		Short: "Show, plan and apply replica moves",
		Long: `Replicas move when nodes join or leave, a few at a time. This is automatic
unless the nodes run with --rebalance manual; then use 'rebalance plan' to
review the moves and 'rebalance apply' to start them.

Replicas of a dead node are rebuilt on other nodes in both modes.`,
		Example: "  ringmaster rebalance status -w\n  ringmaster rebalance plan\n  ringmaster rebalance apply ID",
		Args:    cli.KnownCommand,
		RunE:    func(c *cobra.Command, _ []string) error { return c.Help() },
	}
	c.AddCommand(planCommand(env), applyCommand(env), cancelCommand(env), movesCommand(env))
	return c
}

// plan is a plan of the ring owner with the size of the replicas.
type plan struct {
	apitypes.PlanView
	// Bytes estimates how much data would be copied, Sizes has the size of each partition.
	Bytes uint64            `json:"bytes"`
	Sizes map[uint64]uint64 `json:"sizes"`
}

func planCommand(env *cli.Env) *cobra.Command {
	var v cli.View
	c := &cobra.Command{
		Use:   "plan",
		Short: "Show the moves that would balance the cluster",
		Long: `Asks the ring owner where replicas belong, given the current members. -o wide
lists each partition.`,
		Example: "  ringmaster rebalance plan\n  ringmaster rebalance plan -o wide\n  ringmaster rebalance plan -o name",
		Args:    cli.NoArguments,
		RunE: func(c *cobra.Command, _ []string) error {
			return v.Run(c.Context(), env, func(ctx context.Context, c *nodeapi.Client) (*cli.Result, error) {
				p, err := fetchPlan(ctx, c)
				if err != nil {
					return nil, err
				}
				return &cli.Result{Value: p, Text: p.text, Names: func() []string {
					if p.ID == "" {
						return nil
					}
					return []string{p.ID}
				}}, nil
			})
		},
	}
	v.AddFlags(c)
	return c
}

// fetchPlan returns the current plan with the partition sizes of all nodes.
func fetchPlan(ctx context.Context, c *nodeapi.Client) (*plan, error) {
	view, err := nodeapi.Get[apitypes.PlanView](ctx, c, "/v1/rebalance/plan")
	if err != nil {
		return nil, err
	}
	p := &plan{PlanView: view, Sizes: map[uint64]uint64{}}
	if len(p.Moves) == 0 {
		return p, nil
	}
	o, err := c.Status(ctx)
	if err != nil {
		return nil, err
	}
	for i := range o.Partitions {
		p.Sizes[o.Partitions[i].ID] = o.Partitions[i].Bytes
	}
	for _, m := range p.Moves {
		p.Bytes += p.Sizes[m.Partition] * uint64(len(m.Added))
	}
	return p, nil
}

func (p *plan) text(out *term.Page) {
	if p.Moving == 0 {
		switch p.UnderWay {
		case 0:
			out.Linef("no moves needed")
		default:
			out.Linef("no moves needed besides the %d running", p.UnderWay)
		}
		p.problems(out)
		return
	}
	moving, system := p.Moving, ""
	if slices.ContainsFunc(p.Moves, func(m apitypes.MoveView) bool { return m.Partition == 0 }) {
		moving, system = moving-1, ", and the system partition"
	}
	out.Linef("%d of %s would move (%.1f %%)%s: %s, %s", moving, term.Quantity(p.Partitions, "partition"),
		100*float64(moving)/float64(max(p.Partitions, 1)), system, term.Quantity(p.Copies, "new replica"), term.Size(p.Bytes))
	if p.UnderWay > 0 {
		out.Linef("%s already running", term.Quantity(p.UnderWay, "move"))
	}
	out.Linef("")
	p.loads(out)
	out.Linef("")
	if out.Wide {
		p.list(out)
	} else {
		p.routes(out)
	}
	p.problems(out)
	out.Linef("")
	switch {
	case p.Mode == apitypes.RebalanceAuto:
		out.Linef("moves start automatically; nothing to apply")
	default:
		out.Linef("apply with:  ringmaster rebalance apply %s", p.ID)
	}
}

// problems prints why moves are impossible or blocked.
func (p *plan) problems(out *term.Page) {
	for _, problem := range p.Problems {
		out.Linef("%s", out.Paint(term.Yellow, "problem: "+problem))
	}
	if p.Waits != "" && (p.Moving == 0 || p.Mode == apitypes.RebalanceAuto) {
		out.Linef("%s", out.Paint(term.Yellow, "moves blocked: "+p.Waits))
	}
}

// loads prints the load of each node before and after the plan.
func (p *plan) loads(out *term.Page) {
	var rows [][]string
	change := func(before, after int) string {
		if before == after {
			return strconv.Itoa(before)
		}
		return fmt.Sprintf("%d -> %d", before, after)
	}
	for _, n := range p.Nodes {
		rows = append(rows, []string{
			n.Name, n.Zone, strconv.FormatUint(uint64(n.Weight), 10),
			change(n.CopiesBefore, n.CopiesAfter), change(n.MastersBefore, n.MastersAfter), n.Standing,
		})
	}
	out.Table([]string{"NODE", "ZONE", "WEIGHT", "REPLICAS", "MASTERS", "STATE"}, rows)
}

// routes prints the moves, grouped by source and destination.
func (p *plan) routes(out *term.Page) {
	type group struct {
		way        string
		partitions []string
		bytes      uint64
	}
	var list []*group
	index := map[string]*group{}
	for _, m := range p.Moves {
		way := moveText(&m)
		g := index[way]
		if g == nil {
			g = &group{way: way}
			index[way] = g
			list = append(list, g)
		}
		g.partitions = append(g.partitions, strconv.FormatUint(m.Partition, 10))
		g.bytes += p.Sizes[m.Partition] * uint64(len(m.Added))
	}
	slices.SortFunc(list, func(a, b *group) int { return cmp.Compare(a.way, b.way) })
	var rows [][]string
	for _, g := range list {
		rows = append(rows, []string{g.way, strconv.Itoa(len(g.partitions)), term.Size(g.bytes), shortened(g.partitions)})
	}
	out.Table([]string{"FROM -> TO", "MOVES", "SIZE", "PARTITIONS"}, rows)
}

// moveText describes which nodes lose and get a replica.
func moveText(m *apitypes.MoveView) string {
	from := strings.Join(m.Removed, " ")
	to := strings.Join(m.Added, " ")
	switch {
	case from == "" && to == "":
		return "new master only"
	case from == "":
		return "new on " + to
	case to == "":
		return from + " removed"
	}
	return from + " -> " + to
}

// shortened joins a list and cuts it to fit the line.
func shortened(list []string) string {
	const most = 36
	text := strings.Join(list, " ")
	if len(text) <= most {
		return text
	}
	cut := strings.LastIndexByte(text[:most], ' ')
	shown := strings.Count(text[:cut], " ") + 1
	return fmt.Sprintf("%s +%d", text[:cut], len(list)-shown)
}

func (p *plan) list(out *term.Page) {
	var rows [][]string
	for _, m := range p.Moves {
		rows = append(rows, []string{
			strconv.FormatUint(m.Partition, 10), strings.Join(m.From, " "), strings.Join(m.To, " "),
			term.Size(p.Sizes[m.Partition] * uint64(len(m.Added))), m.Reason,
		})
	}
	out.Table([]string{"ID", "FROM", "TO", "SIZE", "REASON"}, rows)
}

func applyCommand(env *cli.Env) *cobra.Command {
	var v cli.View
	c := &cobra.Command{
		Use:   "apply ID",
		Short: "Apply a rebalance plan",
		Long: `Starts the moves that 'rebalance plan' shows under this ID. If the cluster has
changed since, the plan is rejected: review the new one.`,
		Example: "  ringmaster rebalance apply \"$(ringmaster rebalance plan -o name)\"",
		Args:    cli.Between(1, 1, "a plan ID"),
		RunE: func(c *cobra.Command, args []string) error {
			return v.Run(c.Context(), env, func(ctx context.Context, c *nodeapi.Client) (*cli.Result, error) {
				path := "/v1/rebalance/apply?" + url.Values{"plan": {args[0]}}.Encode()
				applied, err := nodeapi.Ask[apitypes.ApplyView](ctx, c, http.MethodPost, path, nil)
				text := func(p *term.Page) {
					again := ""
					if applied.Already {
						again = " (already applied)"
					}
					p.Linef("plan %s started%s: %s. Follow it with 'ringmaster rebalance status -w'",
						applied.ID, again, term.Quantity(applied.Moving, "move"))
				}
				return &cli.Result{Value: applied, Text: text, Names: cli.Name(applied.ID)}, err
			})
		},
	}
	v.AddRequestFlags(c, cli.DecisionTimeout, "request timeout")
	return c
}

func cancelCommand(env *cli.Env) *cobra.Command {
	var v cli.View
	c := &cobra.Command{
		Use:     "cancel",
		Short:   "Cancel the current rebalance plan",
		Long:    "Moves that have started continue; no further moves start.",
		Example: "  ringmaster rebalance cancel",
		Args:    cli.NoArguments,
		RunE: func(c *cobra.Command, _ []string) error {
			return v.Run(c.Context(), env, func(ctx context.Context, c *nodeapi.Client) (*cli.Result, error) {
				canceled, err := nodeapi.Ask[apitypes.CancelView](ctx, c, http.MethodPost, "/v1/rebalance/cancel", nil)
				text := func(p *term.Page) {
					if canceled.ID == "" {
						p.Linef("no plan to cancel; nothing changed")
						return
					}
					p.Linef("canceled plan %s; %s still running", canceled.ID, term.Quantity(canceled.UnderWay, "move"))
				}
				return &cli.Result{Value: canceled, Text: text, Names: cli.Name(canceled.ID)}, err
			})
		},
	}
	v.AddRequestFlags(c, cli.DecisionTimeout, "request timeout")
	return c
}

func movesCommand(env *cli.Env) *cobra.Command {
	var v cli.View
	c := &cobra.Command{
		Use:   "status",
		Short: "Show running and pending moves",
		Long: `Shows every move with its current step, the share of data already copied and
its running time. -o wide adds the old and new nodes and the reason.`,
		Example: "  ringmaster rebalance status\n  ringmaster rebalance status -w\n  ringmaster rebalance status -o json",
		Args:    cli.NoArguments,
		RunE: func(c *cobra.Command, _ []string) error {
			return v.Run(c.Context(), env, func(ctx context.Context, c *nodeapi.Client) (*cli.Result, error) {
				r, err := nodeapi.Get[apitypes.RebalanceView](ctx, c, "/v1/rebalance")
				if err != nil {
					return nil, err
				}
				names := cli.Names(r.Moves, func(m apitypes.MoveView) string { return strconv.FormatUint(m.Partition, 10) })
				return &cli.Result{Value: r, Text: func(p *term.Page) { rebalanceText(p, &r) }, Names: names}, nil
			})
		},
	}
	v.AddFlags(c)
	return c
}

func rebalanceText(p *term.Page, r *apitypes.RebalanceView) {
	running, waiting := 0, 0
	for i := range r.Moves {
		if r.Moves[i].Since.IsZero() {
			waiting++
		} else {
			running++
		}
	}
	p.Linef("%s running, %d pending   owner %s, epoch %d, rebalance %s", term.Quantity(running, "move"), waiting, r.Owner, r.Epoch, r.Mode)
	if r.Approved != nil {
		p.Linef("  plan %s was applied %s ago: %d of %s not started yet",
			r.Approved.ID, term.Ago(r.Approved.Since), r.Approved.Waiting, term.Quantity(r.Approved.Partitions, "partition"))
	}
	if r.Waits != "" {
		p.Linef("  %s", p.Paint(term.Yellow, "moves blocked: "+r.Waits))
	}
	for _, problem := range r.Problems {
		p.Linef("  %s", p.Paint(term.Yellow, "problem: "+problem))
	}
	for _, line := range apitypes.DescribeJoining(r.Joining) {
		p.Wrapped("  ", "    ", line)
	}
	for i := range r.Members {
		if text := memberProblem(&r.Members[i]); text != "" {
			p.Linef("  %s", text)
		}
	}
	if len(r.Moves) == 0 {
		return
	}
	head := []string{"ID", "MOVE", "%", "SINCE", "STEP"}
	if p.Wide {
		head = append(head, "FROM", "TO", "REASON")
	}
	var rows [][]string
	for i := range r.Moves {
		m := &r.Moves[i]
		row := []string{strconv.FormatUint(m.Partition, 10), moveText(m), "", "", cmp.Or(m.Step, "queued")}
		if !m.Since.IsZero() {
			row[2] = strconv.Itoa(m.Percent)
			row[3] = term.Ago(m.Since)
		}
		if p.Wide {
			row = append(row, strings.Join(m.From, " "), strings.Join(m.To, " "), m.Reason)
		}
		if n := len(rows); n > 0 && m.Group != 0 && m.Group == r.Moves[i-1].Group {
			rows[n-1][0] = fmt.Sprintf("%d-%d", m.Group, m.Partition)
			continue
		}
		rows = append(rows, row)
	}
	p.Linef("")
	p.Table(head, rows)
}

// memberProblem returns why a member gets no replicas now; empty: it does.
func memberProblem(m *apitypes.OwnerMemberView) string {
	var parts []string
	if m.Standing != "" {
		parts = append(parts, "is "+m.Standing)
	}
	switch {
	case m.Silent:
		parts = append(parts, "is not reporting to the ring owner")
	case m.SettlesMillis > 0:
		parts = append(parts, fmt.Sprintf("gets replicas after another %s of uptime", term.Millis(m.SettlesMillis)))
	}
	if m.Failures > 0 {
		parts = append(parts, "had "+term.Quantity(m.Failures, "replica failure")+" recently")
	}
	if len(parts) == 0 {
		return ""
	}
	return m.Name + " " + strings.Join(parts, ", ")
}
