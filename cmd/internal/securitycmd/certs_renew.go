package securitycmd

import (
	"context"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/ringmaster/ringmaster/cluster/certs"
	"github.com/ringmaster/ringmaster/cmd/internal/certdir"
	"github.com/ringmaster/ringmaster/cmd/internal/cli"
	"github.com/ringmaster/ringmaster/cmd/internal/exit"
	"github.com/ringmaster/ringmaster/cmd/internal/nodeapi"
	"github.com/ringmaster/ringmaster/cmd/internal/term"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/lineage"
)

// certsRenewal holds the flags of 'certs renew'.
type certsRenewal struct {
	certdir.Dir
	ca, finish, force bool
	addrs             []string
}

func certsRenewCommand(env *cli.Env) *cobra.Command {
	d := certsRenewal{addrs: []string{cli.DefaultAddr}}
	c := &cobra.Command{
		Use:   "renew",
		Short: "Replace certificates that expire, or the CA",
		Long: `Replaces all node and client certificates in the directory with new ones that
have the same names and roles. Running nodes use new files within seconds.

--ca also replaces the CA, in two steps: 'certs renew --ca' issues
certificates that are valid with the old CA and the new one, so nodes and
clients can get theirs in any order. 'certs renew --finish-ca' then removes
the old CA.`,
		Example: "  ringmaster certs renew\n  ringmaster certs renew --ca\n  ringmaster certs renew --finish-ca",
		Args:    cli.NoArguments,
		RunE: func(c *cobra.Command, _ []string) error {
			if d.finish {
				return finishCA(c.Context(), env, &d)
			}
			return certsRenew(env, &d)
		},
	}
	certsFlags(c, &d.Dir)
	f := c.Flags()
	f.BoolVar(&d.ca, "ca", false, "also replace the CA")
	f.BoolVar(&d.finish, "finish-ca", false, "remove the previous CA, after all nodes and clients have new certificates")
	f.Var(cli.AddressesFlag(&d.addrs, nil), "addr", "node addresses; --finish-ca checks the certificates in use")
	f.BoolVar(&d.force, "force", false, "with --finish-ca: do not check the running nodes")
	c.MarkFlagsMutuallyExclusive("ca", "finish-ca")
	return c
}

func certsRenew(env *cli.Env, d *certsRenewal) error {
	pairs, rotating, err := d.Renew(d.ca)
	if err != nil {
		return err
	}
	p := env.Page()
	for _, pair := range pairs {
		p.Linef("renewed %s", pair.File())
	}
	renewalSteps(p, &d.Dir, pairs, rotating)
	return env.Write(p)
}

// renewalSteps says which files to copy, and how a change of the CA continues.
func renewalSteps(p *term.Page, d *certdir.Dir, pairs []certdir.Pair, rotating bool) {
	copies := slices.DeleteFunc(slices.Clone(pairs), func(pair certdir.Pair) bool { return pair.Dir == d.Path })
	p.Linef("Running nodes use the new files within seconds. Nodes that joined with a token")
	p.Linef("or a cluster secret get a new CA from the node that uses %s.", term.Quote(d.Path))
	if len(copies) > 0 {
		p.Linef("Copy these directories to their machines again:")
		for _, pair := range copies {
			p.Linef("  %s", term.Quote(pair.Dir))
		}
	}
	if rotating {
		p.Linef("The previous CA is still accepted. When all nodes and clients have new")
		p.Linef("certificates, remove it:\n")
		p.Linef("  ringmaster certs renew --finish-ca%s", d.Flag())
	}
}

func finishCA(ctx context.Context, env *cli.Env, d *certsRenewal) error {
	issuer, err := d.FinishCA(func(issuer string) error {
		if d.force {
			return nil
		}
		return checkNodes(ctx, env, d, issuer)
	})
	if err != nil {
		return err
	}
	p := env.Page()
	p.Linef("%s has only the CA %s now.", filepath.Join(d.Path, certs.CAFile), issuer)
	p.Linef("Running nodes that joined with a token or a cluster secret get it, too. Copy it to")
	p.Linef("clients and to nodes that use --certs-dir: until then, they accept the previous CA.")
	if lineage.IsSelfIssued(d.NodeCertificate()) {
		p.Linef("The cluster secret is outdated now. New nodes and commands need the current one:\n")
		p.Linef("  ringmaster certs secret --certs-dir %s", term.Quote(d.Path))
		if d.force {
			p.Linef("\nA node that has missed the new CA is locked out. Stop it, delete DATA_DIR/certs,")
			p.Linef("and start it with the current secret.")
		}
	}
	return env.Write(p)
}

// noticeWithin is how long running nodes take at most to use new certificates.
const noticeWithin = time.Minute

// checkNodes returns an error unless all members use certificates of the issuer. Nodes have a
// moment to notice new files.
func checkNodes(ctx context.Context, env *cli.Env, d *certsRenewal, issuer string) error {
	r := nodeapi.Remote{Addrs: d.addrs, CertsDir: d.Path, Timeout: cli.ViewTimeout}
	c, err := r.NewClient()
	if err != nil {
		return err
	}
	defer c.Close()
	const advice = "; --force skips this check"
	next := time.NewTicker(time.Second)
	defer next.Stop()
	began := time.Now()
	for waits := false; ; waits = true {
		first, views, err := c.NodeViews(ctx)
		if err != nil {
			return exit.Errorf(exit.Code(err), "cannot check the certificates in use: %w%s", err, advice)
		}
		if err := checkFollowers(first.Members, views, issuer); err != nil {
			return exit.Errorf(exit.Code(err), "%w%s", err, advice)
		}
		old := usesOther(views, issuer)
		if old == "" {
			return nil
		}
		if time.Since(began) > noticeWithin {
			return exit.Errorf(exit.Check, "%s; copy its new files first%s", old, advice)
		}
		if !waits {
			env.Say("%s; waiting up to %v for its new one", old, noticeWithin)
		}
		select {
		case <-next.C:
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

// checkFollowers names the nodes that get no certificate of the issuer, however long the command waits.
func checkFollowers(members []apitypes.MemberStatus, views map[string]*apitypes.Status, issuer string) error {
	var problems []string
	code := exit.Check
	for i := range members {
		m := &members[i]
		view := views[m.NodeID]
		switch {
		case m.Standing == apitypes.StandingFormer && (view == nil || otherIssuer(view, issuer) != ""):
			problems = append(problems, m.Name+" was removed from the cluster, so it gets no new certificate; stop it first")
		case view == nil: // a node that has left gossip is still a member
			code = exit.Unavailable
			problems = append(problems, m.Name+" does not answer, so its certificate is unknown; start it first")
		}
	}
	if len(problems) == 0 {
		return nil
	}
	return exit.Errorf(code, "%s", strings.Join(problems, "; "))
}

// usesOther names a node whose certificate is of another issuer, or returns "".
func usesOther(views map[string]*apitypes.Status, issuer string) string {
	for _, id := range slices.Sorted(maps.Keys(views)) {
		if other := otherIssuer(views[id], issuer); other != "" {
			return fmt.Sprintf("%s still uses a certificate from %s", views[id].Name, other)
		}
	}
	return ""
}

// otherIssuer returns the issuer of a node's certificate, or "" if it is the given one.
func otherIssuer(view *apitypes.Status, issuer string) string {
	for _, used := range view.Certificates {
		if used.Certificate == "node" && used.Issuer != issuer {
			return used.Issuer
		}
	}
	return ""
}
