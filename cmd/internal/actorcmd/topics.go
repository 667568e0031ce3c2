package actorcmd

import (
	"context"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/ringmaster/ringmaster/cmd/internal/cli"
	"github.com/ringmaster/ringmaster/cmd/internal/exit"
	"github.com/ringmaster/ringmaster/cmd/internal/nodeapi"
	"github.com/ringmaster/ringmaster/cmd/internal/term"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/protocol"
)

// Topics returns the command 'topics'.
func Topics(env *cli.Env) *cobra.Command {
	var v cli.View
	var limit int
	c := &cobra.Command{
		Use:   "topics [NAME]",
		Short: "List topics, or the subscribers of one with their lag",
		Long: `Lists the topics that have subscribers, with the most stored messages first.
A topic stores a message until all subscribers have handled it, and is 'full'
while it refuses publishers. With a name, it lists that topic's subscribers,
with the most lag first. 'ringmaster failing' shows why a subscriber fails.`,
		Example: "  ringmaster topics\n  ringmaster topics news -w\n  ringmaster topics chat/lobby -o json",
		Args:    cli.Between(0, 1, "no arguments, or the name of a topic"),
		RunE: func(c *cobra.Command, args []string) error {
			if len(args) > 0 { // other commands show a topic as an actor
				args[0] = strings.TrimPrefix(args[0], protocol.TopicKind+"/")
			}
			query := url.Values{"limit": {strconv.Itoa(limit)}, "name": args}
			return v.Run(c.Context(), env, func(ctx context.Context, c *nodeapi.Client) (*cli.Result, error) {
				view, err := nodeapi.Get[apitypes.TopicsView](ctx, c, apitypes.TopicsPath+"?"+query.Encode())
				if err == nil && len(args) > 0 && view.Total == 0 {
					err = exit.Errorf(exit.NotFound, "the topic %q has no subscribers; 'ringmaster topics' lists those that do", args[0])
				}
				return showTopics(&view), err
			})
		},
	}
	v.AddFlags(c)
	c.Flags().IntVar(&limit, "limit", 100, "maximum number of rows, up to 1000; 0: only count")
	return c
}

func showTopics(view *apitypes.TopicsView) *cli.Result {
	result := &cli.Result{Value: view, Names: cli.Names(view.Topics, func(t apitypes.TopicView) string { return t.Name })}
	if len(view.Subscribers) > 0 {
		result.Names = cli.Names(view.Subscribers, func(s apitypes.TopicSubscriberView) string { return s.Actor })
	}
	result.Text = func(p *term.Page) {
		topicsText(p, view)
		if len(view.Subscribers) > 0 {
			subscribersText(p, view)
		}
	}
	return result
}

func topicsText(p *term.Page, view *apitypes.TopicsView) {
	if view.Total == 0 {
		p.Linef("no topic has subscribers")
		return
	}
	if len(view.Topics) == 0 {
		p.Linef("%s", term.Quantity(view.Total, "topic"))
		return
	}
	var rows [][]string
	for _, t := range view.Topics {
		row := []string{valueCell(t.Name), "open"}
		if t.Full {
			row[1] = "full"
		}
		for _, n := range []uint64{t.Subscribers, t.Behind, t.Published, t.Stored} {
			row = append(row, strconv.FormatUint(n, 10))
		}
		rows = append(rows, row)
	}
	p.Table([]string{"TOPIC", "STATE", "SUBSCRIBERS", "BEHIND", "PUBLISHED", "STORED"}, rows)
	if more := view.Total - len(rows); more > 0 {
		p.Linef("and %d more", more)
	}
}

func subscribersText(p *term.Page, view *apitypes.TopicsView) {
	var rows [][]string
	for _, s := range view.Subscribers {
		age := ""
		if s.Lag > 0 {
			age = (time.Duration(s.LagMillis) * time.Millisecond).Round(time.Second).String()
		}
		rows = append(rows, []string{valueCell(s.Actor), s.Method, strconv.FormatUint(s.Lag, 10), age})
	}
	p.Linef("")
	p.Table([]string{"SUBSCRIBER", "METHOD", "LAG", "OLDEST"}, rows)
	if all, shown := view.Topics[0].Subscribers, uint64(len(rows)); all > shown {
		p.Linef("and %d more", all-shown)
	}
}
