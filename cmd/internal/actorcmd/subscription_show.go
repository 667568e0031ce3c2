package actorcmd

import (
	"context"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"

	"github.com/spf13/cobra"

	"github.com/ringmaster/ringmaster/cluster/delivery"
	"github.com/ringmaster/ringmaster/cmd/internal/cli"
	"github.com/ringmaster/ringmaster/cmd/internal/nodeapi"
	"github.com/ringmaster/ringmaster/cmd/internal/term"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/protocol"
)

func subscriptionListCommand(env *cli.Env) *cobra.Command {
	c := &cobra.Command{
		Use: "list", Short: "List subscriptions and their progress", Example: "  ringmaster subscription list", Args: cli.NoArguments,
	}
	v := cli.RequestView(c, subscriptionTimeout)
	c.RunE = func(c *cobra.Command, _ []string) error {
		return v.Run(c.Context(), env, func(ctx context.Context, client *nodeapi.Client) (*cli.Result, error) {
			list, err := nodeapi.Get[delivery.List](ctx, client, delivery.Path)
			names := cli.Names(list.Subscriptions, func(s *delivery.Status) string { return s.Name })
			return &cli.Result{Value: list, Text: func(p *term.Page) { subscriptionsText(p, list.Subscriptions...) }, Names: names}, err
		})
	}
	return c
}

func subscriptionShowCommand(env *cli.Env) *cobra.Command {
	c := &cobra.Command{
		Use: "show NAME", Short: "Show the failing and skipped events of a subscription",
		Example: "  ringmaster subscription show chat", Args: cli.Between(1, 1, subscriptionName),
	}
	v := cli.RequestView(c, subscriptionTimeout)
	c.RunE = func(c *cobra.Command, args []string) error {
		return v.Run(c.Context(), env, func(ctx context.Context, client *nodeapi.Client) (*cli.Result, error) {
			s, err := nodeapi.Get[delivery.Status](ctx, client, subscriptionPath(c, args[0]))
			ids := cli.Names(s.Events, func(e delivery.Undelivered) string { return e.ID })
			return &cli.Result{Value: s, Text: func(p *term.Page) { undeliveredText(p, &s) }, Names: ids}, err
		})
	}
	return c
}

func subscriptionsText(p *term.Page, list ...*delivery.Status) {
	if len(list) == 0 {
		p.Linef("no subscriptions; see 'ringmaster subscription create --help'")
		return
	}
	var rows [][]string
	for _, s := range list {
		row := []string{s.Name, s.Kind, s.State}
		for _, n := range []uint64{s.Delivered, s.Queued, s.Failing, s.Skipped, s.Gaps} {
			row = append(row, term.Thousands(int64(n)))
		}
		rows = append(rows, append(row, withoutControls(s.URL)))
	}
	p.Table([]string{"NAME", "KIND", "STATE", "DELIVERED", "QUEUED", "FAILING", "SKIPPED", "GAPS", "URL"}, rows)
	for _, s := range list {
		risk := "its events can expire"
		if s.Changes {
			risk = "its endpoint falls behind"
		}
		switch s.State {
		case delivery.StatePaused:
			if s.Gone {
				p.Linef("the endpoint of %s answered 410 Gone; fix it, "+
					"or set another with 'ringmaster subscription update %[1]s --url URL'", s.Name)
			}
			if s.AllPaused {
				p.Linef("%s is paused with all subscriptions, and %s; run 'ringmaster resume subscriptions'", s.Name, risk)
				break
			}
			p.Linef("%s is paused, and %s; run 'ringmaster subscription resume %[1]s'", s.Name, risk)
		case delivery.StateStalled:
			p.Linef("%s has full queues, and newer events can expire; check its endpoint", s.Name)
		}
		if s.Changes {
			feedText(p, s)
		} else if s.Gaps > 0 {
			p.Linef("%s has gaps: events expired before their delivery, or a recovery may have lost some", s.Name)
		}
		if n := len(s.Unavailable); n > 0 {
			p.Linef("the counts of %s lack %s that did not answer; see 'ringmaster status'", s.Name, term.Quantity(n, "partition"))
		}
	}
}

func feedText(p *term.Page, s *delivery.Status) {
	if s.Copying > 0 {
		p.Linef("%s has yet to copy %s", s.Name, term.Quantity(int(s.Copying), "partition"))
	}
	if s.BacklogBytes > 0 && !s.OldestPending.IsZero() {
		p.Linef("%s is %s behind", s.Name, apitypes.FormatDuration(max(time.Since(s.OldestPending), time.Second).Round(time.Second)))
	}
	if s.Gaps > 0 {
		p.Linef("%s has replaced each gap with a new copy of its partition", s.Name)
	}
	if s.LastGapCause != "" {
		p.Linef("%s started its newest copy because %s", s.Name, s.LastGapCause)
	}
}

func undeliveredText(p *term.Page, s *delivery.Status) {
	subscriptionsText(p, s)
	if len(s.Events) == 0 {
		return
	}
	var rows [][]string
	for i := range s.Events {
		e := &s.Events[i]
		next := "now"
		switch wait := time.Until(e.NextAttempt).Round(time.Second); {
		case e.Skipped:
			next = "skipped"
		case s.Paused:
			next = "paused"
		case wait > 0:
			next = "in " + apitypes.FormatDuration(wait)
		}
		rows = append(rows, []string{e.ID, e.Key, e.Type, strconv.Itoa(int(e.Attempts)), next, withoutControls(e.Error)})
	}
	p.Data("")
	p.Table([]string{"EVENT", "KEY", "TYPE", "ATTEMPTS", "RETRY", "ERROR"}, rows)
	if more := int(s.Failing+s.Skipped) - len(rows); more > 0 {
		p.Linef("and %d more", more)
	}
	if s.Changes {
		feedAdvice(p, s)
	}
}

func feedAdvice(p *term.Page, s *delivery.Status) {
	switch {
	case slices.ContainsFunc(s.Events, func(e delivery.Undelivered) bool { return e.Type == protocol.FeedConflict }):
		p.Linef("if this cluster is the clone, delete its feed; "+
			"otherwise, stop the other sender and run 'ringmaster subscription resend %s all'", s.Name)
	case slices.ContainsFunc(s.Events, func(e delivery.Undelivered) bool { return e.Key != "" }):
		p.Linef("fix the endpoint; if it can't accept a value, change that actor and then run 'ringmaster subscription skip %s failing'",
			s.Name)
	}
}

// withoutControls keeps a text from an endpoint, such as a name in its certificate, from
// controlling the terminal.
func withoutControls(text string) string {
	return strings.Join(strings.FieldsFunc(text, unicode.IsControl), " ")
}
