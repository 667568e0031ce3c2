package cmd

import (
	"context"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"

	"github.com/spf13/cobra"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/api"
	"github.com/ringmaster/ringmaster/cluster/delivery"
	"github.com/ringmaster/ringmaster/messages"
)

func (a *app) subscriptionListCommand() *cobra.Command {
	c := &cobra.Command{Use: "list", Short: "List subscriptions and their progress", Example: "  ringmaster subscription list", Args: between(0, 0, "no arguments")}
	v := subscriptionView(c)
	c.RunE = func(c *cobra.Command, _ []string) error {
		return v.run(c.Context(), a, func(ctx context.Context, client *apiClient) (*shown, error) {
			list, err := get[delivery.List](ctx, client, delivery.Path)
			return &shown{value: list, text: func(p *page) { subscriptionsText(p, list.Subscriptions...) }, names: func() (names []string) {
				for _, s := range list.Subscriptions {
					names = append(names, s.Name)
				}
				return names
			}}, err
		})
	}
	return c
}

func (a *app) subscriptionShowCommand() *cobra.Command {
	c := &cobra.Command{Use: "show NAME", Short: "Show the failing and skipped events of a subscription", Example: "  ringmaster subscription show chat", Args: between(1, 1, subscriptionName)}
	v := subscriptionView(c)
	c.RunE = func(c *cobra.Command, args []string) error {
		return v.run(c.Context(), a, func(ctx context.Context, client *apiClient) (*shown, error) {
			s, err := get[delivery.Status](ctx, client, subscriptionPath(c, args[0]))
			return &shown{value: s, text: func(p *page) { undeliveredText(p, &s) }, names: func() (ids []string) {
				for i := range s.Events {
					ids = append(ids, s.Events[i].ID)
				}
				return ids
			}}, err
		})
	}
	return c
}

func subscriptionsText(p *page, list ...*delivery.Status) {
	if len(list) == 0 {
		p.linef("no subscriptions; see 'ringmaster subscription create --help'")
		return
	}
	var rows [][]string
	for _, s := range list {
		row := []string{s.Name, s.Kind, s.State}
		for _, n := range []uint64{s.Delivered, s.Queued, s.Failing, s.Skipped, s.Gaps} {
			row = append(row, thousands(int64(n)))
		}
		rows = append(rows, append(row, withoutControls(s.URL)))
	}
	p.table([]string{"NAME", "KIND", "STATE", "DELIVERED", "QUEUED", "FAILING", "SKIPPED", "GAPS", "URL"}, rows)
	for _, s := range list {
		switch s.State {
		case delivery.StatePaused:
			if s.Gone {
				p.linef("the endpoint of %s answered 410 Gone; fix it, or set another with 'ringmaster subscription update %[1]s --url URL'", s.Name)
			}
			p.linef("%s is paused, and its events can expire; run 'ringmaster subscription resume %[1]s'", s.Name)
		case delivery.StateStalled:
			p.linef("%s has full queues, and newer events can expire; check its endpoint", s.Name)
		}
		if s.Gaps > 0 {
			p.linef("%s has gaps: events expired before their delivery", s.Name)
		}
		if n := len(s.Unavailable); n > 0 {
			p.linef("the counts of %s lack %s that did not answer; see 'ringmaster status'", s.Name, quantity(n, "partition"))
		}
	}
}

func undeliveredText(p *page, s *delivery.Status) {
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
			next = "in " + api.FormatDuration(wait)
		}
		rows = append(rows, []string{e.ID, e.Key, e.Type, strconv.Itoa(int(e.Attempts)), next, withoutControls(e.Error)})
	}
	p.data("")
	p.table([]string{"EVENT", "KEY", "TYPE", "ATTEMPTS", "RETRY", "ERROR"}, rows)
	if more := int(s.Failing+s.Skipped) - len(rows); more > 0 {
		p.linef("and %d more", more)
	}
}

// withoutControls keeps a text from an endpoint, such as a name in its certificate, from
// controlling the terminal.
func withoutControls(text string) string {
	return strings.Join(strings.FieldsFunc(text, unicode.IsControl), " ")
}

// restoredSubscriptionsText adds a reminder if a restored backup may have subscriptions.
func restoredSubscriptionsText(p *page, m *messages.BackupManifest) {
	if slices.ContainsFunc(m.GetKinds(), func(k *messages.KindVersion) bool { return k.GetKind() == actors.SubscriptionKind }) {
		p.linef("restored subscriptions start paused; see 'ringmaster subscription list'")
	}
}
