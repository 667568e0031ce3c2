package securitycmd

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/ringmaster/ringmaster/cluster/enroll"
	"github.com/ringmaster/ringmaster/cmd/internal/cli"
	"github.com/ringmaster/ringmaster/cmd/internal/nodeapi"
	"github.com/ringmaster/ringmaster/cmd/internal/term"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/english"
	"github.com/ringmaster/ringmaster/internal/nodehttp"
)

// JoinToken returns the command 'join-token'.
func JoinToken(env *cli.Env) *cobra.Command {
	var v cli.View
	m := enroll.CreateRequest{}
	var ttl time.Duration
	c := &cobra.Command{
		Use:   "join-token",
		Short: "Print the command that adds a node on another machine",
		Long: `Creates a join token and prints a command with it. Paste that on another
machine: the new node verifies the cluster, receives its certificate and keys,
and joins. By default, a token admits one node and expires after an hour.

One running node needs the CA's key, ca.key, in its --certs-dir.`,
		Example: "  ringmaster join-token --certs-dir certs\n  ringmaster join-token --uses 5 --ttl 24h",
		Args:    cli.KnownCommand,
		RunE: func(c *cobra.Command, _ []string) error {
			m.TTLMillis = ttl.Milliseconds()
			return v.Run(c.Context(), env, func(ctx context.Context, c *nodeapi.Client) (*cli.Result, error) {
				return createJoinToken(ctx, env, c, &m)
			})
		},
	}
	v.AddRequestFlags(c, cli.CallTimeout, "request timeout")
	c.Flags().DurationVar(&ttl, "ttl", time.Hour, "time until the token expires")
	c.Flags().IntVar(&m.Uses, "uses", 1, "number of nodes that it admits")
	c.AddCommand(joinTokenListCommand(env), joinTokenRevokeCommand(env))
	return c
}

// joinTokenResult is a new token with the command for the other machine.
type joinTokenResult struct {
	enroll.TokenView
	Command string `json:"command"`
}

func createJoinToken(ctx context.Context, env *cli.Env, c *nodeapi.Client, m *enroll.CreateRequest) (*cli.Result, error) {
	view, err := nodeapi.Post[enroll.TokenView](ctx, c, enroll.TokensPath, m)
	if err != nil {
		return nil, err
	}
	result := &joinTokenResult{
		view, fmt.Sprintf("%s node --data-dir ringmaster-%s --join-token %s", env.Program.Name(), view.ID, term.Quote(view.Token)),
	}
	where := "another machine"
	if token, err := enroll.ParseToken(view.Token); err == nil && nodehttp.IsLoopback(token.Address) {
		where = "this machine (the node listens on loopback only)"
	}
	env.Say("Paste this on %s within %s. It admits %s:",
		where, apitypes.FormatDuration(time.Until(view.Expires).Round(time.Second)), term.Quantity(view.Uses, "node"))
	return &cli.Result{Value: result, Text: func(p *term.Page) { p.Data(result.Command) }, Names: cli.Name(result.ID)}, nil
}

// joinTokens are the tokens of all nodes but those in Unanswered.
type joinTokens struct {
	enroll.TokensView
	Unanswered []string `json:"unanswered,omitempty"`
}

func joinTokenListCommand(env *cli.Env) *cobra.Command {
	var v cli.View
	c := &cobra.Command{
		Use:     "list",
		Short:   "List join tokens and the nodes that they admitted",
		Example: "  ringmaster join-token list",
		Args:    cli.NoArguments,
		RunE: func(c *cobra.Command, _ []string) error {
			return v.Run(c.Context(), env, func(ctx context.Context, c *nodeapi.Client) (*cli.Result, error) {
				t, err := nodeapi.Get[joinTokens](ctx, c, enroll.TokensPath)
				if err != nil {
					return nil, err
				}
				if len(t.Unanswered) > 0 {
					env.Say("warning: the list lacks any tokens that were created on %s, which did not answer", english.Nodes(t.Unanswered))
				}
				ids := cli.Names(t.Tokens, func(token enroll.TokenView) string { return token.ID })
				return &cli.Result{Value: t, Text: func(p *term.Page) { tokensText(p, &t.TokensView) }, Names: ids}, nil
			})
		},
	}
	v.AddFlags(c)
	return c
}

func tokensText(p *term.Page, v *enroll.TokensView) {
	if len(v.Tokens) == 0 {
		p.Linef("no join tokens; create one with: ringmaster join-token")
		return
	}
	var rows [][]string
	for _, t := range v.Tokens {
		rows = append(rows, []string{
			t.ID, t.State, fmt.Sprintf("%d of %d", len(t.UsedBy), t.Uses),
			t.Expires.Local().Format(time.DateTime), strings.Join(t.UsedBy, ", "),
		})
	}
	p.Table([]string{"ID", "STATE", "USES", "EXPIRES", "NODES"}, rows)
}

func joinTokenRevokeCommand(env *cli.Env) *cobra.Command {
	var v cli.View
	c := &cobra.Command{
		Use:   "revoke ID",
		Short: "Revoke a join token",
		Long: `The token admits no more nodes. Nodes that it has admitted remain members; to
remove one, use 'ringmaster node decommission'.`,
		Example: "  ringmaster join-token revoke 3f2a91bc",
		Args:    cli.Between(1, 1, "the ID of a token"),
		RunE: func(c *cobra.Command, args []string) error {
			return v.Run(c.Context(), env, func(ctx context.Context, c *nodeapi.Client) (*cli.Result, error) {
				view, err := nodeapi.Post[enroll.TokenView](ctx, c, enroll.RevokePath, &enroll.RevokeRequest{ID: args[0]})
				text := func(p *term.Page) { p.Linef("join token %s is revoked", view.ID) }
				return &cli.Result{Value: view, Text: text, Names: cli.Name(view.ID)}, err
			})
		},
	}
	v.AddRequestFlags(c, cli.CallTimeout, "request timeout")
	return c
}
