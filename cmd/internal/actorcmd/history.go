package actorcmd

import (
	"cmp"
	"context"
	"fmt"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cmd/internal/cli"
	"github.com/ringmaster/ringmaster/cmd/internal/nodeapi"
	"github.com/ringmaster/ringmaster/cmd/internal/term"
	"github.com/ringmaster/ringmaster/internal/apitypes"
)

// history is the command 'actor history'.
type history struct {
	env          *cli.Env
	view         cli.View
	id           actors.ActorID
	limit        int
	before       uint64
	diff, states bool

	// Any of since, until and from selects the archive.
	source       cli.BackupSource
	since, until cli.TimeFlag
	from         string
	// clipped is set if the archive lacks a part of the period.
	clipped bool
}

func historyCommand(env *cli.Env) *cobra.Command {
	h := &history{env: env}
	c := &cobra.Command{
		Use:   "history KIND/KEY",
		Short: "Show the turns of an actor, and what they changed",
		Long: `Shows the recent turns of an actor, the newest first: time, method, caller or
sender, result and duration. They come from the log of the actor's group. The
end of the output says how far back that log reaches. Queries and failed calls
leave no entry in the log. A transaction is one turn of each of its actors,
with the same ID; attempts that had to start again, as after a conflict with
another transaction, are not shown. A turn that has called Forward names the
actor whose reply became its own.

With --since, --until or --from, the turns come from the archive of the log,
which reaches further back and lacks the last seconds.`,
		Example: "  ringmaster actor history counter/alice\n  ringmaster actor history counter/alice --limit 10 -o json\n" +
			"  ringmaster actor history counter/alice --diff --since 14:00",
		Args: cli.Between(1, 1, "one actor, KIND/KEY"),
		RunE: func(c *cobra.Command, args []string) error {
			kind, key, err := actorOf(args[0])
			if err != nil {
				return err
			}
			h.id = actors.ActorID{Kind: kind, Key: key}
			return h.view.Run(c.Context(), env, h.look)
		},
		ValidArgsFunction: env.CompleteActor,
	}
	h.view.AddFlags(c)
	h.source.AddFlags(c)
	f := c.Flags()
	f.IntVar(&h.limit, "limit", 20, "maximum number of turns")
	f.Uint64Var(&h.before, "before", 0, "only turns before this log entry, to get the next page")
	f.BoolVar(&h.diff, "diff", false, "show what each turn changed in the state and in buckets")
	f.BoolVar(&h.states, "states", false, "like --diff, and show the state after each turn")
	f.Var(&h.since, "since", "read the archive from this time on")
	f.Var(&h.until, "until", "read the archive up to this time")
	f.StringVar(&h.from, "from", "", "the `location` of the archive; default: that of the backup schedule")
	cli.DisableVariables(f, "since", "until", "from")
	return c
}

func (h *history) readsArchive() bool { return h.since.IsSet() || h.until.IsSet() || h.from != "" }

func (h *history) look(ctx context.Context, nodes *nodeapi.Client) (*cli.Result, error) {
	read := h.readNode
	if h.readsArchive() {
		read = h.readArchive
	}
	view, err := read(ctx, nodes)
	if err != nil {
		return nil, withKindHint(err, h.id.Kind)
	}
	names := cli.Names(view.Turns, func(t apitypes.TurnView) string { return cmp.Or(t.Method, t.Cause) })
	return &cli.Result{Value: view, Text: func(p *term.Page) { h.text(p, &view) }, Names: names}, nil
}

func (h *history) readNode(ctx context.Context, nodes *nodeapi.Client) (apitypes.HistoryView, error) {
	query := url.Values{"limit": {strconv.Itoa(h.limit)}}
	if h.before > 0 {
		query.Set("before", strconv.FormatUint(h.before, 10))
	}
	if h.states {
		query.Set("show", apitypes.ShowStates)
	} else if h.diff {
		query.Set("show", apitypes.ShowChanges)
	}
	return nodeapi.Get[apitypes.HistoryView](ctx, nodes, nodeapi.ActorPath(h.id.Kind, h.id.Key)+"/history?"+query.Encode())
}

func (h *history) text(p *term.Page, view *apitypes.HistoryView) {
	switch {
	case len(view.Turns) == 0 && h.clipped:
		p.Linef("no turns of %s in the part of this period that was read", view.Actor)
	case len(view.Turns) == 0 && h.readsArchive():
		p.Linef("the archive has no turns of %s in this period", view.Actor)
	case len(view.Turns) == 0:
		p.Linef("no turns of %s in the log", view.Actor)
	case h.diff || h.states:
		for i := range view.Turns {
			changesText(p, &view.Turns[i])
		}
	default:
		turnsTable(p, view)
	}
	if view.Next > 0 {
		p.Linef("more turns: --before %d", view.Next)
	}
	if view.LogBegins.Index > 0 {
		p.Linef("the log of partition %d begins at %s", view.Partition, view.LogBegins.Time.Local().Format(time.DateTime))
	}
	if (h.diff || h.states || len(view.Turns) == 0) && !h.readsArchive() {
		p.Linef("if the cluster archives its log, --since shows older turns and all states")
	}
}

func turnsTable(p *term.Page, view *apitypes.HistoryView) {
	head := []string{"TIME", "METHOD", "BY", "RESULT", "DURATION", "VERSION"}
	if p.Wide {
		head = append(head, "ENTRY", "TERM", "REPLY")
	}
	transactions := slices.ContainsFunc(view.Turns, func(t apitypes.TurnView) bool { return t.Transaction != nil })
	if transactions {
		head = append(head, "TRANSACTION")
	}
	interactions := slices.ContainsFunc(view.Turns, func(t apitypes.TurnView) bool { return t.Interactions != nil })
	if interactions {
		head = append(head, "INTERACTIONS")
	}
	head = append(head, "RELEASE")
	var rows [][]string
	for i := range view.Turns {
		row := turnRow(p, &view.Turns[i])
		if transactions {
			row = append(row, transactionCell(view.Turns[i].Transaction))
		}
		if interactions {
			row = append(row, term.Printable(strings.Join(view.Turns[i].Interactions, ", ")))
		}
		rows = append(rows, append(row, term.Printable(view.Turns[i].Release)))
	}
	p.Table(head, rows)
}

// changesText adds a turn with its changes and its state.
func changesText(p *term.Page, t *apitypes.TurnView) {
	head := t.Time.Local().Format(turnTimeLayout) + "  " + methodCell(t) + " by " + causeCell(t)
	if t.Release != "" {
		head += ", release " + term.Printable(t.Release)
	}
	if t.Version > 0 {
		head += fmt.Sprintf(", version %d", t.Version)
	}
	if t.Result != "ok" || t.Message != "" {
		head += ", " + resultCell(t)
	}
	p.Data(head)
	if t.Transaction != nil {
		p.Data("  transaction " + transactionCell(t.Transaction))
	}
	for _, text := range t.Interactions {
		p.Data("  " + term.Printable(text))
	}
	for _, c := range t.Changes {
		line := strings.TrimSpace(c.Action + " " + p.Paint(term.Red, c.Before) + p.Paint(term.Green, c.After))
		if c.Before != "" && c.After != "" {
			line = p.Paint(term.Red, c.Before) + " -> " + p.Paint(term.Green, c.After)
		}
		if c.Path != "" {
			line = term.Printable(c.Path) + ": " + line
		}
		p.Data("  " + line)
	}
	if t.MoreChanges > 0 {
		p.Data(fmt.Sprintf("  and %d more", t.MoreChanges))
	}
	if t.Note != "" {
		p.Data("  (" + term.Printable(t.Note) + ")")
	}
	if len(t.State) > 0 {
		p.Data("  state: " + term.Printable(string(t.State)))
	}
}

const turnTimeLayout = "2006-01-02 15:04:05.000"

func methodCell(t *apitypes.TurnView) string {
	if t.Repair != "" {
		return "repair " + t.Repair
	}
	return cmp.Or(t.Method, t.Cause)
}

func causeCell(t *apitypes.TurnView) string {
	if t.Timer != "" {
		return valueCell("timer " + t.Timer)
	}
	return valueCell(cmp.Or(t.Caller, t.From, t.Cause))
}

func resultCell(t *apitypes.TurnView) string {
	if t.Message != "" {
		return t.Result + ": " + valueCell(t.Message)
	}
	return t.Result
}

func transactionCell(t *apitypes.TransactionView) string {
	if t == nil {
		return ""
	}
	var names []string
	for _, actor := range t.Actors {
		names = append(names, valueCell(actor))
	}
	text := cmp.Or(t.ID, "?") + ": " + strings.Join(names, ", ")
	if t.ForwardedTo != "" {
		text += "; forwarded to " + valueCell(t.ForwardedTo)
	}
	return text
}

// numberCell leaves out 0, which stands for an absent or unknown number.
func numberCell(n uint64) string {
	if n == 0 {
		return ""
	}
	return strconv.FormatUint(n, 10)
}

func turnRow(p *term.Page, t *apitypes.TurnView) []string {
	duration := ""
	if t.DurationMillis != nil {
		duration = fmt.Sprintf("%.2f ms", *t.DurationMillis)
	}
	row := []string{t.Time.Local().Format(turnTimeLayout), methodCell(t), causeCell(t), resultCell(t), duration, numberCell(t.Version)}
	if p.Wide {
		row = append(row, numberCell(t.Index), numberCell(t.Term), string(t.Reply))
	}
	return row
}
