package securitycmd

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/ringmaster/ringmaster/cmd/internal/cli"
	"github.com/ringmaster/ringmaster/cmd/internal/exit"
	"github.com/ringmaster/ringmaster/cmd/internal/nodeapi"
	"github.com/ringmaster/ringmaster/internal/protocol"
)

// ticketRequest is the body of POST /v1/tickets.
type ticketRequest struct {
	Kind      string              `json:"kind"`
	Key       string              `json:"key"`
	Methods   []string            `json:"methods"`
	ReadState bool                `json:"read_state"`
	Subject   string              `json:"subject"`
	Claims    map[string][]string `json:"claims"`
	Lifetime  string              `json:"lifetime"`

	// Earlier releases reject these fields.
	Kinds       []string `json:"kinds,omitempty"`
	Keys        []string `json:"keys,omitempty"`
	KeyPrefixes []string `json:"key_prefixes,omitempty"`

	Grants []protocol.TicketGrant `json:"grants,omitempty"`
}

// addGrants turns a request into grants, and adds those of --grant.
func (t *ticketRequest) addGrants(texts []string) error {
	if len(texts) == 0 {
		return nil
	}
	for _, kind := range t.Kinds {
		t.Grants = append(t.Grants, protocol.TicketGrant{
			Kind: kind, Keys: t.Keys, KeyPrefixes: t.KeyPrefixes, Methods: t.Methods, ReadState: t.ReadState,
		})
	}
	t.Kinds, t.Keys = nil, nil
	t.KeyPrefixes, t.Methods = nil, nil
	t.ReadState = false
	for _, text := range texts {
		kind, rest, _ := strings.Cut(text, "/")
		end := strings.LastIndex(rest, "=")
		if end < 1 {
			return exit.Errorf(exit.Usage, "--grant %.80q is not KIND/KEY=METHODS, such as match/eu/=Join,Move", text)
		}
		methods := strings.Fields(strings.ReplaceAll(rest[end+1:], ",", " "))
		g := protocol.TicketGrant{Kind: kind, Keys: []string{rest[:end]}, Methods: methods}
		if strings.HasSuffix(rest[:end], "/") {
			g.Keys, g.KeyPrefixes = nil, g.Keys
		}
		t.Grants = append(t.Grants, g)
	}
	return nil
}

func accessTicketCommand(env *cli.Env) *cobra.Command {
	var r nodeapi.Remote
	var claims, grants []string
	t := ticketRequest{Claims: map[string][]string{}}
	c := &cobra.Command{
		Use:   "ticket KIND/KEY",
		Short: "Issue an end user's ticket for some actors",
		Long: `Asks a node for a ticket and prints it. The ticket lets one end user call some
methods of one actor for a short time. Clients send it like a token, or in the
URL as ?ticket=TICKET.

For several actors, separate kinds by commas, or add --prefix. In each of
those kinds, the ticket then allows KEY, and all keys that start with one of
the prefixes. For actors with other keys or methods, add --grant.

The command needs a token from 'ringmaster access token NAME --tickets'. The
ticket never allows more than that token, and ends when that token is revoked.`,
		Example: `  ringmaster access ticket counter/alice --subject alice --method Add,Get
  ringmaster access ticket cart/7 --subject bob --method Get --claim org=acme
  ringmaster access ticket cart/bob --prefix bob/ --subject bob --method Get`,
		Args: cli.Between(1, 1, "the actor, as KIND/KEY"),
		RunE: func(c *cobra.Command, args []string) error {
			var found bool
			t.Kind, t.Key, found = strings.Cut(args[0], "/")
			if !found {
				return exit.Errorf(exit.Usage, "%.80q is not an actor; write KIND/KEY, such as counter/alice", args[0])
			}
			if strings.Contains(t.Kind, ",") || len(t.KeyPrefixes)+len(grants) > 0 {
				t.Kinds = strings.Split(t.Kind, ",")
				t.Keys = []string{t.Key}
				t.Kind, t.Key = "", ""
			}
			for _, claim := range claims {
				name, value, found := strings.Cut(claim, "=")
				if !found || name == "" {
					return exit.Errorf(exit.Usage, "--claim %.80q is not NAME=VALUE", claim)
				}
				t.Claims[name] = append(t.Claims[name], value)
			}
			return issueTicket(c.Context(), env, &r, &t, grants)
		},
	}
	cli.RemoteFlags(c, &r, cli.CallTimeout, "request timeout")
	f := c.Flags()
	f.StringVar(&t.Subject, "subject", "", "name of the end user")
	f.StringSliceVar(&t.Methods, "method", nil, "methods that the user may call; comma-separated or repeated")
	f.StringArrayVar(&t.KeyPrefixes, "prefix", nil, "also allow the keys that continue this text, such as alice/; repeatable")
	f.StringArrayVar(&grants, "grant", nil, "also allow KIND/KEY=METHODS; a key that ends in a slash is a prefix; repeatable")
	f.BoolVar(&t.ReadState, "read-state", false, "allow reading the actor's state, events and history")
	f.StringArrayVar(&claims, "claim", nil, "NAME=VALUE for handlers; repeat a name for a list")
	f.StringVar(&t.Lifetime, "lifetime", "15m", "time until the ticket expires, at most 24h")
	return c
}

func issueTicket(ctx context.Context, env *cli.Env, r *nodeapi.Remote, t *ticketRequest, grants []string) error {
	switch {
	case t.Subject == "":
		return exit.Errorf(exit.Usage, "--subject is missing; it names the end user")
	case len(t.Methods) == 0 && !t.ReadState:
		return exit.Errorf(exit.Usage, "--method is missing; name the methods that the user may call")
	}
	if err := t.addGrants(grants); err != nil {
		return err
	}
	c, err := r.NewClient()
	if err != nil {
		return err
	}
	defer c.Close()
	issued, err := nodeapi.Post[struct {
		Ticket  string    `json:"ticket"`
		Expires time.Time `json:"expires"`
	}](ctx, c, "/v1/tickets", t)
	if err != nil {
		return err
	}
	env.Say("the ticket expires at %s", issued.Expires.Format(time.RFC3339))
	fmt.Fprintln(env.Out, issued.Ticket)
	return nil
}
