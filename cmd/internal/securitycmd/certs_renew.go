package securitycmd

import (
	"context"
	"path/filepath"
	"slices"

	"github.com/spf13/cobra"

	"github.com/ringmaster/ringmaster/cluster/certs"
	"github.com/ringmaster/ringmaster/cmd/internal/certdir"
	"github.com/ringmaster/ringmaster/cmd/internal/cli"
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
			return certsRenew(c.Context(), env, &d)
		},
	}
	certsFlags(c, &d.Dir)
	f := c.Flags()
	f.BoolVar(&d.ca, "ca", false, "also replace the CA")
	f.BoolVar(&d.finish, "finish-ca", false, "remove the previous CA, after all nodes and clients have new certificates")
	f.Var(cli.AddressesFlag(&d.addrs, nil), "addr", "nodes to ask for the certificates in use, besides those that use --certs-dir")
	f.BoolVar(&d.force, "force", false, "with --finish-ca: do not check the running nodes")
	c.MarkFlagsMutuallyExclusive("ca", "finish-ca")
	return c
}

func certsRenew(ctx context.Context, env *cli.Env, d *certsRenewal) error {
	pairs, rotating, err := d.Renew(d.ca)
	if err != nil {
		return err
	}
	p := env.Page()
	for _, pair := range pairs {
		p.Linef("renewed %s", pair.File())
		if pair.Readmitted != "" {
			env.Say("warning: the previous %s was revoked by its serial number, but the new one is valid. "+
				"Copy it only if its owner may return; otherwise run 'ringmaster access revoke %s%s'",
				pair.File(), term.Quote(pair.Readmitted), d.Flag())
		}
	}
	renewalSteps(p, &d.Dir, pairs, rotating)
	if err := env.Write(p); err != nil || !d.ca {
		return err
	}
	ca, err := certs.Open(d.Path)
	if err != nil {
		return err
	}
	issuer := ca.Certificate().Subject.String()
	reportRotation(ctx, env, d, "switched to the new CA", func(n apitypes.NodeCAs) bool { return n.Issuer == issuer })
	return nil
}

// renewalSteps says which files to copy, and how a change of the CA continues.
func renewalSteps(p *term.Page, d *certdir.Dir, pairs []certdir.Pair, rotating bool) {
	copies := slices.DeleteFunc(slices.Clone(pairs), func(pair certdir.Pair) bool { return pair.Dir == d.Path || pair.Readmitted != "" })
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
	issuer, removed, err := d.FinishCA(func(issuer string) error {
		if d.force {
			return nil
		}
		return checkNodes(ctx, env, d, issuer)
	})
	if err != nil {
		return err
	}
	p := env.Page()
	if removed {
		removalSteps(p, d, issuer)
	} else {
		p.Linef("No rotation is in progress: %s already has only the CA %s.", filepath.Join(d.Path, certs.CAFile), issuer)
		p.Linef("To start one: ringmaster certs renew --ca%s", d.Flag())
	}
	if err := env.Write(p); err != nil {
		return err
	}
	finished := func(n apitypes.NodeCAs) bool { return n.Issuer == issuer && len(n.Previous) == 0 }
	// A repeated command still names the nodes that are behind.
	step := "removed the previous CA"
	if !removed {
		step = "stopped accepting other CAs"
	}
	reportRotation(ctx, env, d, step, finished)
	return nil
}

// removalSteps says which files and secrets the removal of the previous CA has outdated.
func removalSteps(p *term.Page, d *certsRenewal, issuer string) {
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
}
