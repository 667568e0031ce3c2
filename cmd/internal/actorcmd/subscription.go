package actorcmd

import (
	"context"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/ringmaster/ringmaster/cluster/delivery"
	"github.com/ringmaster/ringmaster/cluster/webhook"
	"github.com/ringmaster/ringmaster/cmd/internal/cli"
	"github.com/ringmaster/ringmaster/cmd/internal/exit"
	"github.com/ringmaster/ringmaster/cmd/internal/nodeapi"
	"github.com/ringmaster/ringmaster/cmd/internal/term"
	"github.com/ringmaster/ringmaster/internal/files"
)

// subscriptionTimeout is longer than a node waits for its partitions, so that it can name those
// that are down.
const subscriptionTimeout = 15 * time.Second

const subscriptionName = "the name of a subscription"

// Subscription returns the command 'subscription'.
func Subscription(env *cli.Env) *cobra.Command {
	c := &cobra.Command{
		Use:     "subscription",
		Aliases: []string{"subscriptions"},
		Short:   "Manage webhook subscriptions and change feeds",
		Long: `A subscription posts the events of a kind to a URL, as signed CloudEvents: at
least once, and in order for each actor. A failing event is retried until it
succeeds or you skip it. A change feed posts every change of the kind's states
and buckets instead. These commands need the role admin.`,
		Example: "  ringmaster subscription create chat --kind room --url http://localhost:7450\n  ringmaster subscription show chat",
		Args:    cli.KnownCommand,
		RunE:    func(c *cobra.Command, _ []string) error { return c.Help() },
	}
	c.AddCommand(subscriptionCreateCommand(env), subscriptionUpdateCommand(env), subscriptionDeleteCommand(env),
		subscriptionListCommand(env), subscriptionShowCommand(env), subscriptionListenCommand(env))
	c.AddCommand(
		changesSubscription(env, "paused", emptyBody, &cobra.Command{
			Use: "pause NAME", Short: "Stop delivering; events still expire", Example: "  ringmaster subscription pause chat",
		}),
		changesSubscription(env, "resumed", emptyBody, &cobra.Command{
			Use: "resume NAME", Short: "Continue after a pause or a restore", Example: "  ringmaster subscription resume chat",
		}),
		selectsEvents(env, "skipped", &cobra.Command{
			Use: "skip NAME ID|failing", Short: "Set a failing event aside, so that later ones are delivered",
			Long: `Sets failing events aside, so that later ones are delivered. A change feed
must not lose data, so it works differently: for each partition whose delivery
fails, it drops the undelivered changes, and sends the current data of that
partition's actors instead.`,
			Example: "  ringmaster subscription skip chat 12-40-0-18864a3c5e1f2b00\n  ringmaster subscription skip chat failing",
		}),
		selectsEvents(env, "resending", &cobra.Command{
			Use: "resend NAME ID|failing|skipped|all", Short: "Send failing or skipped events again now",
			Long: `Sends failing or skipped events again now. For a change feed, the argument
'all' sends the current data of all actors of the kind again.`,
			Example: "  ringmaster subscription resend chat 12-40-0-18864a3c5e1f2b00\n  ringmaster subscription resend chat skipped",
		}))
	return c
}

func subscriptionCreateCommand(env *cli.Env) *cobra.Command {
	var m delivery.CreateRequest
	var secretFile string
	var c *cobra.Command
	c = changesSubscription(env, "created", func() (_ any, err error) {
		if m.Changes && !c.Flags().Changed("from") {
			m.From = "" // a feed has only one start
		}
		if m.Kind == "" || m.URL == "" {
			return nil, exit.Errorf(exit.Usage, "a subscription needs --kind and --url")
		}
		m.Secret, err = secretText(secretFile)
		return &m, err
	}, &cobra.Command{
		Use:   "create NAME --kind KIND --url URL",
		Short: "Create a subscription",
		Long: `Creates a subscription. Without --secret-file, it prints a new signing secret
to standard output. The secret is never shown again.

With --changes, it delivers a copy of the kind's actors, and then every change
of their states and buckets.`,
		Example: "  ringmaster subscription create chat --kind room --url http://localhost:7450\n" +
			"  ringmaster subscription create mirror --kind room --changes \\\n    --url http://localhost:7450",
	})
	c.Flags().StringVar(&m.Kind, "kind", "", "kind of the actors whose events are delivered")
	c.Flags().StringVar(&m.From, "from", "now", "now, or start for the oldest events that are kept")
	c.Flags().BoolVar(&m.Changes, "changes", false, "deliver changes of states and buckets instead of events")
	c.Flags().Var(cli.SizeFlag(&m.BacklogBytesMax, 1<<20), "backlog",
		"MiB of undelivered changes that each partition keeps before it starts a new copy (default 16)")
	cli.DisableVariables(c.Flags(), "changes", "backlog")
	endpointFlags(c, &m.URL, &secretFile)
	return c
}

func subscriptionUpdateCommand(env *cli.Env) *cobra.Command {
	var m delivery.UpdateRequest
	var secretFile string
	c := changesSubscription(env, "updated", func() (_ any, err error) {
		m.Secret, err = secretText(secretFile)
		if err == nil && m == (delivery.UpdateRequest{}) {
			err = exit.Errorf(exit.Usage, "nothing to change; use --url, --secret-file or --new-secret")
		}
		return &m, err
	}, &cobra.Command{
		Use: "update NAME", Short: "Change the URL or the secret",
		Example: "  ringmaster subscription update chat --url http://localhost:7451",
	})
	endpointFlags(c, &m.URL, &secretFile)
	c.Flags().BoolVar(&m.NewSecret, "new-secret", false, "generate a new secret and print it")
	cli.OnlyGiven(c.Flags(), "new-secret")
	c.MarkFlagsMutuallyExclusive("new-secret", "secret-file")
	return c
}

func endpointFlags(c *cobra.Command, address, secretFile *string) {
	c.Flags().StringVar(address, "url", "", "endpoint that receives the events")
	c.Flags().StringVar(secretFile, "secret-file", "", "file with the signing secret: 24 to 64 bytes in base64")
	cli.DisableVariables(c.Flags(), "url", "secret-file")
}

func subscriptionDeleteCommand(env *cli.Env) *cobra.Command {
	var yes bool
	c := changesSubscription(env, "deleted", func() (any, error) {
		if !yes {
			return nil, exit.Errorf(exit.Usage, "this also deletes the subscription's undelivered events; confirm with --yes")
		}
		return emptyBody()
	}, &cobra.Command{
		Use: "delete NAME", Short: "Delete a subscription and its undelivered events",
		Example: "  ringmaster subscription delete chat --yes",
	})
	c.Flags().BoolVar(&yes, "yes", false, "confirm")
	return c
}

func emptyBody() (any, error) { return struct{}{}, nil }

// changesSubscription completes a command that posts to the route of its name.
func changesSubscription(env *cli.Env, done string, body func() (any, error), c *cobra.Command) *cobra.Command {
	v := cli.RequestView(c, subscriptionTimeout)
	c.Args = cli.Between(1, 1, subscriptionName)
	c.RunE = func(c *cobra.Command, args []string) error {
		request, err := body()
		if err != nil {
			return err
		}
		return v.Run(c.Context(), env, func(ctx context.Context, client *nodeapi.Client) (*cli.Result, error) {
			d, err := nodeapi.Post[delivery.Definition](ctx, client, subscriptionPath(c, args[0]), request)
			if d.AllPaused {
				env.Say("all subscriptions are paused; none delivers before 'ringmaster resume subscriptions'")
			}
			if d.Secret != "" && v.Out.Format == "name" {
				env.Say("its secret, shown only once, is %s", d.Secret)
			}
			return &cli.Result{Value: d, Names: cli.Name(d.Name), Text: func(p *term.Page) {
				if d.Secret == "" {
					p.Linef("%s subscription %s", done, d.Name)
					return
				}
				env.Say("%s subscription %s; its secret is shown only once", done, d.Name)
				p.Data(d.Secret)
			}}, err
		})
	}
	return c
}

// selectsEvents completes the commands skip and resend.
func selectsEvents(env *cli.Env, done string, c *cobra.Command) *cobra.Command {
	v := cli.RequestView(c, subscriptionTimeout)
	c.Args = cli.Between(2, 2, subscriptionName+", and an event's ID or the word failing")
	c.RunE = func(c *cobra.Command, args []string) error {
		return v.Run(c.Context(), env, func(ctx context.Context, client *nodeapi.Client) (*cli.Result, error) {
			s, err := nodeapi.Ask[delivery.Selected](ctx, client, http.MethodPost,
				subscriptionPath(c, args[0])+"&event="+url.QueryEscape(args[1]), nil)
			return &cli.Result{Value: s, Names: func() []string { return args[:1] }, Text: func(p *term.Page) {
				switch n := int(s.Events); {
				case !s.Changes:
					p.Linef("%s %s", done, term.Quantity(n, "event"))
				case n == 0:
					p.Linef("no changes are failing")
				case c.Name() == "skip" || strings.EqualFold(strings.TrimSpace(args[1]), "all"):
					p.Linef("started a new copy of %s", term.Quantity(n, "partition"))
				default:
					p.Linef("%s the changes of %s", done, term.Quantity(n, "partition"))
				}
			}}, err
		})
	}
	return c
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
		return nil, exit.Errorf(exit.Usage, "--secret-file: %w", err)
	}
	secret, err := webhook.ParseSecret(string(text))
	if err != nil {
		return nil, exit.Errorf(exit.Usage, "--secret-file %s: %w", file, err)
	}
	return secret, nil
}
