package actorcmd

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/ringmaster/ringmaster/cmd/internal/cli"
	"github.com/ringmaster/ringmaster/cmd/internal/nodeapi"
	"github.com/ringmaster/ringmaster/cmd/internal/term"
	"github.com/ringmaster/ringmaster/internal/apitypes"
)

// Kinds returns the command 'kinds'.
func Kinds(env *cli.Env) *cobra.Command {
	var v cli.View
	list := func(c *cobra.Command, only string) error {
		return v.Run(c.Context(), env, func(ctx context.Context, c *nodeapi.Client) (*cli.Result, error) {
			k, err := nodeapi.Get[apitypes.KindsView](ctx, c, "/v1/kinds")
			if err != nil {
				return nil, err
			}
			return showKinds(&k, only)
		})
	}
	c := &cobra.Command{
		Use:     "kinds",
		Short:   "List actor kinds and their methods",
		Example: "  ringmaster kinds\n  ringmaster kinds describe counter",
		Args:    cli.KnownCommand,
		RunE:    func(c *cobra.Command, _ []string) error { return list(c, "") },
	}
	describe := &cobra.Command{
		Use:               "describe KIND",
		Short:             "Show request and reply types of a kind's methods",
		Example:           "  ringmaster kinds describe counter\n  ringmaster kinds describe counter -o json",
		Args:              cli.Between(1, 1, "one kind"),
		RunE:              func(c *cobra.Command, args []string) error { return list(c, args[0]) },
		ValidArgsFunction: env.CompleteKinds,
	}
	v.AddFlags(c)
	v.AddFlags(describe)
	c.AddCommand(describe, kindTypesCommand(env))
	return c
}

// showKinds lists all kinds, or describes one.
func showKinds(k *apitypes.KindsView, only string) (*cli.Result, error) {
	if only == "" {
		return &cli.Result{
			Value: k, Text: func(p *term.Page) { kindsText(p, k.Kinds) }, Names: func() []string { return kindNames(k) },
		}, nil
	}
	kind, err := findKind(k, only)
	if err != nil {
		return nil, err
	}
	return &cli.Result{Value: kind, Text: func(p *term.Page) { describeText(p, kind) }, Names: cli.Name(only)}, nil
}

func kindNames(k *apitypes.KindsView) (names []string) {
	for _, kind := range k.Kinds {
		names = append(names, kind.Kind)
	}
	return names
}

func findKind(k *apitypes.KindsView, name string) (*apitypes.KindView, error) {
	names := kindNames(k)
	if i := slices.Index(names, name); i >= 0 {
		return &k.Kinds[i], nil
	}
	return nil, cli.UnknownName("kind", name, names)
}

func kindsText(p *term.Page, kinds []apitypes.KindView) {
	var rows [][]string
	for _, k := range kinds {
		if !p.Wide && cli.IsFixture(k.Kind, k.State) {
			continue
		}
		var methods []string
		for _, m := range k.Methods {
			if !m.Internal {
				methods = append(methods, m.Name)
			}
		}
		rows = append(rows, []string{k.Kind, fmt.Sprint(k.Version), strings.Join(methods, " ")})
	}
	p.Table([]string{"KIND", "VERSION", "METHODS"}, rows)
	if omitted := len(kinds) - len(rows); omitted > 0 {
		p.Linef("-o wide also lists %s for chaos tests and benchmarks", term.Quantity(omitted, "kind"))
	}
}

func describeText(p *term.Page, k *apitypes.KindView) {
	p.Linef("%s, version %d", k.Kind, k.Version)
	p.Linef("  state  %s", k.State)
	if len(k.Tasks) > 0 {
		p.Linef("  tasks  %s", strings.Join(k.Tasks, " "))
	}
	if len(k.Broadcasts) > 0 {
		p.Linef("  broadcasts  %s", strings.Join(k.Broadcasts, " "))
	}
	if len(k.PublicEvents) > 0 {
		p.Linef("  public events  %s", strings.Join(k.PublicEvents, " "))
	}
	if k.ExpireAfter != "" {
		p.Linef("  expires after %s without a command", term.ShortDuration(k.ExpireAfter))
	}
	var rows [][]string
	for _, m := range k.Methods {
		sort := "command"
		if m.Query {
			sort = "query"
		}
		if m.Internal {
			sort = "internal"
		}
		if m.Name == k.Join {
			sort = "join"
		}
		rows = append(rows, []string{m.Name, sort, m.Request, m.Reply})
	}
	p.Linef("")
	p.Table([]string{"METHOD", "TYPE", "REQUEST", "REPLY"}, rows)
	if len(k.Schedules) > 0 {
		rows = nil
		for _, s := range k.Schedules {
			rows = append(rows, []string{s.Name, valueCell(k.Kind + "/" + s.Key), s.Method, cmp.Or(s.Every, s.Cron+" ("+s.Zone+")")})
		}
		p.Linef("")
		p.Table([]string{"SCHEDULE", "ACTOR", "METHOD", "EVERY"}, rows)
	}
	p.Linef("")
	p.Linef("64-bit integers are strings in JSON replies; requests may use numbers.")
}
