package cmd

import (
	"context"
	"net/http"
	"net/url"
	"time"

	"github.com/spf13/cobra"

	"github.com/ringmaster/ringmaster/cluster/api"
	"github.com/ringmaster/ringmaster/cluster/delivery"
	"github.com/ringmaster/ringmaster/cluster/webhook"
	"github.com/ringmaster/ringmaster/internal/files"
)

// subscriptionTimeout is longer than a node waits for its partitions, so that it can name those
// that are down.
const subscriptionTimeout = 15 * time.Second

const subscriptionName = "the name of a subscription"

func (a *app) subscriptionCommand() *cobra.Command {
	c := &cobra.Command{
		Use:     "subscription",
		Aliases: []string{"subscriptions"},
		Short:   "Deliver events to HTTP endpoints",
		Long: `A subscription posts the events of a kind to a URL, as signed CloudEvents: at
least once, and in order for each actor. A failing event is retried until it
succeeds or you skip it. These commands need the role admin.`,
		Example: "  ringmaster subscription create chat --kind room --url http://localhost:7450\n  ringmaster subscription show chat",
		Args:    knownCommand,
		RunE:    func(c *cobra.Command, _ []string) error { return c.Help() },
	}
	c.AddCommand(a.subscriptionCreateCommand(), a.subscriptionUpdateCommand(), a.subscriptionDeleteCommand(),
		a.subscriptionListCommand(), a.subscriptionShowCommand(), a.subscriptionListenCommand())
	c.AddCommand(
		a.changesSubscription("paused", nil, &cobra.Command{
			Use: "pause NAME", Short: "Stop delivering; events still expire", Example: "  ringmaster subscription pause chat",
		}),
		a.changesSubscription("resumed", nil, &cobra.Command{
			Use: "resume NAME", Short: "Continue after a pause or a restore", Example: "  ringmaster subscription resume chat",
		}),
		a.selectsEvents("skipped", &cobra.Command{
			Use: "skip NAME ID|failing", Short: "Set a failing event aside, so that later ones are delivered",
			Example: "  ringmaster subscription skip chat 12-40-0-18864a3c5e1f2b00\n  ringmaster subscription skip chat failing",
		}),
		a.selectsEvents("resending", &cobra.Command{
			Use: "resend NAME ID|failing|skipped", Short: "Send failing or skipped events again now",
			Example: "  ringmaster subscription resend chat 12-40-0-18864a3c5e1f2b00\n  ringmaster subscription resend chat skipped",
		}))
	return c
}

func (a *app) subscriptionCreateCommand() *cobra.Command {
	var m delivery.CreateRequest
	var secretFile string
	c := a.changesSubscription("created", func() (_ any, err error) {
		if m.Kind == "" || m.URL == "" {
			return nil, exitf(ExitUsage, "a subscription needs --kind and --url")
		}
		m.Secret, err = secretText(secretFile)
		return &m, err
	}, &cobra.Command{
		Use:   "create NAME --kind KIND --url URL",
		Short: "Create a subscription",
		Long: `Creates a subscription. Without --secret-file, it prints a new signing secret
to standard output. The secret is never shown again.`,
		Example: "  ringmaster subscription create chat --kind room --url http://localhost:7450",
	})
	c.Flags().StringVar(&m.Kind, "kind", "", "kind of the actors whose events are delivered")
	c.Flags().StringVar(&m.From, "from", "now", "now, or start for the oldest events that are kept")
	endpointFlags(c, &m.URL, &secretFile)
	return c
}

func (a *app) subscriptionUpdateCommand() *cobra.Command {
	var m delivery.UpdateRequest
	var secretFile string
	c := a.changesSubscription("updated", func() (_ any, err error) {
		if m.Secret, err = secretText(secretFile); err == nil && m == (delivery.UpdateRequest{}) {
			err = exitf(ExitUsage, "nothing to change; use --url, --secret-file or --new-secret")
		}
		return &m, err
	}, &cobra.Command{
		Use: "update NAME", Short: "Change the URL or the secret",
		Example: "  ringmaster subscription update chat --url http://localhost:7451",
	})
	endpointFlags(c, &m.URL, &secretFile)
	c.Flags().BoolVar(&m.NewSecret, "new-secret", false, "generate a new secret and print it")
	onlyGiven(c.Flags(), "new-secret")
	c.MarkFlagsMutuallyExclusive("new-secret", "secret-file")
	return c
}

func endpointFlags(c *cobra.Command, address, secretFile *string) {
	c.Flags().StringVar(address, "url", "", "endpoint that receives the events")
	c.Flags().StringVar(secretFile, "secret-file", "", "file with the signing secret: 24 to 64 bytes in base64")
	onlyGiven(c.Flags(), "url")
	onlyGiven(c.Flags(), "secret-file")
}

func (a *app) subscriptionDeleteCommand() *cobra.Command {
	var yes bool
	c := a.changesSubscription("deleted", func() (any, error) {
		if !yes {
			return nil, exitf(ExitUsage, "this also deletes the subscription's undelivered events; confirm with --yes")
		}
		return struct{}{}, nil
	}, &cobra.Command{
		Use: "delete NAME", Short: "Delete a subscription and its undelivered events", Example: "  ringmaster subscription delete chat --yes",
	})
	c.Flags().BoolVar(&yes, "yes", false, "confirm")
	return c
}

// changesSubscription completes a command that posts to the route of its name. body may be nil.
func (a *app) changesSubscription(done string, body func() (any, error), c *cobra.Command) *cobra.Command {
	v := subscriptionView(c)
	c.Args = between(1, 1, subscriptionName)
	c.RunE = func(c *cobra.Command, args []string) error {
		text := []byte("{}")
		if body != nil {
			m, err := body()
			if err == nil {
				text, err = api.JSONText(m)
			}
			if err != nil {
				return err
			}
		}
		return v.run(c.Context(), a, func(ctx context.Context, client *apiClient) (*shown, error) {
			d, err := send[delivery.Definition](ctx, client, http.MethodPost, subscriptionPath(c, args[0]), string(text))
			if d.Secret != "" && v.out.format == "name" {
				a.say("its secret, shown only once, is %s", d.Secret)
			}
			return &shown{value: d, names: func() []string { return []string{d.Name} }, text: func(p *page) {
				if d.Secret == "" {
					p.linef("%s subscription %s", done, d.Name)
					return
				}
				a.say("%s subscription %s; its secret is shown only once", done, d.Name)
				p.data(d.Secret)
			}}, err
		})
	}
	return c
}

// selectsEvents completes the commands skip and resend.
func (a *app) selectsEvents(done string, c *cobra.Command) *cobra.Command {
	v := subscriptionView(c)
	c.Args = between(2, 2, subscriptionName+", and an event's ID or the word failing")
	c.RunE = func(c *cobra.Command, args []string) error {
		return v.run(c.Context(), a, func(ctx context.Context, client *apiClient) (*shown, error) {
			s, err := ask[delivery.Selected](ctx, client, http.MethodPost, subscriptionPath(c, args[0])+"&event="+url.QueryEscape(args[1]), nil)
			return &shown{value: s, names: func() []string { return args[:1] }, text: func(p *page) {
				p.linef("%s %s", done, quantity(int(s.Events), "event"))
			}}, err
		})
	}
	return c
}

// subscriptionView adds the flags for the connection and the output.
func subscriptionView(c *cobra.Command) *view {
	v := &view{}
	v.remote.flags(c, subscriptionTimeout, "request timeout")
	v.out.flags(c)
	return v
}

func subscriptionPath(c *cobra.Command, name string) string {
	return delivery.Path + "/" + c.Name() + "?name=" + url.QueryEscape(name)
}

// secretText returns the secret in a file; "" without a file.
func secretText(file string) (string, error) {
	if file == "" {
		return "", nil
	}
	secret, err := readWebhookSecret(file)
	return secret.Text(), err
}

func readWebhookSecret(file string) (webhook.Secret, error) {
	text, err := files.ReadText(file)
	if err != nil {
		return nil, exitf(ExitUsage, "--secret-file: %w", err)
	}
	secret, err := webhook.ParseSecret(string(text))
	if err != nil {
		return nil, exitf(ExitUsage, "--secret-file %s: %w", file, err)
	}
	return secret, nil
}
