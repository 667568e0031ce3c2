package securitycmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/cluster/access"
	"github.com/ringmaster/ringmaster/cmd/internal/certdir"
	"github.com/ringmaster/ringmaster/cmd/internal/cli"
	"github.com/ringmaster/ringmaster/cmd/internal/exit"
	"github.com/ringmaster/ringmaster/cmd/internal/term"
	"github.com/ringmaster/ringmaster/internal/apitypes"
)

// accessPath holds the flags that select an access file.
type accessPath struct {
	file, certsDir string
	// addrs are nodes to ask, besides those that use the file.
	addrs []string
}

func (p *accessPath) flags(c *cobra.Command) {
	c.Flags().StringVar(&p.certsDir, "certs-dir", "certs", "directory with "+certdir.AccessFile)
	c.Flags().StringVar(&p.file, "access-file", "", "access file; default: "+certdir.AccessFile+" in --certs-dir")
	_ = c.MarkFlagFilename("access-file", "yaml", "yml")
}

func (p *accessPath) name() string {
	return cmp.Or(p.file, filepath.Join(p.certsDir, certdir.AccessFile))
}

// nodeFileAdvice leads to the file that counts.
const nodeFileAdvice = "run this command on a node, with its --certs-dir or --access-file; " +
	"with a cluster secret, use --certs-dir DATA_DIR/certs"

// failed explains why a file cannot be used.
func (p *accessPath) failed(err error) error {
	if errors.Is(err, fs.ErrNotExist) {
		return exit.Errorf(exit.Usage, "there is no access file %s; %s", p.name(), nodeFileAdvice)
	}
	return exit.Errorf(exit.Usage, "%w", err)
}

// Access returns the command 'access'.
func Access(env *cli.Env) *cobra.Command {
	c := &cobra.Command{
		Use:   "access",
		Short: "Manage tokens and roles",
		Long: `Manages the access file of a cluster, which says who may do what. The commands
change the file on this machine. They then ask a running node to pass the
change on, and say which members obey it.

Roles:
` + rolesText(),
		Example: `  ringmaster access token web --role caller --kind counter --method Add
  ringmaster access list
  ringmaster access revoke web`,
		Args: cli.KnownCommand,
		RunE: func(c *cobra.Command, _ []string) error { return c.Help() },
	}
	c.AddCommand(accessInitCommand(env), accessTokenCommand(env),
		accessTicketCommand(env), accessRevokeCommand(env), accessListCommand(env))
	return c
}

func rolesText() string {
	lines := make([]string, 0, len(access.Roles()))
	for _, r := range access.Roles() {
		lines = append(lines, fmt.Sprintf("  %-9s %s", r.Name, r.About))
	}
	lines = append(lines, fmt.Sprintf("  %-9s %s", access.RoleUser, "Calls only the actors with its keys; for end users."))
	return strings.Join(lines, "\n")
}

func accessInitCommand(env *cli.Env) *cobra.Command {
	var path accessPath
	c := &cobra.Command{
		Use:   "init",
		Short: "Create an access file, which turns roles on",
		Long: `Creates an access file without tokens. A node that starts with it accepts only
clients with a role: those with a certificate from 'ringmaster certs client',
and those with a token. Restart running nodes one by one.`,
		Example: "  ringmaster access init --certs-dir /etc/ringmaster/certs",
		Args:    cobra.NoArgs,
		RunE: func(*cobra.Command, []string) error {
			err := access.Create(path.name())
			if errors.Is(err, fs.ErrExist) {
				return exit.Errorf(exit.Usage, "%s exists; nothing was changed. Add tokens with 'ringmaster access token NAME --role ROLE'",
					path.name())
			}
			if err != nil {
				return err
			}
			flag, value := "--certs-dir", path.certsDir
			if path.file != "" {
				flag, value = "--access-file", path.file
			}
			env.Say("created %s; nodes use it after a restart with the same %s\nnext: ringmaster access token NAME --role ROLE %[2]s %s",
				path.name(), flag, ring.Quoted(value))
			return nil
		},
	}
	path.flags(c)
	return c
}

// tokenConfig holds the flags of access token.
type tokenConfig struct {
	path    accessPath
	grant   access.Grant
	roles   []string
	expires string
	tickets bool
}

func accessTokenCommand(env *cli.Env) *cobra.Command {
	var t tokenConfig
	c := &cobra.Command{
		Use:   "token NAME",
		Short: "Create a token and print it",
		Long: `Creates a token and prints it once; the access file has only its hash. Clients
send it as 'Authorization: Bearer TOKEN'. Commands read it from --token-file
or the variable RINGMASTER_TOKEN, Go programs pass it to client.WithToken.`,
		Example: `  ringmaster access token web --role caller --kind counter --method Add
  ringmaster access token backend --role caller --kind cart --tickets
  ringmaster access token prometheus --role viewer > token
  ringmaster access token support --role viewer --read-state --expires 7d`,
		Args: cli.Between(1, 1, "the name of the token"),
		RunE: func(c *cobra.Command, args []string) error {
			return createToken(c.Context(), env, &t, strings.TrimSpace(args[0]))
		},
	}
	t.path.flags(c)
	addrFlag(c, &t.path.addrs)
	f := c.Flags()
	f.StringSliceVar(&t.roles, "role", nil, strings.Join(access.RoleNames(), ", ")+" or user; comma-separated or repeated")
	f.StringSliceVar(&t.grant.Kinds, "kind", nil, "allow only these kinds of actors")
	f.StringSliceVar(&t.grant.Methods, "method", nil, "allow only calls of these methods")
	f.StringArrayVar(&t.grant.Keys, "key", nil, "with the role user: allow only these keys, such as '{sub}/*'; {sub} is NAME")
	f.BoolVar(&t.tickets, "tickets", false, "allow issuing tickets to end users, within the token's own rights")
	f.BoolVar(&t.grant.ReadState, "read-state", false, "allow reading states and events of actors")
	f.StringVar(&t.expires, "expires", "", "time until the token expires, such as 90d, or a date; default: never")
	cli.OfferValues(c.Flags(), "role", access.RoleNames())
	return c
}

func createToken(ctx context.Context, env *cli.Env, t *tokenConfig, name string) error {
	if err := access.CheckRoles(slices.DeleteFunc(slices.Clone(t.roles), func(role string) bool {
		return role == access.RoleUser
	})); err != nil {
		return exit.Errorf(exit.Usage, "--role: %w", err)
	}
	if len(t.roles) == 0 && !t.grant.ReadState {
		return exit.Errorf(exit.Usage, "--role is missing; the roles are %s", strings.Join(access.RoleNames(), ", "))
	}
	if name == "" {
		return exit.Errorf(exit.Usage, "the name of the token is empty")
	}
	t.grant.Roles = t.roles
	warnUnknownNames(env, &t.grant)
	expires, err := expiryOf(t.expires, time.Now())
	if err != nil {
		return exit.Errorf(exit.Usage, "--expires: %w", err)
	}
	secret, hash := access.NewToken()
	token := access.Token{Name: name, Hash: hash, Grant: t.grant, Expires: access.Date{Time: expires}}
	if t.tickets {
		token.TicketKey = access.TicketKeyOf(secret)
	}
	change := accessChange{
		noun: "the new token", edit: func(file string) error { return access.AddToken(file, token) },
		inForce: func(f *access.File) bool { return findToken(f, hash) != nil },
	}
	if err := change.edit(t.path.name()); errors.Is(err, fs.ErrExist) {
		return exit.Errorf(exit.Usage, "token %q already exists; to replace it without an interruption, "+
			"create one with another name, then run 'ringmaster access revoke %s'", name, name)
	} else if errors.Is(err, fs.ErrNotExist) {
		return exit.Errorf(exit.Usage, "%w. If the cluster has no roles yet, run 'ringmaster access init'", t.path.failed(err))
	} else if err != nil {
		return t.path.failed(err)
	}
	// A token that works nowhere yet harms nobody, and scripts create tokens for nodes that start later.
	err = t.path.confirm(ctx, env, change)
	if errors.Is(err, errRemoved) {
		return err
	} else if err != nil {
		env.Say("warning: %v", err)
	}
	env.Say("token %s: %s. It is shown only once:", name, grantText(&t.grant))
	fmt.Fprintln(env.Out, secret)
	return nil
}

func findToken(f *access.File, hash access.Hash) *access.Token {
	if at := slices.IndexFunc(f.Tokens, func(t access.Token) bool { return t.Hash == hash }); at >= 0 {
		return &f.Tokens[at]
	}
	return nil
}

// warnUnknownNames warns of kinds and methods that this program does not have. Another program of the
// cluster may have them.
func warnUnknownNames(env *cli.Env, g *access.Grant) {
	var methods []string
	for _, kind := range env.Kinds() {
		if g.Kinds == nil || slices.Contains(g.Kinds, kind) {
			for _, m := range env.Behavior(kind).Methods() {
				methods = append(methods, m.Name)
			}
		}
	}
	warn := func(noun string, names, known []string) {
		for _, name := range names {
			if near := actors.Nearest(name, known); near != "" && !slices.Contains(known, name) {
				env.Say("warning: this program has no %s %q. Did you mean %q?", noun, name, near)
			}
		}
	}
	warn("kind", g.Kinds, env.Kinds())
	warn("method", g.Methods, methods)
}

// expiryOf reads a duration from now, or a date. An empty text means never.
func expiryOf(text string, now time.Time) (time.Time, error) {
	if text == "" {
		return time.Time{}, nil
	}
	if d, err := apitypes.ParseDuration(text); err == nil && d > 0 {
		return now.Add(d).UTC().Truncate(time.Second), nil
	}
	for _, layout := range []string{time.DateOnly, time.RFC3339} {
		if at, err := time.Parse(layout, text); err == nil {
			if at.Before(now) {
				return at, fmt.Errorf("%s has passed", text)
			}
			return at, nil
		}
	}
	return time.Time{}, fmt.Errorf("%.40q is neither a duration such as 90d nor a date such as 2027-01-31", text)
}

// grantText describes rights in a few words.
func grantText(g *access.Grant) string {
	text := strings.Join(g.Roles, ", ")
	if g.ReadState {
		text = strings.TrimPrefix(text+", reads states", ", ")
	}
	if g.Kinds != nil {
		text += " of " + strings.Join(g.Kinds, ", ")
	}
	if g.Keys != nil {
		text += " with the keys " + strings.Join(g.Keys, ", ")
	}
	if g.Methods != nil {
		text += ", only " + strings.Join(g.Methods, ", ")
	}
	return text
}

// accessView is an entry of an access file.
type accessView struct {
	Name string `json:"name"`
	// Type is "token", "certificate", "oidc" or "user".
	Type      string   `json:"type"`
	Roles     []string `json:"roles"`
	Kinds     []string `json:"kinds,omitempty"`
	Methods   []string `json:"methods,omitempty"`
	Keys      []string `json:"keys,omitempty"`
	ReadState bool     `json:"read_state"`
	// Tickets means that the token may issue tickets.
	Tickets bool `json:"tickets,omitempty"`
	// State is "valid", "revoked" or "expired".
	State   string     `json:"state"`
	Expires *time.Time `json:"expires,omitempty"`
}

func viewOfGrant(name, kind string, g access.Grant, revoked bool, expires time.Time) accessView {
	v := accessView{
		Name: name, Type: kind, Roles: slices.Concat([]string{}, g.Roles), Kinds: g.Kinds,
		Methods: g.Methods, Keys: g.Keys, ReadState: g.ReadState, State: "valid",
	}
	if !expires.IsZero() {
		v.Expires = &expires
	}
	switch {
	case revoked:
		v.State = "revoked"
	case v.Expires != nil && expires.Before(time.Now()):
		v.State = "expired"
	}
	return v
}

func accessListCommand(env *cli.Env) *cobra.Command {
	var path accessPath
	var out cli.Output
	c := &cobra.Command{
		Use:     "list",
		Short:   "List tokens, and the rules for certificates and identity providers",
		Example: "  ringmaster access list\n  ringmaster access list -o json",
		Args:    cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			file, err := access.ReadFile(path.name())
			if err != nil {
				return path.failed(err)
			}
			file = path.current(c.Context(), env, file)
			entries := accessEntries(file)
			names := cli.Names(entries, func(e accessView) string { return e.Name })
			return env.Print(&out, entries, func(p *term.Page) { showAccess(p, entries) }, names)
		},
	}
	path.flags(c)
	out.AddFlags(c)
	return c
}

// current returns the file after its node has caught up, and warns if the cluster obeys other rules.
func (p *accessPath) current(ctx context.Context, env *cli.Env, file *access.File) *access.File {
	ctx, cancel := context.WithTimeout(ctx, 2*connectTimeout) // the file may be a copy, far from its nodes
	defer cancel()
	clients, _ := p.clients()
	view, _, err := syncAccess(ctx, clients)
	if err != nil {
		return file // the list is that of the file, which needs no node
	}
	if again, err := access.ReadFile(p.name()); err == nil {
		file = again
	}
	same := func(rules *access.File) bool { return reflect.DeepEqual(accessEntries(rules), accessEntries(file)) }
	if view.Removed {
		env.Say("warning: %s has left the cluster, which may have other rules; run this command on another node", view.Node)
	} else if !obeys(view, same) {
		env.Say("warning: %s obeys other rules than those of %s; it uses %s", view.Node, p.name(), view.File)
	}
	return file
}

func accessEntries(file *access.File) []accessView {
	entries := []accessView{}
	for _, t := range file.Tokens {
		v := viewOfGrant(t.Name, "token", t.Grant, t.Revoked, t.Expires.Time)
		v.Tickets = t.TicketKey != ""
		entries = append(entries, v)
	}
	for _, c := range file.Certificates {
		entries = append(entries, viewOfGrant(c.Name, "certificate", c.Grant, c.Revoked, time.Time{}))
	}
	for _, o := range file.OIDC {
		for _, g := range o.Grants {
			entries = append(entries, viewOfGrant(cmp.Or(g.Value, "(all users)"), "oidc", g.Grant, false, time.Time{}))
		}
	}
	for _, u := range file.Users {
		entries = append(entries, viewOfGrant(u.Name, "user", access.Grant{}, u.Revoked, time.Time{}))
	}
	return entries
}

func showAccess(p *term.Page, entries []accessView) {
	if len(entries) == 0 {
		p.Linef("no tokens yet; client certificates have their own roles. Create one: ringmaster access token NAME --role ROLE")
		return
	}
	var rows [][]string
	for _, e := range entries {
		state := e.State
		if e.Expires != nil && state == "valid" {
			state = "expires " + e.Expires.Format(time.DateOnly)
		}
		reads := ""
		if e.ReadState || slices.Contains(e.Roles, access.RoleAdmin) {
			reads = "yes"
		}
		roles := strings.Join(e.Roles, ",")
		kinds := strings.Join(e.Kinds, ",")
		if e.Tickets {
			roles += " (issues tickets)"
		}
		if e.Keys != nil {
			kinds += " (keys " + strings.Join(e.Keys, ",") + ")"
		}
		rows = append(rows, []string{e.Name, e.Type, roles, kinds, strings.Join(e.Methods, ","), reads, state})
	}
	p.Table([]string{"NAME", "TYPE", "ROLE", "KINDS", "METHODS", "READS STATE", "STATE"}, rows)
}
