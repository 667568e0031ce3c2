package cmd

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"net/http"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"github.com/ringmaster/ringmaster/cluster/api"
	"github.com/ringmaster/ringmaster/cluster/certs"
	"github.com/ringmaster/ringmaster/cluster/enroll"
)

func (a *app) joinTokenCommand() *cobra.Command {
	var r remote
	var out output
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
		Args:    knownCommand,
		RunE: func(c *cobra.Command, _ []string) error {
			m.TTLMillis = ttl.Milliseconds()
			return a.joinToken(c.Context(), &r, &out, &m)
		},
	}
	r.flags(c, callTimeout, "request timeout")
	out.flags(c)
	c.Flags().DurationVar(&ttl, "ttl", time.Hour, "time until the token expires")
	c.Flags().IntVar(&m.Uses, "uses", 1, "number of nodes that it admits")
	c.AddCommand(a.joinTokenListCommand(), a.joinTokenRevokeCommand())
	return c
}

// joinTokenResult is a new token with the command for the other machine.
type joinTokenResult struct {
	enroll.TokenView
	Command string `json:"command"`
}

func (a *app) joinToken(ctx context.Context, r *remote, out *output, m *enroll.CreateRequest) error {
	if err := out.check(); err != nil {
		return err
	}
	c, err := r.client()
	if err != nil {
		return err
	}
	defer c.close()
	body, err := api.JSONText(m)
	if err != nil {
		return err
	}
	view, err := send[enroll.TokenView](ctx, c, http.MethodPost, enroll.TokensPath, string(body))
	if err != nil {
		return err
	}
	result := &joinTokenResult{view, fmt.Sprintf("%s node --data-dir ringmaster-%s --join-token %s", a.program.Name(), view.ID, quoted(view.Token))}
	where := "another machine"
	if token, err := enroll.ParseToken(view.Token); err == nil && onLoopback(token.Address) {
		where = "this machine (the node listens on loopback only)"
	}
	a.say("Paste this on %s within %s. It admits %s:", where, api.FormatDuration(time.Until(view.Expires).Round(time.Second)), quantity(view.Uses, "node"))
	return a.print(out, result, func(p *page) { p.data(result.Command) }, func() []string { return []string{result.ID} })
}

func onLoopback(address string) bool {
	host, _, err := net.SplitHostPort(address)
	ip := net.ParseIP(host)
	return err == nil && (host == "localhost" || ip != nil && ip.IsLoopback())
}

func (a *app) joinTokenListCommand() *cobra.Command {
	var v view
	c := &cobra.Command{
		Use:     "list",
		Short:   "List join tokens and the nodes that they admitted",
		Example: "  ringmaster join-token list",
		Args:    between(0, 0, "no arguments"),
		RunE: func(c *cobra.Command, _ []string) error {
			return v.run(c.Context(), a, func(ctx context.Context, c *apiClient) (*shown, error) {
				t, err := get[enroll.TokensView](ctx, c, enroll.TokensPath)
				if err != nil {
					return nil, err
				}
				return &shown{value: t, text: func(p *page) { tokensText(p, &t) }, names: func() (ids []string) {
					for _, token := range t.Tokens {
						ids = append(ids, token.ID)
					}
					return ids
				}}, nil
			})
		},
	}
	v.flags(c)
	return c
}

func tokensText(p *page, v *enroll.TokensView) {
	if len(v.Tokens) == 0 {
		p.linef("no join tokens; create one with: ringmaster join-token")
		return
	}
	var rows [][]string
	for _, t := range v.Tokens {
		rows = append(rows, []string{t.ID, t.State, fmt.Sprintf("%d of %d", len(t.UsedBy), t.Uses), t.Expires.Local().Format(time.DateTime), strings.Join(t.UsedBy, ", ")})
	}
	p.table([]string{"ID", "STATE", "USES", "EXPIRES", "NODES"}, rows)
}

func (a *app) joinTokenRevokeCommand() *cobra.Command {
	var r remote
	var out output
	c := &cobra.Command{
		Use:   "revoke ID",
		Short: "Revoke a join token",
		Long: `The token admits no more nodes. Nodes that it has admitted remain members; to
remove one, use 'ringmaster node decommission'.`,
		Example: "  ringmaster join-token revoke 3f2a91bc",
		Args:    between(1, 1, "the ID of a token"),
		RunE: func(c *cobra.Command, args []string) error {
			return a.revokeJoinToken(c.Context(), &r, &out, args[0])
		},
	}
	r.flags(c, callTimeout, "request timeout")
	out.flags(c)
	return c
}

func (a *app) revokeJoinToken(ctx context.Context, r *remote, out *output, id string) error {
	if err := out.check(); err != nil {
		return err
	}
	c, err := r.client()
	if err != nil {
		return err
	}
	defer c.close()
	body, err := api.JSONText(&enroll.RevokeRequest{ID: id})
	if err != nil {
		return err
	}
	view, err := send[enroll.TokenView](ctx, c, http.MethodPost, enroll.RevokePath, string(body))
	if err != nil {
		return err
	}
	return a.print(out, view, func(p *page) { p.linef("join token %s is revoked", view.ID) }, func() []string { return []string{view.ID} })
}

// joinedDir is the directory in --data-dir for what a node receives with a join token.
const joinedDir = "certs"

// join admits the node with --join-token, or uses the result of an earlier time.
func (n *nodeConfig) join(ctx context.Context, a *app) error {
	if n.joinToken == "" {
		return nil
	}
	if n.Dir == "" {
		return exitf(ExitUsage, "--join-token needs --data-dir, where the node keeps its certificate")
	}
	token, err := enroll.ParseToken(n.joinToken)
	if err != nil {
		return exitf(ExitUsage, "--join-token: %w", err)
	}
	o := enroll.Options{Dir: filepath.Join(n.Dir, joinedDir), Name: n.Name, Hosts: machineHosts()}
	if n.Advertise != "" {
		o.Hosts = append(o.Hosts, n.Advertise)
	}
	joined, err := enroll.ReadJoined(o, token)
	if errors.Is(err, fs.ErrNotExist) {
		joined, err = n.joinFirst(ctx, a, token, &o)
	} else if err == nil {
		err = a.replaceExpired(ctx, token, o, joined.Name)
	}
	if err != nil {
		return joinError(err)
	}
	if n.certsDir != "" {
		a.say("--certs-dir is ignored: with --join-token, the certificates are in %s", o.Dir)
	}
	n.certsDir, n.Name, n.Join = o.Dir, joined.Name, append(n.Join, joined.Join...)
	if n.choosesPorts() {
		return nil
	}
	listen := joined.Listen
	if listen == "" || !isFree(ctx, listen) {
		// Nodes that started at the same time may have chosen the same ports.
		if listen, err = freeAddress(ctx, token.Address); err != nil {
			return err
		}
	}
	if joined.Listen == "" {
		joined.Listen = listen
		if err := joined.Write(o.Dir); err != nil {
			return err
		}
	}
	n.listenFrom(listen)
	return nil
}

// joinFirst gets the node's certificate.
func (n *nodeConfig) joinFirst(ctx context.Context, a *app, token *enroll.Token, o *enroll.Options) (*enroll.Joined, error) {
	if exists(filepath.Join(n.Dir, "store")) {
		return nil, fmt.Errorf("%s belongs to a node that did not join with a token; use another --data-dir", n.Dir)
	}
	joined, err := enroll.Join(ctx, token, *o)
	if err != nil {
		return nil, err
	}
	if err := joined.Write(o.Dir); err != nil {
		return nil, err
	}
	a.say("%s received its certificate; its files are in %s", joined.Name, o.Dir)
	return joined, enroll.Finish(o.Dir)
}

// replaceExpired gets a new certificate with the token if the node's has expired: no member
// accepts a request for its renewal then.
func (a *app) replaceExpired(ctx context.Context, token *enroll.Token, o enroll.Options, name string) error {
	own, err := certs.Load(o.Dir, certs.NodeOwner)
	if err != nil {
		return certificateError(err, certs.NodeOwner)
	}
	expires := own.Certificates[0].Leaf.NotAfter
	if time.Now().Before(expires) {
		return nil
	}
	a.say("the certificate of %s expired at %s; a new one needs a valid --join-token", name, expires.UTC().Format(time.RFC3339))
	o.Name = name
	if _, err := enroll.Join(ctx, token, o); err != nil {
		return err
	}
	a.say("%s received a new certificate", name)
	return enroll.Finish(o.Dir)
}

// choosesPorts reports whether the command line sets an address to listen on.
func (n *nodeConfig) choosesPorts() bool {
	return n.given("listen") || n.given("peer-listen") || n.given("gossip-listen")
}

// listenFrom sets all addresses to listen on: the given one, and the next two ports.
func (n *nodeConfig) listenFrom(address string) {
	host, port, _ := net.SplitHostPort(address)
	first, _ := strconv.Atoi(port)
	for i, to := range []*string{&n.Listen, &n.PeerListen, &n.GossipListen} {
		*to = net.JoinHostPort(host, strconv.Itoa(first+i))
	}
}

// isFree reports whether the ports of a node that listens for clients at an address are free.
func isFree(ctx context.Context, address string) bool {
	host, text, err := net.SplitHostPort(address)
	port, wrong := strconv.Atoi(text)
	return err == nil && wrong == nil && blockIsFree(ctx, host, port, 1) == nil
}

// freeAddress returns an address for clients whose port is free, with the next two: the port
// of the token's node, or on the same machine one that is 10, 20, ... higher. The host is
// loopback if that node is reached there.
func freeAddress(ctx context.Context, other string) (string, error) {
	const blocks = 100
	_, text, err := net.SplitHostPort(other)
	if err != nil {
		return "", err
	}
	first, err := strconv.Atoi(text)
	if err != nil {
		return "", fmt.Errorf("--join-token: the port %q is not a number", text)
	}
	host := ""
	if onLoopback(other) {
		host = "127.0.0.1"
	}
	for port := first; port < min(first+blocks*devPortStep, 65535-2); port += devPortStep {
		switch err := blockIsFree(ctx, host, port, 1); {
		case err == nil:
			return net.JoinHostPort(host, strconv.Itoa(port)), nil
		case !errors.Is(err, syscall.EADDRINUSE):
			return "", err
		}
	}
	return "", exitf(ExitUsage, "no free ports from %d; choose others with --listen, --peer-listen and --gossip-listen", first)
}

// joinError adds the exit code to an error of a join.
func joinError(err error) error {
	if e, ok := errors.AsType[*api.RouteError](err); ok {
		return &problemError{Problem: api.Problem{Code: e.Code, Message: e.Message}, status: e.Status}
	}
	code := ExitUsage
	if connection, ok := errors.AsType[*net.OpError](err); ok && connection.Op == "dial" {
		code = ExitUnreachable
	}
	return &exitError{code, err}
}
