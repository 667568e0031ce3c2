package securitycmd

import (
	"context"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/ringmaster/ringmaster/cluster/gossip"
	"github.com/ringmaster/ringmaster/cluster/keyring"
	"github.com/ringmaster/ringmaster/cmd/internal/certdir"
	"github.com/ringmaster/ringmaster/cmd/internal/cli"
	"github.com/ringmaster/ringmaster/cmd/internal/exit"
	"github.com/ringmaster/ringmaster/cmd/internal/nodeapi"
	"github.com/ringmaster/ringmaster/cmd/internal/term"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/files"
	"github.com/ringmaster/ringmaster/internal/nodehttp"
)

// keyringChange is a command that changes the gossip keys.
type keyringChange struct {
	env    *cli.Env
	change string
	remote nodeapi.Remote
	out    cli.Output
	force  bool
}

// Keyring returns the command 'keyring'.
func Keyring(env *cli.Env) *cobra.Command {
	c := &cobra.Command{
		Use:   "keyring",
		Short: "Show and rotate the keys that encrypt gossip",
		Long: `Changes the gossip keys of all members through one node, while the cluster
runs. A rotation has three steps: add a new key, use it, remove the old one.
Each step reports the result of every member and can be repeated. The nodes
store the keys in their gossip.key files.`,
		Example: "  ringmaster keyring add\n  ringmaster keyring use 3f2a91bc\n  ringmaster keyring remove 90ab12cd",
		Args:    cli.KnownCommand,
		RunE:    func(c *cobra.Command, _ []string) error { return c.Help() },
	}
	var v cli.View
	list := &cobra.Command{
		Use:     "list",
		Short:   "List the gossip keys of each node by their IDs",
		Example: "  ringmaster keyring list",
		Args:    cli.NoArguments,
		RunE: func(c *cobra.Command, _ []string) error {
			return v.Run(c.Context(), env, func(ctx context.Context, c *nodeapi.Client) (*cli.Result, error) {
				k, err := nodeapi.Get[keyring.View](ctx, c, keyring.Path)
				if err != nil {
					return nil, err
				}
				return &cli.Result{
					Value: k, Text: func(p *term.Page) { keyringText(p, &k, true) }, Names: func() []string { return keyIDs(&k) },
				}, nil
			})
		},
	}
	v.AddFlags(list)
	c.AddCommand(list,
		newKeyringCommand(env, keyring.Add, "add [KEY]", "Add a gossip key to all members",
			`Adds a key with which members can decrypt gossip. Without KEY, it generates
one. KEY is 16, 24 or 32 bytes in base64 or hex, - to read it from standard
input, or the ID of a key that only some members have.`,
			"  ringmaster keyring add\n  ringmaster keyring add - <new.key"),
		newKeyringCommand(env, keyring.Use, "use KEY", "Encrypt gossip with a key that all members have",
			`Makes all members encrypt their gossip with a key that was added before. KEY
is an ID from 'ringmaster keyring list'. The command changes nothing if a
member does not have the key.`,
			"  ringmaster keyring use 3f2a91bc"),
		newKeyringCommand(env, keyring.Remove, "remove KEY", "Remove a gossip key that no member encrypts with",
			`Removes a gossip key from all members. KEY is an ID from
'ringmaster keyring list'. The command changes nothing if a member may still
need the key.`,
			"  ringmaster keyring remove 90ab12cd"))
	return c
}

func newKeyringCommand(env *cli.Env, change, use, short, long, example string) *cobra.Command {
	k := &keyringChange{env: env, change: change}
	args := cli.Between(1, 1, "a key or its ID")
	if change == keyring.Add {
		args = cli.Between(0, 1, "at most one key")
	}
	c := &cobra.Command{
		Use: use, Short: short, Long: long, Example: example, Args: args,
		RunE: func(c *cobra.Command, args []string) error {
			return k.run(c.Context(), c.InOrStdin(), strings.Join(args, ""))
		},
	}
	cli.RemoteFlags(c, &k.remote, cli.DecisionTimeout, "request timeout")
	k.out.AddFlags(c)
	if change != keyring.Add {
		c.Flags().BoolVar(&k.force, "force", false, "continue although a member has not confirmed the previous step")
	}
	return c
}

// keyringResult is the response to a change, with a generated key that the operator must copy.
type keyringResult struct {
	keyring.View
	NewKey string `json:"new_key,omitempty"`
}

func (k *keyringChange) run(ctx context.Context, in io.Reader, key string) error {
	if err := k.out.Check(); err != nil {
		return err
	}
	generated := ""
	switch key {
	case "":
		generated = gossip.EncodeKey(gossip.NewKey())
		key = generated
	case "-":
		text, err := io.ReadAll(io.LimitReader(files.Text(in), 1<<10))
		if err != nil {
			return err
		}
		key = string(text)
	}
	c, err := k.remote.NewClient()
	if err != nil {
		return err
	}
	defer c.Close()
	request := &keyring.Request{Key: strings.TrimSpace(key), Force: k.force}
	result := keyringResult{}
	if k.change == keyring.Add && gossip.IsKeyID(request.Key) {
		c = atOwnerOfKey(ctx, c, strings.ToLower(request.Key))
	}
	result.View, err = nodeapi.Post[keyring.View](ctx, c, keyring.Path+"/"+k.change, request)
	if err != nil {
		return err
	}
	if !result.Complete || slices.ContainsFunc(result.Members, func(m keyring.Member) bool { return m.NotStored != "" }) {
		result.NewKey = generated
	}
	err = k.env.Print(&k.out, &result, func(p *term.Page) {
		keyringText(p, &result.View, result.Complete)
		if result.NewKey != "" {
			p.Data("\nnew key, for nodes that did not store it: " + result.NewKey)
		}
	}, cli.Name(result.Key))
	if err == nil && !result.Complete {
		err = exit.Errorf(exit.Unavailable, "%s", result.Message)
	}
	if err == nil && k.change == keyring.Remove {
		k.env.Say("If new nodes start with a cluster secret, print the current one on a node: %s", certdir.PrintSecret)
	}
	return err
}

// atOwnerOfKey returns a client of a member that has a key, because only such a member can pass it on. Without one, it returns c,
// whose node explains what is wrong.
func atOwnerOfKey(ctx context.Context, c *nodeapi.Client, id string) *nodeapi.Client {
	keys, _ := nodeapi.Get[keyring.View](ctx, c, keyring.Path)
	members, _ := nodeapi.Get[apitypes.MembersView](ctx, c, "/v1/members")
	for _, m := range members.Members {
		owns := func(k keyring.Member) bool { return k.NodeID == m.NodeID && slices.Contains(k.Keys, id) }
		if address := nodehttp.AddressOf(&m); slices.ContainsFunc(keys.Members, owns) && c.StatusOf(ctx, address) != nil {
			return c.At(address)
		}
	}
	return c
}

func keyIDs(v *keyring.View) []string {
	var all []string
	for _, m := range v.Members {
		all = append(all, m.Keys...)
	}
	slices.Sort(all)
	return slices.Compact(all)
}

func keyringText(p *term.Page, v *keyring.View, message bool) {
	var rows [][]string
	for _, m := range v.Members {
		first, others := "", ""
		if len(m.Keys) > 0 {
			first = m.Keys[0]
			others = strings.Join(m.Keys[1:], " ")
		}
		note := m.Problem
		if note == "" && m.NotStored != "" {
			note = "not stored: " + m.NotStored
		}
		rows = append(rows, []string{m.Name, first, others, note})
	}
	p.Table([]string{"NODE", "ENCRYPTS", "DECRYPTS", "PROBLEM"}, rows)
	if message {
		p.Linef("%s", v.Message)
	}
}
