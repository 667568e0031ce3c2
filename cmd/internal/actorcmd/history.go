package actorcmd

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"net/url"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"github.com/ringmaster/ringmaster/cmd/internal/cli"
	"github.com/ringmaster/ringmaster/cmd/internal/nodeapi"
	"github.com/ringmaster/ringmaster/cmd/internal/term"
	"github.com/ringmaster/ringmaster/internal/apitypes"
)

func historyCommand(env *cli.Env) *cobra.Command {
	var v cli.View
	var limit int
	var before uint64
	c := &cobra.Command{
		Use:   "history KIND/KEY",
		Short: "Show the recent turns of an actor",
		Long: `Shows the recent turns of an actor, the newest first: time, method, caller or
sender, result and duration. They come from the log of the actor's group.
Its oldest entry is at the end of the output; older turns are unknown. Queries
and failed calls leave no entry in the log.`,
		Example: "  ringmaster actor history counter/alice\n  ringmaster actor history counter/alice --limit 10 -o json",
		Args:    cli.Between(1, 1, "one actor, KIND/KEY"),
		RunE: func(c *cobra.Command, args []string) error {
			kind, key, err := actorOf(args[0])
			if err != nil {
				return err
			}
			query := url.Values{"limit": {strconv.Itoa(limit)}}
			if before > 0 {
				query.Set("before", strconv.FormatUint(before, 10))
			}
			return v.Run(c.Context(), env, func(ctx context.Context, c *nodeapi.Client) (*cli.Result, error) {
				h, err := nodeapi.Ask[apitypes.HistoryView](ctx, c, http.MethodGet,
					nodeapi.ActorPath(kind, key)+"/history?"+query.Encode(), nil)
				if err != nil {
					return nil, withKindHint(err, kind)
				}
				names := cli.Names(h.Turns, func(t apitypes.TurnView) string { return cmp.Or(t.Method, t.Cause) })
				return &cli.Result{Value: h, Text: func(p *term.Page) { historyText(p, &h) }, Names: names}, nil
			})
		},
		ValidArgsFunction: env.CompleteActor,
	}
	v.AddFlags(c)
	c.Flags().IntVar(&limit, "limit", 20, "maximum number of turns")
	c.Flags().Uint64Var(&before, "before", 0, "only turns before this log entry, to get the next page")
	return c
}

func historyText(p *term.Page, h *apitypes.HistoryView) {
	if len(h.Turns) == 0 {
		p.Linef("no turns of %s in the log", h.Actor)
	} else {
		head := []string{"TIME", "METHOD", "BY", "RESULT", "DURATION", "VERSION"}
		if p.Wide {
			head = append(head, "ENTRY", "TERM", "REPLY")
		}
		var rows [][]string
		for i := range h.Turns {
			rows = append(rows, turnRow(p, &h.Turns[i]))
		}
		p.Table(head, rows)
	}
	if h.Next > 0 {
		p.Linef("more turns: --before %d", h.Next)
	}
	if h.LogBegins.Index > 0 {
		p.Linef("the log of partition %d begins at %s", h.Partition, h.LogBegins.Time.Local().Format(time.DateTime))
	}
}

func turnRow(p *term.Page, t *apitypes.TurnView) []string {
	by := cmp.Or(t.Caller, t.From)
	if t.Timer != "" {
		by = "timer " + t.Timer
	}
	duration, version := "", ""
	if t.DurationMillis != nil {
		duration = fmt.Sprintf("%.2f ms", *t.DurationMillis)
	}
	if t.Version > 0 {
		version = strconv.FormatUint(t.Version, 10)
	}
	result := t.Result
	if t.Message != "" {
		result += ": " + valueCell(t.Message)
	}
	row := []string{
		t.Time.Local().Format("2006-01-02 15:04:05.000"), cmp.Or(t.Method, t.Cause),
		valueCell(cmp.Or(by, t.Cause)), result, duration, version,
	}
	if p.Wide {
		row = append(row, strconv.FormatUint(t.Index, 10), strconv.FormatUint(t.Term, 10), string(t.Reply))
	}
	return row
}
